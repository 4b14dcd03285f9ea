package dev.skep.cli.command.context;

import dev.skep.api.value.AccessToken;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.cli.client.DaemonHost;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.CommandGroup;
import dev.skep.cli.command.base.ConnectionOptions;
import dev.skep.cli.command.base.ContextStore;
import dev.skep.cli.command.base.ContextStore.Context;
import dev.skep.cli.command.base.Subcommand;
import dev.skep.cli.command.list.ListOutput;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.text.ContextRow;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the {@code skep context} commands. */
@Command(name = "context", description = "Manage connections to remote clusters")
public final class ContextCommands extends CommandGroup {
  public ContextCommands() {
    commands.put("create", Create::new);
    commands.put("use", Use::new);
    commands.put("ls", Ls::new);
    commands.put("rm", Rm::new);
  }

  abstract static class ContextCommand extends Subcommand implements Callable<Integer> {
    ContextStore store() {
      return new ContextStore(invocation().environment());
    }

    void warnIfOverridden() {
      invocation().out().flush();
      ConnectionOptions.overridingVariable(invocation().environment())
          .ifPresent(variable ->
              invocation()
                  .printNotice(
                      "warning: " + variable + " is set and overrides the current context"));
    }
  }

  @Command(name = "create", description = "Create a context")
  static final class Create extends ContextCommand {
    /** Maximum number of bytes read for a token, far more than its length. */
    private static final int MAX_TOKEN_BYTES = 1024;

    @Parameters(paramLabel = "NAME", description = "Name of the context")
    private String name = "";

    @Option(
        names = {"-H", "--host"},
        required = true,
        paramLabel = "URL",
        description =
            "Manager as ssh://USER@HOST, https://HOST:PORT or unix:///PATH (repeat it for"
                + " failover)")
    private List<String> urls = new ArrayList<>();

    @Option(
        names = "--token-stdin",
        description =
            "Read an access token for https hosts from standard input and store it (default: use"
                + " $SKEP_TOKEN for each command)")
    private boolean tokenStdin;

    @Override
    public Integer call() {
      try {
        List<DaemonHost> hosts = DaemonHost.parseList(String.join(",", urls));
        if (tokenStdin && hosts.stream().noneMatch(DaemonHost.Https.class::isInstance)) {
          throw CliException.usage("--token-stdin requires an https:// host");
        }
        store()
            .create(
                new Context(name, hosts, tokenStdin ? readToken() : Optional.empty(), Map.of()));
      } catch (IllegalArgumentException e) {
        throw CliException.usage(String.valueOf(e.getMessage()));
      }
      println(name);
      return ok();
    }

    private Optional<AccessToken> readToken() {
      try {
        byte[] input = invocation().in().readNBytes(MAX_TOKEN_BYTES);
        return Optional.of(AccessToken.parse(new String(input, StandardCharsets.UTF_8)));
      } catch (IOException e) {
        throw CliException.failed("error reading from STDIN: " + e.getMessage());
      }
    }
  }

  @Command(name = "use", description = "Set the context for later commands")
  static final class Use extends ContextCommand {
    @Parameters(
        paramLabel = "CONTEXT",
        description = "Name of the context, or 'default' for the local daemon")
    private String name = "";

    @Override
    public Integer call() {
      store().use(name);
      println(name);
      warnIfOverridden();
      return ok();
    }
  }

  @Command(name = "ls", aliases = "list", description = "List contexts (tokens are not shown)")
  static final class Ls extends ContextCommand {
    @Mixin private ListOutput output = new ListOutput();

    @Override
    public Integer call() {
      ContextStore store = store();
      String current = store.current();
      List<Tree> rows =
          store.names().stream()
              .<Tree>map(name -> RecordMapper.write(row(store, name, name.equals(current))))
              .toList();
      print(output.render(Listing.CONTEXTS, Tree.of(rows), invocation().clock().instant()));
      if (!output.listsOnlyNames()) {
        warnIfOverridden();
      }
      return ok();
    }

    private static ContextRow row(ContextStore store, String name, boolean current) {
      try {
        Context context = store.get(name);
        List<String> hosts = context.hosts().stream().map(DaemonHost::url).toList();
        return new ContextRow(name, current, context.token().isPresent(), hosts, "");
      } catch (CliException e) {
        return new ContextRow(name, current, false, List.of(), String.valueOf(e.getMessage()));
      }
    }
  }

  @Command(
      name = "rm",
      aliases = "remove",
      description = "Remove contexts (their tokens are not revoked)")
  static final class Rm extends ContextCommand {
    @Parameters(paramLabel = "CONTEXT", arity = "1..*", description = "Names of the contexts")
    private List<String> names = new ArrayList<>();

    @Option(
        names = {"-f", "--force"},
        description = "Also remove the current context, and switch to the default context")
    private boolean force;

    @Override
    public Integer call() {
      ContextStore store = store();
      for (String name : names) {
        if (!force && !name.equals(ContextStore.DEFAULT) && name.equals(store.current())) {
          throw CliException.failed(
              "context '" + name + "' is in use; select another context, or add --force");
        }
        store.remove(name);
        println(name);
      }
      return ok();
    }
  }
}
