package dev.skep.store.atomix.transport;

import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A bounded set of connections that have not been authenticated yet. When the limit is exceeded,
 * the oldest connection is closed. Cluster members authenticate quickly, so idle unauthenticated
 * clients cannot lock them out. This class is thread-safe.
 *
 * @param <C> the connection type, compared by identity
 */
public final class UnauthenticatedConnections<C> {
  private final int maxConnections;
  private final Consumer<C> onEvict;
  private final LinkedHashSet<C> connections = new LinkedHashSet<>();

  /**
   * Creates an empty set.
   *
   * @param maxConnections the maximum number of unauthenticated connections
   * @param onEvict closes a connection after it has been evicted from the set
   */
  public UnauthenticatedConnections(int maxConnections, Consumer<C> onEvict) {
    this.maxConnections = maxConnections;
    this.onEvict = onEvict;
  }

  /** Adds a newly accepted connection, evicting the oldest one if the set is full. */
  public void add(C connection) {
    Optional<C> oldest;
    synchronized (connections) {
      connections.add(connection);
      oldest =
          connections.size() > maxConnections
              ? Optional.of(connections.removeFirst())
              : Optional.empty();
    }
    oldest.ifPresent(onEvict);
  }

  /**
   * Removes a connection that has been authenticated or closed.
   *
   * @return whether the connection was in the set
   */
  public boolean remove(C connection) {
    synchronized (connections) {
      return connections.remove(connection);
    }
  }
}
