package dev.skep.server.cluster.dispatcher;

import dev.skep.api.wire.agent.NetworkEdit;
import dev.skep.api.wire.agent.NetworkStateLine;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.SessionMessage;
import dev.skep.api.wire.agent.SessionMessage.Networks;
import dev.skep.api.wire.codec.NetworkSegments;
import dev.skep.controllers.network.ClusterNetworks;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Tracks the network state that has been sent to one node in the current session. Only differences
 * are sent, and they are computed at send time, so nothing accumulates for a slow node. Not
 * thread-safe.
 */
final class NetworkFeed {
  /**
   * The number of checks after which a node that has not applied an update is lagging. At one check
   * per second, the other nodes learn of it before they report a path as broken.
   */
  static final int CHECKS_UNTIL_LAGGING = 3;

  /**
   * How long the first update waits for a node that is down to be marked ready. A node whose engine
   * is unavailable stays down.
   */
  private static final Duration READY_TIMEOUT = Duration.ofSeconds(10);

  private final SessionChannel channel;
  private final long openedAtNanos = System.nanoTime();
  private Set<String> knownSegments;
  private List<NetworkStateLine> sentLines = List.of();
  private long sequenceNumber;
  private boolean hasOverlays;

  /** The revision of the last complete update. */
  private long sentRevision;

  /** The revision that the node must apply next, and the number of checks that it has missed. */
  private long awaitedRevision;

  private int missedChecks;

  /**
   * The last revision whose network state has been sent completely; negative until the first
   * update.
   */
  private long syncedRevision = -1;

  /**
   * @param knownSegments the digests of the segments that the node has from an earlier session
   */
  NetworkFeed(SessionChannel channel, List<String> knownSegments) {
    this.channel = channel;
    this.knownSegments = Set.copyOf(knownSegments);
  }

  /**
   * Returns whether the node may have networks, either from this session or left over from an
   * earlier one.
   */
  boolean mayHaveNetworks() {
    return sequenceNumber == 0 || hasOverlays;
  }

  /**
   * Sends pending changes until the channel is full.
   *
   * @param changedRevision the revision of the last network change
   * @param networks supplies the networks at that revision or a later one
   * @param segments supplies the digests for the lines of those networks
   * @return whether any changes remain to be sent
   */
  boolean send(
      long changedRevision,
      Supplier<ClusterNetworks> networks,
      Supplier<NetworkSegments> segments) {
    if (syncedRevision >= changedRevision) {
      return false;
    }
    if (channel.isFull()) {
      return true; // Skip the diff, because a slow node is retried ten times per second.
    }
    if (sequenceNumber == 0
        && System.nanoTime() - openedAtNanos < READY_TIMEOUT.toNanos()
        && networks.get().isDown(channel.peer().node())) {
      // The update would make a node that returns from a partition stop using its own tasks.
      return true;
    }
    NodeNetworks current = networks.get().forNode(channel.peer().node());
    List<NetworkStateLine> lines = NetworkStateLine.of(current);
    if (sequenceNumber > 0 && current.overlays().isEmpty() && lines.equals(sentLines)) {
      // The node has no networks, so it does not need this change.
      syncedRevision = current.revision();
    }
    while (syncedRevision < current.revision()) {
      if (channel.isFull()) {
        return true;
      }
      sendPart(current, lines, knownSegments.isEmpty() ? List.of() : reuse(lines, segments.get()));
    }
    return false;
  }

  /**
   * Returns whether the node is slow to apply its updates. Must be called periodically.
   *
   * @param appliedRevision the revision in the node's last heartbeat
   */
  boolean checkLag(long appliedRevision) {
    if (appliedRevision >= awaitedRevision) {
      awaitedRevision = sentRevision;
      // A lagging node has caught up only when it has also applied the later updates.
      boolean stillBehind = missedChecks == CHECKS_UNTIL_LAGGING && appliedRevision < sentRevision;
      missedChecks = stillBehind ? missedChecks : 0;
    } else if (missedChecks < CHECKS_UNTIL_LAGGING) {
      missedChecks++;
    }
    return missedChecks == CHECKS_UNTIL_LAGGING;
  }

  /** Treats the segments that the node already has as sent, and returns their digests. */
  private List<String> reuse(List<NetworkStateLine> lines, NetworkSegments segments) {
    Map<String, List<NetworkStateLine>> reused = segments.split(lines);
    reused.keySet().retainAll(knownSegments);
    knownSegments = Set.of();
    sentLines = reused.values().stream().flatMap(List::stream).toList();
    return List.copyOf(reused.keySet());
  }

  private void sendPart(NodeNetworks current, List<NetworkStateLine> lines, List<String> reused) {
    List<NetworkEdit> edits = NetworkEdit.diff(sentLines, lines, Networks.MAX_LINES);
    boolean last = edits.stream().mapToInt(edit -> edit.add().size()).sum() < Networks.MAX_LINES;
    sentLines = last ? lines : NetworkEdit.apply(sentLines, edits);
    hasOverlays = !last || !current.overlays().isEmpty();
    syncedRevision = last ? current.revision() : syncedRevision;
    sentRevision = last ? current.revision() : sentRevision;
    SessionMessage part =
        new Networks(
            ++sequenceNumber,
            last ? current.revision() : 0,
            current.port(),
            current.encryptionPort(),
            edits,
            reused);
    channel.send(part);
  }
}
