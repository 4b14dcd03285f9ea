package dev.skep.server.ops.logs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.fuzz.FuzzTarget;
import io.vertx.core.buffer.Buffer;
import java.util.List;

/**
 * Fuzzes the container logs that a worker sends. The first byte selects the format, and the second
 * how often the stream repeats, so that short inputs reach the size limits.
 */
class LogDecoderFuzzTest implements FuzzTarget {
  private static final int FRAMED = 1;
  private static final int DETAILED = 2;
  private static final int MAX_STREAM_BYTES = 32 * 1024;
  private static final String TIME = "2026-12-21T16:24:20.865428705Z ";

  @Override
  public List<byte[]> seeds() {
    return List.of(
        seed(0, Buffer.buffer(TIME + "one\n2026-12-21T17:24:20+01:00 two")),
        seed(DETAILED, Buffer.buffer(TIME + "key=value one\n")),
        seed(FRAMED, frame(1, TIME + "out\n").appendBuffer(frame(2, TIME + "err\n"))),
        seed(FRAMED, frame(1, TIME + "a".repeat(LogDecoder.PART_BYTES))),
        seed(FRAMED | DETAILED, frame(1, TIME + "key=value out\n")));
  }

  private static byte[] seed(int format, Buffer stream) {
    return Buffer.buffer(new byte[] {(byte) format, 1}).appendBuffer(stream).getBytes();
  }

  private static Buffer frame(int stream, String text) {
    return Buffer.buffer().appendInt(stream << 24).appendInt(text.length()).appendString(text);
  }

  @Override
  public boolean check(byte[] input) {
    if (input.length <= 2) {
      return false;
    }
    Buffer stream = Buffer.buffer();
    for (int i = 0; i <= Byte.toUnsignedInt(input[1]) && stream.length() < MAX_STREAM_BYTES; i++) {
      stream.appendBytes(input, 2, input.length - 2);
    }
    try {
      assertThat(decode(input[0], stream, 1_001))
          .isEqualTo(decode(input[0], stream, stream.length()));
      return true;
    } catch (LogDecoder.InvalidLogStreamException e) {
      return false;
    }
  }

  private static List<LogLine> decode(int format, Buffer stream, int chunkBytes) {
    LogDecoder decoder =
        new LogDecoder(LogDecoderTest.TASK, (format & FRAMED) != 0, (format & DETAILED) != 0);
    return LogDecoderTest.read(decoder, stream, chunkBytes);
  }
}
