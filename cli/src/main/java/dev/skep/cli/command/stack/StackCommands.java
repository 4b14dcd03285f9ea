package dev.skep.cli.command.stack;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.StackView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.CommandGroup;
import dev.skep.cli.command.base.ForceOption;
import dev.skep.cli.command.base.RemovalPrompt;
import dev.skep.cli.command.list.ListCommand;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.command.manifest.ChangeFormatter;
import dev.skep.cli.command.manifest.ProblemFormatter;
import dev.skep.cli.command.service.ServiceListCommand;
import dev.skep.cli.command.service.TaskListCommand;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the {@code skep stack} commands. */
@Command(name = "stack", description = "Manage stacks")
public final class StackCommands extends CommandGroup {
  public StackCommands() {
    commands.put("deploy", StackDeployCommand::new);
    commands.put("ls", Ls::new);
    commands.put("ps", Ps::new);
    commands.put("services", Services::new);
    commands.put("history", History::new);
    commands.put("rollback", StackRollbackCommand::new);
    commands.put("rm", Rm::new);
  }

  /**
   * Removes a stack and prints the removed resources. As in Docker, a missing stack is not an
   * error.
   *
   * @param purge whether to prevent the stack from being restored
   */
  static void remove(
      ClientCommand command, RemovalPrompt prompt, String stack, boolean purge, boolean force) {
    prompt.confirmStack(command, "stack " + stack, () -> stack);
    try {
      ChangeReport changes =
          RecordMapper.read(
              command
                  .daemon()
                  .delete(
                      ForceOption.addTo(
                          DaemonClient.stackPath(stack) + (purge ? "?purge=true" : ""), force)),
              ChangeReport.class);
      ProblemFormatter.printWarnings(changes, command.invocation().err());
      command.print(ChangeFormatter.format(changes, false));
      if (purge) {
        command.println("Purging stack " + stack);
      } else if (isRestorable(command, stack)) {
        command.println("To restore the stack, run 'skep stack rollback " + stack + "'");
      }
    } catch (DaemonException e) {
      if (!e.hasCode(ErrorResponse.NOT_FOUND)) {
        throw e;
      }
      command.invocation().err().println("Nothing found in stack: " + stack);
    }
  }

  private static boolean isRestorable(ClientCommand command, String stack) {
    try {
      return command.daemon().list("/removed-stacks?fresh=true", StackView.Removed.class).stream()
          .anyMatch(removed -> removed.name().equals(stack));
    } catch (DaemonException _) {
      // The removal has succeeded, so a missing hint must not fail the command.
      return false;
    }
  }

  @Command(name = "ls", aliases = "list", description = "List stacks")
  static final class Ls extends ListCommand {
    @Option(
        names = "--removed",
        description = "List the removed stacks that 'skep stack rollback' can restore")
    private boolean removed;

    @Override
    public Integer call() {
      print(
          removed ? Listing.REMOVED_STACKS : Listing.STACKS,
          read(removed ? "/removed-stacks" : "/stacks"));
      return ok();
    }
  }

  @Command(name = "ps", description = "List the tasks in a stack")
  static final class Ps extends TaskListCommand {
    @Parameters(paramLabel = "STACK", description = "Stack name")
    private String stack = "";

    @Override
    public Integer call() {
      return list(List.of(stack), name -> read(DaemonClient.stackPath(name) + "/tasks"));
    }
  }

  @Command(name = "services", description = "List the services in a stack")
  static final class Services extends ServiceListCommand {
    @Parameters(paramLabel = "STACK", description = "Stack name")
    private String stack = "";

    @Override
    public Integer call() {
      return list(DaemonClient.stackPath(stack) + "/services");
    }
  }

  @Command(
      name = "history",
      description =
          "List the revisions of a stack and their outcomes (restore one with 'skep stack rollback')")
  static final class History extends ListCommand {
    @Parameters(paramLabel = "STACK", description = "Stack name")
    private String stack = "";

    @Override
    public Integer call() {
      print(Listing.REVISIONS, read(DaemonClient.stackPath(stack) + "/revisions"));
      return ok();
    }
  }

  @Command(
      name = "rm",
      aliases = {"remove", "down"},
      description = "Remove one or more stacks (restorable for 7 days)")
  static final class Rm extends ClientCommand {
    @Option(
        names = "--purge",
        description =
            "Keep no copy of the stack, its secrets, or its logs, or delete those of a removed stack")
    private boolean purge;

    @Option(names = "--force", description = "Remove a stack even if other stacks depend on it")
    private boolean force;

    @Mixin private RemovalPrompt prompt = new RemovalPrompt();

    @Parameters(paramLabel = "STACK", arity = "1..*", description = "Stack name")
    private List<String> stacks = new ArrayList<>();

    @Override
    public Integer call() {
      return forEachArgument(stacks, stack -> remove(this, prompt, stack, purge, force));
    }
  }
}
