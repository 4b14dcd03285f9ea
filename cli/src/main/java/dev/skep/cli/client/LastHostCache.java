package dev.skep.cli.client;

import dev.skep.cli.platform.PrivateFiles;
import dev.skep.cli.platform.UserDirectories;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Remembers across commands which host of a list worked last. The entry is a file in the user's
 * cache directory or, if that is not writable, in the temporary directory. It only selects among
 * the listed hosts, so a missing or damaged entry costs time and nothing else. An entry for a host
 * that grants other permissions than the first expires, so that an outage does not change the
 * user's permissions permanently. No method fails.
 */
final class LastHostCache {
  /** Maximum number of bytes read from an entry, far more than the length of a URL. */
  private static final int MAX_BYTES = 4096;

  /** Time for which a host with other permissions than the first is remembered. */
  private static final Duration FALLBACK_TTL = Duration.ofMinutes(5);

  private final List<DaemonHost> hosts;
  private final List<String> urls;
  private final List<Path> files = new ArrayList<>();

  /** The entry in the temporary directory, which another user may have created. */
  private final Optional<Path> sharedFile;

  LastHostCache(List<DaemonHost> hosts, Map<String, String> environment) {
    this.hosts = List.copyOf(hosts);
    urls = hosts.stream().map(DaemonHost::url).toList();
    // The temporary directory is shared, so the name also depends on the user.
    String name =
        "skep-host-"
            + Integer.toHexString(List.of(System.getProperty("user.name"), urls).hashCode());
    UserDirectories.cache(environment).ifPresent(cache -> files.add(cache.resolve(name)));
    sharedFile =
        UserDirectories.absolute(environment.getOrDefault("TMPDIR", ""))
            .or(() -> UserDirectories.absolute(System.getProperty("java.io.tmpdir")))
            .map(temporary -> temporary.resolve(name));
    sharedFile.ifPresent(files::add);
  }

  /**
   * Returns whether a host grants the same permissions as the first. Only {@code https} hosts use
   * the token, and on the others the user is an administrator.
   */
  boolean hasSamePermissions(int index) {
    return (hosts.get(index) instanceof DaemonHost.Https)
        == (hosts.getFirst() instanceof DaemonHost.Https);
  }

  /** Returns the index of the host that worked last, or 0 if none is known. */
  int load() {
    int index = 0;
    FileTime newest = FileTime.fromMillis(Long.MIN_VALUE);
    // A cache directory that has become read-only can hold an outdated entry.
    for (Path file : files) {
      try {
        BasicFileAttributes entry =
            Files.readAttributes(file, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
        if (entry.isRegularFile()
            && entry.lastModifiedTime().compareTo(newest) > 0
            && isTrusted(file)) {
          int found = urls.indexOf(read(file));
          if (found >= 0 && (hasSamePermissions(found) || isRecent(entry.lastModifiedTime()))) {
            index = found;
            newest = entry.lastModifiedTime();
          }
        }
      } catch (IOException e) {
        // There is no usable entry in this directory.
      }
    }
    return index;
  }

  private static boolean isRecent(FileTime time) {
    return Duration.between(time.toInstant(), InstantSource.system().instant())
            .abs()
            .compareTo(FALLBACK_TTL)
        < 0;
  }

  private boolean isTrusted(Path file) throws IOException {
    return !sharedFile.equals(Optional.of(file))
        || PrivateFiles.isOwned(file, file.resolveSibling(""));
  }

  private static String read(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file, LinkOption.NOFOLLOW_LINKS)) {
      return new String(in.readNBytes(MAX_BYTES), StandardCharsets.UTF_8).strip();
    }
  }

  /** Records the index of a working host. Concurrent commands always read a complete entry. */
  void save(int index) {
    for (Path file : files) {
      try {
        PrivateFiles.replace(file, urls.get(index) + "\n");
        return;
      } catch (IOException | UnsupportedOperationException e) {
        // Try the next directory.
      }
    }
  }
}
