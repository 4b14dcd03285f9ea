package dev.skep.server.ops;

import dev.skep.agent.logs.LogArchive;
import dev.skep.agent.logs.LogArchiver;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.StoreException;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.membership.NodeLifecycle;
import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.Permission;
import dev.skep.server.ops.logs.ClusterLogs;
import dev.skep.server.ops.logs.LocalLogs;
import dev.skep.server.ops.watch.ObjectFeed;
import java.util.Optional;

/** Grants read access to objects, tasks, events and container logs. */
public final class ReadOperations {
  private final Authorizer authorizer;
  private final ClusterLogs logs;
  private final ObjectFeed objects;
  private final Optional<EngineAddress> localEngine;

  ReadOperations(
      Authorizer authorizer,
      ClusterLogs logs,
      ObjectFeed objects,
      Optional<EngineAddress> localEngine) {
    this.localEngine = localEngine;
    this.authorizer = authorizer;
    this.logs = logs;
    this.objects = objects;
  }

  /** Returns a reader. Fails if this node is not an active manager. */
  public ClusterReader open() {
    return new ClusterReader(
        authorizer.principal().name(),
        authorizer.cluster(Permission.CLUSTER_READ),
        authorizer.redaction(),
        logs,
        objects);
  }

  /** Returns this manager's local state, or empty if this node cannot serve it now. */
  public Optional<ClusterState> stateIfAvailable() {
    try {
      return Optional.of(open().state());
    } catch (LifecycleException | StoreException e) {
      return Optional.empty();
    }
  }

  /** Returns what archives the logs of this node's stopped tasks. */
  public LogArchiver logArchiver() {
    return authorizer.node(Permission.NODE_ENGINE).logArchiver();
  }

  /** Returns the logs of this node, which include those of any container on its engine. */
  public LocalLogs localLogs() {
    NodeLifecycle node = authorizer.node(Permission.NODE_ENGINE);
    Optional<LogArchive> archive = node.logArchive();
    return new LocalLogs(
        node.info().node().orElseThrow(LifecycleException::notInCluster), localEngine, archive);
  }
}
