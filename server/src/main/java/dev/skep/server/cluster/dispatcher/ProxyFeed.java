package dev.skep.server.cluster.dispatcher;

import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.agent.SessionMessage;
import dev.skep.api.wire.agent.SessionMessage.Payload;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Tracks the proxy configuration that one session has received. Not thread-safe. */
final class ProxyFeed {

  private final SessionChannel channel;
  private final ProxySnapshotCache snapshots;
  private @Nullable ProxySnapshot sent;

  ProxyFeed(SessionChannel channel, ProxySnapshotCache snapshots) {
    this.channel = channel;
    this.snapshots = snapshots;
  }

  /**
   * Sends the configuration if the node needs it and does not have it.
   *
   * @param resend whether to assume that the node has nothing. A node discards the configuration
   *     with its last proxy task, so the assignment of a proxy task is always preceded by all of
   *     it.
   */
  void send(ClusterState state, boolean resend) {
    @Nullable ProxySnapshot previous = resend ? null : sent;
    @Nullable ProxySnapshot next = snapshots.forNode(state, channel.peer().node()).orElse(null);
    sent = next;
    if (next == null || (previous != null && previous.config().equals(next.config()))) {
      return;
    }
    List<Payload> certificates =
        next.certificates().entrySet().stream()
            .filter(file -> previous == null || !previous.certificates().containsKey(file.getKey()))
            .map(file -> new Payload(file.getKey(), file.getValue()))
            .toList();
    channel.send(new SessionMessage.ProxyUpdate(next.config(), certificates));
  }
}
