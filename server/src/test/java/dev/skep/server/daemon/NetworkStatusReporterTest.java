package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.wire.agent.SessionMessage.NetworkReport;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class NetworkStatusReporterTest {
  private static final NodeNetworkStatus HEALTHY = NodeNetworkStatus.healthy(1500);
  private static final NodeNetworkStatus BROKEN =
      HEALTHY.withConditions(List.of(new Condition(Condition.Type.FIREWALL_BROKEN, "no rules")));

  private NodeNetworkStatus status = HEALTHY;
  private long nanos;
  private final NetworkStatusReporter reporter =
      new NetworkStatusReporter(() -> Optional.of(status), List::of, () -> nanos);

  @Test
  void reportsOncePerSessionAndChange() {
    assertThat(reporter.poll()).contains(new NetworkReport(HEALTHY));
    assertThat(reporter.poll()).isEmpty();

    reporter.onSessionStart();
    assertThat(reporter.poll()).isPresent();

    status = HEALTHY.withMtu(1400);
    assertThat(reporter.poll()).contains(new NetworkReport(status));
  }

  @Test
  void reportsAConditionOnlyWhileItLasts() {
    status = BROKEN;
    assertThat(reporter.poll()).contains(new NetworkReport(HEALTHY));

    nanos += NetworkStatusReporter.MIN_CONDITION_AGE.toNanos();
    assertThat(reporter.poll()).contains(new NetworkReport(BROKEN));

    status = HEALTHY;
    assertThat(reporter.poll()).contains(new NetworkReport(HEALTHY));
    status = BROKEN;
    assertThat(reporter.poll()).isEmpty();
  }
}
