package dev.skep.server.ops.logs;

import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.Store;
import dev.skep.api.wire.rest.TaskFailureView;
import dev.skep.server.engineproxy.EngineAddressResolver;
import io.vertx.core.Vertx;
import java.time.InstantSource;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** Provides access to the container logs of tasks on any node. */
public final class ClusterLogs {
  private final Vertx vertx;
  private final EngineAddressResolver engines;
  private final InstantSource clock;

  public ClusterLogs(Vertx vertx, EngineAddressResolver engines, InstantSource clock) {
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
   * @return the session, which the caller must close when the client disconnects
   */
  public LogSession read(Store store, Selection tasks, LogQuery query, LogSink sink) {
    LogSession session =
        new LogSession(vertx, engines, store, tasks, query.startingAt(clock.millis()), sink, clock);
    session.start();
    return session;
  }

  /**
   * Returns a task's error, its last log lines and the output of its failed health check. The stage
   * completes within five seconds, with a note if the task's node did not provide the details.
   */
  public CompletionStage<TaskFailureView> readFailure(ClusterState state, Task task) {
    return TaskFailureReader.read(engines, state, task);
  }
}
