package dev.skep.cli.command.base;

import picocli.CommandLine.Option;

/** The options of a command that waits for its result by default. */
public final class DetachOption {
  @Option(
      names = {"-d", "--detach"},
      description = "Exit as soon as the request is committed, without waiting for the result")
  private boolean detach;

  @Option(
      names = {"-w", "--wait"},
      description = "Wait for the result, even if --detach is set (default)")
  private boolean wait;

  /** Returns whether the command waits. */
  public boolean waits() {
    return wait || !detach;
  }
}
