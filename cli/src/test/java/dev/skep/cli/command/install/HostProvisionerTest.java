package dev.skep.cli.command.install;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.Invocation;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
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
  void rejectedJoinFailsImmediately() {
    assertThatThrownBy(() -> join(info("inactive", ""))).isSameAs(failure);
    assertThatThrownBy(() -> join(info("pending", "connection refused"))).isSameAs(failure);
    assertThat(polls).isZero();
  }

  @Test
  void laterFailureIsReported() {
    assertThatThrownBy(() -> join(info("pending", ""), info("error", "the disk is full")))
        .hasMessage("the disk is full");
  }

  @Test
  void waitIsBounded() {
    assertThatThrownBy(() -> join(info("pending", "")))
        .hasMessage("timed out after 10 s: still joining");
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
        new ConditionWaiter(invocation, Duration.ofSeconds(10)));
  }

  private static DaemonInfo info(String state, String error) {
    return RecordMapper.read(
        RecordMapper.toTree(Map.of("state", state, "error", error, "host", Map.of())),
        DaemonInfo.class);
  }
}
