package dev.skep.testbed.demo;

import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.TestBedException;
import dev.skep.testbed.process.Wait;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/**
 * Entry point of the demo. {@code up DISTRIBUTION [--simulated]} replaces any earlier demo and
 * leaves the cluster running, and {@code down} removes it. A demo that fails or is interrupted
 * removes itself. The exit code is 0 on success, 1 if a step failed and 2 on a usage error.
 */
public final class Demo {
  static final String VOTE_SERVICE = "voting_vote";

  // These directories are outside the checkout, because the length of a socket path is limited.
  private static final Path HOSTS = Path.of("/tmp/skep-demo");
  private static final Path PROCESSES =
      Path.of("/tmp/skep-demo-" + System.getProperty("user.name"));

  private static final Path STACK = Path.of("examples/voting/stack.yml");
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private Demo() {}

  public static void main(String[] arguments) {
    System.exit(run(List.of(arguments)));
  }

  private static int run(List<String> arguments) {
    boolean simulated = arguments.size() == 3 && arguments.getLast().equals("--simulated");
    try {
      if ((arguments.size() == 2 || simulated) && arguments.getFirst().equals("up")) {
        up(Path.of(arguments.get(1)).toAbsolutePath(), simulated);
        return 0;
      }
      if (arguments.equals(List.of("down"))) {
        remove(new DemoProcesses(PROCESSES));
        System.out.println("The demo has been removed.");
        return 0;
      }
      System.err.println("usage: Demo up DISTRIBUTION [--simulated] | down");
      return 2;
    } catch (TestBedException e) {
      System.err.println(e.getMessage());
      return 1;
    }
  }

  private static void up(Path distribution, boolean simulated) {
    remove(new DemoProcesses(PROCESSES));
    DemoProcesses processes = new DemoProcesses(PROCESSES);
    AtomicBoolean finished = new AtomicBoolean();
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(() -> {
              if (!finished.get()) {
                remove(processes);
                System.err.println("The demo did not finish and has been removed.");
              }
            }));
    Optional<String> reason = simulated ? Optional.of("SIMULATED is set") : reasonToSimulate();
    if (reason.isPresent()) {
      System.out.println(
          "Running three nodes with simulated containers, because " + reason.get() + ".");
      new SimulatedDemo(
              processes,
              List.of(distribution.resolve("bin/skepd").toString()),
              distribution.resolve("bin/skep"),
              CliRunner.PROCESSES,
              STACK)
          .run();
    } else {
      System.out.println(
          "Running three hosts with real containers, because you are root. To simulate the containers instead, run `make demo SIMULATED=1`.");
      new ThreeHostDemo(HOSTS, processes, distribution, STACK).run();
    }
    finished.set(true);
  }

  /** Returns why this machine cannot run hosts with real containers, or empty if it can. */
  private static Optional<String> reasonToSimulate() {
    if (!Prerequisites.isRoot()) {
      return Optional.of("real containers require root");
    }
    if (Command.find("apt-get").isEmpty()) {
      return Optional.of("real containers require Debian or Ubuntu");
    }
    if (!Command.of("unshare", "--net", "--mount", "true").run().succeeded()) {
      return Optional.of("this environment does not allow creating Linux namespaces");
    }
    return Optional.empty();
  }

  private static void remove(DemoProcesses processes) {
    processes.close();
    if (Prerequisites.isRoot()) {
      TestBed.remove(HOSTS);
    }
  }

  static void printHeading(String text) {
    System.out.println("\n── " + text);
  }

  static void printNextSteps(Cli cli, String dashboard, String notes) {
    printHeading("The cluster is still running. Try these commands:");
    System.out.printf(
"""
  export SKEP_SOCKET=%s PATH="%s:$PATH"
  skep watch                                   # show what happens, and why
  skep service scale voting_vote=9
  skep node update --availability drain node-1
  skep stack rm voting

%s
Run `make demo-down` to remove the demo.

Open the dashboard. The link works once within 15 minutes; run `skep dashboard` to get another.
  %s
""",
        cli.socket(), cli.executable().getParent(), notes, dashboard);
  }

  static void await(String description, BooleanSupplier condition) {
    if (!Wait.until(TIMEOUT, condition)) {
      throw new TestBedException(
          "timed out after " + TIMEOUT.toSeconds() + " s waiting for " + description);
    }
  }
}
