package dev.skep.cli.command.volume;

import dev.skep.api.wire.rest.ReasonView;
import dev.skep.api.wire.rest.VolumeView;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.Waiter;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.progress.WaitStatus;
import dev.skep.cli.text.DockerFormat;
import dev.skep.cli.text.TransferProgress;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Waits for a move that has started, and reports its progress. See {@link Waiter#await} for
 * failures.
 */
public final class MoveFollower {
  private final ClientCommand command;
  private final Waiter waiter;
  private final String source;
  private final List<String> volumes;
  private final String targetId;

  /** The volume to poll. All volumes of a move change their phase together. */
  private final String name;

  private @Nullable ReasonView printedWait;

  /**
   * Creates a follower.
   *
   * @param source the hostname of the node that the volumes leave
   * @param volumes the names of the volumes that move together, of which there is at least one
   * @param targetId the ID of the node that receives them
   */
  public MoveFollower(
      ClientCommand command, Waiter waiter, String source, List<String> volumes, String targetId) {
    this.command = command;
    this.waiter = waiter;
    this.source = source;
    this.volumes = List.copyOf(volumes);
    this.targetId = targetId;
    this.name = volumes.getFirst();
  }

  /** Returns the line that announces the move to the node with the given hostname. */
  public String describe(String target) {
    return "Moving %s from %s to %s".formatted(names(), source, target);
  }

  private String names() {
    return (volumes.size() == 1 ? "volume " : "volumes ") + String.join(", ", volumes);
  }

  /**
   * Waits until the volumes are bound to the target.
   *
   * @param continuation the sentence to print if the wait ends before the move does
   * @return the first volume after the move
   */
  public VolumeView awaitMove(String continuation) {
    VolumeView moved;
    try (var progress =
        new TransferProgress(
            command.invocation().out(),
            command.invocation().terminal(),
            command.invocation().clock())) {
      moved = waiter.await(continuation, _ -> check(progress));
    }
    command.println("Moved %s to %s".formatted(names(), moved.node()));
    command.println(
        isReversed(moved)
            ? "Node " + source + " becomes the standby"
            : "The previous copy remains on " + source);
    return moved;
  }

  /**
   * Waits until the services of all volumes run on the target, and prints the pause. Only then does
   * it suggest deleting the previous copy, which a service that fails there still needs.
   *
   * @param moved the result of {@link #awaitMove}
   */
  public void awaitServices(VolumeView moved) {
    String hint =
        isReversed(moved)
            ? "To move the service back to %s, run: skep volume switchover %s"
                .formatted(source, name)
            : ("The original copy on %s is unchanged. To overwrite it with the current data and"
                    + " move the service back, run: skep volume move --replace %s %s")
                .formatted(source, name, source);
    long pause = -1;
    for (String volume : volumes) {
      ServiceStartCheck start = new ServiceStartCheck(command, waiter, volume, "moved", hint);
      if (volume.equals(name)) {
        start.announce(moved);
      }
      @Nullable Long millis = start.await().pauseMillis();
      pause = millis == null ? pause : Math.max(pause, millis);
    }
    if (pause >= 0) {
      command.println(
          String.format(
              Locale.ROOT,
              "The pause lasted %.1f s, including the time to stop and start",
              pause / 1000.0));
    }
    if (!isReversed(moved)) {
      command.println(
          "To delete the previous copy, run: skep volume rm --node %s %s"
              .formatted(source, String.join(" ", volumes)));
    }
  }

  /** Returns whether the previous copy becomes the standby copy, as it does after a switchover. */
  private boolean isReversed(VolumeView moved) {
    return moved.standby() != null && moved.standby().target().equals(source);
  }

  private WaitStatus<VolumeView> check(TransferProgress progress) {
    VolumeView volume =
        command.clusterClient().get(Listing.VOLUMES.path(name) + "?fresh=true", VolumeView.class);
    VolumeView.Move move = volume.move();
    if (move != null && move.nodeId().equals(targetId)) {
      report(move, progress);
      return WaitStatus.pending(
          "the move of volume %s is in phase '%s'".formatted(name, move.phase())
              + (move.budgetWait() == null ? "" : "; " + describeBudget(move.budgetWait())));
    }
    if (volume.nodeId().equals(targetId)) {
      return WaitStatus.done(volume);
    }
    String error = volume.moveError().isEmpty() ? "the move failed" : volume.moveError();
    return WaitStatus.failed(
        "%s\nThe move did not change volume %s on node %s. To list its copies, run: skep volume inspect --pretty %s"
            .formatted(error, name, source, name));
  }

  private static String describeBudget(ReasonView wait) {
    return wait.message() + "; to stop the tasks anyway, repeat the command with --ignore-budget";
  }

  private void report(VolumeView.Move move, TransferProgress progress) {
    if (move.phase().equals("stopping")) {
      progress.update("Stopping the tasks", 0, 0);
      return;
    }
    VolumeView.MoveStatus status =
        command
            .clusterClient()
            .get(Listing.VOLUMES.path(name) + "/move", VolumeView.MoveStatus.class);
    if (status.waitingFor().equals("budget")) {
      // The progress line is cut off at the width of the terminal.
      if (move.budgetWait() != null && !move.budgetWait().equals(printedWait)) {
        printedWait = move.budgetWait();
        progress.clear();
        command.println(DockerFormat.capitalize(describeBudget(printedWait)));
      }
      return;
    }
    String label =
        move.phase().equals("finishing")
            ? "Copying the last changes"
            : switch (status.waitingFor()) {
              case "" ->
                  status.pass() == 0
                      ? "Preparing the copy"
                      : "Copying while the tasks run, pass " + status.pass();
              case "backup" -> "Waiting for a backup to finish";
              case "job" -> "Waiting for a job that uses the volume to finish";
              case "dependency" -> "Waiting for a dependency to stop";
              case "image" -> "Waiting for " + move.node() + " to get the image";
              default -> "Waiting for the nodes";
            };
    progress.update(label, status.doneBytes(), status.totalBytes());
  }
}
