package dev.skep.cli.command.base;

import picocli.CommandLine;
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

  /**
   * Builds the picocli command line. A command overrides this to add options or parser settings.
   *
   * @param arguments the arguments that follow the command's name
   */
  public CommandLine commandLine(String... arguments) {
    return new CommandLine(this);
  }

  public void print(String text) {
    invocation().out().print(text);
  }

  public void println(String line) {
    invocation().out().println(line);
  }

  public static int ok() {
    return ExitCode.OK.number();
  }
}
