package dev.skep.cli.command.base;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;

/**
 * A command that groups subcommands. Only the subcommands named in the arguments are built, because
 * building all of them would take longer than running the command itself.
 */
@Command(synopsisSubcommandLabel = "COMMAND")
public abstract class CommandGroup extends Subcommand {
  /** Factories for the subcommands, keyed by name. */
  protected final Map<String, Supplier<Subcommand>> commands = new LinkedHashMap<>();

  /** Builds the command line with all subcommands at every level, which is too slow for a run. */
  @Override
  public CommandLine commandLine() {
    CommandLine line = super.commandLine();
    commands.keySet().forEach(name -> line.addSubcommand(name, create(name).commandLine()));
    return line;
  }

  /**
   * Builds a command line that parses the arguments like {@link #commandLine()}, but contains only
   * the subcommands that they name.
   *
   * @param arguments the arguments that follow the group's name
   */
  public CommandLine commandLineFor(String... arguments) {
    CommandLine line = super.commandLine();
    for (int i = 0; i < arguments.length; i++) {
      Optional<String> name = resolve(arguments[i]);
      if (name.isPresent() && !line.getSubcommands().containsKey(name.get())) {
        Subcommand command = create(name.get());
        line.addSubcommand(
            name.get(),
            command instanceof CommandGroup group
                ? group.commandLineFor(Arrays.copyOfRange(arguments, i + 1, arguments.length))
                : command.commandLine());
      }
      // Only the group's own options can precede a subcommand.
      if (!arguments[0].startsWith("-")) {
        break;
      }
    }
    return line;
  }

  /**
   * Returns the subcommands of a command in declaration order, whether or not its command line
   * contains them.
   */
  public static List<CommandSummary> summaries(CommandSpec command) {
    return command.userObject() instanceof CommandGroup group
        ? group.commands.keySet().stream()
            .map(name -> group.summary(name).inGroup(command.name()))
            .toList()
        : List.of();
  }

  /** Returns the name of the subcommand that has the given name or alias. */
  private Optional<String> resolve(String word) {
    if (commands.containsKey(word)) {
      return Optional.of(word);
    }
    return word.startsWith("-")
        ? Optional.empty()
        : commands.keySet().stream()
            .filter(name -> summary(name).aliases().contains(word))
            .findFirst();
  }

  private CommandSummary summary(String name) {
    return CommandSpecReader.readSummary(name, create(name));
  }

  private Subcommand create(String name) {
    Subcommand command = Objects.requireNonNull(commands.get(name), name).get();
    command.setGroup(this);
    return command;
  }
}
