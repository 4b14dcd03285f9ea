package dev.skep.server.ops;

import dev.skep.server.cluster.membership.NodeLifecycle;
import dev.skep.server.ops.images.ImageLookup;
import dev.skep.server.ops.logs.ClusterLogs;
import dev.skep.server.ops.usage.ClusterUsage;
import dev.skep.server.ops.watch.ObjectFeed;
import io.vertx.core.Vertx;
import java.time.InstantSource;

/** All use cases of the daemon, grouped by the kind of object that they act on. */
public record Operations(
    ReadOperations reads,
    SwarmOperations swarm,
    NodeOperations nodes,
    ServiceOperations services,
    StackOperations stacks,
    ResourceOperations resources,
    ContainerOperations containers,
    UsageOperations usage) {

  /** Creates the operations of a node. */
  public static Operations of(
      Vertx vertx,
      NodeLifecycle lifecycle,
      ImageLookup images,
      ClusterLogs logs,
      NodeEndpoints endpoints,
      InstantSource clock) {
    Authorizer authorizer = new Authorizer(lifecycle);
    return new Operations(
        new ReadOperations(authorizer, logs, new ObjectFeed(vertx)),
        new SwarmOperations(authorizer),
        new NodeOperations(authorizer),
        new ServiceOperations(authorizer, images),
        new StackOperations(authorizer, images),
        new ResourceOperations(authorizer),
        new ContainerOperations(authorizer, vertx, endpoints),
        new UsageOperations(authorizer, new ClusterUsage(vertx, endpoints.daemons(), clock)));
  }
}
