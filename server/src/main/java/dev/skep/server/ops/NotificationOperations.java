package dev.skep.server.ops;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.api.Id;
import dev.skep.api.model.Notification;
import dev.skep.api.store.Leadership;
import dev.skep.api.store.StoreException;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.NotificationTestView;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.leader.webhook.NotificationTester;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.Permission;
import dev.skep.server.ops.daemons.NodeApiClient;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Tests notifications. */
public final class NotificationOperations {
  /** Exceeds the timeouts of a message and a heartbeat together, but not that of the CLI. */
  private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(50);

  private final Authorizer authorizer;
  private final NodeApiClient daemons;
  private final NotificationTester tester;

  NotificationOperations(Authorizer authorizer, NodeApiClient daemons, NotificationTester tester) {
    this.authorizer = authorizer;
    this.daemons = daemons;
    this.tester = tester;
  }

  /**
   * Sends a test message from the leader, whose network and proxy settings apply to real messages.
   * A failed delivery is part of the result. The stage fails if the cluster has no quorum.
   *
   * @param local whether to fail instead of forwarding the request if this manager is not the
   *     leader
   */
  public CompletionStage<NotificationTestView> test(String reference, boolean local) {
    ClusterAccess cluster = authorizer.cluster(Permission.CLUSTER_WRITE);
    return cluster
        .store()
        .latest()
        .thenComposeAsync(
            state ->
                test(
                    cluster,
                    ObjectLookup.named(state, Kind.NOTIFICATION, Notification.class, reference),
                    local),
            Thread::startVirtualThread)
        .thenApply(view -> {
          view.results()
              .forEach(result ->
                  authorizer
                      .notes()
                      .add(result.type() + (result.problem().isEmpty() ? " sent" : " failed")));
          return view;
        });
  }

  private CompletionStage<NotificationTestView> test(
      ClusterAccess cluster, Notification notification, boolean local) {
    Leadership.View leadership = cluster.store().leadership().view();
    Id leader = leadership.leader().orElseThrow(StoreException.NoQuorum::new);
    if (!leadership.isSelf()) {
      if (local) {
        throw new UnreachableException("this manager is no longer the leader; try again");
      }
      return daemons.post(
          leader,
          new NodeApiClient.Query<>(
              "/notifications/" + notification.id() + "/test?local=true",
              NotificationTestView.class,
              "test result",
              LEADER_TIMEOUT));
    }
    String node = cluster.store().state().node(leader).map(it -> it.meta().name()).orElse("");
    try {
      return CompletableFuture.completedStage(
          new NotificationTestView(node, tester.test(notification, cluster)));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return CompletableFuture.failedStage(e);
    }
  }
}
