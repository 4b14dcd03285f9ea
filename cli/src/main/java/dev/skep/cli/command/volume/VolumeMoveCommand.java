package dev.skep.cli.command.volume;

import dev.skep.api.wire.rest.VolumeView;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.ForceOption;
import dev.skep.cli.command.base.IgnoreBudgetOption;
import dev.skep.cli.command.base.TimeoutOption;
import dev.skep.cli.command.base.Waiter;
import dev.skep.cli.command.list.Listing;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Starts the move of a volume and reports its progress. The leader performs the move. */
@Command(
    name = "move",
    description = "Copy a volume to another node, and restart its tasks there after a short pause")
final class VolumeMoveCommand extends ClientCommand {

  @Option(
      names = "--replace",
      description = "Delete a volume with the same name on the target node, such as an old copy")
  private boolean replace;

  @Option(
      names = "--force",
      description = "With --replace, delete that volume even if it may have later writes")
  private boolean force;

  @Option(
      names = {"-d", "--detach"},
      description = "Exit as soon as the move has started")
  private boolean detach;

  @Mixin private BandwidthOption bandwidth = new BandwidthOption();

  @Option(names = "--cancel", description = "Cancel the move in progress")
  private boolean cancel;

  @Mixin private IgnoreBudgetOption ignoreBudget = new IgnoreBudgetOption();

  @Mixin private TimeoutOption timeout = new TimeoutOption(TimeoutOption.NONE);

  @Parameters(index = "0", paramLabel = "VOLUME", description = "Volume name, or SERVICE:PATH")
  private String name = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "NODE",
      description = "Node that receives the volume")
  private String node = "";

  @Override
  public Integer call() {
    if (cancel != node.isEmpty()) {
      throw CliException.usage("specify either the node that receives the volume or --cancel");
    }
    String path = Listing.VOLUMES.path(name) + "/move";
    if (cancel) {
      daemon().delete(path);
      println("Canceled the move of volume " + name);
      return ok();
    }
    VolumeView.Outcome outcome =
        daemon()
            .post(
                ignoreBudget.addTo(ForceOption.addTo(path, force)),
                new VolumeView.MoveRequest(node, replace, bandwidth.bytesPerSecond()),
                VolumeView.Outcome.class);
    outcome.warnings().forEach(warning -> invocation().printNotice("warning: " + warning));
    VolumeView volume = outcome.volume();
    VolumeView.Move move = volume.move();
    if (move == null) {
      println("Volume %s is bound to node %s".formatted(name, volume.node()));
      return ok();
    }
    MoveFollower follower =
        new MoveFollower(
            this, timeout.waiter(invocation()), volume.node(), move.volumes(), move.nodeId());
    println(follower.describe(move.node()));
    if (!detach) {
      VolumeView moved = follower.awaitMove(Waiter.continuation("The move", "skep volume ls"));
      if (!outcome.blocked()) {
        follower.awaitServices(moved);
      }
    }
    return ok();
  }
}
