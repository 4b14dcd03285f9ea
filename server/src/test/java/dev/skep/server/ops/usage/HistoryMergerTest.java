package dev.skep.server.ops.usage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.history.HistoryQuery;
import dev.skep.api.state.Samples;
import dev.skep.api.wire.rest.MetricHistoryView;
import dev.skep.api.wire.rest.MetricHistoryView.Point;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class HistoryMergerTest {
  private static final HistoryQuery QUERY =
      new HistoryQuery("web", "", Instant.parse("2026-03-01T00:00:00Z"), Duration.ofHours(60));
  private static final Instant AT = QUERY.from();

  private final HistoryMerger merger = new HistoryMerger(QUERY);

  private void add(Point... points) {
    merger.add(
        Samples.node("a"),
        new MetricHistoryView(AT, QUERY.until(), 600, List.of(points), List.of(), List.of()));
  }

  @Test
  void addsUpNodesAndWeightsLatencyByRequests() {
    add(new Point(AT, 600, 1.0, 10.0, null, 9.0, 1.0, 10.0));
    add(new Point(AT, 570, 2.0, 20.0, null, 1.0, 0.0, 110.0));
    assertThat(merger.result().points())
        .containsExactly(new Point(AT, 600, 3.0, 30.0, null, 10.0, 1.0, 20.0));
  }

  @Test
  void taskOfAFailedNodeIsNotCountedTwice() {
    add(new Point(AT, 240, 1.0, null, null, null, null, null));
    add(new Point(AT, 600, 0.5, null, null, null, null, null));
    assertThat(merger.result().points()).extracting(Point::cpu).containsExactly(1.0);
  }

  @Test
  void ignoresInvalidValuesAndTimes() {
    add(
        new Point(AT, -1, Double.NaN, -1.0, Double.MAX_VALUE, -1.0, null, 5.0),
        new Point(AT.plusSeconds(1), 600, 1.0, null, null, null, null, null));
    assertThat(merger.result().points())
        .containsExactly(new Point(AT, 0, null, null, null, null, null, null));
  }

  @Test
  void reportsAWrongClockAndLimitsTheWarningsOfANode() {
    merger.add(
        Samples.node("a"),
        new MetricHistoryView(
            AT,
            Instant.EPOCH,
            600,
            List.of(),
            List.of(),
            Collections.nCopies(99, "x\n".repeat(999))));
    assertThat(merger.result().warnings())
        .hasSize(5)
        .allMatch(it -> it.length() < 600 && !it.contains("\n"))
        .anyMatch(it -> it.startsWith("the clock of node a shows 1970"));
  }
}
