package dev.skep.server.engineproxy;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.server.cluster.data.DataTickets;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.membership.NodeLifecycle;
import dev.skep.server.cluster.tunnel.NodeTunnels;
import dev.skep.server.cluster.tunnel.PendingTunnel;
import dev.skep.server.cluster.tunnel.UnreachableException;
import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Exposes the engine or the daemon of each node through a local Unix socket. Sockets are created on
 * first use, and their connections are reverse tunnels that the node opens. See {@link
 * dev.skep.server.cluster.tunnel}.
 */
public final class NodeSockets implements EngineAddressResolver, AutoCloseable {
  /** Each bulk tunnel has its own threads, so further connections get ordinary tunnels. */
  static final int MAX_BULK_TUNNELS = 16;

  private final NodeLifecycle lifecycle;
  private final Optional<EngineAddress> localAddress;
  private final Path directory;
  private final EventLoopGroup loops;
  private final TunnelOpener opener;
  private final Map<Key, EngineSocket> sockets = new HashMap<>();
  private final Semaphore bulkTunnels = new Semaphore(MAX_BULK_TUNNELS);

  private record Key(Id node, boolean bulk) {}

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
    return resolve(node, false);
  }

  @Override
  public CompletionStage<EngineAddress> bulkAddressOf(Id node) {
    return resolve(node, true);
  }

  private CompletionStage<EngineAddress> resolve(Id node, boolean bulk) {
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
      return socket(state, target, bulk).address();
    } catch (RuntimeException e) {
      return CompletableFuture.failedStage(e);
    }
  }

  private synchronized EngineSocket socket(ClusterState state, Node node, boolean bulk) {
    Key key = new Key(node.id(), bulk);
    @Nullable EngineSocket existing = sockets.get(key);
    if (existing != null) {
      return existing;
    }
    sockets.forEach((other, socket) -> {
      if (state.node(other.node()).isEmpty()) {
        socket.close();
      }
    });
    sockets.keySet().removeIf(other -> state.node(other.node()).isEmpty());
    try {
      EngineSocket created =
          EngineSocket.open(
              // The path of a socket is limited to about 100 bytes.
              directory.resolve(node.id() + (bulk ? ".b" : "")),
              node.meta().name(),
              () -> opener.open(lifecycle.tunnels(), node.id()),
              (tunnel, client, reject) -> join(key, tunnel, client, reject),
              loops);
      sockets.put(key, created);
      created.address().exceptionally(failure -> evict(key, created));
      return created;
    } catch (IOException e) {
      throw new UnreachableException(
          "cannot create a socket for node %s in %s: %s"
              .formatted(node.meta().name(), directory, e.getMessage()));
    }
  }

  private void join(Key key, PendingTunnel tunnel, Channel client, Consumer<String> reject) {
    Optional<DataTickets.Pair> tickets = key.bulk() ? issueTickets(key.node()) : Optional.empty();
    if (tickets.isPresent() && bulkTunnels.tryAcquire()) {
      client.closeFuture().addListener(_ -> bulkTunnels.release());
      tunnel.joinBulk(
          client, lifecycle.dataConnector(), tickets.get().first(), tickets.get().second(), reject);
    } else {
      tunnel.join(client);
    }
  }

  private Optional<DataTickets.Pair> issueTickets(Id node) {
    try {
      return lifecycle.info().node().flatMap(self -> lifecycle.dataTickets().issue(self, node));
    } catch (LifecycleException _) {
      // This node has just stopped being a manager, so the other node closes the tunnel.
      return Optional.empty();
    }
  }

  private synchronized @Nullable EngineAddress evict(Key key, EngineSocket failed) {
    sockets.remove(key, failed);
    return null;
  }

  /** Closes all connections and deletes the socket files. */
  @Override
  public synchronized void close() {
    sockets.values().forEach(EngineSocket::close);
    sockets.clear();
  }
}
