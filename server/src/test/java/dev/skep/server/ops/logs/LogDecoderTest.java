package dev.skep.server.ops.logs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Id;
import io.vertx.core.buffer.Buffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests decoding of log streams as Docker Engine 20.10 and 28.5 send them. */
class LogDecoderTest {
  static final LoggedTask TASK =
      new LoggedTask(new Id(1, 1), new Id(1, 2), new Id(1, 3), "web.1", "node-1");

  private static final String TIME = "2026-12-21T16:24:20.865428705Z ";
  private static final String PART = "a".repeat(LogDecoder.PART_BYTES);

  private final LogDecoder framed = new LogDecoder(TASK, true, false);
  private final LogDecoder unframed = new LogDecoder(TASK, false, false);

  private static Buffer frame(int stream, String text) {
    return Buffer.buffer().appendInt(stream << 24).appendInt(text.length()).appendString(text);
  }

  static List<LogLine> read(LogDecoder decoder, Buffer stream, int chunk) {
    List<LogLine> lines = new ArrayList<>();
    for (int from = 0; from < stream.length(); from += chunk) {
      decoder.feed(stream.getBuffer(from, Math.min(stream.length(), from + chunk)));
      for (Optional<LogLine> l = decoder.next(); l.isPresent(); l = decoder.next()) {
        lines.add(l.get());
      }
    }
    for (Optional<LogLine> l = decoder.nextAfterEnd(); l.isPresent(); l = decoder.nextAfterEnd()) {
      lines.add(l.get());
    }
    return lines;
  }

  private static List<String> texts(List<LogLine> lines) {
    return lines.stream().map(line -> line.text().toString()).toList();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 7, 100_000})
  void decodesFramesRegardlessOfChunkSize(int chunk) {
    Buffer stream =
        frame(1, TIME + "out\n")
            .appendBuffer(frame(2, TIME + "err\n"))
            .appendBuffer(frame(1, TIME + "\n"));
    List<LogLine> lines = read(framed, stream, chunk);
    assertThat(texts(lines)).containsExactly("out\n", "err\n", "\n");
    assertThat(lines.stream().map(LogLine::error)).containsExactly(false, true, false);
    assertThat(LogTime.format(lines.getFirst().nanos()) + " ").isEqualTo(TIME);
  }

  @ParameterizedTest
  @CsvSource({
    "0, 1970-01-01T00:00:00.000000000Z",
    "-1, 1969-12-31T23:59:59.999999999Z",
    "9223372036854775807, 2262-04-11T23:47:16.854775807Z"
  })
  void formatsTimestampsWithAFixedWidth(long nanos, String text) {
    assertThat(LogTime.format(nanos)).isEqualTo(text);
  }

  @Test
  void omitsTheReloadNoticesOfTheProxyOnly() {
    String notice = "[WARNING]  (8) : Proxy routes stopped (cumulated conns: FE: 12, BE: 0).\n";
    String alert = "[ALERT]    (1) : Current worker (8) exited with code 137 (Killed)\n";
    Buffer stream = frame(2, TIME + notice).appendBuffer(frame(2, TIME + alert));
    LoggedTask proxy = new LoggedTask(TASK.id(), TASK.service(), TASK.node(), "skep-proxy", "n");

    assertThat(texts(read(new LogDecoder(proxy, true, false), stream, 7))).containsExactly(alert);
    assertThat(texts(read(framed, stream, 7))).containsExactly(notice, alert);
  }

  @Test
  void joinsPartsOfLongLineInterleavedWithOtherStream() {
    Buffer stream =
        frame(1, TIME + PART)
            .appendBuffer(frame(2, TIME + "err\n"))
            .appendBuffer(frame(1, TIME + PART))
            .appendBuffer(frame(1, TIME + "end\n"));
    assertThat(texts(read(framed, stream, 1000))).containsExactly("err\n", PART + PART + "end\n");
  }

  @Test
  void rejectsStreamTypeWithTheHighestBitSet() {
    framed.feed(frame(0x80, TIME + "out\n"));
    assertThatThrownBy(framed::next).isInstanceOf(LogDecoder.InvalidLogStreamException.class);
  }

  @Test
  void detailsEndAtTheEndOfTheLine() {
    LogDecoder detailed = new LogDecoder(TASK, false, true);
    Buffer stream = Buffer.buffer(TIME + "one\n" + TIME + "a=b two\n");
    assertThat(texts(read(detailed, stream, 1_000))).containsExactly(TIME + "one\n", "two\n");
  }

  @Test
  void appendsMissingLineFeed() {
    // The 'local' log driver of Docker Engine 20.10 drops the line feed of a line that it has
    // split.
    Buffer stream =
        frame(1, TIME + PART)
            .appendBuffer(frame(1, TIME + "rest"))
            .appendBuffer(frame(1, TIME + "next"));
    assertThat(texts(read(framed, stream, 1000))).containsExactly(PART + "rest\n", "next\n");
  }

  @Test
  void splitsOversizedLineIntoPartsWithSameTimestamp() {
    Buffer stream = Buffer.buffer();
    int parts = LogDecoder.MAX_LINE_BYTES / LogDecoder.PART_BYTES + 1;
    for (int i = 0; i < parts; i++) {
      stream.appendBuffer(frame(1, TIME + PART));
    }
    List<LogLine> lines = read(framed, stream.appendBuffer(frame(1, TIME + "end\n")), 5000);
    assertThat(lines.stream().map(LogLine::continued)).containsExactly(false, true);
    assertThat(lines.getFirst().text().length()).isEqualTo(LogDecoder.MAX_LINE_BYTES);
    assertThat(lines.getLast().text()).hasToString(PART + "end\n");
    assertThat(lines.getLast().nanos()).isEqualTo(lines.getFirst().nanos());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 1000, 100_000})
  void decodesUnframedTtyStream(int chunk) {
    String text = TIME + "one\r\n" + TIME + PART + TIME + "end\r\n" + TIME + "prompt> ";
    assertThat(texts(read(unframed, Buffer.buffer(text), chunk)))
        .containsExactly("one\r\n", PART + "end\r\n", "prompt> \n");
  }

  @Test
  void parsesDetailsAfterTimestamp() {
    LogDecoder detailed = new LogDecoder(TASK, true, true);
    Buffer stream = frame(1, TIME + "app=x,b=y a b\n").appendBuffer(frame(1, TIME + " a b\n"));
    List<LogLine> lines = read(detailed, stream, 50);
    assertThat(texts(lines)).containsExactly("a b\n", "a b\n");
    assertThat(lines.stream().map(LogLine::details)).containsExactly("app=x,b=y", "");
  }

  @Test
  void parsesTimestampWithZoneOffset() {
    // The 'local' log driver writes timestamps in the host's time zone.
    Buffer stream = frame(1, "2026-12-21T18:24:20.865428705+02:00 a\n");
    assertThat(LogTime.format(read(framed, stream, 100).getFirst().nanos()) + " ").isEqualTo(TIME);
  }

  @Test
  void rejectsInvalidStreamAndEngineErrorFrame() {
    framed.feed(Buffer.buffer("<html>this is not a log stream</html>"));
    assertThatThrownBy(framed::next).isInstanceOf(LogDecoder.InvalidLogStreamException.class);
    LogDecoder other = new LogDecoder(TASK, true, false);
    other.feed(frame(3, "Error grabbing logs: disk"));
    assertThatThrownBy(other::next).hasMessage("Error grabbing logs: disk");
  }
}
