package dev.skep.server.e2e;

import dev.skep.server.daemon.ProcessStats;
import dev.skep.testbed.Host;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Measures one operation of a benchmark, and prints its phases and the processes' CPU time. */
final class OperationTrace {
  private static final double TICKS_PER_SECOND = 100;

  /**
   * The cost of an operation.
   *
   * @param cpuSeconds the CPU time of all daemons and their children
   */
  record Cost(double seconds, double cpuSeconds) {}

  /** The CPU seconds that a process has used alone, and together with its descendants. */
  private record Usage(String name, ProcessHandle process, double own, double total) {
    static Usage of(String name, ProcessHandle process) {
      return new Usage(name, process, ownSeconds(process), ProcessStats.treeCpuSeconds(process));
    }

    Usage untilNow() {
      Usage now = of(name, process);
      return new Usage(name, process, now.own - own, now.total - total);
    }
  }

  /** The seconds for which all cores have worked, and have waited for a disk. See proc_stat(5). */
  private record Machine(double busy, double ioWait) {
    static Machine now() {
      try (Stream<String> lines = Files.lines(Path.of("/proc/stat"))) {
        double[] times =
            Stream.of(lines.findFirst().orElseThrow().split(" +"))
                .skip(1)
                .mapToDouble(ticks -> Long.parseLong(ticks) / TICKS_PER_SECOND)
                .toArray();
        return new Machine(times[0] + times[1] + times[2] + times[5] + times[6], times[4]);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private final List<Usage> daemons;
  private final List<Usage> engines;
  private final Machine machine;
  private final long begin;

  /** Prints a title, and starts the measurement. */
  OperationTrace(RealCluster cluster, String title) {
    System.out.println(title);
    daemons = usages(cluster, "skepd");
    engines = usages(cluster, "dockerd");
    machine = Machine.now();
    begin = System.nanoTime();
  }

  private static List<Usage> usages(RealCluster cluster, String program) {
    return cluster.bed().hosts().stream()
        .flatMap(host ->
            host
                .process(program)
                .flatMap(it -> ProcessHandle.of(it.pid()))
                .map(it -> Usage.of(host.name(), it))
                .stream())
        .toList();
  }

  private static double ownSeconds(ProcessHandle process) {
    return process.info().totalCpuDuration().orElseThrow().toMillis() / 1000.0;
  }

  /** Prints an event, with the times that have accumulated since the start. */
  void mark(String event) {
    Machine now = Machine.now();
    System.out.printf(
        "  %6.2f s  CPU %5.1f  I/O wait %4.1f  skepd %s  %s%n",
        seconds(),
        now.busy - machine.busy,
        now.ioWait - machine.ioWait,
        daemons.stream()
            .map(it -> "%4.1f".formatted(ownSeconds(it.process) - it.own))
            .collect(Collectors.joining(" ")),
        event);
  }

  /** Runs the distribution's CLI on a host, marks each line, and returns the standard output. */
  String skep(Host host, Map<String, String> environment, String... arguments) {
    List<String> command = new ArrayList<>(host.commandPrefix());
    command.addAll(List.of("timeout", Long.toString(Benchmarks.TIMEOUT.toSeconds())));
    command.add(Path.of(System.getProperty("skep.dist"), "bin/skep").toAbsolutePath().toString());
    command.addAll(List.of(arguments));
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().keySet().retainAll(Set.of("PATH"));
    builder.environment().put("HOME", host.directory().toString());
    builder.environment().putAll(environment);
    try {
      Process cli = builder.start();
      CompletableFuture<String> errors =
          CompletableFuture.supplyAsync(
              () -> markLines(cli.errorReader()), Thread.ofPlatform()::start);
      String output = markLines(cli.inputReader());
      String error = errors.join();
      if (cli.onExit().join().exitValue() != 0) {
        throw new AssertionError(
            "skep %s failed: %s".formatted(String.join(" ", arguments), error));
      }
      return output;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String markLines(BufferedReader reader) {
    return reader.lines().peek(this::mark).collect(Collectors.joining("\n"));
  }

  /** Ends the measurement. */
  Cost finish() {
    double seconds = seconds();
    mark("end");
    List<Usage> used = daemons.stream().map(Usage::untilNow).toList();
    System.out.printf(
        "  CPU seconds of skepd + children: %s; of the engines: %s%n",
        used.stream()
            .map(it -> "%s %.2f + %.2f".formatted(it.name, it.own, Math.max(0, it.total - it.own)))
            .collect(Collectors.joining(", ")),
        engines.stream()
            .map(it -> "%.2f".formatted(it.untilNow().total))
            .collect(Collectors.joining(", ")));
    return new Cost(seconds, used.stream().mapToDouble(Usage::total).sum());
  }

  private double seconds() {
    return (System.nanoTime() - begin) / 1e9;
  }
}
