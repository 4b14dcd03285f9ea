package dev.skep.server.session;

import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.session.SessionMessage;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Revision;
import dev.skep.api.value.PayloadVersion;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The nodes that have a session, and those of them that must be told something. Any thread may
 * mark; one thread opens, sends and closes.
 */
final class OpenSessions {
  /**
   * Nodes that are told of tasks in one round. A message costs far more than a task in it, so when
   * thousands of nodes get tasks they take turns, and each gets several at once.
   */
  static final int NODES_IN_A_ROUND = 100;

  private final Map<Id, SessionConnection> sessions = new ConcurrentHashMap<>();
  private final Set<SessionConnection> marked = ConcurrentHashMap.newKeySet();

  private final NetworkRounds networks = new NetworkRounds();

  /** Those that wait to be told of tasks, in the order of their turns; of the thread that sends. */
  private final SequencedSet<SessionConnection> line = new LinkedHashSet<>();

  /** Takes the place of an earlier session of the node, which is returned. */
  Optional<SessionConnection> open(SessionConnection connection) {
    return Optional.ofNullable(sessions.put(connection.node(), connection));
  }

  /** Whether the connection was the node's session. */
  boolean close(SessionConnection connection) {
    marked.remove(connection);
    line.remove(connection);
    return sessions.remove(connection.node(), connection);
  }

  Optional<SessionConnection> of(Id node) {
    return Optional.ofNullable(sessions.get(node));
  }

  /** Whether a node has networks of the cluster; one without a session may. */
  boolean hasNetworks(Id node) {
    return of(node).flatMap(SessionConnection::session).map(NodeSession::hasNetworks).orElse(true);
  }

  Collection<SessionConnection> all() {
    return sessions.values();
  }

  /** A task changed, came or went; returns whether its node has a session. */
  boolean mark(@Nullable Id node, Id task) {
    @Nullable SessionConnection connection = node == null ? null : sessions.get(node);
    if (connection == null) {
      return false;
    }
    connection.session().ifPresent(session -> session.mark(task));
    marked.add(connection);
    return true;
  }

  /** Something is to be sent to this one. */
  void mark(SessionConnection connection) {
    marked.add(connection);
  }

  /** Something about networks changed, which may matter to every node. */
  void markNetworks(Revision changed) {
    networks.changed(changed);
    marked.addAll(sessions.values());
  }

  /**
   * Changes were missed: all must be told everything.
   *
   * @param newest of a state that has them
   */
  void markAll(Revision newest) {
    networks.changed(newest);
    sessions
        .values()
        .forEach(connection -> {
          connection.session().ifPresent(NodeSession::markComplete);
          marked.add(connection);
        });
  }

  /** Sends to everyone. */
  void tell(SessionMessage message) {
    sessions.values().forEach(connection -> connection.channel().send(message));
  }

  /**
   * Sends assignments to the marked ones, as far as their channels take it.
   *
   * @param state gives one that contains everything that was marked before the call
   * @return whether something had to wait
   */
  boolean sendMarked(Supplier<ClusterState> state, Function<PayloadVersion, Bytes> contents) {
    List<SessionConnection> batch = List.copyOf(marked);
    batch.forEach(marked::remove);
    boolean anyWaits = sendNetworks(batch, state);
    batch.stream().filter(OpenSessions::isBehind).forEach(line::add);
    int told = 0;
    while (told < NODES_IN_A_ROUND && !line.isEmpty()) {
      SessionConnection connection = line.removeFirst();
      // One that does not read is sent nothing, and takes nobody's turn.
      told += connection.channel().isFull() ? 0 : 1;
      boolean waits =
          connection.session().map(session -> session.send(state, contents)).orElse(false);
      connection.waits(waits);
      if (waits) {
        marked.add(connection);
        anyWaits = true;
      }
    }
    return anyWaits || !line.isEmpty();
  }

  /** One that was stuck gets a turn, too, which finds out whether it still is. */
  private static boolean isBehind(SessionConnection connection) {
    return connection.isStuck()
        || connection.channel().isFull()
        || connection.session().filter(NodeSession::hasNews).isPresent();
  }

  /** They come before the tasks, whose containers need them. */
  private boolean sendNetworks(List<SessionConnection> batch, Supplier<ClusterState> state) {
    long changed = networks.begin();
    long begun = System.nanoTime();
    boolean anyWaits = false;
    for (SessionConnection connection : batch) {
      boolean waits =
          connection
              .session()
              .map(session -> session.sendNetworks(changed, () -> networks.networks(state)))
              .orElse(false);
      if (waits) {
        marked.add(connection);
        anyWaits = true;
      }
    }
    if (networks.end(System.nanoTime() - begun)) {
      marked.addAll(batch);
      anyWaits = true;
    }
    return anyWaits;
  }
}
