package dev.skep.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.skep.api.Id;
import dev.skep.api.value.CapturePurpose;
import dev.skep.server.leader.volume.NodeCaptures;
import dev.skep.server.leader.volume.RsyncTransfer;
import dev.skep.server.leader.volume.VolumeCaptures;
import dev.skep.server.leader.volume.VolumeCaptures.Request;
import dev.skep.server.leader.volume.VolumeException;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.Prerequisites;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Captures a volume that the containers of a real engine write, in place of the leader. */
@Tag("scenario")
class CaptureIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int ROUNDS = 8;
  private static final String WRITE =
      "while :; do echo >> /data/a; echo >> /data/b; sleep 0.01; done";

  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.of(1);

  private final Host host = CLUSTER.get().host(1);
  private final Path socket = RealCluster.socket(host).resolveSibling("transfer/sock");
  private final VolumeCaptures captures =
      new NodeCaptures(
          new RsyncTransfer(
              _ -> CompletableFuture.completedStage(UnixDomainSocketAddress.of(socket)),
              _ -> host.name(),
              (term, _) -> term,
              (_, _) -> Optional.empty()));
  private long ids;

  @Test
  void pausesAreBoundedAndInvisibleToTheEngine() throws Exception {
    Prerequisites.ensureForTransfers();
    String writer =
        run(
            WRITE,
            "-v",
            "data:/data",
            "--health-cmd=true",
            "--health-interval=1s",
            "--health-retries=1");
    String data = docker("volume", "inspect", "-f", "{{.Mountpoint}}", "data");
    String paused = run(WRITE, "-v", data + "/inner:/data");
    docker("pause", paused);

    execsSucceedDuringCaptures(writer);
    assertThat(docker("inspect", "-f", "{{.State.Status}}", writer, paused).lines())
        .containsExactly("running", "paused");

    // The pause has to read this file, because its times keep changing.
    String slow =
        run(
            "head -c 400000000 /dev/zero > /data/big; while :; do touch /data/big; sleep 0.1; done",
            "-v",
            "data:/data");
    await().atMost(TIMEOUT).until(() -> sizeOf(data + "/big") == 400_000_000);
    longPauseIsAbandoned(slow);
    killedDaemonLeavesNothingFrozen(slow);

    String directory = Path.of(data).resolveSibling("skep-capture-standby").toString();
    CLUSTER
        .get()
        .await(
            "the unwanted capture to be deleted",
            TIMEOUT,
            () -> !host.exec("test", "-e", directory).succeeded());
    docker("unpause", paused);
    docker("rm", "--force", writer, paused, slow);
    docker("volume", "rm", "data");
  }

  private void execsSucceedDuringCaptures(String writer) throws Exception {
    FutureTask<Boolean> rounds =
        new FutureTask<>(() -> {
          for (int round = 0; round < ROUNDS; round++) {
            Request request = request(TIMEOUT);
            VolumeCaptures.Result result = captures.capture(request);
            String files = result.volumes().values().iterator().next().directory();
            assertThat(result.pause()).isPositive();
            assertThat(sizeOf(files + "/a") - sizeOf(files + "/b")).isBetween(0L, 1L);
            assertThat(captures.isValid(request)).isTrue();
          }
          return true;
        });
    Thread.ofPlatform().start(rounds);
    while (!rounds.isDone()) {
      docker("exec", writer, "true");
    }
    assertThat(rounds.get()).isTrue();
  }

  private void longPauseIsAbandoned(String container) {
    assertThatThrownBy(() -> captures.capture(request(Duration.ofMillis(20))))
        .isInstanceOf(VolumeException.class)
        .hasMessageContaining("needs a longer pause than 20ms");
    assertThat(host.isFrozen(container)).isFalse();
  }

  private void killedDaemonLeavesNothingFrozen(String container) {
    Thread rounds =
        Thread.ofPlatform()
            .start(() -> {
              try {
                while (true) {
                  captures.capture(request(TIMEOUT));
                }
              } catch (VolumeException | InterruptedException _) {
                // The daemon has been killed.
              }
            });
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(2))
        .until(() -> host.isFrozen(container));

    CLUSTER.get().daemon(host).kill();

    await().atMost(TIMEOUT).until(() -> !host.isFrozen(container) && !rounds.isAlive());
    CLUSTER.get().startDaemon(host);
  }

  private Request request(Duration maxPause) {
    return new Request(
        new Id(0, 0),
        Map.of("data", VolumeCaptures.ANY_STAMP),
        CapturePurpose.STANDBY,
        new Id(0, ++ids),
        1,
        maxPause);
  }

  private long sizeOf(String file) {
    String size = host.exec("stat", "-c", "%s", file).stdout().strip();
    return size.isEmpty() ? 0 : Long.parseLong(size);
  }

  private String run(String script, String... options) {
    List<String> command = new ArrayList<>(List.of("run", "--detach", "--network=none"));
    command.addAll(List.of(options));
    command.addAll(List.of(CLUSTER.get().image("skep/pause:1"), "sh", "-c", script));
    return docker(command.toArray(String[]::new));
  }

  private String docker(String... arguments) {
    return host.docker(arguments).orThrow().stdout().strip();
  }
}
