package dev.skep.testbed.demo;

import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.TestBedException;
import java.io.Console;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** Runs the skep commands of a demo. A test can run them without starting a JVM for each one. */
@FunctionalInterface
public interface CliRunner {
  /** Starts a process for each command. On a terminal, a command draws its progress in place. */
  CliRunner PROCESSES =
      new CliRunner() {
        @Override
        public ExecResult run(Command command) {
          return command.run();
        }

        @Override
        public int show(Command command) {
          ProcessBuilder builder = command.processBuilder();
          boolean terminal =
              Optional.ofNullable(System.console()).filter(Console::isTerminal).isPresent();
          try {
            Process process =
                (terminal ? builder.inheritIO() : builder.redirectErrorStream(true)).start();
            System.out.print(
                new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
            return process.waitFor();
          } catch (IOException e) {
            throw new TestBedException(
                "cannot run %s: %s".formatted(command.arguments().getFirst(), e.getMessage()), e);
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new TestBedException("interrupted", e);
          }
        }
      };

  /** Runs a command, and returns its output and exit code. */
  ExecResult run(Command command);

  /**
   * Runs a command with its output on this process's standard output, and returns its exit code.
   */
  default int show(Command command) {
    ExecResult result = run(command);
    System.out.print(result.stdout() + result.stderr());
    return result.exitCode();
  }
}
