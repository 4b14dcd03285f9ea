package dev.skep.agent.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.rest.RecentRequestsView;
import dev.skep.api.wire.rest.UpdateCountsView.Responses;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RecentRequestsTest {
  @Test
  void isolatedErrorsAreOmittedEvenIfTheirResponsesAreCountedLater() {
    RecentRequests recent = new RecentRequests(() -> 0);
    recent.record("a.test", new Responses(12, 10), 0, 13);
    recent.record("a.test", new Responses(4, 4), 0, 0);

    assertThat(recent.view().routes().values())
        .singleElement()
        .satisfies(counts -> {
          assertThat(counts.requests()).containsOnly(3L);
          assertThat(counts.errors()).containsOnly(1L);
          assertThat(counts.isolatedErrors()).isEqualTo(13);
        });
  }

  @Test
  void requestsMoveToLongerWindowsAndExpire() {
    AtomicLong millis = new AtomicLong(-5_000);
    RecentRequests recent = new RecentRequests(millis::get);
    recent.record("a.test", new Responses(3, 0), 9, 0);
    recent.record("a.test", new Responses(1, 1), 9, 0);
    recent.record("idle.test", Responses.NONE, 0, 0);
    millis.addAndGet(200_000);
    recent.record("a.test", new Responses(2, 2), 24, 0);

    assertThat(recent.view().routes().values())
        .singleElement()
        .satisfies(counts -> {
          assertThat(counts.requests()).startsWith(2L).endsWith(2L, 6L);
          assertThat(counts.errors()).endsWith(2L, 3L);
          assertThat(counts.latencyMillis()).isEqualTo(7);
        });
    millis.addAndGet(300_000);
    assertThat(recent.view()).isEqualTo(new RecentRequestsView(500, Map.of()));
  }

  @Test
  void latencyOfErrorsIsNotDilutedBySuccesses() {
    AtomicLong millis = new AtomicLong();
    RecentRequests recent = new RecentRequests(millis::get);
    recent.record("a.test", new Responses(100, 1), 500, 0);
    millis.addAndGet(2_000);
    recent.record("a.test", new Responses(2, 2), 120_000, 0);

    assertThat(recent.view().routes().values())
        .extracting(it -> it.errorLatencyMillis())
        .containsExactly(60_000L);
  }
}
