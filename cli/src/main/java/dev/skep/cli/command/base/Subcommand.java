package dev.skep.cli.command.base;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** Base class for subcommands, which obtain the {@link Invocation} from their parent command. */
public abstract class Subcommand {
  private @Nullable CommandGroup group;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show help for this command")
  @SuppressWarnings("UnusedVariable") // Read by picocli.
  private boolean help;

  public Invocation invocation() {
    return Objects.requireNonNull(group).invocation();
  }

  void setGroup(CommandGroup group) {
    this.group = group;
  }

  /**
   * Builds the picocli command line. A command overrides this to add options or parser settings.
   */
  public CommandLine commandLine() {
    return new CommandLine(CommandSpecReader.read(this));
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
