package dev.skep.testbed.demo;

import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.TestBedException;
import java.io.Console;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Runs a distribution's skep command against one daemon.
 *
 * @param executable the path of {@code bin/skep}
 * @param socket the daemon's socket
 */
record Cli(Path executable, Path socket) {

  /**
   * Prints a command and runs it with its output on this terminal. Throws an exception if the
   * command fails.
   */
  void show(String... arguments) {
    int exit = showAndGetExitCode(arguments);
    if (exit != 0) {
      throw new TestBedException(
          "`skep %s` exited with code %d".formatted(String.join(" ", arguments), exit));
    }
  }

  /**
   * Shows a command that joins a cluster as a manager, and waits for the join. On a busy machine,
   * the command times out while the daemon continues in the background.
   */
  void showJoin(String... arguments) {
    if (showAndGetExitCode(arguments) != 0) {
      Demo.await("the node to join", () -> command("node", "ls").run().succeeded());
    }
  }

  private int showAndGetExitCode(String... arguments) {
    System.out.println("\n$ skep " + String.join(" ", arguments));
    // On a terminal, the command draws its progress in place.
    ProcessBuilder builder = command(arguments).processBuilder();
    boolean terminal =
        Optional.ofNullable(System.console()).filter(Console::isTerminal).isPresent();
    ExecResult result = run(terminal ? builder.inheritIO() : builder.redirectErrorStream(true));
    System.out.print(result.stdout());
    return result.exitCode();
  }

  /** Runs a command silently and returns its output. */
  String read(String... arguments) {
    ExecResult result = command(arguments).run();
    if (!result.succeeded()) {
      throw new TestBedException(
          "`skep %s`: %s".formatted(String.join(" ", arguments), result.stderr()));
    }
    return result.text();
  }

  /**
   * Returns the table rows of the tasks whose current and desired states are both running, or no
   * rows while the cluster has no leader.
   */
  List<String> runningTasks(String service) {
    return command("service", "ps", "--no-trunc", service)
        .run()
        .stdout()
        .lines()
        .filter(line -> line.matches(".*\\sRunning\\s+Running .*"))
        .toList();
  }

  boolean allNodesAreUp() {
    return !read("node", "ls").matches("(?s).*(Down|Unreachable).*");
  }

  Command command(String... arguments) {
    return Command.of(List.of(executable.toString()), arguments)
        .withEnvironment(Map.of("SKEP_SOCKET", socket.toString()));
  }

  private ExecResult run(ProcessBuilder builder) {
    try {
      Process process = builder.start();
      String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      return new ExecResult(builder.command(), process.waitFor(), output, "");
    } catch (IOException e) {
      throw new TestBedException("cannot run %s: %s".formatted(executable, e.getMessage()), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new TestBedException("interrupted", e);
    }
  }
}
