package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.agent.Agent;
import dev.skep.agent.AssignmentCache;
import dev.skep.agent.StatusOutbox;
import dev.skep.agent.Tasks;
import dev.skep.agent.fencing.LeaseManager;
import dev.skep.agent.runtime.SimulatedDataPlane;
import dev.skep.agent.timing.ExecutionContext;
import dev.skep.agent.timing.Timers;
import dev.skep.api.model.Task;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.testcontainers.EngineFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** A real Docker Engine on which tests start agents. */
final class EngineUnderTest implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final Path socket;
  private final Path runDirectory;
  private final Supplier<Path> procDirectory;
  private final Function<String[], ExecResult> cli;

  /** A directory under /dev/shm, which is on a tmpfs that the engine also sees. */
  private final Path sharedMemoryDirectory;

  private final ScheduledExecutorService scheduler = Executors.newScheduledThreadPool(1);
  private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();

  /** Uses the engine that Testcontainers found, and keeps the agent's files in a directory. */
  EngineUnderTest(EngineFixture fixture, Path runDirectory) throws IOException {
    this(fixture.socket(), runDirectory, () -> Path.of("/proc"), fixture::docker);
  }

  /** Uses the engine of a test bed host, which has its own PID namespace. */
  EngineUnderTest(Host host) throws IOException {
    this(
        host.dockerSocket(),
        host.runDirectory(),
        () -> Path.of("/proc/" + host.process("dockerd").orElseThrow().pid() + "/root/proc"),
        host::docker);
  }

  private EngineUnderTest(
      Path socket,
      Path runDirectory,
      Supplier<Path> procDirectory,
      Function<String[], ExecResult> cli)
      throws IOException {
    this.socket = socket;
    this.runDirectory = runDirectory;
    this.procDirectory = procDirectory;
    this.cli = cli;
    sharedMemoryDirectory = Files.createTempDirectory(Path.of("/dev/shm"), "skep-agent-it");
  }

  Path socket() {
    return socket;
  }

  /** An agent and its runtime, wired together in the same way as in skepd. */
  final class RunningAgent implements AutoCloseable {
    final DockerRuntime runtime;
    final Agent agent;

    RunningAgent(AssignmentCache cache, Path socket, Duration resyncInterval) throws IOException {
      Path directory = Files.createDirectories(runDirectory.resolve("skep"));
      if (!Files.exists(directory.resolve("task-files"))) {
        Files.createSymbolicLink(directory.resolve("task-files"), sharedMemoryDirectory);
      }
      runtime =
          new DockerRuntime(
              new DockerRuntime.Settings(
                  Tasks.NODE,
                  "unix://" + socket,
                  directory,
                  "test",
                  procDirectory.get(),
                  new TaskSocket(directory.resolve("skep.sock"), "unix://" + socket)),
              DockerRuntime::defaultMtu);
      agent =
          new Agent(
              new Agent.Settings(resyncInterval, Duration.ofMillis(200), 8, 3, 0, 0),
              runtime,
              cache,
              new StatusOutbox(() -> {}),
              new ExecutionContext(
                  InstantSource.system(),
                  Timers.backedBy(scheduler, InstantSource.system()),
                  executor),
              LeaseManager.withoutWatchdog(System::currentTimeMillis),
              new SimulatedDataPlane());
      agent.start();
    }

    /**
     * Returns the task's status as {@code state: error}, or an empty string if it has no status.
     */
    String state(AssignedTask task) {
      Task.Status status = agent.statuses().get(task.id());
      if (status == null) {
        return "";
      }
      return status.state().wireName() + (status.error().isEmpty() ? "" : ": " + status.error());
    }

    /** Waits until {@link #state} returns the expected value. */
    void awaitState(AssignedTask task, String expected) {
      await()
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofMillis(20))
          .untilAsserted(() -> assertThat(state(task)).isEqualTo(expected));
    }

    /** Returns the task's status, which must exist. */
    Task.Status status(AssignedTask task) {
      return Objects.requireNonNull(agent.statuses().get(task.id()), task.name());
    }

    @Override
    public void close() {
      agent.close();
      runtime.close();
    }
  }

  RunningAgent start() throws IOException {
    return start(AssignmentCache.none());
  }

  RunningAgent start(AssignmentCache cache) throws IOException {
    return new RunningAgent(cache, socket, Duration.ofSeconds(15));
  }

  /** Starts a proxy that records calls to the engine. */
  RecordingEngineProxy startRecordingProxy() throws IOException {
    return new RecordingEngineProxy(socket, runDirectory.resolve("counted.sock"));
  }

  /**
   * Starts an agent that connects through the proxy. Periodic resyncs are effectively disabled, so
   * they add no calls.
   */
  RunningAgent start(RecordingEngineProxy calls) throws IOException {
    return new RunningAgent(AssignmentCache.none(), calls.socket(), Duration.ofDays(1));
  }

  /** Returns the directory that holds secret and config files. */
  Path taskFiles() {
    return sharedMemoryDirectory;
  }

  /** Runs the Docker CLI against the engine. */
  ExecResult docker(String... arguments) {
    return cli.apply(arguments);
  }

  /** Returns the output of {@code docker inspect} for the task's container. */
  String inspect(AssignedTask task, String format) {
    return docker("inspect", "-f", format, task.name()).orThrow().text();
  }

  /** Runs a command in the task's container and returns its output. */
  String exec(AssignedTask task, String... command) {
    return docker(
            Stream.concat(Stream.of("exec", task.name()), Stream.of(command))
                .toArray(String[]::new))
        .orThrow()
        .text();
  }

  boolean exists(String container) {
    return container(container).isPresent();
  }

  /**
   * Returns the ID of the named container, if it exists. Uses a single call, because the container
   * could be removed between two calls.
   */
  Optional<String> container(String name) {
    ExecResult result = docker("inspect", "-f", "{{.Id}}", name);
    return result.succeeded() ? Optional.of(result.text()) : Optional.empty();
  }

  @Override
  public void close() throws IOException {
    executor.close();
    scheduler.shutdownNow();
    try (Stream<Path> tree = Files.walk(sharedMemoryDirectory)) {
      for (Path path : tree.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }
}
