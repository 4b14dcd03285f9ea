package dev.skep.cli.command.volume;

import dev.skep.api.wire.rest.VolumeView;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.ForceOption;
import dev.skep.cli.command.base.TimeoutOption;
import dev.skep.cli.command.base.Waiter;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.progress.WaitStatus;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Starts the move of a volume and reports its progress. The leader performs the move. */
@Command(
    name = "move",
    description = "Stop a volume's tasks, copy and verify its data, and start them on another node")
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

  @Option(names = "--cancel", description = "Cancel the move in progress")
  private boolean cancel;

  @Mixin private TimeoutOption timeout = new TimeoutOption(TimeoutOption.NONE);

  @Parameters(index = "0", paramLabel = "VOLUME", description = "Volume name")
  private String name = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "NODE",
      description = "Node that receives the volume")
  private String node = "";

  private String phase = "";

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
                ForceOption.addTo(path, force),
                new VolumeView.MoveRequest(node, replace),
                VolumeView.Outcome.class);
    outcome.warnings().forEach(warning -> invocation().printNotice("warning: " + warning));
    VolumeView volume = outcome.volume();
    VolumeView.Move move = volume.move();
    if (move == null) {
      println("Volume %s is bound to node %s".formatted(name, volume.node()));
      return ok();
    }
    println("Moving volume %s from %s to %s".formatted(name, volume.node(), move.node()));
    if (!detach) {
      Waiter waiter = timeout.waiter(invocation());
      report(move);
      VolumeView moved =
          waiter.await(Waiter.continuation("The move", "skep volume ls"), _ -> check(volume, move));
      println("Moved volume %s to %s".formatted(name, move.node()));
      println(
          "The previous copy remains on %s. To delete it, run: skep volume rm --node %s %s"
              .formatted(volume.node(), volume.node(), name));
      if (!outcome.blocked()) {
        String hint =
            ("The original copy on %s is unchanged. To overwrite it with the current data and"
                    + " move the service back, run: skep volume move --replace %s %s")
                .formatted(volume.node(), name, volume.node());
        ServiceStartCheck start = new ServiceStartCheck(this, waiter, name, "moved", hint);
        start.announce(moved);
        start.await();
      }
    }
    return ok();
  }

  private WaitStatus<VolumeView> check(VolumeView initial, VolumeView.Move requested) {
    VolumeView volume =
        clusterClient().get(Listing.VOLUMES.path(name) + "?fresh=true", VolumeView.class);
    VolumeView.Move move = volume.move();
    if (move != null && move.nodeId().equals(requested.nodeId())) {
      report(move);
      return WaitStatus.pending("the move of volume %s is in phase '%s'".formatted(name, phase));
    }
    if (volume.nodeId().equals(requested.nodeId())) {
      return WaitStatus.done(volume);
    }
    String error = volume.moveError().isEmpty() ? "the move failed" : volume.moveError();
    return WaitStatus.failed(
        "%s\nThe move did not change volume %s on node %s. To list its copies, run: skep volume inspect --pretty %s"
            .formatted(error, name, initial.node(), name));
  }

  private void report(VolumeView.Move move) {
    if (!phase.equals(move.phase())) {
      phase = move.phase();
      println(phase.equals("stopping") ? "Stopping its tasks" : "Copying and verifying the data");
    }
  }
}
