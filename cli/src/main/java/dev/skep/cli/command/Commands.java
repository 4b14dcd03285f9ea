package dev.skep.cli.command;

import dev.skep.cli.command.base.Connected;
import dev.skep.cli.command.base.Failures;
import dev.skep.cli.command.base.Group;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.command.cluster.ConfigCommand;
import dev.skep.cli.command.cluster.NetworkCommands;
import dev.skep.cli.command.cluster.NodeCommands;
import dev.skep.cli.command.cluster.SecretCommands;
import dev.skep.cli.command.cluster.SwarmCommands;
import dev.skep.cli.command.container.CopyCommand;
import dev.skep.cli.command.container.ExecCommand;
import dev.skep.cli.command.container.ForwardCommand;
import dev.skep.cli.command.dashboard.DashboardCommand;
import dev.skep.cli.command.logs.LogsCommand;
import dev.skep.cli.command.manifest.ApplyCommand;
import dev.skep.cli.command.manifest.DiffCommand;
import dev.skep.cli.command.manifest.ValidateCommand;
import dev.skep.cli.command.migration.ImportCommands;
import dev.skep.cli.command.registry.RegistryCommands;
import dev.skep.cli.command.service.ServiceCommands;
import dev.skep.cli.command.stack.DeleteCommand;
import dev.skep.cli.command.stack.RollbackCommands;
import dev.skep.cli.command.stack.StackCommands;
import dev.skep.cli.command.top.TopCommand;
import java.io.PrintWriter;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The whole program: from arguments to an exit code. */
@Command(name = "skep", description = "Runs containers on many hosts from Compose files.")
public final class Commands extends Group {
  private final Invocation invocation;

  Commands(Invocation invocation) {
    this.invocation = invocation;
    commands.put("apply", ApplyCommand::new);
    commands.put("diff", DiffCommand::new);
    commands.put("rollback", RollbackCommands::new);
    commands.put("config", ConfigCommand::new);
    commands.put("validate", ValidateCommand::new);
    commands.put("delete", DeleteCommand::new);
    commands.put("import", ImportCommands::new);
    commands.put("get", GetCommand::new);
    commands.put("describe", DescribeCommand::new);
    commands.put("watch", WatchCommand::new);
    commands.put("dashboard", DashboardCommand::new);
    commands.put("top", TopCommand::new);
    commands.put("logs", LogsCommand::new);
    commands.put("exec", ExecCommand::new);
    commands.put("cp", CopyCommand::new);
    commands.put("port-forward", ForwardCommand::new);
    commands.put("swarm", SwarmCommands::new);
    commands.put("node", NodeCommands::new);
    commands.put("service", ServiceCommands::new);
    commands.put("secret", SecretCommands::new);
    commands.put("stack", StackCommands::new);
    commands.put("network", NetworkCommands::new);
    commands.put("registry", RegistryCommands::new);
    commands.put("info", InfoCommand::new);
    commands.put("version", VersionCommand::new);
    commands.put("completion", CompletionCommand::new);
  }

  @Override
  public Invocation invocation() {
    return invocation;
  }

  /** Runs a command and gives its exit code. */
  public static int run(Invocation invocation, String... arguments) {
    CommandLine skep =
        new Commands(invocation)
            .line(arguments)
            .setOut(new PrintWriter(invocation.out(), true))
            .setErr(new PrintWriter(invocation.err(), true))
            .setCaseInsensitiveEnumValuesAllowed(true)
            // An argument may begin with an @ and mean it.
            .setExpandAtFiles(false)
            .setParameterExceptionHandler((wrong, args) -> Failures.usage(wrong, invocation))
            .setExecutionExceptionHandler(
                (failure, line, parsed) -> Failures.report(failure, invocation));
    try {
      return skep.execute(arguments);
    } finally {
      invocation.out().flush();
      invocation.err().flush();
      hangUp(skep);
    }
  }

  private static void hangUp(CommandLine line) {
    if (line.getCommand() instanceof Connected command) {
      command.hangUp();
    }
    line.getSubcommands().values().forEach(Commands::hangUp);
  }
}
