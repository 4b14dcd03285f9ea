package dev.skep.cli.command.context;

import dev.skep.api.value.AccessToken;
import dev.skep.cli.client.DaemonHost;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.CommandGroup;
import dev.skep.cli.command.base.ConnectionOptions;
import dev.skep.cli.command.base.ContextStore;
import dev.skep.cli.command.base.ContextStore.Context;
import dev.skep.cli.command.base.Subcommand;
import dev.skep.cli.text.TextTable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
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
    @Option(
        names = {"-q", "--quiet"},
        description = "Only display names")
    private boolean quiet;

    @Override
    public Integer call() {
      ContextStore store = store();
      if (quiet) {
        store.names().forEach(this::println);
        return ok();
      }
      String current = store.current();
      TextTable table = TextTable.of("NAME", "TOKEN", "HOSTS");
      for (String name : store.names()) {
        String label = name.equals(current) ? name + " *" : name;
        try {
          Context context = store.get(name);
          table.addRow(label, context.token().isPresent() ? "stored" : "", context.urls());
        } catch (CliException e) {
          table.addRow(label, "", "error: " + e.getMessage());
        }
      }
      print(table.toString());
      warnIfOverridden();
      return ok();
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
