package dev.skep.server.ops;

import dev.skep.api.model.Config;
import dev.skep.api.model.Policy;
import dev.skep.api.model.Service;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Revision;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.StoreException;
import dev.skep.api.store.Subscription;
import dev.skep.api.util.Futures;
import dev.skep.api.wire.rest.PastFailureView;
import dev.skep.api.wire.rest.PayloadView;
import dev.skep.api.wire.rest.PolicyView;
import dev.skep.api.wire.rest.StackView;
import dev.skep.api.wire.rest.TaskFailureView;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.ops.logs.ClusterLogs;
import dev.skep.server.ops.logs.LogListing;
import dev.skep.server.ops.logs.LogQuery;
import dev.skep.server.ops.logs.LogSelector;
import dev.skep.server.ops.logs.LogSession;
import dev.skep.server.ops.logs.LogSink;
import dev.skep.server.ops.view.ObjectViews;
import dev.skep.server.ops.view.PayloadUsers;
import dev.skep.server.ops.view.Redaction;
import dev.skep.server.ops.view.StackViews;
import dev.skep.server.ops.watch.EventSink;
import dev.skep.server.ops.watch.ObjectFeed;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * Read-only access to the cluster for an authorized principal. Adapters get every snapshot and
 * stream from this class, and render them with the views in {@code ops.view}.
 */
public final class ClusterReader {
  private final String client;
  private final ClusterAccess cluster;
  private final Redaction redaction;
  private final ClusterLogs logs;
  private final ObjectFeed objects;

  ClusterReader(
      String client,
      ClusterAccess cluster,
      Redaction redaction,
      ClusterLogs logs,
      ObjectFeed objects) {
    this.client = client;
    this.cluster = cluster;
    this.redaction = redaction;
    this.logs = logs;
    this.objects = objects;
  }

  /** Returns this manager's local state, which may be stale. */
  public ClusterState state() {
    return cluster.store().state();
  }

  /** Returns the latest state, as confirmed by the leader. */
  public CompletionStage<ClusterState> latest() {
    return cluster.store().latest();
  }

  /** Returns the latest state, or the local state if the cluster has no quorum. */
  public CompletionStage<ClusterState> latestOrLocal() {
    return latest()
        .exceptionallyCompose(failure ->
            Futures.unwrap(failure) instanceof StoreException.NoQuorum
                ? CompletableFuture.completedStage(state())
                : CompletableFuture.failedStage(failure));
  }

  /** Returns the filter for the values that the principal may not see. */
  public Redaction redaction() {
    return redaction;
  }

  /** Returns the view of a config, including its content if the principal manages its stack. */
  public PayloadView.Config view(Config config, PayloadUsers users) {
    return redaction.reveals(config.meta().labels())
        ? ObjectViews.of(config, users, cluster)
        : new PayloadView.Config(ObjectViews.of(config, users), "", null);
  }

  /** Returns the view of a stack, including its manifest if the principal manages it. */
  public StackView.Detail view(ClusterHealth health, Stack stack) {
    return StackViews.detail(health, stack, redaction, cluster::decrypt);
  }

  /** Returns the view of a policy, including the services that violate it. */
  public PolicyView view(ClusterState state, Policy policy) {
    return ObjectViews.of(state, policy, cluster.schemaValidator());
  }

  /** Delivers the commits after a revision, on a store thread. */
  public Subscription watch(Revision after, Consumer<CommitResult> listener) {
    return cluster.store().watch(after, listener);
  }

  /** Streams the objects that change after a revision, until either side closes the stream. */
  public void watchObjects(Revision after, EventSink sink) {
    objects.subscribe(cluster.store(), after, sink);
  }

  /**
   * Starts reading container logs, as described in {@link ClusterLogs#read}. Only administrators
   * receive the log driver's attributes, because its {@code env} option adds environment values.
   */
  public LogSession logs(
      ClusterLogs.Selection tasks, LogListing listing, LogQuery query, LogSink sink) {
    LogQuery allowed = redaction.access().isAdmin() ? query : query.withoutDetails();
    return logs.read(client, cluster.store(), tasks, listing, allowed, sink);
  }

  /** Reads the cause of a task's failure, as described in {@link ClusterLogs#readFailure}. */
  public CompletionStage<TaskFailureView> failure(Task task) {
    ClusterState state = state();
    boolean revealed =
        redaction.reveals(
            state.serviceRevision(task.revision()).map(it -> it.spec().labels()).orElse(Map.of()));
    return logs.readFailure(state, task).thenApply(view -> revealed ? view : Redaction.hide(view));
  }

  /** Lists logs on the nodes. Like the logs of existing tasks, they are visible to every role. */
  public CompletionStage<LogListing> listLogs(ClusterState state, LogSelector selector) {
    return logs.list(state, selector);
  }

  /** Reads a service's past failures, as described in {@link ClusterLogs#readPastFailures}. */
  public CompletionStage<List<PastFailureView>> pastFailures(Service service) {
    return logs.readPastFailures(
        state(),
        service,
        this::failure,
        (log, view) -> redaction.access().manages(log.stack()) ? view : Redaction.hide(view));
  }
}
