package dev.skep.cli.platform;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/** Locates the directories in which the CLI keeps files for the current user. */
public final class UserDirectories {
  private UserDirectories() {}

  /**
   * Returns {@code $XDG_CACHE_HOME/skep} or {@code $HOME/.cache/skep}, which need not exist.
   * Returns empty if neither variable is an absolute path.
   */
  public static Optional<Path> cache(Map<String, String> environment) {
    return absolute(environment.getOrDefault("XDG_CACHE_HOME", ""))
        .or(() -> absolute(environment.getOrDefault("HOME", "")).map(it -> it.resolve(".cache")))
        .map(cache -> cache.resolve("skep"));
  }

  /** Parses the value of a variable. Returns empty if it is not an absolute path. */
  public static Optional<Path> absolute(String value) {
    try {
      return Optional.of(Path.of(value)).filter(Path::isAbsolute);
    } catch (InvalidPathException e) {
      return Optional.empty();
    }
  }
}
