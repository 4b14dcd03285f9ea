package dev.skep.server.daemon;

import java.util.List;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import org.junit.jupiter.api.Test;
import java.util.Optional;
import dev.skep.api.model.NodeNetworkStatus;
import static org.assertj.core.api.Assertions.assertThat;
import dev.skep.api.wire.agent.SessionMessage.NetworkReport;

class NetworkStatusReporterTest {
  private static final NodeNetworkStatus HEALTHY = NodeNetworkStatus.healthy(1500);
  private static final NodeNetworkStatus BROKEN =
      HEALTHY.withConditions(List.of(new Condition(Condition.Type.FIREWALL_BROKEN, "no rules")));

  private NodeNetworkStatus status = HEALTHY;
  private long nanos;
  private final NetworkStatusReporter reporter = new NetworkStatusReporter(() -> Optional.of(status), () -> nanos);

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
