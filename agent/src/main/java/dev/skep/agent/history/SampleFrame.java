package dev.skep.agent.history;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.zip.CRC32;

/**
 * The encoded averages of all series over one period. The layout is a magic number, the number of
 * entries, the start and the length of the period, the entries sorted by series ID, and a CRC-32.
 * Each frame is self-contained, so a reader can resume at the next one after damage.
 */
record SampleFrame(ByteBuffer bytes) {
  /** Another layout requires another number. Older versions then skip those frames. */
  private static final int MAGIC = 0x736b6801;

  private static final int COUNT_AT = 4;
  private static final int OFFSET_AT = 8;
  private static final int SECONDS_AT = 12;
  private static final int HEADER_BYTES = 16;
  private static final int ENTRY_BYTES = Long.BYTES + SeriesKey.VALUES * Float.BYTES;

  /** Maximum number of series, which limits a frame to 200 kB. */
  static final int MAX_SERIES = 10_000;

  static int sizeOf(int series) {
    return HEADER_BYTES + series * ENTRY_BYTES + Integer.BYTES;
  }

  /**
   * Encodes a frame.
   *
   * @param offset the seconds from the start of the file's period to that of the frame
   * @param averages the values by series ID, of which NaN means unknown
   */
  static SampleFrame of(int offset, int seconds, SortedMap<Long, float[]> averages) {
    ByteBuffer bytes = ByteBuffer.allocate(sizeOf(averages.size()));
    bytes.putInt(MAGIC).putInt(averages.size()).putInt(offset).putInt(seconds);
    averages.forEach((id, values) -> {
      bytes.putLong(id);
      for (float value : values) {
        bytes.putFloat(value);
      }
    });
    return new SampleFrame(bytes.putInt(checksum(bytes)).flip());
  }

  /**
   * Passes each intact frame of a file to a consumer, and returns whether the file has no other
   * bytes.
   */
  static boolean readAll(ByteBuffer file, Consumer<SampleFrame> consumer) {
    boolean intact = true;
    int position = 0;
    while (position + sizeOf(0) <= file.limit()) {
      Optional<SampleFrame> frame = readAt(file, position);
      frame.ifPresent(consumer);
      intact &= frame.isPresent();
      position += frame.map(SampleFrame::size).orElse(1);
    }
    return intact && position == file.limit();
  }

  private static Optional<SampleFrame> readAt(ByteBuffer file, int position) {
    int count = file.getInt(position + COUNT_AT);
    if (file.getInt(position) != MAGIC
        || count < 0
        || count > MAX_SERIES
        || position + sizeOf(count) > file.limit()) {
      return Optional.empty();
    }
    ByteBuffer bytes = file.slice(position, sizeOf(count));
    return bytes.getInt(bytes.limit() - Integer.BYTES) == checksum(bytes)
        ? Optional.of(new SampleFrame(bytes))
        : Optional.empty();
  }

  private static int checksum(ByteBuffer frame) {
    CRC32 checksum = new CRC32();
    checksum.update(frame.slice(0, frame.limit() - Integer.BYTES));
    return (int) checksum.getValue();
  }

  int size() {
    return bytes.limit();
  }

  int offset() {
    return bytes.getInt(OFFSET_AT);
  }

  int seconds() {
    return bytes.getInt(SECONDS_AT);
  }

  byte[] toByteArray() {
    byte[] copy = new byte[size()];
    bytes.get(0, copy);
    return copy;
  }

  /** Returns the values of a series, or empty if the frame does not have it. */
  Optional<float[]> find(long id) {
    int low = 0;
    int high = bytes.getInt(COUNT_AT) - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      int entry = HEADER_BYTES + middle * ENTRY_BYTES;
      long found = bytes.getLong(entry);
      if (found == id) {
        float[] values = new float[SeriesKey.VALUES];
        for (int i = 0; i < values.length; i++) {
          values[i] = bytes.getFloat(entry + Long.BYTES + i * Float.BYTES);
        }
        return Optional.of(values);
      } else if (found < id) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return Optional.empty();
  }
}
