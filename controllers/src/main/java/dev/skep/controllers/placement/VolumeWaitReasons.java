package dev.skep.controllers.placement;

import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Volume;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Builds the wait reasons of tasks that wait for a volume. */
public final class VolumeWaitReasons {
  /** Maximum number of nodes named in one message. Additional nodes are only counted. */
  private static final int MAX_LISTED_NODES = 10;

  private VolumeWaitReasons() {}

  /** Returns the wait reason for a volume on a node that is down. */
  public static Reason nodeDown(String volume, Node node) {
    return ReasonCode.VOLUME_NODE_DOWN.of(volume, node.meta().name());
  }

  /** Returns the wait reason for a volume on a node that cannot run the task. */
  static Reason nodeUnsuitable(String volume, Node node, Reason cause) {
    return node.status().state() == Node.State.DOWN
        ? nodeDown(volume, node)
        : ReasonCode.VOLUME_NODE_UNSUITABLE.of(volume, node.meta().name()).causedBy(cause);
  }

  static Reason nodeRemoved(Volume volume) {
    return ReasonCode.VOLUME_NODE_REMOVED.of(volume.name(), volume.hostname());
  }

  static Reason moving(Volume volume) {
    return ReasonCode.VOLUME_MOVING.of(volume.name(), volume.hostname());
  }

  static Reason held(Volume volume) {
    Volume.@Nullable Hold hold = volume.hold();
    if (hold == null) {
      return moving(volume);
    }
    return (hold.until() == null ? ReasonCode.VOLUME_RESTORING : ReasonCode.VOLUME_BACKING_UP)
        .of(volume.name());
  }

  static Reason missing(Volume volume) {
    return ReasonCode.VOLUME_MISSING.of(volume.name(), volume.hostname());
  }

  static Reason differentNodes(String volume, Node node, String other, Node otherNode) {
    return ReasonCode.VOLUMES_ON_DIFFERENT_NODES.of(
        volume, node.meta().name(), other, otherNode.meta().name());
  }

  static Reason severalCopies(String volume, List<Node> nodes, List<Node> released) {
    return ReasonCode.VOLUME_AMBIGUOUS.of(volume, hostnames(nodes), hostnames(released));
  }

  private static String hostnames(List<Node> nodes) {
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
