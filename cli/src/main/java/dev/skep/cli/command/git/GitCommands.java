package dev.skep.cli.command.git;

import dev.skep.api.wire.json.Tree;
import dev.skep.cli.command.base.AbandonVolumeOption;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.CommandGroup;
import dev.skep.cli.command.base.ForceOption;
import dev.skep.cli.command.base.TimeoutOption;
import dev.skep.cli.command.list.ListCommand;
import dev.skep.cli.command.list.Listing;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the {@code skep git} commands. */
@Command(name = "git", description = "Manage the Git repositories that the cluster follows")
public final class GitCommands extends CommandGroup {
  public GitCommands() {
    commands.put("add", GitAddCommand::new);
    commands.put("ls", Ls::new);
    commands.put("sync", Sync::new);
    commands.put("suspend", Suspend::new);
    commands.put("resume", Resume::new);
    commands.put("rm", Rm::new);
  }

  /** The options of the commands that wait for a sync. */
  static final class SyncOptions {
    @Option(
        names = {"-d", "--detach"},
        description = "Exit without waiting for the sync")
    private boolean detach;

    @Mixin private TimeoutOption timeout = new TimeoutOption("10m");

    int await(ClientCommand command, String name, long generation, boolean awaitsDeployKey) {
      if (!detach) {
        SyncCheck.awaitGeneration(
            command, timeout.waiter(command.invocation()), name, generation, awaitsDeployKey);
      }
      return ok();
    }
  }

  @Command(name = "ls", aliases = "list", description = "List Git sources")
  static final class Ls extends ListCommand {
    @Override
    public Integer call() {
      return list(Listing.GIT_SOURCES, Listing.GIT_SOURCES.path(), _ -> true);
    }
  }

  @Command(
      name = "sync",
      description = "Apply a source's current commit now, and retry its failed updates and jobs")
  static final class Sync extends ClientCommand {
    @Mixin private SyncOptions options = new SyncOptions();

    @Option(
        names = "--force",
        description =
            "Apply even if a running service is left without an eligible node, every stack is pruned, an external volume is missing, or a backup loses its password")
    private boolean force;

    @Mixin private AbandonVolumeOption abandon = new AbandonVolumeOption();

    @Parameters(paramLabel = "SOURCE", description = "Name of the source")
    private String name = "";

    @Override
    public Integer call() {
      Tree source =
          daemon()
              .post(
                  abandon.addTo(
                      ForceOption.addTo(Listing.GIT_SOURCES.path(name) + "/sync", force)));
      return options.await(this, name, source.at("generation").number(), false);
    }
  }

  /** Base class of the commands that call one action for each source. */
  abstract static class Action extends ClientCommand {
    @Parameters(paramLabel = "SOURCE", arity = "1..*", description = "Names of the sources")
    List<String> names = new ArrayList<>();

    int post(String action) {
      return forEachArgument(
          names,
          name -> {
            daemon().post(Listing.GIT_SOURCES.path(name) + "/" + action);
            println(name);
          });
    }
  }

  @Command(name = "suspend", description = "Stop applying commits and reverting manual changes")
  static final class Suspend extends Action {
    @Override
    public Integer call() {
      return post("suspend");
    }
  }

  @Command(name = "resume", description = "Resume suspended sources")
  static final class Resume extends Action {
    @Override
    public Integer call() {
      return post("resume");
    }
  }

  @Command(
      name = "rm",
      aliases = "remove",
      description = "Remove sources, and leave their stacks running")
  static final class Rm extends Action {
    @Override
    public Integer call() {
      return removeAll(names, Listing.GIT_SOURCES::path);
    }
  }
}
