package dev.skep.server.ops.logs;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class LogMergerTest {
  private static final long NOW = 1_000_000;
  private static final long MAX_WAIT = 200;

  private final LogMerger merger = new LogMerger(MAX_WAIT);

  /** A container log whose lines have the given timestamps, in milliseconds. */
  private final class FakeLog {
    private final Queue<LogLine> lines = new ArrayDeque<>();
    private final LogMerger.Input input;

    FakeLog(long... times) {
      add(times);
      input = merger.open(() -> Optional.ofNullable(lines.poll()), NOW + MAX_WAIT);
    }

    private void add(long... times) {
      for (long time : times) {
        Buffer text = Buffer.buffer(String.valueOf(time));
        lines.add(new LogLine(LogDecoderTest.TASK, time * 1_000_000, false, "", text, false));
      }
    }

    void write(long now, long... times) {
      add(times);
      input.onData(now);
    }
  }

  private List<Long> emitted(long now) {
    List<Long> emitted = new ArrayList<>();
    for (Optional<LogLine> l = merger.next(now); l.isPresent(); l = merger.next(now)) {
      emitted.add(Long.valueOf(l.get().text().toString()));
    }
    return emitted;
  }

  @Test
  void mergesLinesInTimestampOrder() {
    new FakeLog(1, 4, 5).input.end();
    new FakeLog(2, 3, 6).input.end();
    new FakeLog().input.end();
    assertThat(emitted(NOW)).containsExactly(1L, 2L, 3L, 4L, 5L, 6L);
    assertThat(merger.isEmpty()).isTrue();
  }

  @Test
  void waitsForLogThatHasNotStarted() {
    FakeLog slow = new FakeLog();
    new FakeLog(2, 3).input.end();
    assertThat(emitted(NOW)).isEmpty();
    slow.write(NOW + 1, 1, 4);
    assertThat(emitted(NOW + 1)).containsExactly(1L, 2L, 3L, 4L);
    assertThat(merger.isEmpty()).as("the slow log may still send more lines").isFalse();
  }

  @Test
  void stopsWaitingForIdleLog() {
    FakeLog idle = new FakeLog(1);
    FakeLog other = new FakeLog(2, 3);
    idle.input.onData(NOW);
    assertThat(emitted(NOW)).containsExactly(1L);
    assertThat(idle.input.isOverdue(NOW)).isFalse();
    assertThat(emitted(NOW + MAX_WAIT)).containsExactly(2L, 3L);
    assertThat(idle.input.isOverdue(NOW + MAX_WAIT)).isTrue();
    other.write(NOW + 10 * MAX_WAIT, 4, 5);
    assertThat(emitted(NOW + 10 * MAX_WAIT))
        .as("old lines are emitted immediately because no earlier line can still be in transit")
        .containsExactly(4L, 5L);
  }

  @Test
  void waitsForLogAgainAfterItResumes() {
    long later = NOW + 10 * MAX_WAIT;
    FakeLog paused = new FakeLog(1);
    new FakeLog(2, 5).input.end();
    paused.input.onResume(later);
    assertThat(emitted(later)).containsExactly(1L);
    assertThat(paused.input.isOverdue(later)).isFalse();
    paused.write(later + 1, 3, 4, 6);
    assertThat(emitted(later + 1)).containsExactly(2L, 3L, 4L, 5L, 6L);
  }

  @Test
  void delaysRecentLineInCaseEarlierLinesArrive() {
    FakeLog one = new FakeLog();
    FakeLog two = new FakeLog();
    long later = NOW + 10 * MAX_WAIT;
    one.write(later, later);
    assertThat(emitted(later)).isEmpty();
    two.write(later + 5, later - 1);
    assertThat(emitted(later + 5)).containsExactly(later - 1);
    assertThat(merger.hasPendingLines()).isTrue();
    assertThat(emitted(later + 5 + MAX_WAIT)).containsExactly(later);
  }
}
