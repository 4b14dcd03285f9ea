package dev.skep.cli.command.manifest;

import dev.skep.cli.command.base.CliException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.PatternSyntaxException;

/**
 * The {@value #NAME} file of a manifest directory, which lists the files and subdirectories to
 * skip. Each line is a glob pattern. A pattern with a slash before its end matches a path relative
 * to the directory, and any other pattern matches a name at any depth.
 */
record IgnoreFile(List<Predicate<Path>> patterns) {
  static final String NAME = ".skepignore";

  /**
   * Reads the file of a directory. Nothing is ignored if the file does not exist.
   *
   * @param name the directory as the user specified it
   * @throws CliException if the file cannot be read or has an invalid pattern
   */
  static IgnoreFile read(String name, Path directory) {
    Path file = directory.resolve(NAME);
    if (!Files.exists(file)) {
      return new IgnoreFile(List.of());
    }
    String displayName = Path.of(name, NAME).normalize().toString();
    List<String> lines =
        new String(ManifestFiles.readFile(displayName, file), StandardCharsets.UTF_8)
            .lines()
            .toList();
    List<Predicate<Path>> patterns = new ArrayList<>();
    for (int i = 0; i < lines.size(); i++) {
      String line = lines.get(i).strip();
      if (!line.isEmpty() && !line.startsWith("#")) {
        patterns.add(parse(line, directory, displayName + ":" + (i + 1)));
      }
    }
    return new IgnoreFile(patterns);
  }

  private static Predicate<Path> parse(String line, Path directory, String location) {
    if (line.startsWith("!")) {
      throw CliException.failed(location + ": negated patterns are not supported; remove the line");
    }
    String pattern = line.replaceFirst("/$", "");
    try {
      PathMatcher glob =
          directory.getFileSystem().getPathMatcher("glob:" + pattern.replaceFirst("^\\.?/", ""));
      return pattern.contains("/") ? glob::matches : path -> glob.matches(path.getFileName());
    } catch (PatternSyntaxException e) {
      throw CliException.failed(
          location + ": invalid pattern '" + line + "': " + e.getDescription());
    }
  }

  /** Returns whether a pattern matches a relative path or one of its parent directories. */
  boolean ignores(Path relative) {
    for (int length = 1; length <= relative.getNameCount(); length++) {
      Path prefix = relative.subpath(0, length);
      if (patterns.stream().anyMatch(pattern -> pattern.test(prefix))) {
        return true;
      }
    }
    return false;
  }
}
