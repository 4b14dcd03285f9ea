package dev.skep.cli.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests when the connections to a manager are aborted. Each check is one step of a script. */
@Timeout(30)
class LivenessMonitorTest {
  private final AtomicInteger step = new AtomicInteger(-1);
  private final AtomicInteger probes = new AtomicInteger();

  /**
   * Returns the index of the step at which a connection is aborted.
   *
   * @param script for each step, {@code a} if the connection is active, or else {@code +} or {@code
   *     -} for the result of the probe
   */
  private int abortedAt(String script) {
    CompletableFuture<Integer> aborted = new CompletableFuture<>();
    new LivenessMonitor(
            () -> {
              probes.incrementAndGet();
              return script.charAt(step.get()) == '+';
            },
            step::incrementAndGet)
        .add(
            new LivenessMonitor.Connection() {
              @Override
              public boolean pollActivity() {
                return script.charAt(step.get()) == 'a';
              }

              @Override
              public void abort() {
                aborted.complete(step.get());
              }
            });
    return aborted.join();
  }

  @Test
  void abortsSilentConnectionAfterTwoConsecutiveFailedProbes() {
    assertThat(abortedAt("++-+--")).isEqualTo(5);
  }

  @Test
  void activityResetsTheFailuresAndNeedsNoProbe() {
    assertThat(abortedAt("-aa-a--")).isEqualTo(6);
    assertThat(probes).hasValue(4);
  }
}
