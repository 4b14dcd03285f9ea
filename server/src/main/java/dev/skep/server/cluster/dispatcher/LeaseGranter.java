package dev.skep.server.cluster.dispatcher;

import dev.skep.api.state.ClusterState;
import dev.skep.api.store.Store;
import dev.skep.api.wire.agent.SessionMessage.LeaseRequest;
import dev.skep.controllers.slots.SingletonFence;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles task lease renewal requests from nodes. Each response is based on a cluster state that
 * was confirmed to be up to date after the request arrived. Only a leader with quorum can confirm
 * this, so a manager that has lost quorum does not respond.
 *
 * <p>Requests that arrive during a confirmation wait for the next one. Only the newest request of
 * each session is kept, because it supersedes the earlier ones. The backlog is therefore bounded by
 * the number of sessions.
 *
 * <p>All methods run on the executor's single thread.
 */
final class LeaseGranter {
  private static final Logger LOG = LoggerFactory.getLogger(LeaseGranter.class);

  private final Store store;
  private final InstantSource clock;
  private final Executor executor;
  private Map<SessionConnection, LeaseRequest> pending = new LinkedHashMap<>();
  private boolean confirming;

  /**
   * @param executor a single-threaded executor
   */
  LeaseGranter(Store store, InstantSource clock, Executor executor) {
    this.clock = clock;
    this.store = store;
    this.executor = executor;
  }

  void enqueue(SessionConnection connection, LeaseRequest request) {
    pending.put(connection, request);
    confirm();
  }

  private void confirm() {
    if (confirming || pending.isEmpty()) {
      return;
    }
    Map<SessionConnection, LeaseRequest> batch = pending;
    pending = new LinkedHashMap<>();
    confirming = true;
    store
        .latest()
        .whenCompleteAsync(
            (latest, failure) -> {
              confirming = false;
              if (failure == null) {
                batch.forEach((connection, request) -> respond(connection, request, latest));
              } else {
                LOG.debug("could not confirm the latest state: {}", failure.toString());
              }
              confirm();
            },
            executor);
  }

  private void respond(SessionConnection connection, LeaseRequest request, ClusterState latest) {
    connection
        .channel()
        .send(SingletonFence.grant(latest, connection.node(), request, clock.instant()));
  }
}
