package dev.skep.server.dockerapi;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.api.Id;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.docker.ApiVersion;
import dev.skep.server.engineproxy.EngineProxy;
import dev.skep.server.ops.logs.ClusterLogs;
import dev.skep.server.ops.logs.LogListing;
import dev.skep.server.ops.logs.LogQuery;
import dev.skep.server.ops.logs.LogSession;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.RoutingContext;
import java.util.Optional;
import java.util.OptionalLong;

/** Handles {@code /services/{ref}/logs} and {@code /tasks/{ref}/logs}. */
final class LogHandlers {
  static final String PATH = "(?:/v[0-9.]+)?/(?<kind>services|tasks)/(?<ref>[^/]+)/logs/?";

  /** The first API version in which the Content-Type header specifies the stream format. */
  private static final ApiVersion CONTENT_TYPE_MIN_VERSION = new ApiVersion(1, 42);

  private LogHandlers() {}

  /**
   * The tasks whose logs are read.
   *
   * @param tty whether the tasks have a TTY, in which case the stream is not multiplexed
   */
  private record LogTarget(ClusterLogs.Selection tasks, boolean tty) {}

  /**
   * Parses the query parameters of a logs request.
   *
   * @throws DockerException if the parameters are invalid
   */
  static LogQuery query(DockerRequest request) {
    boolean stdout = request.isSet("stdout");
    boolean stderr = request.isSet("stderr");
    if (!stdout && !stderr) {
      throw new DockerException(500, "Bad parameters: you must choose at least one stream");
    }
    return new LogQuery(
        stdout,
        stderr,
        request.isSet("follow"),
        MergedEvents.parseTime(request.query("since")),
        MergedEvents.parseTime(request.query("until")),
        parseTail(request.query("tail")),
        request.isSet("details"));
  }

  private static OptionalLong parseTail(String text) {
    if (text.isEmpty() || text.equals("all")) {
      return OptionalLong.empty();
    }
    try {
      long lines = Long.parseLong(text);
      if (lines < 0) {
        throw new DockerException(500, "negative tail values not supported");
      }
      return OptionalLong.of(lines);
    } catch (NumberFormatException e) {
      throw new DockerException(500, "tail value must be a positive integer or \"all\"");
    }
  }

  /** Streams the logs to the client. Must be called on the connection's event loop. */
  static void stream(DockerRequest request, LogQuery query, ClusterState state) {
    RoutingContext context = request.context();
    LogTarget target =
        context.pathParam("kind").equals("tasks")
            ? task(state, TaskHandlers.task(state, request.ref()))
            : serviceTarget(state, ObjectLookup.service(state, request.ref()).id());
    HttpServerResponse response = context.response();
    if (response.closed()) {
      return;
    }
    EngineProxy.disableIdleTimeout(context.request());
    if (ApiVersion.of(context.request().path())
        .filter(it -> it.compareTo(CONTENT_TYPE_MIN_VERSION) < 0)
        .isEmpty()) {
      response.putHeader(
          "Content-Type",
          "application/vnd.docker." + (target.tty() ? "raw-stream" : "multiplexed-stream"));
    }
    response.setChunked(true).writeHead();
    LogFrames frames = new LogFrames(response, query, !target.tty(), request.isSet("timestamps"));
    // The Docker CLI inspects the task of each line, and fails if that task no longer exists.
    LogSession session = request.reader().logs(target.tasks(), LogListing.EMPTY, query, frames);
    response.drainHandler(_ -> session.drain());
    response.closeHandler(_ -> session.close());
  }

  private static LogTarget serviceTarget(ClusterState state, Id id) {
    boolean tty = state.spec(id).filter(spec -> spec.task().container().tty()).isPresent();
    return new LogTarget(currentState -> currentState.tasksOfService(id), tty);
  }

  private static LogTarget task(ClusterState state, Task task) {
    Optional<ServiceRevision> revision = state.serviceRevision(task.revision());
    return new LogTarget(
        currentState -> currentState.task(task.id()).stream(),
        revision.filter(it -> it.spec().task().container().tty()).isPresent());
  }
}
