package dev.skep.cli.command.install;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.command.base.Waiter;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class HostProvisionerTest {
  private final CliException failure = CliException.failed("the join command failed");

  private int polls;

  @Test
  void joinThatContinuesInBackgroundIsAwaited() {
    join(info("pending", ""), info("pending", ""), info("loading", ""), info("active", ""));
    assertThat(polls).isEqualTo(3);
  }

  @Test
  void joinIsAwaitedWhileDaemonRetries() {
    join(info("pending", "connection refused"), info("active", ""));
    assertThat(polls).isEqualTo(1);
  }

  @Test
  void joinThatFinishesRightAfterTimeoutSucceeds() {
    join(info("active", ""));
    assertThat(polls).isZero();
  }

  @Test
  void suggestedCommandsRunOnTheJoiningHost() {
    String message = "check it with 'skep info', or run 'sudo skep swarm leave --force'";
    assertThat(HostProvisioner.withSshCommands(message, "ann@host-3:2222"))
        .isEqualTo(
            "check it with 'ssh ssh://ann@host-3:2222 sudo skep info', or run"
                + " 'ssh ssh://ann@host-3:2222 sudo skep swarm leave --force'");
    assertThat(HostProvisioner.withSshCommands(message, "root@host-3")).doesNotContain("sudo");
  }

  @Test
  void loginOmitsSocketPath() {
    assertThat(RemoteHost.login(RemoteHost.parse("ssh://ann@host-3:2222/srv/skep/skep.sock")))
        .isEqualTo("ann@host-3:2222");
  }

  @Test
  void hostThatJoinedAnotherClusterIsNotReady() {
    List<NodeView> nodes = List.of(InstallFixtures.node("host-1", "leader", "0.1.0"));
    assertThat(HostProvisioner.unavailability(List.of("host-1", "host-2"), nodes))
        .contains("host-2 is not a node of this cluster");
  }

  @Test
  void rejectedJoinFailsImmediately() {
    assertThatThrownBy(() -> join(info("inactive", ""))).isSameAs(failure);
    assertThat(polls).isZero();
  }

  @Test
  void laterFailureIsReported() {
    assertThatThrownBy(() -> join(info("pending", ""), info("error", "the disk is full")))
        .hasMessage("the disk is full");
  }

  @Test
  void waitIsBounded() {
    assertThatThrownBy(() -> join(info("pending", "connection refused")))
        .hasMessageContainingAll("timed out after 10 s", "connection refused", "skep swarm leave");
  }

  /** Runs a join command that fails. The daemon moves to its next status after each poll. */
  private void join(DaemonInfo... statuses) {
    Invocation invocation =
        new Invocation(
            InputStream.nullInputStream(),
            System.out,
            System.err,
            false,
            Map.of(),
            Path.of("/"),
            () -> Instant.ofEpochSecond(polls),
            _ -> polls++,
            _ -> () -> {});
    HostProvisioner.awaitJoin(
        () -> {
          throw failure;
        },
        () -> Optional.of(statuses[Math.min(polls, statuses.length - 1)]),
        new ProvisioningSteps(
            invocation, new Waiter(invocation, Optional.of(Duration.ofSeconds(10)))));
  }

  private static DaemonInfo info(String state, String error) {
    return RecordMapper.read(
        RecordMapper.toTree(Map.of("state", state, "error", error, "host", Map.of())),
        DaemonInfo.class);
  }
}
