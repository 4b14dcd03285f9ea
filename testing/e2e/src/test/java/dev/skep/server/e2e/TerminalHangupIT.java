package dev.skep.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ExecRequest;
import dev.skep.api.wire.rest.ExecView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.HijackedConnection;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests what happens to the processes in an exec terminal when the client disconnects, using a real
 * engine.
 */
class TerminalHangupIT {
  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.of(1);

  private static Host host;
  private static DaemonClient daemon;
  private static String container;

  @BeforeAll
  static void start() {
    host = CLUSTER.get().host(1);
    daemon = new DaemonClient(RealCluster.socket(host));
    String image = CLUSTER.get().image("skep/pause:1");
    RealCluster.skep(host, "service", "create", "--name", "box", image).orThrow();
    container = RealCluster.containers(host, "box").getFirst();
  }

  /**
   * Opens a shell in a terminal, as {@code skep exec -it} does, and types a command line into it.
   */
  private static HijackedConnection shell(String commandLine) throws IOException {
    String task = daemon.get("/services/box/tasks").items().getFirst().at("id").text();
    String commands = "/tasks/" + task + "/exec";
    ExecRequest shell = new ExecRequest(List.of("sh"), true, true, "", "", List.of());
    String command = commands + "/" + daemon.post(commands, shell, ExecView.class).id();
    Tree start =
        new JsonObjectBuilder().put("Detach", Tree.of(false)).put("Tty", Tree.of(true)).build();
    HijackedConnection connection = daemon.hijack(command + "/start", start);
    byte[] typed = (commandLine + "\n").getBytes(StandardCharsets.UTF_8);
    connection.send(typed, typed.length);
    return connection;
  }

  private static boolean isRunning(String process) {
    return host.docker("top", container).orThrow().stdout().contains(process);
  }

  @Test
  void disconnectTerminatesOnlyForegroundProcess() throws IOException {
    try (HijackedConnection _ = shell("sleep 4711 & sleep 4712")) {
      CLUSTER.get().await("the foreground process to start", () -> isRunning("sleep 4712"));
    }
    CLUSTER.get().await("the foreground process to exit", () -> !isRunning("sleep 4712"));
    assertThat(isRunning("sleep 4711")).as("the background process is still running").isTrue();
  }

  @Test
  void killsProcessThatIgnoresSighup() throws IOException {
    try (HijackedConnection _ = shell("trap '' HUP; sleep 4713")) {
      CLUSTER
          .get()
          .await("the process that ignores SIGHUP to start", () -> isRunning("sleep 4713"));
    }
    CLUSTER.get().await("the process to be killed", () -> !isRunning("sleep 4713"));
  }

  @Test
  void execWithoutTerminalForwardsAllDataAndExitCode() {
    String largeInput = "0123456789abcde\n".repeat(1 << 18);
    ExecResult echoed =
        RealCluster.skepWithInput(
            largeInput, host, "exec", "-i", "box", "sh", "-c", "cat; echo done >&2; exit 7");
    assertThat(echoed.exitCode()).isEqualTo(7);
    assertThat(echoed.stderr().strip()).isEqualTo("done");
    assertThat(echoed.stdout().equals(largeInput))
        .as("%d bytes", echoed.stdout().length())
        .isTrue();
  }
}
