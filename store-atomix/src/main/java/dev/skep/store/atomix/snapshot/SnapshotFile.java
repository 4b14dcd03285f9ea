package dev.skep.store.atomix.snapshot;

import dev.skep.store.atomix.log.FileChannels;
import dev.skep.store.atomix.snapshot.files.SnapshotChain;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;

/**
 * A snapshot file in the Atomix 3.1.12 format. It consists of a 64-byte header with a completion
 * flag, the content length and the content. {@link SnapshotContent} is stored last and can be
 * located from the end without parsing the preceding data.
 *
 * @param path the snapshot file
 * @param index the last log index included in the snapshot
 */
public record SnapshotFile(Path path, long index) {
  private static final Pattern NAME_PATTERN = Pattern.compile("store-(\\d+)\\.snapshot");
  private static final int COMPLETE_POSITION = 20;
  private static final int LENGTH_POSITION = 64;
  private static final int CONTENT_POSITION = LENGTH_POSITION + Integer.BYTES;

  /** Returns the file for a log index, which may not exist. */
  static SnapshotFile of(Path directory, long index) {
    return new SnapshotFile(directory.resolve("store-" + index + ".snapshot"), index);
  }

  public static Optional<SnapshotFile> fromPath(Path path) {
    Matcher name = NAME_PATTERN.matcher(path.getFileName().toString());
    return name.matches()
        ? Optional.of(new SnapshotFile(path, Long.parseLong(name.group(1))))
        : Optional.empty();
  }

  /**
   * Returns whether Atomix finished writing the snapshot. Atomix deletes incomplete snapshots at
   * startup.
   */
  boolean isComplete() throws IOException {
    return read(COMPLETE_POSITION, 1).map(flag -> flag.get(0) == 1).orElse(false);
  }

  /** Returns the state files that the snapshot refers to, or empty if the snapshot is corrupt. */
  Optional<SnapshotChain> chain() throws IOException {
    long end =
        (long) CONTENT_POSITION
            + read(LENGTH_POSITION, Integer.BYTES).map(b -> b.getInt(0)).orElse(0);
    long stateEnd = end - SnapshotContent.TRAILER_BYTES;
    Optional<ByteBuffer> trailer = read(stateEnd, SnapshotContent.TRAILER_BYTES);
    if (trailer.isEmpty()
        || trailer.get().getInt(2 * Integer.BYTES) != SnapshotContent.MAGIC
        || trailer.get().getInt(0) < 0) {
      return Optional.empty();
    }
    int length = trailer.get().getInt(0);
    Optional<byte[]> state = read(stateEnd - length, length).map(ByteBuffer::array);
    CRC32C crc = new CRC32C();
    state.ifPresent(crc::update);
    return state.isPresent() && (int) crc.getValue() == trailer.get().getInt(Integer.BYTES)
        ? Optional.of(SnapshotContent.chainOf(new ByteArrayInputStream(state.get())))
        : Optional.empty();
  }

  private Optional<ByteBuffer> read(long position, int length) throws IOException {
    if (position < 0) {
      return Optional.empty();
    }
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
      ByteBuffer bytes = ByteBuffer.allocate(length);
      FileChannels.readFully(channel, bytes, position);
      return bytes.hasRemaining() ? Optional.empty() : Optional.of(bytes.flip());
    }
  }

  /** Returns the CRC-32C checksum of the entire file. */
  int checksum() throws IOException {
    CRC32C crc = new CRC32C();
    try (InputStream in = new CheckedInputStream(Files.newInputStream(path), crc)) {
      in.transferTo(OutputStream.nullOutputStream());
    }
    return (int) crc.getValue();
  }
}
