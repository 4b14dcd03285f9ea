package dev.skep.cli.command.base;

import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/** Base class for subcommands, which obtain the {@link Invocation} from their parent command. */
public abstract class Subcommand {
  @ParentCommand private CommandGroup group;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show help for this command")
  @SuppressWarnings("UnusedVariable") // Read by picocli.
  private boolean help;

  public Invocation invocation() {
    return group.invocation();
  }
}
