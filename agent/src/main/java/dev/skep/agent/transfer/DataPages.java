package dev.skep.agent.transfer;

import dev.skep.net.netlink.OpenFile;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;

/**
 * A cursor over the pages of a file that are not all zeros. It does not read holes, and equal files
 * have the same pages wherever their holes are. Only the thread that created it may use it.
 */
final class DataPages implements AutoCloseable {
  /** The size of each page except the last one of a file. */
  static final int PAGE_BYTES = 4096;

  private static final int BUFFER_BYTES = 64 * PAGE_BYTES;

  private final Arena arena = Arena.ofConfined();
  private final MemorySegment buffer = arena.allocate(BUFFER_BYTES, PAGE_BYTES);
  private final MemorySegment zeros = arena.allocate(PAGE_BYTES);
  private final FileCopier.Meter meter;

  /** Creates a reader whose meter receives the length of each read. */
  DataPages(FileCopier.Meter meter) {
    this.meter = meter;
  }

  /**
   * Returns a cursor before the first page of a range. It is valid until the next call.
   *
   * @param start a multiple of {@link #PAGE_BYTES}
   */
  Cursor of(OpenFile file, long start, long end) {
    return new Cursor(file, start, end);
  }

  /** The position in one file. */
  final class Cursor {
    private final OpenFile file;
    private final long end;

    /** The position of the current page, and that of the following one. */
    private long offset;

    private long next;

    /** The range of the file that is in the buffer. */
    private long bufferStart;

    private long bufferEnd;

    /** The end of the current run of data. Searching for it again would take quadratic time. */
    private long hole;

    private Cursor(OpenFile file, long start, long end) {
      this.file = file;
      this.next = start;
      this.end = end;
    }

    /** Moves to the next page, and returns false if there is none. */
    boolean advance() throws IOException {
      while (next < bufferEnd || fill()) {
        offset = next;
        next += PAGE_BYTES;
        long start = offset - bufferStart;
        if (MemorySegment.mismatch(buffer, start, start + length(), zeros, 0, length()) >= 0) {
          return true;
        }
      }
      return false;
    }

    private boolean fill() throws IOException {
      if (next >= hole) {
        long data = file.nextData(next);
        if (data >= end) {
          return false;
        }
        next = data - data % PAGE_BYTES;
        hole = Math.max(data + 1, file.nextHole(data));
      }
      long pages = Math.ceilDiv(Math.min(hole - next, BUFFER_BYTES), PAGE_BYTES);
      long length = Math.min(pages * PAGE_BYTES, end - next);
      if (length <= 0) {
        return false;
      }
      meter.add(length);
      bufferStart = next;
      bufferEnd = next + file.read(buffer.asSlice(0, length), next);
      return bufferEnd > next;
    }

    long offset() {
      return offset;
    }

    int length() {
      return (int) Math.min(PAGE_BYTES, bufferEnd - offset);
    }

    ByteBuffer content() {
      return buffer.asSlice(offset - bufferStart, length()).asByteBuffer();
    }

    /** Returns 64 bits that identify the page's content. Processors compute both CRCs quickly. */
    long digest() {
      CRC32C high = new CRC32C();
      CRC32 low = new CRC32();
      high.update(content());
      low.update(content());
      return high.getValue() << Integer.SIZE | low.getValue();
    }
  }

  @Override
  public void close() {
    arena.close();
  }
}
