package dev.skep.agent.docker;

import static java.net.HttpURLConnection.HTTP_MULT_CHOICE;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;

import com.github.dockerjava.transport.DockerHttpClient;
import com.github.dockerjava.zerodep.ZerodepDockerHttpClient;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.wire.json.Tree;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ProtocolException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** HTTP client for a Docker Engine. It translates errors into {@link RuntimeFailure}s. */
final class DockerEngine implements AutoCloseable {
  /**
   * Size of the connection pool. It exceeds the agent's concurrent tasks and pulls combined, so
   * that no call waits for a connection.
   */
  private static final int MAX_CONNECTIONS = 32;

  /** Timeout for a ping. A healthy engine responds in about a millisecond. */
  private static final Duration PING_TIMEOUT = Duration.ofSeconds(5);

  private static final String START_ENGINE_HINT = "start the Docker Engine";

  private final String host;
  private final Timeouts timeouts;
  private final DockerHttpClient http;

  /**
   * Timeouts for engine calls.
   *
   * @param read the timeout for read-only requests
   * @param write the timeout for requests that change state; copying an image's files into a new
   *     volume can take minutes
   */
  record Timeouts(Duration read, Duration write) {
    /** Returns the default timeouts, which are far longer than a healthy engine needs. */
    static Timeouts defaults() {
      return new Timeouts(Duration.ofSeconds(30), Duration.ofMinutes(5));
    }
  }

  /**
   * Creates a client that connects on first use.
   *
   * @param host the engine's address, for example {@code unix:///var/run/docker.sock}
   */
  DockerEngine(String host, Timeouts timeouts) {
    this.host = host;
    this.timeouts = timeouts;
    this.http =
        new ZerodepDockerHttpClient.Builder()
            .dockerHost(URI.create(host))
            .maxConnections(MAX_CONNECTIONS)
            .build();
  }

  /** Sends a read-only request and returns the JSON response. */
  Tree query(EngineRequest request) throws RuntimeFailure {
    return call(timeouts.read(), () -> EngineResponseReader.parseJson(send(request)));
  }

  /** Sends a request for a single object. Returns empty if the object does not exist. */
  Optional<Tree> find(EngineRequest request) throws RuntimeFailure {
    try {
      return Optional.of(query(request));
    } catch (RuntimeFailure.Rejected e) {
      if (EngineApiException.statusOf(e) != HTTP_NOT_FOUND) {
        throw e;
      }
      return Optional.empty();
    }
  }

  /** Sends a create request and returns the ID of the new object. */
  String create(EngineRequest request) throws RuntimeFailure {
    return call(timeouts.write(), () -> EngineResponseReader.parseJson(send(request)))
        .at("Id")
        .text();
  }

  /**
   * Sends a request that changes state.
   *
   * @param ignoredStatuses HTTP error statuses to ignore because they mean that there was nothing
   *     to do
   */
  void run(EngineRequest request, int... ignoredStatuses) throws RuntimeFailure {
    try {
      call(timeouts.write(), () -> send(request));
    } catch (RuntimeFailure.Rejected e) {
      if (IntStream.of(ignoredStatuses)
          .noneMatch(status -> status == EngineApiException.statusOf(e))) {
        throw e;
      }
    }
  }

  /**
   * Sends a long-running request and waits as long as the engine keeps reporting progress.
   *
   * @param stallTimeout the maximum time between progress messages
   * @param progress called on another thread with each progress message
   * @return true if the request completed, or false if it stalled and was canceled
   */
  boolean runWithProgress(EngineRequest request, Duration stallTimeout, Consumer<Tree> progress)
      throws RuntimeFailure, InterruptedException {
    AtomicLong deadline = new AtomicLong(System.nanoTime() + stallTimeout.toNanos());
    Consumer<Tree> onProgress =
        report -> {
          deadline.set(System.nanoTime() + stallTimeout.toNanos());
          progress.accept(report);
        };
    FutureTask<Boolean> completion =
        startAsync(() -> {
          stream(request, () -> {}, onProgress);
          return true;
        });
    try {
      for (long remaining = stallTimeout.toNanos();
          remaining > 0;
          remaining = deadline.get() - System.nanoTime()) {
        try {
          return completion.get(remaining, TimeUnit.NANOSECONDS);
        } catch (TimeoutException _) {
          // A progress message may have extended the deadline.
        }
      }
      return false;
    } catch (ExecutionException e) {
      throw translateFailure(e);
    } finally {
      completion.cancel(true);
    }
  }

  /**
   * Reads a stream of JSON objects until it ends or the calling thread is interrupted. The caller
   * must be a virtual thread, because interrupting a platform thread does not abort a TCP read.
   *
   * @param onOpened called once the engine has accepted the request
   * @throws IOException if the engine is unavailable, rejects the request or breaks the stream
   */
  void stream(EngineRequest request, Runnable onOpened, Consumer<Tree> consumer)
      throws IOException {
    try (DockerHttpClient.Response response = open(request)) {
      onOpened.run();
      EngineResponseReader.readObjects(response.getBody(), consumer);
    }
  }

  private String send(EngineRequest request) throws IOException {
    try (DockerHttpClient.Response response = open(request)) {
      return EngineResponseReader.readText(response.getBody());
    }
  }

  /**
   * Sends a request. Callers must close the response rather than its body, because closing the body
   * first reads it to the end.
   */
  private DockerHttpClient.Response open(EngineRequest request) throws IOException {
    var builder =
        DockerHttpClient.Request.builder().method(request.method()).path(request.target());
    if (!request.registryAuth().isEmpty()) {
      builder.putHeader("X-Registry-Auth", request.registryAuth());
    }
    if (!request.body().isEmpty()) {
      builder
          .putHeader("Content-Type", "application/json")
          .bodyBytes(request.body().getBytes(StandardCharsets.UTF_8));
    }
    DockerHttpClient.Response response;
    try {
      response = http.execute(builder.build());
    } catch (RuntimeException e) {
      if (e.getCause() instanceof IOException wrapped) {
        throw wrapped;
      }
      throw e;
    }
    if (response.getStatusCode() < HTTP_MULT_CHOICE) {
      return response;
    }
    try (response) {
      throw new EngineApiException(
          response.getStatusCode(), EngineResponseReader.readText(response.getBody()));
    }
  }

  private <T> T call(Duration timeout, Callable<T> call) throws RuntimeFailure {
    FutureTask<T> result = startAsync(call);
    try {
      return result.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      throw translateFailure(e);
    } catch (TimeoutException e) {
      throw unavailable(
          "no response within " + timeout.toSeconds() + " s; check the engine logs", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw unavailable("interrupted", e);
    } finally {
      result.cancel(true);
    }
  }

  /**
   * Runs a call on its own thread. The transport's timeouts have no effect on Unix sockets, but an
   * interrupt aborts a read immediately.
   */
  private static <T> FutureTask<T> startAsync(Callable<T> call) {
    FutureTask<T> result = new FutureTask<>(call);
    Thread.ofVirtual().name("engine-call").start(result);
    return result;
  }

  /**
   * Translates a failed call into a runtime failure. An engine that is shutting down returns
   * arbitrary internal errors, so such an error counts as a rejection only if the engine still
   * responds to a ping.
   *
   * @throws RuntimeException if the failure was not caused by the engine or the connection
   */
  private RuntimeFailure translateFailure(ExecutionException failed) {
    return switch (failed.getCause()) {
      case EngineApiException e ->
          e.isServerError() && !isResponsive()
              ? unavailable(START_ENGINE_HINT, e)
              : new RuntimeFailure.Rejected(String.valueOf(e.getMessage()), e);
      case ProtocolException e ->
          unavailable("invalid response (" + e.getMessage() + "); check the engine logs", e);
      case IOException e when isPermissionDenied(e) ->
          unavailable(
              "permission denied; run skepd as root or as a member of the socket's group", e);
      case IOException e -> unavailable(START_ENGINE_HINT, e);
      case RuntimeException e -> throw e;
      case null, default -> throw new IllegalStateException("Docker Engine call failed", failed);
    };
  }

  private boolean isResponsive() {
    try {
      return call(PING_TIMEOUT, this::ping);
    } catch (RuntimeFailure e) {
      return false;
    }
  }

  /**
   * Pings the engine and returns whether it responded. This method never throws, because
   * translating the failure would trigger another ping.
   */
  private boolean ping() {
    try {
      send(EngineRequest.get("/_ping"));
      return true;
    } catch (IOException | RuntimeException e) {
      return false;
    }
  }

  private RuntimeFailure.Unavailable unavailable(String reason, Exception cause) {
    return new RuntimeFailure.Unavailable("engine unavailable at " + host + ": " + reason, cause);
  }

  private static boolean isPermissionDenied(IOException e) {
    return e instanceof AccessDeniedException
        || String.valueOf(e.getMessage()).contains("Permission denied");
  }

  @Override
  public void close() {
    try {
      http.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
