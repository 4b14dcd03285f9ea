package dev.skep.cli.command.volume;

import dev.skep.api.wire.rest.VolumeView;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.ForceOption;
import dev.skep.cli.command.base.TimeoutOption;
import dev.skep.cli.command.base.Waiter;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.progress.WaitStatus;
import dev.skep.cli.text.TransferProgress;
import dev.skep.manifests.values.ByteSize;
import dev.skep.manifests.values.InvalidValueException;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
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

  @Option(
      names = "--bwlimit",
      paramLabel = "SIZE",
      description =
          "Copy at most this much per second while the tasks run, such as 50m (default: no limit)")
  private String bandwidthLimit = "0";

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
                new VolumeView.MoveRequest(node, replace, bytesPerSecond()),
                VolumeView.Outcome.class);
    outcome.warnings().forEach(warning -> invocation().printNotice("warning: " + warning));
    VolumeView volume = outcome.volume();
    VolumeView.Move move = volume.move();
    if (move == null) {
      println("Volume %s is bound to node %s".formatted(name, volume.node()));
      return ok();
    }
    String names =
        (move.volumes().size() == 1 ? "volume " : "volumes ") + String.join(", ", move.volumes());
    println("Moving %s from %s to %s".formatted(names, volume.node(), move.node()));
    if (!detach) {
      Waiter waiter = timeout.waiter(invocation());
      VolumeView moved;
      try (var progress =
          new TransferProgress(invocation().out(), invocation().terminal(), invocation().clock())) {
        moved =
            waiter.await(
                Waiter.continuation("The move", "skep volume ls"),
                _ -> check(volume, move, progress));
      }
      println("Moved %s to %s".formatted(names, move.node()));
      println(
          "The previous copy remains on %s. To delete it, run: skep volume rm --node %s %s"
              .formatted(volume.node(), volume.node(), String.join(" ", move.volumes())));
      if (!outcome.blocked()) {
        String hint =
            ("The original copy on %s is unchanged. To overwrite it with the current data and"
                    + " move the service back, run: skep volume move --replace %s %s")
                .formatted(volume.node(), name, volume.node());
        ServiceStartCheck start = new ServiceStartCheck(this, waiter, name, "moved", hint);
        start.announce(moved);
        @Nullable Long pause = start.await().pauseMillis();
        if (pause != null) {
          println(
              String.format(
                  Locale.ROOT,
                  "The pause lasted %.1f s, including the time to stop and start",
                  pause / 1000.0));
        }
      }
    }
    return ok();
  }

  private long bytesPerSecond() {
    try {
      return ByteSize.parse(bandwidthLimit);
    } catch (InvalidValueException e) {
      throw CliException.usage("invalid value for --bwlimit: " + e.getMessage());
    }
  }

  private WaitStatus<VolumeView> check(
      VolumeView initial, VolumeView.Move requested, TransferProgress progress) {
    VolumeView volume =
        clusterClient().get(Listing.VOLUMES.path(name) + "?fresh=true", VolumeView.class);
    VolumeView.Move move = volume.move();
    if (move != null && move.nodeId().equals(requested.nodeId())) {
      report(move, progress);
      return WaitStatus.pending(
          "the move of volume %s is in phase '%s'".formatted(name, move.phase()));
    }
    if (volume.nodeId().equals(requested.nodeId())) {
      return WaitStatus.done(volume);
    }
    String error = volume.moveError().isEmpty() ? "the move failed" : volume.moveError();
    return WaitStatus.failed(
        "%s\nThe move did not change volume %s on node %s. To list its copies, run: skep volume inspect --pretty %s"
            .formatted(error, name, initial.node(), name));
  }

  private void report(VolumeView.Move move, TransferProgress progress) {
    if (move.phase().equals("stopping")) {
      progress.update("Stopping the tasks", 0, 0);
      return;
    }
    VolumeView.MoveStatus status =
        clusterClient().get(Listing.VOLUMES.path(name) + "/move", VolumeView.MoveStatus.class);
    String label =
        move.phase().equals("finishing")
            ? "Copying the last changes"
            : switch (status.waitingFor()) {
              case "" ->
                  status.pass() == 0
                      ? "Preparing the copy"
                      : "Copying while the tasks run, pass " + status.pass();
              case "backup" -> "Waiting for a backup to finish";
              case "image" -> "Waiting for " + move.node() + " to get the image";
              default -> "Waiting for the nodes";
            };
    progress.update(label, status.doneBytes(), status.totalBytes());
  }
}
