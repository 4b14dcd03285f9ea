package dev.skep.cli.command.install;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ClusterVersionView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.backup.BackupCommands;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.CommandGroup;
import dev.skep.cli.command.base.OutputFormat;
import dev.skep.cli.command.list.FormatTemplate;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements the {@code skep cluster} commands. */
@Command(
    name = "cluster",
    description = "Create, upgrade, maintain, back up or destroy a whole cluster")
public final class ClusterCommands extends CommandGroup {
  public ClusterCommands() {
    commands.put("create", ClusterCreateCommand::new);
    commands.put("upgrade", ClusterUpgradeCommand::new);
    commands.put("finalize", Finalize::new);
    commands.put("version", Version::new);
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
              .formatted(String.join(" and ", versions))
          + (cluster.finalizationHeld() || cluster.finalizesAt() != null
              ? finalization(cluster)
              : "");
    }
    String state =
        "All nodes run skep %s at feature level %d.\n"
            .formatted(versions.getFirst(), cluster.featureLevel());
    return state + finalization(cluster);
  }

  private static String finalization(ClusterVersionView cluster) {
    if (cluster.finalizationHeld()) {
      return "Automatic finalization is held. To resume it, run 'skep cluster finalize --resume'.\n";
    } else if (cluster.finalizesAt() != null) {
      return ("The cluster finalizes the upgrade at about %s. After that, you cannot downgrade.\n"
              + "To hold that, run 'skep cluster finalize --hold'. To enable the new features now, run 'skep cluster finalize'.\n")
          .formatted(cluster.finalizesAt());
    }
    return cluster.nodes().stream().anyMatch(node -> node.featureLevel() > cluster.featureLevel())
        ? "To enable the new features, run 'skep cluster finalize'. After that, you cannot downgrade.\n"
        : "";
  }

  @Command(
      name = "version",
      description = "Show the nodes' versions, the feature level and the pending finalization")
  static final class Version extends ClientCommand {
    @Mixin private OutputFormat outputFormat = new OutputFormat();

    @Option(
        names = "--format",
        paramLabel = "TEMPLATE",
        converter = FormatTemplate.Converter.class,
        description = "Format output using a Go template, for example '{{.featureLevel}}'")
    private FormatTemplate template = FormatTemplate.NONE;

    @Override
    public Integer call() {
      Tree view = daemon().get("/cluster/version?fresh=true");
      print(
          template.isSpecified()
              ? template.renderInspect(List.of(view.escaped()))
              : outputFormat.render(
                  view, () -> summary(RecordMapper.read(view, ClusterVersionView.class))));
      return ok();
    }
  }

  @Command(
      name = "finalize",
      description = "Enable the features of the installed release, which prevents a downgrade")
  static final class Finalize extends ClientCommand {
    private static final String HOLD = "/cluster/finalize/hold";

    @Option(
        names = "--hold",
        description =
            "Instead, keep the cluster from finalizing an upgrade automatically after a day")
    private boolean hold;

    @Option(names = "--resume", description = "Instead, end the hold, so that the day begins again")
    private boolean resume;

    @Override
    public Integer call() {
      if (hold && resume) {
        throw CliException.usage("--hold and --resume cannot be combined");
      }
      var response =
          resume ? daemon().delete(HOLD) : daemon().post(hold ? HOLD : "/cluster/finalize");
      print(summary(RecordMapper.read(response, ClusterVersionView.class)));
      return ok();
    }
  }
}
