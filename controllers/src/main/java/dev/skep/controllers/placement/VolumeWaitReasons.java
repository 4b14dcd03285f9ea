package dev.skep.controllers.placement;

import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.volume.Failovers;
import dev.skep.api.volume.Switchovers;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.volume.VolumeOperation.FailingOver;
import dev.skep.api.volume.VolumeRecovery;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Builds the wait reasons of tasks that wait for a volume. */
public final class VolumeWaitReasons {
  /** Maximum number of nodes named in one message. Additional nodes are only counted. */
  private static final int MAX_LISTED_NODES = 10;

  private VolumeWaitReasons() {}

  /** Returns the wait reason for a volume on a node that is down or is shutting down. */
  public static Reason nodeDown(ClusterState state, String volume, Node node) {
    Optional<Volume> leaving =
        state
            .volumeByName(volume)
            .filter(it -> node.isShuttingDown() && Switchovers.isInProgress(it));
    if (leaving.isPresent()) {
      return moving(leaving.get());
    }
    return node.isShuttingDown()
        ? ReasonCode.VOLUME_NODE_SHUT_DOWN.of(volume, node.meta().name())
        : VolumeRecovery.nodeDown(state, volume, node);
  }

  /**
   * Returns the wait reason for a volume on a node that cannot run the task.
   *
   * @param canRun whether another node can run the task
   */
  static Reason nodeUnsuitable(
      ClusterState state, String volume, Node node, Reason cause, Predicate<Node> canRun) {
    if (node.isDown() || node.isShuttingDown()) {
      return nodeDown(state, volume, node);
    }
    Optional<Reason> hostData =
        VolumeMoves.findHostData(state, state.volumeByName(volume).stream().toList());
    // A move needs both nodes, and is rejected if the target already has a copy.
    String target =
        state.nodesById().stream()
            .filter(_ -> node.status().state() == Node.State.READY && hostData.isEmpty())
            .filter(other -> !other.id().equals(node.id()) && other.acceptsTasks())
            .filter(other -> !other.description().hasLocalVolume(volume) && canRun.test(other))
            .map(other -> other.meta().name())
            .findFirst()
            .orElse("");
    String availability =
        node.availability() == Node.Availability.ACTIVE
            ? ""
            : node.availability().name().toLowerCase(Locale.ROOT);
    return ReasonCode.VOLUME_NODE_UNSUITABLE
        .of(volume, node.meta().name(), target, availability)
        .causedBy(cause);
  }

  static Reason nodeRemoved(ClusterState state, Volume volume) {
    return ReasonCode.VOLUME_NODE_REMOVED
        .of(volume.name(), volume.hostname())
        .causedBy(VolumeRecovery.options(state, volume.name()));
  }

  static Reason moving(Volume volume) {
    return FailingOver.of(volume)
        .map(FailingOver::failover)
        .map(failover ->
            ReasonCode.VOLUME_FAILING_OVER
                .of(volume.name(), volume.hostname(), Failovers.seconds(failover.capturedAt()))
                .causedBy(Stream.ofNullable(volume.moveFailure()).toList()))
        .orElseGet(() -> ReasonCode.VOLUME_MOVING.of(volume.name(), volume.hostname()));
  }

  static Reason held(Volume volume) {
    if (!volume.isHeld()) {
      return moving(volume);
    }
    return (volume.isHeldForRestore() ? ReasonCode.VOLUME_RESTORING : ReasonCode.VOLUME_BACKING_UP)
        .of(volume.name());
  }

  static Reason leftBehind(ClusterState state, String volume, Node node, VolumeStamp stamp) {
    // A release does not apply to an unbound volume, but a restore does, and keeps the outdated
    // copy.
    Reason options = VolumeRecovery.options(state, volume);
    return ReasonCode.VOLUME_LEFT_BEHIND
        .of(volume, node.meta().name(), stamp.hostname())
        .causedBy(options.is(ReasonCode.VOLUME_RESTORABLE) ? List.of(options) : List.of());
  }

  static Reason unconfirmed(String volume, Node awaited) {
    return ReasonCode.VOLUME_UNCONFIRMED.of(volume, awaited.meta().name());
  }

  static Reason differentNodes(String volume, Node node, String other, Node otherNode) {
    return ReasonCode.VOLUMES_ON_DIFFERENT_NODES.of(
        volume, node.meta().name(), other, otherNode.meta().name());
  }

  static Reason severalCopies(String volume, List<Node> nodes, List<Node> released) {
    return ReasonCode.VOLUME_AMBIGUOUS.of(volume, hostnames(nodes), hostnames(released));
  }

  static String hostnames(List<Node> nodes) {
    String names =
        nodes.stream()
            .map(node -> node.meta().name())
            .sorted()
            .limit(MAX_LISTED_NODES)
            .collect(Collectors.joining(", "));
    int omitted = nodes.size() - MAX_LISTED_NODES;
    return omitted > 0 ? names + " and " + omitted + " more" : names;
  }

  static Reason inventoryMissing(String volume, Node node) {
    return ReasonCode.VOLUME_NOT_LISTED.of(volume, node.meta().name());
  }

  static Reason inUse(String volume, Node node) {
    return ReasonCode.VOLUME_IN_USE.of(volume, node.meta().name());
  }
}
