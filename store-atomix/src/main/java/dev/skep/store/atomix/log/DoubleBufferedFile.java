package dev.skep.store.atomix.log;

import dev.skep.api.util.AtomicFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * A crash-safe file that holds one small record. Writes alternate between two slots, each with a
 * sequence number and a checksum, so a crash during a write leaves the previous record intact. All
 * blocks are allocated when the file is created, so the record can be replaced even on a full disk.
 */
public final class DoubleBufferedFile implements AutoCloseable {
  /** Each slot occupies its own file system block, so a torn write cannot affect both slots. */
  private static final int SLOT_BYTES = 4096;

  private static final int HEADER_BYTES = Integer.BYTES + Long.BYTES + Integer.BYTES;

  /** Maximum size of a record in bytes. */
  public static final int MAX_BYTES = SLOT_BYTES - HEADER_BYTES - Integer.BYTES;

  private static final int MAGIC = 0x534b4550;

  private final FileChannel channel;
  private long sequence;
  private Optional<byte[]> content = Optional.empty();

  private DoubleBufferedFile(FileChannel channel) {
    this.channel = channel;
  }

  /** Opens the file, creating it if it does not exist. */
  public static DoubleBufferedFile open(Path path) throws IOException {
    FileChannel channel =
        FileChannel.open(
            path, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
    try {
      DoubleBufferedFile file = new DoubleBufferedFile(channel);
      if (channel.size() < 2 * SLOT_BYTES) {
        FileChannels.writeFully(channel, ByteBuffer.allocate(2 * SLOT_BYTES), 0);
        channel.force(true);
        AtomicFile.syncParent(path);
      }
      file.load(0);
      file.load(1);
      return file;
    } catch (IOException e) {
      channel.close();
      throw e;
    }
  }

  private void load(int slot) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(SLOT_BYTES);
    FileChannels.readFully(channel, buffer, (long) slot * SLOT_BYTES);
    buffer.flip();
    if (buffer.remaining() < SLOT_BYTES || buffer.getInt() != MAGIC) {
      return;
    }
    long slotSequence = buffer.getLong();
    int length = buffer.getInt();
    if (length < 0 || length > MAX_BYTES || slotSequence <= sequence) {
      return;
    }
    int checksum = buffer.getInt(HEADER_BYTES + length);
    if (checksum == checksum(buffer.array(), HEADER_BYTES + length)) {
      sequence = slotSequence;
      content =
          Optional.of(Arrays.copyOfRange(buffer.array(), HEADER_BYTES, HEADER_BYTES + length));
    }
  }

  private static int checksum(byte[] bytes, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, length);
    return (int) crc.getValue();
  }

  /** Returns the most recently written record, or empty if there is none. */
  public Optional<byte[]> content() {
    return content.map(byte[]::clone);
  }

  /** Returns the sequence number of the most recently written record, or zero if there is none. */
  long sequence() {
    return sequence;
  }

  /** Replaces the record. The new record is durable when this method returns. */
  public void write(byte[] record) throws IOException {
    write(sequence + 1, record);
    force();
  }

  /** Syncs the record to disk. */
  void force() throws IOException {
    channel.force(false);
  }

  /**
   * Writes a record with a higher sequence number. The record is not durable until {@link #force}
   * is called.
   */
  void write(long nextSequence, byte[] record) throws IOException {
    if (record.length > MAX_BYTES) {
      throw new IllegalArgumentException("record is too large: " + record.length + " bytes");
    }
    ByteBuffer buffer = ByteBuffer.allocate(HEADER_BYTES + record.length + Integer.BYTES);
    buffer.putInt(MAGIC).putLong(nextSequence).putInt(record.length).put(record);
    buffer.putInt(checksum(buffer.array(), buffer.position())).flip();
    FileChannels.writeFully(channel, buffer, (nextSequence % 2) * SLOT_BYTES);
    sequence = nextSequence;
    content = Optional.of(record.clone());
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
