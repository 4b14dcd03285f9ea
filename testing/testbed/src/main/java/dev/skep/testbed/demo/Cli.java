package dev.skep.testbed.demo;

import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.TestBedException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Runs a distribution's skep command against one daemon.
 *
 * @param executable the path of {@code bin/skep}
 * @param socket the daemon's socket
 * @param runner runs the commands
 */
record Cli(Path executable, Path socket, CliRunner runner) {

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
      Demo.await("the node to join", () -> runner.run(command("node", "ls")).succeeded());
    }
  }

  private int showAndGetExitCode(String... arguments) {
    System.out.println("\n$ skep " + String.join(" ", arguments));
    return runner.show(command(arguments));
  }

  /** Runs a command silently and returns its output. */
  String read(String... arguments) {
    ExecResult result = runner.run(command(arguments));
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
    return runner
        .run(command("service", "ps", "--no-trunc", service))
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
}
