package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.transfer.TransferLink;
import dev.skep.agent.transfer.TransferMessage;
import dev.skep.agent.transfer.TransferMessage.Capture;
import dev.skep.agent.transfer.TransferMessage.CaptureDone;
import dev.skep.agent.transfer.TransferServer;
import dev.skep.agent.transfer.VolumeWriter;
import dev.skep.api.Id;
import dev.skep.api.value.CapturePurpose;
import dev.skep.api.value.StoredVolume;
import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.testcontainers.EngineFixture;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Captures a volume that the containers of a real engine write. */
@Tag("soak")
class CaptureEngineIT {
  private static final int ROUNDS = 10;
  private static final String WRITE = "while :; do echo >> /data/a; echo >> /data/b; done";

  @TempDir private Path directory;

  @Test
  void engineDoesNotNoticeThePauses() throws Exception {
    Prerequisites.ensureForTransfers();
    Path socket = directory.resolve("run/sock");
    try (EngineFixture engine = new EngineFixture()) {
      DockerVolumeLocator volumes = new DockerVolumeLocator("unix://" + engine.socket());
      String name = engine.uniqueName("data");
      String writer =
          run(
              engine,
              "writer",
              WRITE,
              "-v",
              name + ":/data",
              "--health-cmd=true",
              "--health-retries=1");
      StoredVolume volume = volumes.find(name).orElseThrow();
      Path inner = Files.createDirectory(Path.of(volume.mountpoint(), "inner"));
      String paused = run(engine, "paused", WRITE, "-v", inner + ":/data");
      run(engine, "reader", "sleep 600", "-v", name + ":/data:ro");
      engine.docker("pause", paused).orThrow();
      assertThat(volumes.writers(List.of(volume)))
          .extracting(VolumeWriter::name)
          .containsExactlyInAnyOrder(writer, paused);

      try (TransferServer _ = TransferServer.listen(socket, volumes, 0)) {
        FutureTask<Boolean> rounds =
            new FutureTask<>(() -> {
              for (int round = 1; round <= ROUNDS; round++) {
                CaptureDone done = capture(socket, name, round);
                assertThat(done.pause()).isPositive();
                Path files = Path.of(done.volumes().values().iterator().next().path());
                assertThat(Files.size(files.resolve("a")) - Files.size(files.resolve("b")))
                    .isBetween(0L, 1L);
              }
              return true;
            });
        Thread.ofPlatform().start(rounds);
        while (!rounds.isDone()) {
          engine.docker("exec", writer, "true").orThrow();
        }
        assertThat(rounds.get()).isTrue();
      }

      assertThat(
              engine.docker("inspect", "-f", "{{.State.Status}}", writer, paused).stdout().lines())
          .containsExactly("running", "paused");
      engine.docker("unpause", paused).orThrow();
      engine.docker("stop", "-t", "0", writer, paused).orThrow();
    }
  }

  private static String run(EngineFixture engine, String suffix, String script, String... options) {
    String name = engine.uniqueName(suffix);
    List<String> command = new ArrayList<>(List.of("run", "-d", "--network=none", "--name", name));
    command.addAll(List.of(options));
    command.addAll(List.of("--cpus=0.2", engine.image("skep/pause:1"), "sh", "-c", script));
    engine.docker(command.toArray(String[]::new)).orThrow();
    return name;
  }

  private static CaptureDone capture(Path socket, String volume, int round) throws IOException {
    try (TransferLink link = TransferLink.connect(UnixDomainSocketAddress.of(socket))) {
      link.send(
          new Capture(
              List.of(volume),
              Map.of(),
              CapturePurpose.STANDBY,
              new Id(0, round),
              1,
              Duration.ofMinutes(1),
              false));
      TransferMessage response = link.read().message();
      while (response instanceof TransferMessage.Heartbeat) {
        response = link.read().message();
      }
      assertThat(response).isInstanceOf(CaptureDone.class);
      return (CaptureDone) response;
    }
  }
}
