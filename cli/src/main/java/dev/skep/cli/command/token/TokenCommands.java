package dev.skep.cli.command.token;

import dev.skep.api.value.AccessToken;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.CommandGroup;
import dev.skep.cli.command.list.ListCommand;
import dev.skep.cli.command.list.Listing;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements the {@code skep token} commands. */
@Command(name = "token", description = "Manage the access tokens of users and pipelines")
public final class TokenCommands extends CommandGroup {

  public TokenCommands() {
    commands.put("create", TokenCreateCommand::new);
    commands.put("ls", Ls::new);
    commands.put("revoke", Revoke::new);
  }

  @Command(name = "ls", aliases = "list", description = "List access tokens")
  static final class Ls extends ListCommand {
    @Override
    public Integer call() {
      return list(Listing.TOKENS, Listing.TOKENS.path(), _ -> true);
    }
  }

  @Command(name = "revoke", description = "Revoke access tokens and close their connections")
  static final class Revoke extends ClientCommand {
    @Parameters(paramLabel = "NAME", arity = "1..*", description = "Names of the tokens")
    private List<String> names = new ArrayList<>();

    @Override
    public Integer call() {
      if (names.stream().anyMatch(name -> !AccessToken.redact(name).equals(name))) {
        throw CliException.usage(
            "specify the token's name, not the token itself; 'skep token ls' lists the names");
      }
      return removeAll(names, Listing.TOKENS::path);
    }
  }
}
