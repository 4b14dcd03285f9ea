package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.value.Protocol;
import dev.skep.api.wire.agent.SessionMessage.NetworkReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NetworkStatusReporterTest {
  private static final NodeNetworkStatus HEALTHY = NodeNetworkStatus.healthy(1500);
  private static final NodeNetworkStatus BROKEN =
      HEALTHY.withConditions(List.of(new Condition(Condition.Type.FIREWALL_BROKEN, "no rules")));

  private NodeNetworkStatus status = HEALTHY;
  private long nanos;
  private String boot = "first";
  @TempDir Path directory;

  private NetworkStatusReporter start() {
    return new NetworkStatusReporter(
        () -> Optional.of(status),
        List::of,
        new PreviousProblems(directory.resolve("problems"), boot),
        () -> nanos);
  }

  private void reportBeforeRestart(NodeNetworkStatus reported) {
    status = reported;
    NetworkStatusReporter reporter = start();
    reporter.poll();
    nanos += NetworkStatusReporter.MIN_CONDITION_AGE.toNanos();
    assertThat(reporter.poll()).contains(new NetworkReport(reported));
  }

  @Test
  void keepsAConditionThatIsStillTrueAcrossARestart() {
    reportBeforeRestart(BROKEN);

    NetworkStatusReporter restarted = start();

    assertThat(restarted.poll()).contains(new NetworkReport(BROKEN));
    nanos += PreviousProblems.DETECTION_TIME.toNanos();
    assertThat(restarted.poll()).isEmpty();
  }

  @Test
  void dropsPreviousProblemsThatAreNotDetectedAgain() {
    NodeNetworkStatus before =
        BROKEN.withClosedPorts(
            List.of(new NodeNetworkStatus.ClosedPort(new Id(1, 2), 80, List.of(8080), false)));
    reportBeforeRestart(before);
    status = HEALTHY;

    NetworkStatusReporter restarted = start();

    assertThat(restarted.poll()).contains(new NetworkReport(before));
    nanos += PreviousProblems.DETECTION_TIME.toNanos();
    assertThat(restarted.poll()).contains(new NetworkReport(HEALTHY));
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void keepsConflictingPortsUntilTheyHaveBeenCheckedAgain() {
    List<Node.Port> ports = List.of(new Node.Port(Protocol.TCP, 80));
    start().conflictingPorts(ports);

    NetworkStatusReporter restarted = start();
    restarted.poll();

    assertThat(restarted.conflictingPorts(List.of())).isEqualTo(ports);
    nanos += PreviousProblems.DETECTION_TIME.toNanos();
    restarted.poll();
    assertThat(restarted.conflictingPorts(List.of())).isEmpty();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void dropsProblemsOfThePreviousBoot() {
    reportBeforeRestart(BROKEN);
    status = HEALTHY;
    boot = "second";

    assertThat(start().poll()).contains(new NetworkReport(HEALTHY));
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void ignoresADamagedFile() throws IOException {
    Files.writeString(directory.resolve("problems"), "{}");

    assertThat(start().poll()).contains(new NetworkReport(HEALTHY));
  }

  @Test
  void reportsOncePerSessionAndChange() {
    NetworkStatusReporter reporter = start();
    assertThat(reporter.poll()).contains(new NetworkReport(HEALTHY));
    assertThat(reporter.poll()).isEmpty();

    reporter.onSessionStart();
    assertThat(reporter.poll()).isPresent();

    status = HEALTHY.withMtu(1400);
    assertThat(reporter.poll()).contains(new NetworkReport(status));
  }

  @Test
  void reportsAConditionOnlyWhileItLasts() {
    NetworkStatusReporter reporter = start();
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
