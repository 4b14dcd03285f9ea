package dev.skep.server.ops;

import dev.skep.api.state.ClusterState;
import dev.skep.api.store.StoreException;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.ops.logs.ClusterLogs;
import dev.skep.server.ops.watch.ObjectFeed;
import java.util.Optional;

/** Grants read access to objects, tasks, events and container logs. */
public final class ReadOperations {
  private final Authorizer authorizer;
  private final ClusterLogs logs;
  private final ObjectFeed objects;

  ReadOperations(Authorizer authorizer, ClusterLogs logs, ObjectFeed objects) {
    this.authorizer = authorizer;
    this.logs = logs;
    this.objects = objects;
  }

  /** Returns a reader. Fails if this node is not an active manager. */
  public ClusterReader open() {
    return new ClusterReader(
        authorizer.cluster(Permission.CLUSTER_READ), authorizer.redaction(), logs, objects);
  }

  /** Returns this manager's local state, or empty if this node cannot serve it now. */
  public Optional<ClusterState> stateIfAvailable() {
    try {
      return Optional.of(open().state());
    } catch (LifecycleException | StoreException e) {
      return Optional.empty();
    }
  }
}
