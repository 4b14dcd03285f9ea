package dev.skep.agent.docker;

import static java.net.HttpURLConnection.HTTP_NOT_FOUND;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.async.ResultCallback;
import com.github.dockerjava.api.command.AsyncDockerCmd;
import com.github.dockerjava.api.command.CreateContainerCmd;
import com.github.dockerjava.api.command.SyncDockerCmd;
import com.github.dockerjava.api.model.ResponseItem;
import com.github.dockerjava.transport.DockerHttpClient;
import com.github.dockerjava.zerodep.ZerodepDockerHttpClient;
import dev.skep.agent.runtime.RuntimeFailure;
import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.ProtocolException;
import java.net.URI;
import java.nio.file.AccessDeniedException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The client for one Docker Engine. It runs docker-java commands and adds timeouts, cancellation,
 * response size limits and error classification. It is thread-safe.
 *
 * <p>Each method takes a function that builds a command, and executes that command: {@code
 * engine.find(docker -> docker.inspectContainerCmd(name))}. All methods block, and an interrupt
 * cancels the request. They throw {@link RuntimeFailure.Rejected} if the engine returns an error
 * (see {@link EngineApiException#statusOf}), and {@link RuntimeFailure.Unavailable} if it is
 * unreachable, times out or sends an invalid response.
 *
 * <p>Callers pass paths without a version. {@link ApiVersionNegotiator} adds it.
 */
public final class DockerEngine implements AutoCloseable {
  /** An idle timeout for streams that may be silent indefinitely, such as events and logs. */
  public static final Duration NO_IDLE_TIMEOUT = Duration.ofDays(36_500);

  /**
   * Maximum size of the connection pool, which opens connections on demand. Each stream holds one
   * connection, so the limit is far above the number of tasks on a node.
   */
  private static final int MAX_CONNECTIONS = 1024;

  /** Maximum size of a response body in bytes, enough to list about 30,000 containers. */
  private static final int MAX_RESPONSE_BYTES = 64 * 1024 * 1024;

  /** Maximum size of one streamed item in bytes. An event consists mostly of container labels. */
  private static final int MAX_ITEM_BYTES = 8 * 1024 * 1024;

  /** Timeout for a ping. A healthy engine responds in about a millisecond. */
  private static final Duration PING_TIMEOUT = Duration.ofSeconds(3);

  private static final String START_ENGINE_HINT = "start the Docker Engine";

  private final EngineClientConfig config;
  private final Timeouts timeouts;
  private volatile boolean closed;
  private final DockerHttpClient http;
  private final ApiVersionNegotiator versions;

  /**
   * Timeouts for engine calls.
   *
   * @param read the timeout for read-only requests
   * @param write the timeout for requests that change state; copying an image's files into a new
   *     volume can take minutes
   */
  public record Timeouts(Duration read, Duration write) {
    /** Returns the default timeouts, which are far longer than a healthy engine needs. */
    public static Timeouts defaults() {
      return new Timeouts(Duration.ofSeconds(30), Duration.ofMinutes(5));
    }
  }

  /**
   * Creates a client that connects on first use.
   *
   * @param host the engine's address, such as {@code unix:///var/run/docker.sock} or {@code
   *     tcp://127.0.0.1:2375}
   */
  public DockerEngine(String host, Timeouts timeouts) {
    this(host, timeouts, new ApiVersionNegotiator());
  }

  /**
   * Creates a client that adds no API version to its paths. It can download a log from a node's
   * daemon, which uses the engine's formats for log streams and errors.
   */
  public static DockerEngine unversioned(String host) {
    return new DockerEngine(host, Timeouts.defaults(), ApiVersionNegotiator.disabled());
  }

  private DockerEngine(String host, Timeouts timeouts, ApiVersionNegotiator versions) {
    this.versions = versions;
    this.config = new EngineClientConfig(URI.create(host));
    this.timeouts = timeouts;
    this.http =
        new ZerodepDockerHttpClient.Builder()
            .dockerHost(config.getDockerHost())
            .maxConnections(MAX_CONNECTIONS)
            .build();
  }

  /** Checks that the engine responds within three seconds. */
  public void ping() throws RuntimeFailure {
    call(
        PING_TIMEOUT,
        exchange -> {
          exchange.client().pingCmd().exec();
          return true;
        });
  }

  /**
   * Returns the path prefix for a request that the caller sends to the engine by other means, such
   * as {@code /v1.51}. It is empty if the engine reports no API version.
   */
  public String versionPrefix() throws RuntimeFailure {
    return call(timeouts.read(), EngineExchange::negotiateVersion);
  }

  /** Runs a read-only command and returns its response. */
  public <T> T query(Function<DockerClient, SyncDockerCmd<T>> command) throws RuntimeFailure {
    return call(timeouts.read(), exchange -> command.apply(exchange.client()).exec());
  }

  /** Runs a command that inspects one object. Returns empty if the object does not exist. */
  public <T> Optional<T> find(Function<DockerClient, SyncDockerCmd<T>> command)
      throws RuntimeFailure {
    return callUnlessMissing(exchange -> command.apply(exchange.client()).exec());
  }

  /**
   * Inspects an object whose name is user input, because docker-java's inspect commands throw if a
   * name contains a dollar sign. Returns empty if the object does not exist.
   *
   * @param path the request path, with names encoded by {@link EnginePaths}
   */
  <T> Optional<T> find(String path, Class<T> type) throws RuntimeFailure {
    return callUnlessMissing(exchange -> exchange.get(path, "", type));
  }

  private <T> Optional<T> callUnlessMissing(Function<EngineExchange, T> call)
      throws RuntimeFailure {
    try {
      return Optional.of(call(timeouts.read(), call));
    } catch (RuntimeFailure.Rejected e) {
      rethrowUnless(e, HTTP_NOT_FOUND);
      return Optional.empty();
    }
  }

  private static void rethrowUnless(RuntimeFailure.Rejected failure, int... statuses)
      throws RuntimeFailure.Rejected {
    if (IntStream.of(statuses)
        .noneMatch(status -> status == EngineApiException.statusOf(failure))) {
      throw failure;
    }
  }

  /**
   * Sends a GET request for which docker-java has no suitable command.
   *
   * @param path the request path, with names encoded by {@link EnginePaths}
   * @param registryAuth the {@code X-Registry-Auth} header value, or an empty string for none
   * @param type the response type, annotated for Jackson
   */
  public <T> T get(String path, String registryAuth, Class<T> type) throws RuntimeFailure {
    return call(timeouts.read(), exchange -> exchange.get(path, registryAuth, type));
  }

  /** Sends a GET request for a URL-encoded path and query, and returns the decoded response. */
  <T> T get(String uri, Class<T> type) throws RuntimeFailure {
    return call(timeouts.read(), exchange -> exchange.get(uri, "", type));
  }

  /**
   * Sends a GET request for a URL-encoded path and query, and returns the response body. Reading
   * has no timeout and no size limit. The caller must close the stream.
   */
  public InputStream open(String uri) throws RuntimeFailure {
    return open(uri, timeouts.read());
  }

  /** Like {@link #open(String)}, with a custom timeout for the response headers. */
  InputStream open(String uri, Duration timeout) throws RuntimeFailure {
    EngineExchange exchange = new EngineExchange(config, http, versions, Long.MAX_VALUE);
    try {
      return await(timeout, exchange.start(() -> exchange.openBody(uri)));
    } catch (RuntimeFailure | RuntimeException e) {
      exchange.close();
      throw e;
    }
  }

  /**
   * Imports a tar archive as an image. docker-java's command cannot be used, because it serializes
   * the archive's stream as JSON.
   *
   * @param repository the image name, which must not need URL encoding
   */
  void importImage(String repository, byte[] archive) throws RuntimeFailure {
    String uri = "/images/create?fromSrc=-&repo=" + repository;
    postArchive(uri, new ByteArrayInputStream(archive), timeouts.write());
  }

  /** Loads an image archive of any length, without a timeout. */
  void loadImage(InputStream archive) throws RuntimeFailure {
    postArchive("/images/load?quiet=1", archive, NO_IDLE_TIMEOUT);
  }

  private void postArchive(String uri, InputStream archive, Duration timeout)
      throws RuntimeFailure {
    for (ResponseItem item :
        call(timeout, exchange -> exchange.post(uri, archive, ResponseItem.class))) {
      if (item.getErrorDetail() != null) {
        throw new RuntimeFailure.Rejected(String.valueOf(item.getErrorDetail().getMessage()));
      }
      // The containerd store reports this failure as ordinary output.
      if (item.getStream() != null && item.getStream().startsWith("Error unpacking image")) {
        throw new RuntimeFailure.Rejected(item.getStream().strip());
      }
    }
  }

  /**
   * Sends a request with a body of any length, and returns the response body.
   *
   * @param method {@code POST} or {@code PUT}
   * @param uri the URL-encoded path and query
   * @param maxBytes the maximum size of the response
   */
  public byte[] send(String method, String uri, InputStream body, Duration timeout, int maxBytes)
      throws RuntimeFailure {
    try (EngineExchange exchange = new EngineExchange(config, http, versions, maxBytes)) {
      return await(timeout, exchange.start(() -> exchange.send(method, uri, body)));
    }
  }

  /** Runs a command that sends a body of any length, without a timeout. */
  <T> void upload(Function<DockerClient, SyncDockerCmd<T>> command) throws RuntimeFailure {
    call(NO_IDLE_TIMEOUT, exchange -> command.apply(exchange.client()).exec());
  }

  /** Runs a command that changes state and returns its response. */
  public <T> T create(Function<DockerClient, SyncDockerCmd<T>> command) throws RuntimeFailure {
    return call(timeouts.write(), exchange -> command.apply(exchange.client()).exec());
  }

  /** Creates a container from a command that was built without a client, and returns its ID. */
  String createContainer(CreateContainerCmd command) throws RuntimeFailure {
    return call(timeouts.write(), exchange -> exchange.createContainer(command)).getId();
  }

  /**
   * Runs a command that changes state and discards its response.
   *
   * @param ignoredStatuses HTTP error statuses to ignore because they mean that there was nothing
   *     to do
   */
  public <T> void run(Function<DockerClient, SyncDockerCmd<T>> command, int... ignoredStatuses)
      throws RuntimeFailure {
    try {
      create(command);
    } catch (RuntimeFailure.Rejected e) {
      rethrowUnless(e, ignoredStatuses);
    }
  }

  /**
   * Runs a streaming command until its stream ends. The callbacks run on a separate thread, and
   * nothing more is read while one of them blocks. An exception from a callback ends the stream and
   * is rethrown.
   *
   * @param idleTimeout the maximum time until the first item and between items
   * @param onOpened called once the engine has accepted the request
   * @param consumer called with each item; docker-java reuses the payload array of a frame
   * @return true if the stream ended, or false if it was idle for too long and was canceled
   */
  public <T> boolean stream(
      Function<DockerClient, AsyncDockerCmd<?, T>> command,
      Duration idleTimeout,
      Runnable onOpened,
      Consumer<T> consumer)
      throws RuntimeFailure, InterruptedException {
    try (EngineExchange exchange = new EngineExchange(config, http, versions, MAX_ITEM_BYTES)) {
      StreamCallback<T> callback = new StreamCallback<>(exchange, onOpened, consumer);
      command.apply(exchange.client()).exec(callback);
      return callback.awaitEnd(idleTimeout);
    } catch (ExecutionException e) {
      throw translateFailure(e);
    }
  }

  /**
   * Sends a GET request and reads the response body undecoded until it ends, without a timeout. Use
   * this method for logs. docker-java's log command needs a platform thread per stream, loses frame
   * boundaries, and accepts only whole seconds as the start time.
   *
   * @param uri the URL-encoded path and query
   * @param onOpened called once the engine has accepted the request
   * @param consumer called with each chunk of at most 8 KiB; nothing more is read while it blocks
   */
  public void download(String uri, Runnable onOpened, Consumer<byte[]> consumer)
      throws RuntimeFailure {
    call(NO_IDLE_TIMEOUT, exchange -> exchange.download(uri, onOpened, consumer));
  }

  /** Downloads a response body within a timeout, and returns its size in bytes. */
  public long download(String uri, Duration timeout, Consumer<byte[]> consumer)
      throws RuntimeFailure {
    return call(timeout, exchange -> exchange.download(uri, () -> {}, consumer));
  }

  private static final class StreamCallback<T> implements ResultCallback<T> {
    private final EngineExchange exchange;
    private final Runnable onOpened;
    private final Consumer<T> consumer;
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
    private volatile long lastItemNanos = System.nanoTime();

    StreamCallback(EngineExchange exchange, Runnable onOpened, Consumer<T> consumer) {
      this.exchange = exchange;
      this.onOpened = onOpened;
      this.consumer = consumer;
    }

    boolean awaitEnd(Duration idleTimeout) throws ExecutionException, InterruptedException {
      for (long idle = 0; idle < idleTimeout.toNanos(); idle = System.nanoTime() - lastItemNanos) {
        try {
          return ended.get(idleTimeout.toNanos() - idle, TimeUnit.NANOSECONDS);
        } catch (TimeoutException _) {
          // An item may have arrived in the meantime.
        }
      }
      return false;
    }

    @Override
    public void onStart(Closeable stream) {
      onOpened.run();
    }

    @Override
    public void onNext(T item) {
      lastItemNanos = System.nanoTime();
      exchange.resetSizeLimit();
      consumer.accept(item);
    }

    @Override
    public void onError(Throwable error) {
      ended.completeExceptionally(error);
    }

    @Override
    public void onComplete() {
      ended.complete(true);
    }

    @Override
    public void close() {
      exchange.close();
    }
  }

  /** Runs a call on its own thread, because the transport's timeouts ignore Unix sockets. */
  private <T> T call(Duration timeout, Function<EngineExchange, T> call) throws RuntimeFailure {
    try (EngineExchange exchange = new EngineExchange(config, http, versions, MAX_RESPONSE_BYTES)) {
      return await(timeout, exchange.start(() -> call.apply(exchange)));
    }
  }

  private <T> T await(Duration timeout, Future<T> call) throws RuntimeFailure {
    try {
      return call.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      throw translateFailure(e);
    } catch (TimeoutException e) {
      throw unavailable(
          "no response within " + timeout.toSeconds() + " s; check the engine logs", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw unavailable("interrupted", e);
    }
  }

  /**
   * Translates a failed call into a runtime failure. An engine that is shutting down returns
   * arbitrary internal errors, so such an error counts as a rejection only if the engine still
   * responds to a ping.
   *
   * @throws RuntimeException if the failure was not caused by the engine or the connection
   */
  private RuntimeFailure translateFailure(ExecutionException failed) {
    @Nullable Throwable cause = failed.getCause();
    // docker-java wraps every IOException in a RuntimeException.
    return switch (cause instanceof RuntimeException && cause.getCause() instanceof IOException io
        ? io
        : cause) {
      case EngineApiException e ->
          e.isServerError() && !isResponsive()
              ? unavailable(START_ENGINE_HINT, e)
              : new RuntimeFailure.Rejected(String.valueOf(e.getMessage()), e);
      case JsonProcessingException e -> invalidResponse(e.getOriginalMessage(), e);
      case ProtocolException e -> invalidResponse(e.getMessage(), e);
      case IOException e when isPermissionDenied(e) ->
          unavailable(
              "permission denied; run skepd as root or as a member of the socket's group", e);
      case IOException e -> unavailable(START_ENGINE_HINT, e);
      case IllegalStateException e when closed -> unavailable("the client was closed", e);
      case RuntimeException e -> throw e;
      case null, default -> throw new IllegalStateException("Docker Engine call failed", failed);
    };
  }

  private boolean isResponsive() {
    try (EngineExchange exchange = new EngineExchange(config, http, versions, MAX_RESPONSE_BYTES)) {
      exchange
          .start(() -> exchange.client().pingCmd().exec())
          .get(PING_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } catch (ExecutionException | TimeoutException e) {
      return false;
    }
  }

  private RuntimeFailure invalidResponse(@Nullable String problem, Exception cause) {
    return unavailable("invalid response (" + problem + "); check the engine logs", cause);
  }

  private RuntimeFailure unavailable(String reason, Exception cause) {
    return new RuntimeFailure.Unavailable(
        "engine unavailable at " + config.getDockerHost() + ": " + reason, cause);
  }

  private static boolean isPermissionDenied(IOException e) {
    return e instanceof AccessDeniedException
        || String.valueOf(e.getMessage()).contains("Permission denied");
  }

  /** Closes all connections, which makes running calls and streams fail. */
  @Override
  public void close() {
    closed = true;
    try {
      http.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
