package dev.skep.store.atomix.log;

import io.atomix.storage.journal.JournalSegmentDescriptor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Optional;
import java.util.zip.CRC32;

/**
 * Describes the contents of an Atomix 3.1.12 journal segment. A segment has a 64-byte header
 * followed by entries. Each entry consists of a 4-byte length, a 4-byte CRC-32 and the payload. A
 * zero length marks the end.
 *
 * @param path the segment file
 * @param fileId the number in the file name
 * @param firstIndex the first log index according to the header, or empty if the header is missing
 * @param entries the number of consecutive readable entries from the start of the segment
 * @param lastEntry the payload of the last readable entry, or an empty array if there is none
 * @param end the file offset after the last readable entry
 */
record SegmentFile(
    Path path, long fileId, Optional<Long> firstIndex, long entries, byte[] lastEntry, long end) {
  static final int HEADER_BYTES = 64;
  private static final int VERSION = 1;

  /** Maximum number of entries per segment, which matches the Atomix default. */
  private static final int MAX_ENTRIES = 1 << 20;

  private static final int INDEX_POSITION = 12;
  private static final int ENTRY_HEADER_BYTES = 2 * Integer.BYTES;
  private static final int BLOCK_BYTES = 1 << 16;
  private static final byte[] ZEROS = new byte[BLOCK_BYTES];

  static SegmentFile read(Path path, long fileId, int maxEntryBytes) throws IOException {
    Optional<Long> first = firstIndex(path);
    if (first.isEmpty()) {
      return new SegmentFile(path, fileId, first, 0, new byte[0], 0);
    }
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
      return readEntries(path, fileId, first.get(), channel, maxEntryBytes);
    }
  }

  /** Creates an empty segment. */
  @SuppressWarnings("deprecation") // The segment header still stores the entry limit.
  static void create(Path path, long fileId, long firstIndex, int maxBytes) throws IOException {
    ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
    JournalSegmentDescriptor.builder(header)
        .withId(fileId)
        .withIndex(firstIndex)
        .withMaxSegmentSize(maxBytes)
        .withMaxEntries(MAX_ENTRIES)
        .build();
    try (FileChannel channel =
        FileChannel.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      FileChannels.writeFully(channel, header.clear(), 0);
      channel.force(true);
    }
  }

  /**
   * Returns the first log index from the segment header, or empty if the header is missing or
   * invalid.
   */
  static Optional<Long> firstIndex(Path path) throws IOException {
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
      ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
      FileChannels.readFully(channel, header, 0);
      long first = header.getLong(INDEX_POSITION);
      return header.hasRemaining() || header.getInt(0) != VERSION || first < 1
          ? Optional.empty()
          : Optional.of(first);
    }
  }

  private static SegmentFile readEntries(
      Path path, long fileId, long first, FileChannel channel, int maxEntryBytes)
      throws IOException {
    // The buffer is large enough that any entry fits completely after at most one refill.
    ByteBuffer buffer = ByteBuffer.allocate(4 * (maxEntryBytes + ENTRY_HEADER_BYTES));
    long fileOffset = HEADER_BYTES;
    buffer.limit(0);
    long count = 0;
    long end = HEADER_BYTES;
    int last = 0;
    while (true) {
      if (buffer.remaining() < maxEntryBytes + ENTRY_HEADER_BYTES) {
        buffer.compact();
        int buffered = buffer.position();
        FileChannels.readFully(channel, buffer, fileOffset);
        fileOffset += buffer.position() - buffered;
        buffer.flip();
      }
      int length = buffer.remaining() < ENTRY_HEADER_BYTES ? 0 : buffer.getInt(buffer.position());
      if (length <= 0
          || length > maxEntryBytes
          || buffer.remaining() < ENTRY_HEADER_BYTES + length) {
        return new SegmentFile(
            path, fileId, Optional.of(first), count, content(channel, end - last, last), end);
      }
      int stored = buffer.getInt(buffer.position() + Integer.BYTES);
      CRC32 crc = new CRC32();
      crc.update(buffer.array(), buffer.position() + ENTRY_HEADER_BYTES, length);
      if (stored != (int) crc.getValue()) {
        return new SegmentFile(
            path, fileId, Optional.of(first), count, content(channel, end - last, last), end);
      }
      buffer.position(buffer.position() + ENTRY_HEADER_BYTES + length);
      count++;
      end += ENTRY_HEADER_BYTES + length;
      last = length;
    }
  }

  private static byte[] content(FileChannel channel, long position, int length) throws IOException {
    ByteBuffer content = ByteBuffer.allocate(length);
    FileChannels.readFully(channel, content, position);
    return content.array();
  }

  /** Returns whether any nonzero bytes follow the last readable entry. */
  boolean hasTrailingData() throws IOException {
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
      ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES);
      for (long offset = end; offset < channel.size(); offset += BLOCK_BYTES) {
        FileChannels.readFully(channel, block.clear(), offset);
        int length = block.position();
        if (Arrays.mismatch(block.array(), 0, length, ZEROS, 0, length) >= 0) {
          return true;
        }
      }
      return false;
    }
  }

  /**
   * Fills the segment with zeros after the last readable entry. Atomix overwrites this area one
   * entry at a time, so a stale entry that starts exactly where a new one ends would be read as the
   * next entry.
   */
  void zeroTrailingData() throws IOException {
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.WRITE)) {
      for (long offset = end; offset < channel.size(); offset += BLOCK_BYTES) {
        int length = (int) Math.min(BLOCK_BYTES, channel.size() - offset);
        FileChannels.writeFully(channel, ByteBuffer.wrap(ZEROS, 0, length), offset);
      }
      channel.force(false);
    }
  }

  boolean isHeaderInvalid() {
    return firstIndex.isEmpty();
  }

  long first() {
    return firstIndex.orElseThrow();
  }

  /** Returns the log index that follows the segment's last entry. */
  long nextIndex() {
    return first() + entries;
  }
}
