package dev.skep.cli.command.help;

import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.Subcommand;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code skep completion}. The scripts contain no command names: they request the
 * candidates from {@link Completer}, so an installed script stays valid after an upgrade.
 */
@Command(name = "completion", description = "Generate a completion script for bash, zsh or fish")
public final class CompletionCommand extends Subcommand implements Callable<Integer> {
  @Parameters(paramLabel = "bash|zsh|fish", description = "Shell to generate the script for")
  private String shell = "";

  @Override
  public Integer call() {
    if (!List.of("bash", "zsh", "fish").contains(shell)) {
      throw CliException.usage("unsupported shell '" + shell + "': use bash, zsh or fish");
    }
    print(HelpResources.read("completion." + shell));
    return ok();
  }
}
