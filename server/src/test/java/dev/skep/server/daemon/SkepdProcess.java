package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.wire.rest.ApplyRequest;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.api.wire.rest.SwarmInitRequest;
import dev.skep.api.wire.rest.SwarmJoinRequest;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.server.InProcessCli;
import dev.skep.server.SkepdCommand;
import dev.skep.testbed.ReservedPorts;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * A real skepd process with the simulated runtime on the loopback interface, and a client for its
 * socket.
 */
final class SkepdProcess implements AutoCloseable {
  private static final int TIMEOUT_SECONDS = 90;

  final Path socket;
  final DaemonClient api;
  final String listen;
  private List<String> executable;
  private final Path directory;
  private final List<String> runtime;
  private final String raft;
  private Process process;

  private SkepdProcess(List<String> executable, Path directory, List<String> runtime)
      throws IOException {
    this.executable = executable;
    this.runtime = runtime;
    this.directory = Files.createDirectories(directory);
    this.listen = "127.0.0.1:" + ReservedPorts.reserve();
    this.raft = "127.0.0.1:" + ReservedPorts.reserve();
    this.socket = directory.resolve("s");
    this.api = new DaemonClient(socket);
    this.process = launch();
  }

  /** Starts skepd without waiting for it to become ready. */
  static SkepdProcess launch(Path directory, String... runtime) throws IOException {
    return new SkepdProcess(SkepdCommand.commandLine(), directory, List.of(runtime));
  }

  /** Starts a command that accepts skepd's flags, without waiting for it to become ready. */
  static SkepdProcess launch(List<String> executable, Path directory, String... runtime)
      throws IOException {
    return new SkepdProcess(executable, directory, List.of(runtime));
  }

  private Process launch() throws IOException {
    return launch(directory.resolve("data"), directory.resolve("log"));
  }

  private Process launch(Path data, Path log) throws IOException {
    List<String> command = new ArrayList<>(executable);
    command.addAll(runtime.isEmpty() ? List.of("--runtime", "simulated") : runtime);
    command.addAll(
        List.of(
            "--data-dir",
            data.toString(),
            "--socket",
            socket.toString(),
            "--listen-addr",
            listen,
            "--raft-addr",
            raft));
    return new ProcessBuilder(command)
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
        .start();
  }

  /**
   * Starts a second skepd with the same socket and the given data directory, waits for it to exit,
   * and returns its exit code and its output without INFO lines.
   */
  String runSecondInstance(Path data) throws IOException, InterruptedException {
    Path log = directory.resolve("second.log");
    Files.deleteIfExists(log);
    Process second = launch(data, log);
    try {
      if (!second.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
        throw new AssertionError("the second skepd did not exit");
      }
      return second.exitValue()
          + " "
          + Files.readString(log).replaceAll("(?m)^\\S+ INFO .*\\n", "");
    } finally {
      second.destroyForcibly().waitFor();
    }
  }

  Path data() {
    return directory.resolve("data");
  }

  boolean isReady() {
    try {
      info();
      return true;
    } catch (RuntimeException e) {
      if (!process.isAlive()) {
        throw new AssertionError("skepd exited: " + log());
      }
      return false;
    }
  }

  DaemonInfo info() {
    return api.get("/info", DaemonInfo.class);
  }

  SwarmInitRequest.Response init() {
    return api.post(
        "/swarm/init",
        new SwarmInitRequest(listen, "", "", false, "", List.of(), 0, 0, 0, false, false),
        SwarmInitRequest.Response.class);
  }

  /**
   * Joins a cluster and returns the node's role. On a busy machine, the request can time out while
   * the join continues in the background, so this method then waits for the join to finish.
   */
  String join(SkepdProcess manager, String role) {
    try {
      return api.post(
              "/swarm/join",
              new SwarmJoinRequest(
                  List.of(manager.listen), manager.token(role), listen, "", "", ""),
              SwarmJoinRequest.Response.class)
          .role();
    } catch (DaemonException e) {
      assertThat(e).hasMessageContaining("will continue in the background");
      await()
          .atMost(Duration.ofMinutes(2))
          .until(() ->
              role.equals("manager") ? info().controlAvailable() : info().state().equals("active"));
      return info().controlAvailable() ? "manager" : "worker";
    }
  }

  String token(String role) {
    return api.get("/swarm/join-token?role=" + role, dev.skep.api.wire.rest.JoinToken.class)
        .token();
  }

  ChangeReport apply(String stack, String text) {
    return applyAt("/stacks/" + stack, text);
  }

  /** Applies a file to the stack or the apply set that has the given API path. */
  ChangeReport applyAt(String path, String text) {
    return api.post(
        path,
        new ApplyRequest(
            List.of(new ApplyRequest.File("stack.yml", text, "", true)),
            "/",
            "",
            Map.of(),
            List.of(),
            false,
            false,
            false,
            false,
            false,
            List.of(),
            List.of(),
            "",
            "",
            List.of(),
            Map.of(),
            0,
            List.of()),
        ChangeReport.class);
  }

  List<NodeView> nodes() {
    return api.list("/nodes", NodeView.class);
  }

  long countNodes(String state) {
    return nodes().stream().filter(node -> node.state().equals(state)).count();
  }

  /** Returns the number of running tasks across all services. */
  long runningTasks() {
    return api.list("/services", ServiceView.class).stream().mapToLong(ServiceView::running).sum();
  }

  String log() {
    try {
      return Files.readString(directory.resolve("log"));
    } catch (IOException e) {
      return e.toString();
    }
  }

  long pid() {
    return process.pid();
  }

  /** Sends SIGKILL and waits for the process to exit. */
  void kill() {
    process.destroyForcibly().onExit().join();
  }

  /** Sends SIGTERM and returns the exit code. */
  int terminate() throws InterruptedException {
    process.destroy();
    if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      throw new AssertionError("skepd did not exit: " + log());
    }
    return process.exitValue();
  }

  /**
   * Sends SIGSTOP. To other nodes, this looks like a host that failed without closing its
   * connections.
   */
  void freeze() throws IOException, InterruptedException {
    signal("STOP");
  }

  private void signal(String name) throws IOException, InterruptedException {
    new ProcessBuilder("kill", "-" + name, String.valueOf(process.pid())).start().waitFor();
  }

  /** Starts another build with the same files and addresses. The process must have exited. */
  void restartWith(List<String> command) throws IOException {
    executable = command;
    restart();
  }

  /** Waits for the process to exit, and returns the exit code. */
  int awaitExit() {
    return process.onExit().orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join().exitValue();
  }

  /** Runs a CLI command in the directory that contains the data directory. */
  ExecResult skep(String... arguments) {
    return new InProcessCli(directory, Map.of("SKEP_SOCKET", socket.toString())).run(arguments);
  }

  /** Writes until the first log segment is deleted, so that a restart must load a snapshot. */
  void compactLog() throws IOException {
    String node = info().nodeId();
    // Exceed one 8 MiB segment with entries that are too small for the store to compress.
    for (int i = 0; i < 150; i++) {
      skep("node", "update", "--label-add", "pad=" + "x".repeat(60_000) + i, node).orThrow();
    }
    Path raft = data().resolve("member/store/raft");
    await()
        .atMost(Duration.ofMinutes(2))
        .until(() ->
            Files.exists(raft.resolve("store-2.log"))
                && !Files.exists(raft.resolve("store-1.log")));
    skep("node", "update", "--label-rm", "pad", node).orThrow();
  }

  /** Returns a command that starts a simulated node with the given hostname. */
  static List<String> named(String hostname, List<String> command) {
    return Stream.concat(Stream.of("env", "SKEPD_SIMULATED_HOSTNAME=" + hostname), command.stream())
        .toList();
  }

  void restart() throws IOException {
    process = launch();
  }

  @Override
  public void close() {
    kill();
  }
}
