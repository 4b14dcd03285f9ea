package dev.skep.cli.command.registry;

import dev.skep.api.value.RegistryName;
import dev.skep.api.wire.docker.RegistryAuth;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.RegistryView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.CommandGroup;
import dev.skep.cli.command.base.ForceOption;
import dev.skep.cli.command.list.ListCommand;
import dev.skep.cli.command.list.Listing;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the {@code skep registry} commands. */
@Command(
    name = "registry",
    description = "Manage the registry credentials that nodes use to pull images")
public final class RegistryCommands extends CommandGroup {
  public RegistryCommands() {
    commands.put("login", Login::new);
    commands.put("ls", Ls::new);
    commands.put("logout", Logout::new);
  }

  private static RegistryName parse(String server) {
    try {
      return RegistryName.parse(server);
    } catch (IllegalArgumentException e) {
      throw CliException.usage(String.valueOf(e.getMessage()));
    }
  }

  @Command(
      name = "login",
      description =
          "Store or replace the cluster's credentials for a registry (running tasks are not"
              + " affected)")
  static final class Login extends ClientCommand {
    /** Maximum number of bytes read for a password, far more than any password or token needs. */
    private static final int MAX_PASSWORD_BYTES = 64 * 1024;

    @Option(
        names = {"-u", "--username"},
        paramLabel = "USER",
        description =
            "Username (default: use the credentials stored by 'docker login' on this machine)")
    private String user = "";

    @Option(
        names = "--password-stdin",
        description = "Read the password from standard input (requires --username)")
    private boolean password;

    @Option(names = "--force", description = "Store the credentials without verifying them")
    private boolean force;

    @Parameters(
        paramLabel = "SERVER",
        arity = "0..1",
        description = "Registry host, such as registry.example.com:5000 (default: Docker Hub)")
    private String server = "";

    @Override
    public Integer call() {
      if (user.isEmpty() == password) {
        throw CliException.usage("--username and --password-stdin must be used together");
      }
      RegistryName registry = parse(server);
      RegistryView.Login login =
          password
              ? new RegistryView.Login(
                  registry.host(), RegistryAuth.of(user, password()).toHeader(registry))
              : new DockerCredentialStore(invocation().environment())
                  .find(registry)
                  .orElseThrow(() ->
                      CliException.failed(
                          "no Docker credentials found for "
                              + registry
                              + " on this machine: run 'docker login', or use --username and"
                              + " --password-stdin"));
      daemon().post(ForceOption.addTo("/registries", force), login, ChangeReport.class);
      println("Stored credentials for " + registry + " for all nodes");
      return ok();
    }

    private String password() {
      try {
        String text =
            new String(invocation().in().readNBytes(MAX_PASSWORD_BYTES), StandardCharsets.UTF_8);
        return text.strip();
      } catch (IOException e) {
        throw CliException.failed("error reading from STDIN: " + e.getMessage());
      }
    }
  }

  @Command(
      name = "ls",
      aliases = "list",
      description = "List registry credentials (passwords are not shown)")
  static final class Ls extends ListCommand {
    @Override
    public Integer call() {
      return list(Listing.REGISTRIES, Listing.REGISTRIES.path(), _ -> true);
    }
  }

  @Command(
      name = "logout",
      description = "Remove all credentials for a registry, including those sent with services")
  static final class Logout extends ClientCommand {
    @Parameters(
        paramLabel = "SERVER",
        arity = "0..1",
        description = "Registry host (default: Docker Hub)")
    private String server = "";

    @Override
    public Integer call() {
      RegistryName registry = parse(server);
      daemon().delete("/registries/" + DaemonClient.encode(registry.host()));
      println("Removed credentials for " + registry + " from the cluster");
      return ok();
    }
  }
}
