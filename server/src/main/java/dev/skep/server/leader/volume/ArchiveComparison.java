package dev.skep.server.leader.volume;

import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.jspecify.annotations.Nullable;

/**
 * Compares two tar archives file by file. Comparing the raw bytes would not work, because the
 * headers depend on the engine's version and on the host's user names.
 */
final class ArchiveComparison {
  private static final int CHUNK_BYTES = 64 * 1024;

  /** The permission, setuid, setgid and sticky bits. Some engines add the file type to the mode. */
  private static final int MODE_MASK = 07777;

  /** The latest time that Go can represent in nanoseconds since the epoch, in seconds. */
  private static final long MAX_SECONDS = TimeUnit.NANOSECONDS.toSeconds(Long.MAX_VALUE);

  private final ArchiveReader original;
  private final ArchiveReader copy;
  private final byte[] originalChunk = new byte[CHUNK_BYTES];
  private final byte[] copyChunk = new byte[CHUNK_BYTES];

  private ArchiveComparison(InputStream original, InputStream copy) {
    this.original = new ArchiveReader(original);
    this.copy = new ArchiveReader(copy);
  }

  /**
   * Describes the first difference in names, types, owners, modes, modification times, link targets
   * or contents. Returns empty if there is none. Does not close the streams.
   *
   * @throws IOException if an archive cannot be read, is truncated, or is invalid
   */
  static Optional<String> findDifference(InputStream original, InputStream copy)
      throws IOException {
    return new ArchiveComparison(original, copy).compare();
  }

  private Optional<String> compare() throws IOException {
    @Nullable TarArchiveEntry expected = original.nextEntry();
    if (expected == null) {
      // Even an empty volume has an entry for its root directory.
      throw new IOException("the archive is empty");
    }
    for (; expected != null; expected = original.nextEntry()) {
      @Nullable TarArchiveEntry actual = copy.nextEntry();
      if (actual == null || !actual.getName().equals(expected.getName())) {
        return Optional.of("the list of files differs at " + path(expected));
      }
      if (!attributes(expected).equals(attributes(actual))) {
        return Optional.of("the attributes of " + path(expected) + " differ");
      }
      if (!hasSameContent()) {
        return Optional.of("the content of " + path(expected) + " differs");
      }
    }
    return Optional.ofNullable(copy.nextEntry())
        .map(extra -> "the list of files differs at " + path(extra));
  }

  private static List<Object> attributes(TarArchiveEntry entry) {
    return List.of(
        entry.getLinkFlag(),
        entry.getLinkName(),
        entry.getMode() & MODE_MASK,
        entry.getLongUserId(),
        entry.getLongGroupId(),
        entry.getSize(),
        entry.getDevMajor(),
        entry.getDevMinor(),
        modificationSeconds(entry));
  }

  /** The engine copies whole seconds, and replaces a time before 1970 or after 2262 with 0. */
  private static long modificationSeconds(TarArchiveEntry entry) {
    long seconds = entry.getLastModifiedTime().toInstant().getEpochSecond();
    return seconds < 0 || seconds > MAX_SECONDS ? 0 : seconds;
  }

  private boolean hasSameContent() throws IOException {
    int count;
    do {
      count = original.read(originalChunk);
      int copied = copy.read(copyChunk);
      if (!Arrays.equals(originalChunk, 0, count, copyChunk, 0, copied)) {
        return false;
      }
    } while (count == CHUNK_BYTES);
    return true;
  }

  /** Returns the path within the volume, without control characters that could affect terminals. */
  private static String path(TarArchiveEntry entry) {
    return entry.getName().replaceFirst("^[^/]*/?", "/").replaceAll("\\p{Cc}", "?");
  }
}
