package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.testbed.measurement.MeasurementLog;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Measures the run time of short CLI commands, which take turns against one manager. The {@code
 * skep.dist} property must specify the directory of a distribution. The optional {@code skep.base}
 * property specifies another distribution to compare {@code skep node ls} with.
 */
public final class CliBenchmark {
  private static final int WARM_UP_ROUNDS = 2;
  private static final int ROUNDS = 21;
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int USAGE_ERROR = 2;

  private final Path directory;
  private final String distribution =
      Objects.requireNonNull(System.getProperty("skep.dist"), "skep.dist");
  private final SkepdProcess manager;
  private final List<TimedCommand> commands = new ArrayList<>();

  private CliBenchmark(Path directory, SkepdProcess manager) {
    this.directory = directory;
    this.manager = manager;
  }

  /** Prints the times and their ratios. */
  public static void main(String[] arguments) throws Exception {
    Path directory = Files.createTempDirectory("skep-bench");
    try (SkepdProcess manager = SkepdProcess.launch(directory.resolve("manager"));
        UnreachableHost unreachable = new UnreachableHost()) {
      await().atMost(TIMEOUT).until(manager::isReady);
      manager.init();
      new CliBenchmark(directory, manager).run(unreachable);
    } finally {
      Command.of("rm", "-rf", directory.toString()).run().orThrow();
    }
  }

  private void run(UnreachableHost unreachable) throws IOException {
    String token = manager.skep("token", "create", "bench", "--role=viewer").orThrow().stdout();
    createContext("single", token, manager.listen);
    // Both contexts have two hosts, so that both run the health check of the first request.
    createContext("normal", token, manager.listen, unreachable.address());
    createContext("degraded", token, unreachable.address(), manager.listen);

    String socket = "--socket=" + manager.socket;
    TimedCommand list = add(distribution, "node ls " + socket, 0);
    List<Comparison> comparisons = new ArrayList<>();
    String remote = "node ls --context=single";
    TimedCommand remoteList = add(distribution, remote, 0);
    comparisons.add(new Comparison("node ls over HTTPS / local", remoteList, list));
    String base = System.getProperty("skep.base");
    if (base != null) {
      comparisons.add(
          new Comparison("node ls / other build", list, add(base, "node ls " + socket, 0)));
      comparisons.add(
          new Comparison("node ls over HTTPS / other build", remoteList, add(base, remote, 0)));
    }
    for (String option : List.of("--version", "--help")) {
      comparisons.add(new Comparison(option + " / node ls", add(distribution, option, 0), list));
    }
    // Without a similar command, the CLI tries every kind of suggestion.
    comparisons.add(
        new Comparison(
            "mistyped command / node ls", add(distribution, "qwerty", USAGE_ERROR), list));
    comparisons.add(
        new Comparison(
            "first host unreachable / reachable",
            add(distribution, "node ls --context=degraded", 0),
            add(distribution, "node ls --context=normal", 0)));

    for (int round = 0; round < WARM_UP_ROUNDS + ROUNDS; round++) {
      for (TimedCommand command : commands) {
        command.run(round >= WARM_UP_ROUNDS);
      }
    }
    MeasurementLog.recordTime("cli: node ls", list.medianMillis() * 1e6);
    comparisons.forEach(Comparison::report);
  }

  private void createContext(String name, String token, String... hosts) {
    String line = "context create %s -H https://%s --token-stdin";
    skep(distribution, line.formatted(name, String.join(" -H https://", hosts)))
        .withInput(token)
        .run(TIMEOUT)
        .orThrow();
  }

  private TimedCommand add(String home, String line, int exitCode) {
    commands.add(new TimedCommand(skep(home, line), exitCode));
    return commands.getLast();
  }

  private Command skep(String home, String line) {
    String files = directory.toString();
    return Command.of(List.of(Path.of(home, "bin", "skep").toString()), line.split(" "))
        .withEnvironment(Map.of("HOME", files, "XDG_CONFIG_HOME", files, "XDG_CACHE_HOME", files));
  }

  private record Comparison(String name, TimedCommand subject, TimedCommand baseline) {
    void report() {
      double ratio = subject.medianMillis() / baseline.medianMillis();
      MeasurementLog.cost("cli: " + name, ratio);
      System.out.printf(
          "%-36s %4.0f ms / %4.0f ms = %.2f, CPU time %4.0f ms / %4.0f ms = %.2f%n",
          name,
          subject.medianMillis(),
          baseline.medianMillis(),
          ratio,
          subject.meanCpuMillis(),
          baseline.meanCpuMillis(),
          subject.meanCpuMillis() / baseline.meanCpuMillis());
    }
  }

  /** A command and the times of its runs. */
  private static final class TimedCommand {
    private static final int MILLIS_PER_TICK = 10;

    private final Command command;
    private final int exitCode;
    private final List<Double> millis = new ArrayList<>();
    private long cpuTicks;

    TimedCommand(Command command, int exitCode) {
      this.command = command;
      this.exitCode = exitCode;
    }

    void run(boolean measured) throws IOException {
      long ticks = childCpuTicks();
      long begin = System.nanoTime();
      ExecResult result = command.run(TIMEOUT);
      long nanos = System.nanoTime() - begin;
      assertThat(result.exitCode()).as("%s", result).isEqualTo(exitCode);
      if (measured) {
        millis.add(nanos / 1e6);
        cpuTicks += childCpuTicks() - ticks;
      }
    }

    double medianMillis() {
      return millis.stream().sorted().toList().get(millis.size() / 2);
    }

    double meanCpuMillis() {
      return (double) cpuTicks * MILLIS_PER_TICK / millis.size();
    }

    /** Returns the sum of {@code cutime} and {@code cstime}, as described in proc_pid_stat(5). */
    private static long childCpuTicks() throws IOException {
      String stat = Files.readString(Path.of("/proc/self/stat"));
      String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
      return Long.parseLong(fields[13]) + Long.parseLong(fields[14]);
    }
  }

  /** A loopback port with a full accept queue, for which Linux drops connection requests. */
  private static final class UnreachableHost implements AutoCloseable {
    private static final int MAX_CONNECTIONS = 16;
    private static final int CONNECT_TIMEOUT_MILLIS = 500;

    private final ServerSocket listener =
        new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"));
    private final List<Socket> queued = new ArrayList<>();

    UnreachableHost() throws IOException {
      while (queued.size() < MAX_CONNECTIONS) {
        queued.add(new Socket());
        try {
          queued.getLast().connect(listener.getLocalSocketAddress(), CONNECT_TIMEOUT_MILLIS);
        } catch (SocketTimeoutException dropped) {
          return;
        }
      }
      throw new IllegalStateException("the kernel does not drop connections to " + address());
    }

    String address() {
      return "127.0.0.1:" + listener.getLocalPort();
    }

    @Override
    public void close() throws IOException {
      for (Socket socket : queued) {
        socket.close();
      }
      listener.close();
    }
  }
}
