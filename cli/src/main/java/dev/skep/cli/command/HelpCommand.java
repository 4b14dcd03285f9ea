package dev.skep.cli.command;

import dev.skep.cli.command.base.CommandResolver;
import dev.skep.cli.command.base.Subcommand;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code skep help COMMAND}, which is equivalent to {@code skep COMMAND --help}. */
@Command(name = "help", description = "Show help for a command")
final class HelpCommand extends Subcommand implements Callable<Integer> {
  @Parameters(paramLabel = "COMMAND", description = "Command name, such as 'service create'")
  private List<String> words = new ArrayList<>();

  @Override
  public Integer call() {
    // Drop the command's arguments: "exec" and "service create" would pass --help to the container.
    RootCommand root = new RootCommand(invocation());
    List<String> path = root.commandPath(CommandResolver.resolve(root, words));
    return RootCommand.run(
        invocation(), Stream.concat(path.stream(), Stream.of("--help")).toArray(String[]::new));
  }
}
