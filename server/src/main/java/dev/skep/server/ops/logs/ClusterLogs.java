package dev.skep.server.ops.logs;

import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.Store;
import dev.skep.api.util.Futures;
import dev.skep.api.wire.rest.NodeLog;
import dev.skep.api.wire.rest.PastFailureView;
import dev.skep.api.wire.rest.TaskFailureView;
import dev.skep.server.engineproxy.EngineAddressResolver;
import dev.skep.server.ops.daemons.NodeApiClient;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;

/** Provides access to the container logs of tasks on any node. */
public final class ClusterLogs {
  /** Long enough for a node to delete a few thousand files. */
  private static final Duration PURGE_TIMEOUT = Duration.ofSeconds(10);

  private final Vertx vertx;
  private final EngineAddressResolver engines;
  private final EngineAddressResolver daemons;
  private final NodeApiClient client;
  private final InstantSource clock;

  /** About 40 MB. A single client can read two listings of the maximum size at a time. */
  private final ListingBudget budget = new ListingBudget(4 * LogListing.MAX_ENTRIES);

  /**
   * Creates the log source of a manager.
   *
   * @param engines the nodes' engines, which serve the logs of existing containers
   * @param daemons the nodes' daemons, which serve searches and archived logs
   */
  public ClusterLogs(
      Vertx vertx,
      EngineAddressResolver engines,
      EngineAddressResolver daemons,
      InstantSource clock) {
    this.daemons = daemons;
    this.client = new NodeApiClient(vertx, daemons);
    this.vertx = vertx;
    this.engines = engines;
    this.clock = clock;
  }

  /**
   * Selects the tasks whose logs are read. In follow mode, the selection is evaluated repeatedly to
   * pick up new tasks.
   */
  @FunctionalInterface
  public interface Selection {
    Stream<Task> select(ClusterState state);
  }

  /**
   * Starts reading logs. Must be called on an event loop, which is then used for all calls to the
   * sink.
   *
   * @param requester the name of the principal, whose sessions share a limit on listed logs
   * @param listing more logs to read; those of the selected tasks are read only once
   * @return the session, which the caller must close when the client disconnects
   */
  public LogSession read(
      String requester,
      Store store,
      Selection tasks,
      LogListing listing,
      LogQuery query,
      LogSink sink) {
    LogSession session =
        new LogSession(
            vertx,
            engines,
            daemons,
            budget.shareOf(requester),
            store,
            tasks,
            query.startingAt(clock.millis()),
            sink,
            clock);
    session.start(listing);
    return session;
  }

  /**
   * Returns a task's error, its last log lines and the output of its failed health check. The stage
   * completes within five seconds, with a note if the task's node did not provide the details.
   */
  public CompletionStage<TaskFailureView> readFailure(ClusterState state, Task task) {
    return TaskFailureReader.read(engines, daemons, state, task);
  }

  /** Lists the selected logs on all nodes. A node that does not respond results in a gap. */
  public CompletionStage<LogListing> list(ClusterState state, LogSelector selector) {
    return selector.isEmpty()
        ? CompletableFuture.completedStage(LogListing.EMPTY)
        : LogListing.fetch(client, state, selector);
  }

  /**
   * Returns the first failure with each error in a service's latest series of failures, and then
   * other errors of earlier series, up to a limit. The result is in chronological order.
   *
   * @param inHistory reads the cause of a failure whose task still exists
   * @param redaction hides what the client may not see of an archived failure
   */
  public CompletionStage<List<PastFailureView>> readPastFailures(
      ClusterState state,
      Service service,
      Function<Task, CompletionStage<TaskFailureView>> inHistory,
      BiFunction<NodeLog, TaskFailureView, TaskFailureView> redaction) {
    return list(state, LogSelector.failuresOf(service.id().toString()))
        .thenCompose(listing ->
            PastFailures.read(
                state,
                service,
                listing,
                inHistory,
                entry ->
                    TaskFailureReader.readArchived(daemons, entry)
                        .thenApply(view -> redaction.apply(entry.log(), view))));
  }

  /**
   * Deletes the archived logs of a stack on all nodes.
   *
   * @return a warning for each node on which they could not be deleted
   */
  public CompletionStage<List<String>> purge(ClusterState state, String stack) {
    var request =
        new NodeApiClient.Query<>(
            "/node/logs?stack=" + LogSelector.encode(stack),
            NodeLog.Page.class,
            "archived logs",
            PURGE_TIMEOUT);
    List<CompletableFuture<String>> results =
        state
            .nodes()
            .map(node ->
                client
                    .delete(node.id(), request)
                    .thenApply(_ -> "")
                    .exceptionally(failure ->
                        "archived logs of the stack may remain on %s for up to 7 days (%s); run 'skep stack rm --purge %s' again when the node is reachable"
                            .formatted(
                                node.meta().name(),
                                OutputExcerpt.of(
                                    String.valueOf(Futures.unwrap(failure).getMessage())),
                                stack))
                    .toCompletableFuture())
            .toList();
    return CompletableFuture.allOf(results.toArray(CompletableFuture[]::new))
        .thenApply(_ ->
            results.stream().map(CompletableFuture::join).filter(it -> !it.isEmpty()).toList());
  }
}
