package dev.skep.server.engineproxy;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.server.cluster.membership.NodeLifecycle;
import dev.skep.server.cluster.tunnel.NodeTunnels;
import dev.skep.server.cluster.tunnel.PendingTunnel;
import dev.skep.server.cluster.tunnel.UnreachableException;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Exposes the engine or the daemon of each node through a local Unix socket. Sockets are created on
 * first use, and their connections are reverse tunnels that the node opens. See {@link
 * dev.skep.server.cluster.tunnel}.
 */
public final class NodeSockets implements EngineAddressResolver, AutoCloseable {
  private final NodeLifecycle lifecycle;
  private final Optional<EngineAddress> localAddress;
  private final Path directory;
  private final EventLoopGroup loops;
  private final TunnelOpener opener;
  private final Map<Id, EngineSocket> sockets = new HashMap<>();

  /** Opens a tunnel to the engine or the daemon of a node. */
  @FunctionalInterface
  public interface TunnelOpener {
    CompletionStage<PendingTunnel> open(NodeTunnels tunnels, Id node);
  }

  /**
   * Creates the socket provider for one kind of endpoint, either the nodes' engines or their
   * daemons.
   *
   * @param localAddress the endpoint's address on this host, or empty if there is none
   * @param directory the directory for the sockets, which is created along with the first socket
   * @param loops the event loops for the socket connections
   */
  public NodeSockets(
      NodeLifecycle lifecycle,
      Optional<EngineAddress> localAddress,
      Path directory,
      EventLoopGroup loops,
      TunnelOpener opener) {
    this.lifecycle = lifecycle;
    this.localAddress = localAddress;
    this.directory = directory;
    this.loops = loops;
    this.opener = opener;
  }

  @Override
  public CompletionStage<EngineAddress> addressOf(Id node) {
    try {
      ClusterState state = lifecycle.cluster().store().state();
      if (lifecycle.info().node().equals(Optional.of(node))) {
        return CompletableFuture.completedStage(
            localAddress.orElseThrow(
                () -> new UnreachableException("this node has no Docker Engine")));
      }
      Node target =
          state.node(node).orElseThrow(() -> new UnreachableException("no such node: " + node));
      if (target.status().state() == Node.State.DOWN) {
        throw new UnreachableException(
            "node " + target.meta().name() + " is down; see skep node ls");
      }
      return socket(state, target).address();
    } catch (RuntimeException e) {
      return CompletableFuture.failedStage(e);
    }
  }

  private synchronized EngineSocket socket(ClusterState state, Node node) {
    @Nullable EngineSocket existing = sockets.get(node.id());
    if (existing != null) {
      return existing;
    }
    sockets.forEach((id, socket) -> {
      if (state.node(id).isEmpty()) {
        socket.close();
      }
    });
    sockets.keySet().removeIf(id -> state.node(id).isEmpty());
    try {
      EngineSocket created =
          EngineSocket.open(
              directory.resolve(node.id().toString()),
              node.meta().name(),
              () -> opener.open(lifecycle.tunnels(), node.id()),
              loops);
      sockets.put(node.id(), created);
      created.address().exceptionally(failure -> evict(node.id(), created));
      return created;
    } catch (IOException e) {
      throw new UnreachableException(
          "cannot create a socket for node %s in %s: %s"
              .formatted(node.meta().name(), directory, e.getMessage()));
    }
  }

  private synchronized @Nullable EngineAddress evict(Id node, EngineSocket failed) {
    sockets.remove(node, failed);
    return null;
  }

  /** Closes all connections and deletes the socket files. */
  @Override
  public synchronized void close() {
    sockets.values().forEach(EngineSocket::close);
    sockets.clear();
  }
}
