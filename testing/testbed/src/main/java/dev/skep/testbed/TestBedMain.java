package dev.skep.testbed;

import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.TestBedException;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Command-line tool for test beds. {@code up} starts a test bed that keeps running, and the other
 * commands operate on the test bed in the same directory. The exit code is 0 on success, 1 on
 * failure and 2 on a usage error. {@code exec} returns the exit code of the command that it runs.
 */
public final class TestBedMain {
  private static final String USAGE =
      """
      usage: TestBedMain COMMAND [--dir DIRECTORY] …      (default directory: /tmp/skep-bed)
        up [--hosts 3] [--no-registry] [--disks MEBIBYTES]
           [--engines none|installed|newest|mixed|like-29|mixed-29]
                            Start a test bed in the background
        down                Stop the test bed and delete its files
        status              List the hosts
        exec HOST COMMAND…  Run a command on a host
        kill HOST           Simulate a power failure on a host
        boot HOST           Boot a host that was killed
        cut HOST            Disconnect a host from the network
        heal HOST           Reconnect a host to the network
      """;

  private static final Path DEFAULT_DIRECTORY = Path.of("/tmp/skep-bed");
  private static final int EXIT_FAILURE = 1;
  private static final int EXIT_USAGE = 2;

  private final PrintStream out;
  private final PrintStream err;

  TestBedMain(PrintStream out, PrintStream err) {
    this.out = out;
    this.err = err;
  }

  /** Runs the tool and exits with its exit code. */
  public static void main(String[] arguments) {
    System.exit(new TestBedMain(System.out, System.err).run(List.of(arguments)));
  }

  /** Runs a command line and returns the exit code. */
  int run(List<String> arguments) {
    try {
      return run(TestBedArguments.parse(arguments));
    } catch (TestBedArguments.UsageException e) {
      err.print(e.getMessage() + "\n" + USAGE);
      return EXIT_USAGE;
    } catch (TestBedException e) {
      err.println(e.getMessage());
      return EXIT_FAILURE;
    }
  }

  private int run(TestBedArguments arguments) {
    Path directory = arguments.directory().orElse(DEFAULT_DIRECTORY);
    switch (arguments.command()) {
      case "up" -> up(directory, arguments);
      case "down" -> TestBed.remove(directory);
      case "status" -> print(TestBed.attach(directory));
      case "kill" -> host(directory, arguments).killHard();
      case "boot" -> host(directory, arguments).boot();
      case "cut" -> host(directory, arguments).cutLink();
      case "heal" -> host(directory, arguments).healLink();
      case "exec" -> {
        return exec(host(directory, arguments), arguments.operands());
      }
      default ->
          throw new TestBedArguments.UsageException(
              "unknown command \"" + arguments.command() + "\"");
    }
    return 0;
  }

  private static Host host(Path directory, TestBedArguments arguments) {
    return TestBed.attach(directory).host(arguments.host());
  }

  private void up(Path directory, TestBedArguments arguments) {
    long startNanos = System.nanoTime();
    TestBed bed =
        TestBed.builder(directory)
            .hosts(arguments.hosts())
            .registry(arguments.registry())
            .engines(arguments.engines())
            .disks(arguments.diskMebibytes())
            .detached()
            .start();
    Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
    out.printf(
        "%s started in %.1f s (directory: %s)%n",
        bed.name(), elapsed.toMillis() / 1000.0, bed.directory());
    print(bed);
  }

  private void print(TestBed bed) {
    String row = "%-10s %-14s %-6s %-6s %-7s %s%n";
    out.printf(row, "HOST", "ADDRESS", "POWER", "LINK", "ENGINE", "PROCESSES");
    bed.allHosts()
        .forEach(host ->
            out.printf(
                row,
                host.name(),
                host.address(),
                host.isUp() ? "up" : "down",
                host.isLinked() ? "up" : "down",
                host.isEngineUp() ? "up" : "-",
                String.join(", ", processes(host))));
    if (bed.spec().engines() != Engines.NONE) {
      out.println("Engines: DOCKER_HOST=unix://" + bed.host(1).dockerSocket());
    }
  }

  private static List<String> processes(Host host) {
    return host.processes().stream()
        .map(process -> process.name() + (process.isAlive() ? " " + process.pid() : " exited"))
        .toList();
  }

  /** Runs a command on a host with this process's standard input and output attached. */
  private static int exec(Host host, List<String> command) {
    Command line = Command.of(host.commandPrefix(), command.toArray(String[]::new));
    try {
      return line.processBuilder().inheritIO().start().waitFor();
    } catch (IOException e) {
      throw new TestBedException("cannot run nsenter: " + e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new TestBedException("interrupted", e);
    }
  }
}
