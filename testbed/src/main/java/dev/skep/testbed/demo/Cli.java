package dev.skep.testbed.demo;

import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.TestBedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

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
    System.out.println("\n$ skep " + String.join(" ", arguments));
    int exit = run(builder(arguments).inheritIO()).exitCode();
    if (exit != 0) {
      throw new TestBedException(
          "`skep %s` exited with code %d".formatted(String.join(" ", arguments), exit));
    }
  }

  /** Runs a command silently and returns its output. */
  String read(String... arguments) {
    ExecResult result = run(builder(arguments).redirectErrorStream(true));
    if (!result.succeeded()) {
      throw new TestBedException(
          "`skep %s`: %s".formatted(String.join(" ", arguments), result.text()));
    }
    return result.text();
  }

  private ProcessBuilder builder(String... arguments) {
    List<String> command = new ArrayList<>(List.of(executable.toString()));
    command.addAll(List.of(arguments));
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().put("SKEP_SOCKET", socket.toString());
    return builder;
  }

  private ExecResult run(ProcessBuilder builder) {
    try {
      Process process = builder.start();
      String output = new String(process.getInputStream().readAllBytes());
      return new ExecResult(builder.command(), process.waitFor(), output, "");
    } catch (IOException e) {
      throw new TestBedException("cannot run %s: %s".formatted(executable, e.getMessage()), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new TestBedException("interrupted", e);
    }
  }
}
