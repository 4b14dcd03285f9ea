package dev.skep.cli.command.install;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.ClusterVersionView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.backup.BackupCommands;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.CommandGroup;
import java.util.List;
import picocli.CommandLine.Command;

/** Implements the {@code skep cluster} commands. */
@Command(
    name = "cluster",
    description = "Create, upgrade, maintain, back up or destroy a whole cluster")
public final class ClusterCommands extends CommandGroup {
  public ClusterCommands() {
    commands.put("create", ClusterCreateCommand::new);
    commands.put("upgrade", ClusterUpgradeCommand::new);
    commands.put("finalize", Finalize::new);
    commands.put("maintain", ClusterMaintainCommand::new);
    commands.put("await-restart", AwaitRestartCommand::new);
    BackupCommands.addClusterCommands(commands);
    commands.put("destroy", ClusterDestroyCommand::new);
  }

  static ClusterVersionView versions(DaemonClient daemon) {
    return daemon.get("/cluster/version?fresh=true", ClusterVersionView.class);
  }

  /** Describes the versions in the cluster and the next step of an upgrade. */
  static String summary(ClusterVersionView cluster) {
    List<String> versions =
        cluster.nodes().stream()
            .map(ClusterVersionView.NodeVersion::version)
            .distinct()
            .sorted()
            .toList();
    if (versions.size() != 1) {
      return "The nodes run skep %s. To install one version on all of them, run 'skep cluster upgrade'.\n"
          .formatted(String.join(" and ", versions));
    }
    String state =
        "All nodes run skep %s at feature level %d.\n"
            .formatted(versions.getFirst(), cluster.featureLevel());
    return cluster.nodes().getFirst().featureLevel() > cluster.featureLevel()
        ? state
            + "To enable the new features, run 'skep cluster finalize'. After that, you cannot downgrade.\n"
        : state;
  }

  @Command(
      name = "finalize",
      description = "Enable the features of the installed release, which prevents a downgrade")
  static final class Finalize extends ClientCommand {
    @Override
    public Integer call() {
      print(
          summary(RecordMapper.read(daemon().post("/cluster/finalize"), ClusterVersionView.class)));
      return ok();
    }
  }
}
