package dev.skep.cli.command.token;

import dev.skep.api.value.AccessToken;
import dev.skep.api.wire.rest.TokenView;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.CommandGroup;
import dev.skep.cli.command.list.ListCommand;
import dev.skep.cli.command.list.Listing;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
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
    @Option(
        names = "--keep-created",
        description = "Succeed even if tokens that a revoked token created stay valid")
    private boolean keepCreated;

    @Parameters(
        paramLabel = "NAME",
        arity = "1..*",
        description = "Names of the tokens, or the tokens themselves")
    private List<String> names = new ArrayList<>();

    @Override
    public Integer call() {
      Set<String> remaining = new LinkedHashSet<>();
      int exitCode =
          forEachArgument(
              names,
              argument -> {
                String name =
                    AccessToken.redact(argument).equals(argument) ? argument : nameOf(argument);
                remaining.addAll(
                    daemon()
                        .delete(Listing.TOKENS.path(name), TokenView.Revocation.class)
                        .descendants());
                remaining.remove(name);
                println(name);
              });
      if (!keepCreated && !remaining.isEmpty()) {
        throw CliException.failed(
            "the revoked tokens created tokens that are still valid; if you do not trust them, run"
                + " 'skep token revoke %s'".formatted(String.join(" ", remaining)));
      }
      return exitCode;
    }

    /** Finds a token by its ID, so that the secret is not part of a request. */
    private String nameOf(String token) {
      String id;
      try {
        id = AccessToken.parse(token).id().toString();
      } catch (IllegalArgumentException e) {
        throw CliException.usage(String.valueOf(e.getMessage()));
      }
      return daemon().list(Listing.TOKENS.path(), TokenView.class).stream()
          .filter(view -> view.id().equals(id))
          .map(TokenView::name)
          .findFirst()
          .orElseThrow(() ->
              CliException.failed("token not found: it was revoked or belongs to another cluster"));
    }
  }
}
