package dev.skep.api.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.VolumeOperation.Moving;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The rules for a <em>switchover</em>, which is a move of a volume to the node of its standby. */
public final class Switchovers {
  private Switchovers() {}

  /** Returns whether a service asks for a standby of a volume, which need not have a node yet. */
  public static boolean appliesTo(ClusterState state, Volume volume) {
    return Standbys.groupOf(state, volume.name()).isPresent();
  }

  /** Returns the standby copy of a volume on a node. It need not have been created yet. */
  public static Optional<Standby.Copy> copyOn(Volume volume, Id node) {
    return copies(volume).filter(copy -> copy.node().equals(node)).findFirst();
  }

  /**
   * Returns the copies that have or inherit a round, followed by the one that receives the next.
   */
  public static Stream<Standby.Copy> copies(Volume volume) {
    Standby standby = Standbys.of(volume);
    return Stream.concat(
        Stream.concat(Stream.ofNullable(standby.latest()), Stream.ofNullable(standby.inherited()))
            .map(Standby.Round::copy),
        Stream.ofNullable(standby.target()));
  }

  /**
   * Returns whether a volume is being moved to a node that has its standby copy, other than by a
   * failover.
   */
  public static boolean isInProgress(Volume volume) {
    return Moving.of(volume).flatMap(it -> copyOn(volume, it.move().target())).isPresent();
  }

  /** Returns the committed round that a pass into the copy with the given ID must preserve. */
  public static Optional<Id> roundToKeep(Volume volume, String copy) {
    return Optional.ofNullable(volume.standby())
        .map(Standby::latest)
        .filter(round -> round.copy().id().equals(copy))
        .map(Standby.Round::capture);
  }

  /**
   * Returns whether a node still has the previous copy that a switchover has left there. That copy
   * becomes the standby copy anyway, so a move needs no consent to overwrite it.
   */
  public static boolean hasReusableCopy(Volume volume, Node node) {
    @Nullable VolumeStamp found = node.description().volumeStamp(volume.name());
    return found != null
        && volume.stamp().supersedes(found)
        && !volume.releasedNodes().contains(node.id())
        && Standbys.of(volume).previousNodes().contains(node.id());
  }

  /** Returns the round that a node's previous copy of a volume is about to become. */
  public static Optional<Standby.Round> inheritedOn(Volume volume, Id node) {
    return Optional.ofNullable(Standbys.of(volume).inherited())
        .filter(round -> round.copy().node().equals(node));
  }

  /** Returns whether a node is drained or shutting down, and can still send its volumes. */
  public static boolean isDraining(Node node) {
    return node.isDrained() && !node.isDown();
  }

  /** Returns whether a node is ready, or is only disconnected because its host shuts down. */
  public static boolean canSend(Node node) {
    return node.status().state() == Node.State.READY || (node.isShuttingDown() && !node.isDown());
  }

  /** Returns whether a switchover has failed during the current drain, which does not repeat it. */
  public static boolean hasFailed(Volume volume) {
    return volume.moveFailure() != null && volume.moveFailure().is(ReasonCode.SWITCHOVER_FAILED);
  }

  /** Returns whether a task keeps running on its drained node until a switchover stops it. */
  public static boolean keepsRunning(ClusterState state, Task task, Node node) {
    if (task.state() != TaskState.RUNNING || !isDraining(node)) {
      return false;
    }
    List<Volume> volumes = VolumeUse.bindings(state, task);
    return volumes.stream().anyMatch(volume -> appliesTo(state, volume))
        && volumes.stream().noneMatch(Volume::hasGivenUpSwitchover);
  }
}
