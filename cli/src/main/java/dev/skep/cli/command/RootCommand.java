package dev.skep.cli.command;

import dev.skep.api.value.SkepVersion;
import dev.skep.cli.command.backup.BackupCommands;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.CommandGroup;
import dev.skep.cli.command.base.CommandResolver;
import dev.skep.cli.command.base.ConnectionOptions;
import dev.skep.cli.command.base.ErrorHandler;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.command.base.Subcommand;
import dev.skep.cli.command.cluster.ConfigCommands;
import dev.skep.cli.command.cluster.NetworkCommands;
import dev.skep.cli.command.cluster.NodeCommands;
import dev.skep.cli.command.cluster.NotificationCommands;
import dev.skep.cli.command.cluster.RouteCommands;
import dev.skep.cli.command.cluster.SecretCommands;
import dev.skep.cli.command.cluster.SwarmCommands;
import dev.skep.cli.command.container.CopyCommand;
import dev.skep.cli.command.container.ExecCommand;
import dev.skep.cli.command.container.PortForwardCommand;
import dev.skep.cli.command.container.RunCommand;
import dev.skep.cli.command.context.ContextCommands;
import dev.skep.cli.command.dashboard.DashboardCommand;
import dev.skep.cli.command.git.GitCommands;
import dev.skep.cli.command.help.Completer;
import dev.skep.cli.command.help.CompletionCommand;
import dev.skep.cli.command.help.HelpPage;
import dev.skep.cli.command.image.ImageCommands;
import dev.skep.cli.command.install.ClusterCommands;
import dev.skep.cli.command.logs.LogsCommand;
import dev.skep.cli.command.manifest.ApplyCommand;
import dev.skep.cli.command.manifest.DiffCommand;
import dev.skep.cli.command.manifest.RenderCommand;
import dev.skep.cli.command.manifest.ValidateCommand;
import dev.skep.cli.command.migration.ImportCommands;
import dev.skep.cli.command.registry.RegistryCommands;
import dev.skep.cli.command.service.JobCommands;
import dev.skep.cli.command.service.ServiceCommands;
import dev.skep.cli.command.service.TagCommands;
import dev.skep.cli.command.stack.DeleteCommand;
import dev.skep.cli.command.stack.StackCommands;
import dev.skep.cli.command.token.LoginCommand;
import dev.skep.cli.command.token.LogoutCommand;
import dev.skep.cli.command.token.TokenCommands;
import dev.skep.cli.command.token.WhoamiCommand;
import dev.skep.cli.command.top.TopCommand;
import dev.skep.cli.command.volume.VolumeCommands;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/** The root command, which dispatches the arguments to a subcommand and returns its exit code. */
@Command(
    name = "skep",
    description = "Run containers across a cluster of hosts from Compose files.")
public final class RootCommand extends CommandGroup {
  private final Invocation invocation;
  private final Map<String, String> headings = new HashMap<>();
  private String currentHeading = "";

  @Option(
      names = {"-v", "--version"},
      versionHelp = true,
      description = "Show the version of the CLI")
  @SuppressWarnings("UnusedVariable") // Read by picocli.
  private boolean version;

  RootCommand(Invocation invocation) {
    this.invocation = invocation;
    group("Deploy Commands");
    add("apply", ApplyCommand::new);
    add("diff", DiffCommand::new);
    add("validate", ValidateCommand::new);
    add("render", RenderCommand::new);
    add("wait", WaitCommand::new);
    add("delete", DeleteCommand::new);
    add("git", GitCommands::new);
    add("import", ImportCommands::new);
    group("Monitoring Commands");
    add("status", StatusCommand::new);
    add("get", GetCommand::new);
    add("describe", DescribeCommand::new);
    add("events", EventsCommand::new);
    add("watch", WatchCommand::new);
    add("logs", LogsCommand::new);
    add("top", TopCommand::new);
    add("dashboard", DashboardCommand::new);
    group("Container Commands");
    add("exec", ExecCommand::new);
    add("run", RunCommand::new);
    add("cp", CopyCommand::new);
    add("port-forward", PortForwardCommand::new);
    group("Management Commands");
    add("cluster", ClusterCommands::new);
    add("swarm", SwarmCommands::new);
    add("node", NodeCommands::new);
    add("stack", StackCommands::new);
    add("service", ServiceCommands::new);
    add("route", RouteCommands::new);
    add("job", JobCommands::new);
    add("network", NetworkCommands::new);
    add("volume", VolumeCommands::new);
    add("secret", SecretCommands::new);
    add("config", ConfigCommands::new);
    add("image", () -> new ImageCommands(TagCommands::addTo));
    add("registry", RegistryCommands::new);
    add("token", TokenCommands::new);
    add("backup", BackupCommands::new);
    add("notification", NotificationCommands::new);
    group("Other Commands");
    add("context", ContextCommands::new);
    add("login", LoginCommand::new);
    add("logout", LogoutCommand::new);
    add("whoami", WhoamiCommand::new);
    add("audit", AuditCommand::new);
    add("info", InfoCommand::new);
    add("version", VersionCommand::new);
    add("completion", CompletionCommand::new);
    add("help", HelpCommand::new);
  }

  /**
   * Starts a new section of the help output. Commands added after this call are listed under the
   * given heading.
   */
  private void group(String heading) {
    currentHeading = heading;
  }

  private void add(String name, Supplier<Subcommand> factory) {
    commands.put(name, factory);
    headings.put(name, currentHeading);
  }

  /** Returns the heading under which the help of a group lists one of its commands. */
  String heading(CommandSpec group, String command) {
    return group.parent() == null ? headings.getOrDefault(command, "") : "Commands";
  }

  @Override
  public Invocation invocation() {
    return invocation;
  }

  /** Runs a command and returns its exit code. */
  public static int run(Invocation invocation, String... arguments) {
    RootCommand root = new RootCommand(invocation);
    if (arguments.length > 0 && arguments[0].equals(Completer.COMMAND)) {
      return root.complete(List.of(arguments).subList(1, arguments.length));
    }
    String[] ordered;
    try {
      ordered = root.normalize(arguments);
    } catch (CliException unknownCommand) {
      return ErrorHandler.report(unknownCommand, invocation);
    }
    CommandLine skep =
        root.commandLineFor(ordered)
            .setOut(new PrintWriter(invocation.out(), true, invocation.out().charset()))
            .setErr(new PrintWriter(invocation.err(), true, invocation.err().charset()))
            .setCaseInsensitiveEnumValuesAllowed(true)
            // Treat an argument that starts with @ literally, not as the name of an argument file.
            .setExpandAtFiles(false)
            .setExecutionStrategy(RootCommand::execute)
            .setParameterExceptionHandler(
                (error, args) -> ErrorHandler.reportUsageError(error, invocation))
            .setExecutionExceptionHandler(
                (failure, line, parsed) -> ErrorHandler.report(failure, invocation));
    skep.getCommandSpec()
        .versionProvider(() -> new String[] {"skep version " + SkepVersion.current()});
    HelpPage.install(skep, root::heading);
    try {
      int exitCode = skep.execute(ordered);
      if (exitCode == ok()) {
        invocation.flushOutput();
      }
      return exitCode;
    } catch (CliException outputFailure) {
      return ErrorHandler.report(outputFailure, invocation);
    } finally {
      invocation.out().flush();
      invocation.err().flush();
      disconnect(skep);
    }
  }

  /** Runs the last command. picocli does not detect a missing subcommand that was not built. */
  private static int execute(ParseResult parsed) {
    Integer helpExitCode = CommandLine.executeHelpRequest(parsed);
    if (helpExitCode != null) {
      return helpExitCode;
    }
    CommandLine last = parsed.asCommandLineList().getLast();
    if (!(last.getCommand() instanceof Callable)) {
      throw new ParameterException(last, "missing command");
    }
    return new CommandLine.RunLast().execute(parsed);
  }

  /**
   * Returns the leading words that name a command, for example {@code service create}. If a word is
   * not a subcommand of the preceding group, the result ends with that word.
   */
  List<String> commandPath(List<String> words) {
    CommandLine command = commandLineFor(words.toArray(String[]::new));
    int length = 0;
    while (command != null
        && command.getCommand() instanceof CommandGroup
        && length < words.size()
        && !words.get(length).startsWith("-")) {
      command = command.getSubcommands().get(words.get(length++));
    }
    return words.subList(0, length);
  }

  /**
   * Resolves aliases, and allows the connection options before the command, as in the Docker CLI.
   * In that position, they are ignored by commands that do not connect, so that they can be part of
   * a shell alias.
   *
   * @throws CliException if a command does not exist
   */
  private String[] normalize(String... arguments) {
    List<String> words = new ArrayList<>(List.of(arguments));
    List<String> options = removeConnectionOptions(words);
    words = CommandResolver.resolve(this, words);
    if (options.isEmpty()) {
      return words.toArray(String[]::new);
    }
    RootCommand probe = new RootCommand(invocation);
    List<String> path = probe.commandPath(words);
    CommandLine command = probe.commandLineFor(path.toArray(String[]::new));
    for (String name : path) {
      command = command.getSubcommands().getOrDefault(name, command);
    }
    if (command.getCommand() instanceof ClientCommand) {
      words.addAll(path.size(), options);
    }
    return words.toArray(String[]::new);
  }

  /** Removes the leading connection options, and returns them as pairs of name and value. */
  private static List<String> removeConnectionOptions(List<String> words) {
    List<String> options = new ArrayList<>();
    while (words.size() > 1) {
      String[] parts = words.getFirst().split("=", 2);
      String name = parts[0].equals("--host") ? ConnectionOptions.HOST : parts[0];
      if (!ConnectionOptions.NAMES.contains(name)) {
        break;
      }
      words.removeFirst();
      options.add(name);
      options.add(parts.length > 1 ? parts[1] : words.removeFirst());
    }
    return options;
  }

  private int complete(List<String> words) {
    // Build only the commands that have been fully typed. "help" can be followed by any command.
    List<String> typed = new ArrayList<>(words.subList(0, Math.max(0, words.size() - 1)));
    removeConnectionOptions(typed);
    String[] path = typed.stream().dropWhile("help"::equals).toArray(String[]::new);
    Completer.complete(commandLineFor(path), invocation, words).forEach(invocation.out()::println);
    invocation.out().flush();
    return ok();
  }

  private static void disconnect(CommandLine line) {
    if (line.getCommand() instanceof ClientCommand command) {
      command.disconnect();
    }
    line.getSubcommands().values().forEach(RootCommand::disconnect);
  }
}
