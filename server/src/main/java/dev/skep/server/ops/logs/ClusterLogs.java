package dev.skep.server.ops.logs;

import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.Store;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.PoolOptions;
import java.time.InstantSource;
import java.util.stream.Stream;

/** Provides access to the container logs of tasks on any node. */
public final class ClusterLogs {
  /**
   * Maximum number of connections to one engine. Each followed log needs a connection, which costs
   * a few kilobytes.
   */
  private static final int MAX_CONNECTIONS = 8_192;

  /**
   * Maximum HTTP chunk size. The engine sends each line separately and splits long lines into 16
   * KiB parts.
   */
  private static final int MAX_CHUNK_BYTES = 32 * 1024;

  private final Vertx vertx;
  private final HttpClientAgent client;
  private final EngineSocketResolver engines;
  private final InstantSource clock;

  public ClusterLogs(Vertx vertx, EngineSocketResolver engines, InstantSource clock) {
    this.vertx = vertx;
    this.client =
        vertx.createHttpClient(
            new HttpClientOptions().setMaxChunkSize(MAX_CHUNK_BYTES),
            new PoolOptions().setHttp1MaxSize(MAX_CONNECTIONS));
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
        new LogSession(
            vertx, client, engines, store, tasks, query.startingAt(clock.millis()), sink, clock);
    session.start();
    return session;
  }
}
