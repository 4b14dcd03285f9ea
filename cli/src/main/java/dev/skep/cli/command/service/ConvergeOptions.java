package dev.skep.cli.command.service;

import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.ExitCode;
import dev.skep.cli.command.manifest.WaitOptions;
import java.util.List;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Options that control how a service command waits for convergence. As in Docker, it waits by
 * default.
 */
public final class ConvergeOptions {
  @Option(
      names = {"-d", "--detach"},
      arity = "0..1",
      fallbackValue = "true",
      paramLabel = "true|false",
      description = "Exit immediately instead of waiting for the service to converge")
  private boolean detach;

  @Option(
      names = {"-q", "--quiet"},
      arity = "0..1",
      fallbackValue = "true",
      paramLabel = "true|false",
      description = "Suppress progress output")
  private boolean quiet;

  @Mixin private WaitOptions waitOptions = new WaitOptions();

  /**
   * Waits for the changes to converge unless {@code --detach} is set, and returns the exit code.
   */
  public int awaitConvergence(ClientCommand command, List<WaitOptions.CommittedChange> changes) {
    if (!detach && !changes.isEmpty()) {
      waitOptions.withQuiet(quiet).awaitServices(command, changes);
    }
    return ExitCode.OK.number();
  }
}
