package dev.skep.testbed.process;

import java.util.List;

/**
 * The result of a completed command.
 *
 * @param command the command line that was run
 * @param exitCode the exit code from 0 to 255, or 128 + n if the command was killed by signal n
 * @param stdout the complete standard output
 * @param stderr the complete standard error
 */
public record ExecResult(List<String> command, int exitCode, String stdout, String stderr) {
  public ExecResult {
    command = List.copyOf(command);
  }

  public boolean succeeded() {
    return exitCode == 0;
  }

  /**
   * Returns this result if the command succeeded.
   *
   * @throws TestBedException if the command failed; the message includes the command and its output
   */
  public ExecResult orThrow() {
    if (!succeeded()) {
      throw new TestBedException(
          "`%s` exited with code %d: %s"
              .formatted(String.join(" ", command), exitCode, (stderr + stdout).strip()));
    }
    return this;
  }

  /** Returns the standard output with leading and trailing whitespace removed. */
  public String text() {
    return stdout.strip();
  }
}
