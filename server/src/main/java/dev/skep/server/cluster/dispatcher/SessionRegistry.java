package dev.skep.server.cluster.dispatcher;

import dev.skep.api.Id;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Revision;
import dev.skep.api.wire.agent.SessionMessage;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the open sessions and which of them have pending updates. Any thread may mark a session.
 * Only one thread may open sessions, send to them and close them.
 */
final class SessionRegistry {
  /**
   * Maximum number of nodes that receive task updates in one round. The overhead per message is
   * much higher than the cost per task, so when thousands of nodes have updates, they are served in
   * turn and each receives several tasks per message.
   */
  static final int MAX_NODES_PER_ROUND = 100;

  private final Map<Id, SessionConnection> sessions = new ConcurrentHashMap<>();
  private final Set<SessionConnection> marked = ConcurrentHashMap.newKeySet();

  private final NetworkSnapshotCache networks = new NetworkSnapshotCache();

  /**
   * The sessions waiting for task updates, in the order in which they are served. Accessed only by
   * the sending thread.
   */
  private final SequencedSet<SessionConnection> sendQueue = new LinkedHashSet<>();

  /** The sessions that the current round of network updates has yet to serve. */
  private final SequencedSet<SessionConnection> networkQueue = new LinkedHashSet<>();

  private final Duration networkTimeSlice;

  /**
   * @param networkTimeSlice how long one call may spend on network updates. The sending thread also
   *     opens sessions and passes on heartbeats, so a long delay makes nodes appear to be down.
   */
  SessionRegistry(Duration networkTimeSlice) {
    this.networkTimeSlice = networkTimeSlice;
  }

  /** Registers a session and returns the node's previous session, if it replaced one. */
  Optional<SessionConnection> open(SessionConnection connection) {
    return Optional.ofNullable(sessions.put(connection.node(), connection));
  }

  /** Removes a connection and returns whether it was the node's current session. */
  boolean close(SessionConnection connection) {
    marked.remove(connection);
    sendQueue.remove(connection);
    networkQueue.remove(connection);
    return sessions.remove(connection.node(), connection);
  }

  Optional<SessionConnection> find(Id node) {
    return Optional.ofNullable(sessions.get(node));
  }

  /**
   * Returns whether a node has cluster networks. A node without a session is assumed to have them.
   */
  boolean hasNetworks(Id node) {
    return find(node)
        .flatMap(SessionConnection::session)
        .map(session -> session.networks().mayHaveNetworks())
        .orElse(true);
  }

  Collection<SessionConnection> all() {
    return sessions.values();
  }

  /**
   * Records that a task was created, updated or deleted. Returns whether its node has a session.
   */
  boolean mark(@Nullable Id node, Id task) {
    return node != null && mark(node, session -> session.mark(task));
  }

  /** Records a pending update in a node's session. Returns whether the node has a session. */
  boolean mark(Id node, Consumer<NodeSession> marker) {
    @Nullable SessionConnection connection = sessions.get(node);
    if (connection == null) {
      return false;
    }
    connection.session().ifPresent(marker);
    marked.add(connection);
    return true;
  }

  /** Marks a connection as having pending updates. */
  void mark(SessionConnection connection) {
    marked.add(connection);
  }

  /** Records a network change, which may affect every node. */
  void markNetworks(Revision changed) {
    networks.markChanged(changed);
    marked.addAll(sessions.values());
  }

  /**
   * Schedules a full resync of all nodes after changes were missed.
   *
   * @param latest a revision that includes the missed changes
   */
  void markAll(Revision latest) {
    networks.markChanged(latest);
    for (SessionConnection connection : sessions.values()) {
      connection.session().ifPresent(NodeSession::markFullSync);
      marked.add(connection);
    }
  }

  /** Sends a message to all nodes. */
  void broadcast(SessionMessage message) {
    sessions.values().forEach(connection -> connection.channel().send(message));
  }

  /**
   * Sends assignments to the marked sessions until their channels are full.
   *
   * @param state supplies a state that includes every change marked before this call
   * @return whether any updates remain to be sent
   */
  boolean sendMarked(Supplier<ClusterState> state) {
    List<SessionConnection> batch = List.copyOf(marked);
    batch.forEach(marked::remove);
    boolean anyPending = sendNetworks(batch, state);
    batch.stream().filter(SessionRegistry::isBehind).forEach(sendQueue::add);
    int served = 0;
    while (served < MAX_NODES_PER_ROUND && !sendQueue.isEmpty()) {
      SessionConnection connection = sendQueue.removeFirst();
      // A node that is not reading receives nothing, so it does not count toward the limit.
      served += connection.channel().isFull() ? 0 : 1;
      boolean pending = connection.session().map(session -> session.send(state)).orElse(false);
      connection.recordSendResult(pending);
      if (pending) {
        marked.add(connection);
        anyPending = true;
      }
    }
    return anyPending || !sendQueue.isEmpty();
  }

  /**
   * Returns whether a session must be included in the next round of updates. A stalled session is
   * included to check whether it has recovered.
   */
  private static boolean isBehind(SessionConnection connection) {
    return connection.isStuck()
        || connection.channel().isFull()
        || connection.session().filter(NodeSession::hasPendingChanges).isPresent();
  }

  /**
   * Sends network updates. They are sent before tasks because the containers depend on them. A
   * round that exceeds its time slice continues in the next call.
   */
  private boolean sendNetworks(List<SessionConnection> batch, Supplier<ClusterState> state) {
    if (networkQueue.isEmpty()) {
      networks.beginRound();
    }
    // A session that has already been served in this round is skipped at almost no cost.
    networkQueue.addAll(batch);
    long startNanos = System.nanoTime();
    boolean anyPending = false;
    while (!networkQueue.isEmpty()) {
      SessionConnection connection = networkQueue.removeFirst();
      if (connection
          .session()
          .filter(session -> networks.sendTo(session.networks(), state))
          .isPresent()) {
        marked.add(connection);
        anyPending = true;
      }
      if (System.nanoTime() - startNanos >= networkTimeSlice.toNanos()) {
        break;
      }
    }
    networks.recordWork(System.nanoTime() - startNanos);
    if (networkQueue.isEmpty() && networks.endRound()) {
      marked.addAll(sessions.values());
      anyPending = true;
    }
    return anyPending || !networkQueue.isEmpty();
  }
}
