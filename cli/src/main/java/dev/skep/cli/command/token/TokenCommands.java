package dev.skep.cli.command.token;

import dev.skep.api.access.Tokens;
import dev.skep.api.value.AccessToken;
import dev.skep.api.wire.rest.IdentityView;
import dev.skep.api.wire.rest.TokenView;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.CommandGroup;
import dev.skep.cli.command.list.ListCommand;
import dev.skep.cli.command.list.Listing;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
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

  @Command(name = "ls", aliases = "list", description = "List access tokens and sessions")
  static final class Ls extends ListCommand {
    @Override
    public Integer call() {
      return list(Listing.TOKENS, Listing.TOKENS.path(), _ -> true);
    }
  }

  @Command(name = "revoke", description = "Revoke tokens or sessions, and close their connections")
  static final class Revoke extends ClientCommand {
    @Option(
        names = "--keep-created",
        description = "Succeed even if tokens that a revoked token created stay valid")
    private boolean keepCreated;

    @Option(
        names = "--by",
        paramLabel = "USER",
        description = "Revoke all sessions of a user, and all tokens that the user created")
    private String user = "";

    @Parameters(
        paramLabel = "NAME",
        arity = "0..*",
        description = "Names of the tokens, or the tokens themselves")
    private List<String> names = new ArrayList<>();

    @Override
    public Integer call() {
      if (names.isEmpty() == user.isEmpty()) {
        throw CliException.usage("specify either the names of tokens, or --by");
      }
      Set<String> remaining = new LinkedHashSet<>();
      int exitCode =
          forEachArgument(
              user.isEmpty() ? names : createdByUser(),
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

    /** Includes what the user has obtained under another name. The caller's own is last. */
    private List<String> createdByUser() {
      List<TokenView> all = daemon().list(Listing.TOKENS.path() + "?fresh=true", TokenView.class);
      Set<String> owners =
          all.stream()
              .filter(token -> namesUser(token) && !token.owner().isEmpty())
              .map(TokenView::owner)
              .collect(Collectors.toSet());
      IdentityView caller = daemon().get("/whoami", IdentityView.class);
      String own =
          caller.session() == null ? caller.name() : Tokens.TOKEN_PREFIX + caller.session().token();
      List<String> found =
          all.stream()
              .filter(token -> namesUser(token) || owners.contains(token.owner()))
              .map(TokenView::name)
              .sorted(Comparator.comparing(name -> own.equals(Tokens.TOKEN_PREFIX + name)))
              .toList();
      if (found.isEmpty()) {
        throw CliException.failed(
            "no session or token has that user's name; if the name has changed, find the earlier one in the BY column of 'skep token ls'");
      }
      return found;
    }

    private boolean namesUser(TokenView token) {
      return Tokens.isUser(token.createdBy(), user)
          || (token.session() != null && Tokens.isUser(token.session().user(), user));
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
