package dev.skep.cli.command.cluster;

import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.DrainView;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.VolumeView;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.ForceOption;
import dev.skep.cli.command.base.IgnoreBudgetOption;
import dev.skep.cli.command.base.TimeoutOption;
import dev.skep.cli.command.base.Waiter;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.command.manifest.ChangeFormatter;
import dev.skep.cli.command.manifest.WaitOptions;
import dev.skep.cli.command.volume.BandwidthOption;
import dev.skep.cli.command.volume.MoveFollower;
import dev.skep.cli.progress.DrainCheck;
import dev.skep.cli.progress.WaitStatus;
import dev.skep.cli.text.DockerFormat;
import dev.skep.cli.text.TextTable;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code skep node drain}. The managers plan and perform each move, and this command
 * only requests the next one. It keeps no state, so repeating it continues the drain.
 */
@Command(name = "drain", description = "Move a node's tasks to other nodes, and wait for them")
final class NodeDrainCommand extends ClientCommand {
  @Option(
      names = "--move-volumes",
      description = "First move the node's pinned volumes and their tasks, one service at a time")
  private boolean moveVolumes;

  @Option(
      names = "--replace",
      description =
          "With --move-volumes, let a move delete a previous copy of the volume on its target")
  private boolean replace;

  @Mixin private BandwidthOption bandwidth = new BandwidthOption();

  @Option(names = "--dry-run", description = "Show what would move, without changing anything")
  private boolean dryRun;

  @Option(
      names = "--force",
      description =
          "Drain the node even if a running service or a floating address is left without a node")
  private boolean force;

  @Mixin private IgnoreBudgetOption ignoreBudget = new IgnoreBudgetOption();

  @Mixin private WaitOptions waitOptions = new WaitOptions(TimeoutOption.NONE);

  @Parameters(paramLabel = "NODE", description = "Hostname, ID or unique ID prefix")
  private String node = "";

  private final Set<String> printedWarnings = new HashSet<>();

  /** A step that has started, and the check that had recorded the node's tasks before it. */
  private record Step(DrainCheck check, DrainView view) {}

  @Override
  public Integer call() {
    if (moveVolumes) {
      drainWithVolumes(new DrainView.Request(replace, bandwidth.bytesPerSecond(), Map.of()));
    } else if (replace || bandwidth.bytesPerSecond() != 0) {
      throw CliException.usage("--replace and --bwlimit require --move-volumes");
    } else if (dryRun) {
      print(ChangeFormatter.format(setToDrain(), true));
    } else {
      DrainCheck check = DrainCheck.beforeDrain(clusterClient(), node, this::println);
      setToDrain();
      waitOptions.awaitDrain(this, check.requireReplacements(!force), node);
    }
    return ok();
  }

  private ChangeReport setToDrain() {
    NodeView.Patch patch = new NodeView.Patch(null, "drain", Map.of(), List.of());
    return NodeCommands.printWarnings(
        this,
        daemon()
            .patch(
                ignoreBudget.addTo(
                    ForceOption.addTo(
                        NodeCommands.path(node) + (dryRun ? "?dryRun=true" : ""), force)),
                patch));
  }

  private void drainWithVolumes(DrainView.Request request) {
    String preview =
        ignoreBudget.addTo(
            ForceOption.addTo(NodeCommands.path(node) + "/drain?dryRun=true", force));
    DrainView plan = daemon().withLongTimeout().post(preview, request, DrainView.class);
    printPlan(plan);
    if (dryRun) {
      return;
    }
    // The ID also identifies the node if the command fails over to another manager.
    String path =
        ignoreBudget.addTo(ForceOption.addTo(NodeCommands.path(plan.nodeId()) + "/drain", force));
    String resume =
        "Node %s is not drained yet. To continue, run '%s'."
            .formatted(plan.node(), commandLine(request));
    Map<String, String> replaces = new HashMap<>();
    plan.moves()
        .forEach(move -> move.replaces().forEach(name -> replaces.put(name, move.nodeId())));
    DrainCheck check;
    try (var _ = invocation().interrupts().register(() -> invocation().printNotice(resume))) {
      check =
          moveAll(plan, path, new DrainView.Request(replace, request.bytesPerSecond(), replaces));
    } catch (CliException e) {
      throw new CliException(e.code(), e.getMessage() + "\n" + resume);
    }
    waitOptions.awaitDrain(this, check.requireReplacements(!force), plan.node());
  }

  /** Requests steps until the node is set to drain, and returns the check of its other tasks. */
  private DrainCheck moveAll(DrainView plan, String path, DrainView.Request request) {
    Waiter waiter = waitOptions.waiter(this);
    int done = 0;
    while (true) {
      // A repeated request is safe, so the waiter retries it during an outage.
      Step step =
          waiter.await(
              "",
              _ ->
                  WaitStatus.done(
                      new Step(
                          DrainCheck.beforeDrain(clusterClient(), plan.nodeId(), this::println),
                          clusterClient().withLongTimeout().post(path, request, DrainView.class))));
      warn(step.view.warnings());
      List<DrainView.Move> remaining = step.view.moves();
      if (remaining.isEmpty()) {
        return step.check;
      }
      if (!step.view.starting().isEmpty()) {
        awaitEarlierMove(waiter, plan.node(), step.view.starting().getFirst());
        continue;
      }
      DrainView.Move move = remaining.getFirst();
      MoveFollower follower =
          new MoveFollower(this, waiter, plan.node(), move.volumes(), move.nodeId());
      println(
          follower.describe(move.node())
              + " (%d of %d)".formatted(done + 1, done + remaining.size()));
      follower.awaitServices(follower.awaitMove(Waiter.continuation("The move", "skep volume ls")));
      done++;
    }
  }

  /** Waits for the services of a volume that an earlier command has moved. */
  private void awaitEarlierMove(Waiter waiter, String source, String name) {
    VolumeView moved =
        waiter.await(
            "",
            _ ->
                WaitStatus.done(
                    clusterClient()
                        .get(Listing.VOLUMES.path(name) + "?fresh=true", VolumeView.class)));
    new MoveFollower(this, waiter, source, List.of(name), moved.nodeId()).awaitServices(moved);
  }

  private String commandLine(DrainView.Request request) {
    return "skep node drain --move-volumes "
        + (replace ? "--replace " : "")
        + (request.bytesPerSecond() == 0 ? "" : "--bwlimit " + request.bytesPerSecond() + " ")
        + (force ? "--force " : "")
        + (ignoreBudget.isSet() ? "--ignore-budget " : "")
        + node;
  }

  private void printPlan(DrainView plan) {
    TextTable table = TextTable.of("VOLUMES", "USED BY", "SIZE", "TARGET");
    for (DrainView.Move move : plan.moves()) {
      table.addRow(
          String.join(", ", move.volumes()),
          String.join(", ", move.services()),
          move.bytes() == 0 ? "-" : DockerFormat.bytes(move.bytes()),
          move.node()
              + (move.replaces().isEmpty()
                  ? ""
                  : " (deletes its copy of " + String.join(", ", move.replaces()) + ")"));
    }
    print(
        plan.moves().isEmpty()
            ? "Node " + plan.node() + " has no pinned volumes.\n"
            : table.toString());
    for (String name : plan.unpinned()) {
      println(
          "Volume %1$s stays on %2$s, because no service is pinned to it. To move it, run: skep volume move %1$s NODE"
              .formatted(name, plan.node()));
    }
    warn(plan.warnings());
  }

  private void warn(List<String> warnings) {
    warnings.stream()
        .filter(printedWarnings::add)
        .forEach(warning -> invocation().printNotice("warning: " + warning));
  }
}
