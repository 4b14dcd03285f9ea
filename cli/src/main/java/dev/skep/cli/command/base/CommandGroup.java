package dev.skep.cli.command.base;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/**
 * A command that groups subcommands. Only the subcommands named in the arguments are instantiated,
 * because introspecting all of them would take longer than running the command itself.
 */
@Command(synopsisSubcommandLabel = "COMMAND")
public abstract class CommandGroup extends Subcommand {
  /** Factories for the subcommands, keyed by name. */
  protected final Map<String, Supplier<Subcommand>> commands = new LinkedHashMap<>();

  /**
   * Builds the picocli command line. It contains only the subcommand named in the arguments, or all
   * subcommands if none is named.
   */
  @Override
  public CommandLine commandLine(String... arguments) {
    CommandLine commandLine = new CommandLine(this);
    String[] remaining =
        Arrays.copyOfRange(arguments, Math.min(1, arguments.length), arguments.length);
    boolean named = arguments.length > 0 && commands.containsKey(arguments[0]);
    commands.forEach((name, command) -> {
      if (!named || name.equals(arguments[0])) {
        commandLine.addSubcommand(name, command.get().commandLine(remaining));
      }
    });
    return commandLine;
  }
}
