package dev.skep.agent.transfer;

import dev.skep.net.netlink.OpenFile;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32;

/**
 * The buffer for the current record of a {@link RedoLog} that is being read or written. A record
 * has a type, a number, a length, a payload if its type has one, and a CRC-32. That checksum also
 * covers all earlier records, so it detects one that is missing or out of order.
 *
 * <p>Only the thread that created the buffer may use it.
 */
final class RedoRecord implements AutoCloseable {
  /** Begins a file. The number is its index in the request, and the length is its new size. */
  static final byte FILE = 1;

  /** Writes the payload at the offset that the number gives. */
  static final byte DATA = 2;

  /** Creates a hole at the offset that the number gives. */
  static final byte HOLE = 3;

  /** Has the {@link #checksumOf checksum} of the whole file as its number. */
  static final byte CHECKSUM = 4;

  /** Ends a file. The payload is its {@link FileMetadata} as JSON. */
  static final byte METADATA = 5;

  /** Ends the log. */
  static final byte END = 6;

  /** Limits the memory that a record needs. */
  static final int MAX_PAYLOAD_BYTES = 128 * 1024;

  private static final int HEADER_BYTES = 1 + 2 * Long.BYTES;

  /** The size of a record without its payload. */
  static final int OVERHEAD_BYTES = HEADER_BYTES + Integer.BYTES;

  private final byte[] bytes = new byte[OVERHEAD_BYTES + MAX_PAYLOAD_BYTES];
  private final ByteBuffer fields = ByteBuffer.wrap(bytes);
  private final Arena arena = Arena.ofConfined();
  private final MemorySegment payload = arena.allocate(MAX_PAYLOAD_BYTES);
  private final ByteBuffer payloadView = payload.asByteBuffer();
  private final CRC32 crc = new CRC32();

  byte type() {
    return bytes[0];
  }

  long number() {
    return fields.getLong(1);
  }

  long length() {
    return fields.getLong(1 + Long.BYTES);
  }

  /** Returns the start of the payload, which the caller fills before it writes a record. */
  MemorySegment payload(long length) {
    return payload.asSlice(0, length);
  }

  private long payloadBytes() {
    return type() == DATA || type() == METADATA ? length() : 0;
  }

  /** Writes the next record. */
  void write(OutputStream output, byte type, long number, long length) throws IOException {
    fields.clear().put(type).putLong(number).putLong(length);
    int size = (int) payloadBytes();
    payloadView.get(0, bytes, HEADER_BYTES, size);
    crc.update(bytes, 0, HEADER_BYTES + size);
    fields.putInt(HEADER_BYTES + size, (int) crc.getValue());
    output.write(bytes, 0, OVERHEAD_BYTES + size);
  }

  /**
   * Reads the next record, and returns its type. Its number and length are not negative.
   *
   * @throws ProtocolException if it is incomplete or damaged
   */
  byte read(InputStream input) throws IOException {
    require(input.readNBytes(bytes, 0, HEADER_BYTES) == HEADER_BYTES, "it is truncated");
    require(
        number() >= 0 && length() >= 0 && payloadBytes() <= MAX_PAYLOAD_BYTES,
        "a record has an invalid header");
    int size = (int) payloadBytes();
    int rest = size + Integer.BYTES;
    require(input.readNBytes(bytes, HEADER_BYTES, rest) == rest, "it is truncated");
    crc.update(bytes, 0, HEADER_BYTES + size);
    require(
        fields.getInt(HEADER_BYTES + size) == (int) crc.getValue(),
        "a record has the wrong checksum");
    payloadView.put(0, bytes, HEADER_BYTES, size);
    return type();
  }

  /** Fails with the description of a damaged log unless a condition holds. */
  static void require(boolean condition, String problem) throws ProtocolException {
    if (!condition) {
      throw damaged(problem);
    }
  }

  static ProtocolException damaged(String problem) {
    return new ProtocolException(
        "the redo log is damaged: " + problem + "; check the memory and disks of both nodes");
  }

  /** Returns the CRC-32 of a file's content. */
  static long checksumOf(OpenFile file, long size, FileCopier.Meter meter) throws IOException {
    try (DataPages pages = new DataPages(meter)) {
      return SparseCrc.of(pages.of(file, 0, size), size);
    }
  }

  @Override
  public void close() {
    arena.close();
  }
}
