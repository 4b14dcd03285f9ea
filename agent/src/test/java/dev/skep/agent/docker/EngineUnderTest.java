package dev.skep.agent.docker;

import dev.skep.agent.Agent;
import dev.skep.agent.AssignmentCache;
import dev.skep.agent.StatusOutbox;
import dev.skep.agent.Tasks;
import dev.skep.agent.Timers;
import dev.skep.agent.fencing.LeaseManager;
import dev.skep.agent.runtime.SimulatedDataPlane;
import dev.skep.api.model.Task;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.stream.Stream;

/** A test bed host with a real Docker Engine, on which tests start agents. */
final class EngineUnderTest implements AutoCloseable {
  final TestBed testBed;
  final Host host;

  /**
   * A directory under /dev/shm, which is shared between the test bed host and the local machine.
   */
  private final Path sharedMemoryDirectory;

  private final ScheduledExecutorService scheduler = Executors.newScheduledThreadPool(1);
  private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();

  /** Starts the engine that the Maven build configures for Testcontainers. */
  EngineUnderTest() throws IOException {
    this("bed", Engines.configuredOr(Engines.INSTALLED));
  }

  /**
   * Starts an engine with its files in a separate directory, so that it can run alongside other
   * engines.
   */
  EngineUnderTest(String directory, Engines kind) throws IOException {
    testBed =
        TestBed.builder(Path.of("target", directory).toAbsolutePath())
            .hosts(1)
            .engines(kind)
            .registry(true)
            .start();
    host = testBed.host(1);
    sharedMemoryDirectory = Files.createTempDirectory(Path.of("/dev/shm"), "skep-agent-it");
  }

  /** Returns the /proc directory of the test bed host, which has its own PID namespace. */
  private Path procDirectory() {
    long engine = host.process("dockerd").orElseThrow().pid();
    return Path.of("/proc", Long.toString(engine), "root", "proc");
  }

  /** An agent and its runtime, wired together in the same way as in skepd. */
  final class RunningAgent implements AutoCloseable {
    final DockerRuntime runtime;
    final Agent agent;

    RunningAgent(AssignmentCache cache, Path socket, Duration resyncInterval) throws IOException {
      Path directory = Files.createDirectories(host.runDirectory().resolve("skep"));
      if (!Files.exists(directory.resolve("task-files"))) {
        Files.createSymbolicLink(directory.resolve("task-files"), sharedMemoryDirectory);
      }
      runtime =
          new DockerRuntime(
              new DockerRuntime.Settings(
                  Tasks.NODE, "unix://" + socket, directory, "test", procDirectory()));
      agent =
          new Agent(
              new Agent.Settings(resyncInterval, Duration.ofMillis(200), 8, 3, 0),
              runtime,
              cache,
              new StatusOutbox(() -> {}),
              new Agent.ExecutionContext(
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
    return new RunningAgent(cache, host.dockerSocket(), Duration.ofSeconds(15));
  }

  /** Starts a proxy that records calls to the engine. */
  RecordingEngineProxy startRecordingProxy() throws IOException {
    return new RecordingEngineProxy(
        host.dockerSocket(), host.runDirectory().resolve("counted.sock"));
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

  String image(String name) {
    return testBed.images().reference(name);
  }

  /** Returns the output of {@code docker inspect} for the task's container. */
  String inspect(AssignedTask task, String format) {
    return host.docker("inspect", "-f", format, task.name()).orThrow().text();
  }

  /** Runs a command in the task's container and returns its output. */
  String exec(AssignedTask task, String... command) {
    return host.docker(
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
    ExecResult result = host.docker("inspect", "-f", "{{.Id}}", name);
    return result.succeeded() ? Optional.of(result.text()) : Optional.empty();
  }

  List<String> containers() {
    return host.docker("ps", "-a", "--format", "{{.Names}}").orThrow().stdout().lines().toList();
  }

  @Override
  public void close() throws IOException {
    executor.close();
    scheduler.shutdownNow();
    testBed.close();
    try (Stream<Path> tree = Files.walk(sharedMemoryDirectory)) {
      for (Path path : tree.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }
}
