package dev.skep.controllers.placement;

import dev.skep.api.model.Node;
import dev.skep.api.model.Volume;
import dev.skep.api.value.WaitPhrases;
import java.util.List;
import java.util.stream.Collectors;

/** Builds the wait reasons of tasks that wait for a volume. */
public final class VolumeWaitReasons {
  /** Maximum number of nodes named in one message. Additional nodes are only counted. */
  private static final int MAX_LISTED_NODES = 10;

  private VolumeWaitReasons() {}

  /** Returns the wait reason for a volume on a node that is down. */
  public static String nodeDown(String volume, Node node) {
    return WaitPhrases.VOLUME
        + (" %s on node %s, which is down; if the node is lost, run 'skep volume"
                + " release %s' to continue without its data")
            .formatted(volume, node.meta().name(), volume);
  }

  /**
   * Returns the wait reason for a volume on a node that cannot run the task.
   *
   * @param cause a phrase that follows the node's name, for example {@code is drained}
   */
  static String nodeUnsuitable(String volume, Node node, String cause) {
    return node.status().state() == Node.State.DOWN
        ? nodeDown(volume, node)
        : WaitPhrases.VOLUME
            + " %s on node %s, which %s; to use another node, run 'skep volume move %s NODE'"
                .formatted(volume, node.meta().name(), cause, volume);
  }

  static String nodeRemoved(Volume volume) {
    return WaitPhrases.VOLUME
        + (" %s on node %s, which left the cluster; join the host again, or run"
                + " 'skep volume release %s' to continue without its data")
            .formatted(volume.name(), volume.hostname(), volume.name());
  }

  static String moving(Volume volume) {
    return WaitPhrases.VOLUME
        + " %s, %s moved from node %s"
            .formatted(volume.name(), WaitPhrases.VOLUME_BUSY, volume.hostname());
  }

  static String held(Volume volume) {
    return WaitPhrases.VOLUME + " %s, which is %s".formatted(volume.name(), volume.activity());
  }

  static String missing(Volume volume) {
    return WaitPhrases.VOLUME
        + (" %s, which was deleted on node %s; drain the node and restore it there, or run 'skep"
                + " volume release %s' to continue without its data")
            .formatted(volume.name(), volume.hostname(), volume.name());
  }

  static String differentNodes(String volume, Node node, String other, Node otherNode) {
    return WaitPhrases.VOLUME
        + (" %s on node %s and volume %s on node %s, which must be on the same node;"
                + " move one of them with 'skep volume move'")
            .formatted(volume, node.meta().name(), other, otherNode.meta().name());
  }

  static String severalCopies(String volume, List<Node> nodes, List<Node> released) {
    return WaitPhrases.VOLUME
        + (" %s, which exists on nodes %s%s; choose a copy with 'skep volume"
                + " move %s NODE' or with a placement constraint")
            .formatted(
                volume,
                hostnames(nodes),
                released.isEmpty()
                    ? ""
                    : " (and as a released copy, which may be newer, on "
                        + hostnames(released)
                        + ")",
                volume);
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

  static String inventoryMissing(String volume, Node node) {
    return WaitPhrases.VOLUME
        + " %s, which may exist on node %s; %s"
            .formatted(volume, node.meta().name(), WaitPhrases.VOLUME_NOT_LISTED);
  }

  static String inUse(String volume, Node node) {
    return "waiting for the previous task to stop using volume %s on node %s"
        .formatted(volume, node.meta().name());
  }
}
