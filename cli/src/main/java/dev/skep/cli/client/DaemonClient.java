package dev.skep.cli.client;

import static java.net.HttpURLConnection.HTTP_BAD_REQUEST;
import static java.net.HttpURLConnection.HTTP_UNAVAILABLE;

import dev.skep.api.pki.ClusterTrustManager;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.api.wire.rest.TaskFailureView;
import dev.skep.api.wire.rest.TaskView;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Client for the native API of skepd. All methods throw {@link DaemonException} on failure. */
public final class DaemonClient {
  /** Path prefix of the native API. */
  static final String PREFIX = "/skep/v1";

  /**
   * Request timeout, sized for the slowest operations. Joining a cluster can take 20 s, and a write
   * during a leader election can take slightly longer.
   */
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(60);

  /** Timeout for requests that a manager serves from memory, such as a health check. */
  private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(2);

  /**
   * Timeout for requests that read a backup repository or load a recovered state. The daemon allows
   * them 5 minutes.
   */
  private static final Duration LONG_TIMEOUT = Duration.ofMinutes(6);

  static {
    // Jackson's parser initializes BigDecimal, which takes a tenth of a short command in JDK 25.
    // Another thread does that while this one connects and waits for the first response.
    Thread.ofPlatform().daemon().name("skep-preload").start(DaemonClient::loadBigDecimal);
  }

  private final DaemonTarget target;
  private final Connector connector;
  private final RequestExecutor requests;

  private static void loadBigDecimal() {
    var _ = BigDecimal.valueOf(0);
  }

  /** Creates a client for a daemon on this machine. */
  public DaemonClient(Path socket) {
    this(DaemonTarget.local(socket));
  }

  /** Creates a client that connects on its first request. Call {@link #disconnect} after use. */
  public DaemonClient(DaemonTarget target) {
    this(target, RequestExecutor::sleepBeforeRetry);
  }

  /**
   * Creates a client with a custom retry delay.
   *
   * @param retryDelay runs between two attempts while the manager is still loading
   */
  DaemonClient(DaemonTarget target, Runnable retryDelay) {
    this(target, target.connector(REQUEST_TIMEOUT, true), retryDelay);
  }

  private DaemonClient(DaemonTarget target, Connector connector, Runnable retryDelay) {
    this.target = target;
    this.connector = connector;
    this.requests = new RequestExecutor(connector, retryDelay);
  }

  /**
   * Returns a client that fails over to other managers, for long-running commands. While the local
   * manager is unavailable, requests go to another manager and authenticate with this node's
   * certificate, which only root can read. Requests about the local node then describe that
   * manager's node instead. A client for remote hosts is returned unchanged, because it already
   * fails over among the hosts that it was given.
   */
  public DaemonClient withFailover(InstantSource clock) {
    if (target.localSocket().isEmpty()) {
      return this;
    }
    Path socket = target.localSocket().get();
    DaemonClient local =
        new DaemonClient(
            target,
            new UnixSocketConnector(socket, SHORT_TIMEOUT),
            RequestExecutor::sleepBeforeRetry);
    Connector failover =
        new FailoverConnector(
            connector,
            local::isControlAvailable,
            () -> TlsConnector.forOtherManagers(socket, REQUEST_TIMEOUT),
            clock);
    return new DaemonClient(target, failover, requests.retryDelay());
  }

  /**
   * Returns a client that reuses one connection until the daemon closes it or {@link #disconnect}
   * is called.
   */
  public DaemonClient withKeepAlive() {
    return new DaemonClient(target, new KeepAliveConnector(connector), requests.retryDelay());
  }

  /**
   * Returns a client for shell completion. It times out after 2 s, never prompts, and does not wait
   * for a manager that is still loading.
   */
  public DaemonClient withShortTimeout() {
    return new DaemonClient(target, target.connector(SHORT_TIMEOUT, false), () -> {});
  }

  /** Returns a client for requests that can take several minutes. */
  public DaemonClient withLongTimeout() {
    return new DaemonClient(
        target, new TimeoutConnector(connector, LONG_TIMEOUT), requests.retryDelay());
  }

  /** Closes the keep-alive connection and the SSH tunnels, if there are any. */
  public void disconnect() {
    connector.disconnect();
  }

  private boolean isControlAvailable() {
    try {
      return get("/info", DaemonInfo.class).controlAvailable();
    } catch (DaemonException e) {
      return false;
    }
  }

  /** Describes the daemon in use, for example {@code skepd at /run/skep/skep.sock}. */
  public String describeTarget() {
    return connector.describeTarget();
  }

  /** Returns the hosts that this client can connect to. */
  public List<DaemonHost> hosts() {
    return target.hosts();
  }

  /** Returns whether this client authenticates with an access token. */
  public boolean usesToken() {
    return target.token().isPresent();
  }

  /** Returns the API path of the service with the given name or ID. */
  public static String servicePath(String reference) {
    return "/services/" + encode(reference);
  }

  /** Returns the API path of a stack. */
  public static String stackPath(String name) {
    return "/stacks/" + encode(name);
  }

  /** Percent-encodes a string for use as a path segment or query value. */
  public static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }

  /** Sends a GET request and returns the JSON response. */
  public Tree get(String path) {
    return requests.json("GET", path, null);
  }

  /** Sends a GET request and maps the response to a record. */
  public <T extends Record> T get(String path, Class<T> type) {
    return RecordMapper.read(get(path), type);
  }

  /** Sends a GET request and maps the response to a list of records. */
  public <T extends Record> List<T> list(String path, Class<T> type) {
    return RecordMapper.readAll(get(path), type);
  }

  /** Sends a POST request without a body. */
  public Tree post(String path) {
    return requests.json("POST", path, null);
  }

  /** Sends a POST request with a record as its JSON body. */
  public Tree post(String path, Record body) {
    return requests.json("POST", path, body);
  }

  /** Sends a POST request with a record as its JSON body and maps the response to a record. */
  public <T extends Record> T post(String path, Record body, Class<T> type) {
    return RecordMapper.read(post(path, body), type);
  }

  /** Sends a PUT request with a record as its JSON body and maps the response to a record. */
  public <T extends Record> T put(String path, Record body, Class<T> type) {
    return RecordMapper.read(requests.json("PUT", path, body), type);
  }

  /** Sends a PATCH request with a record as its JSON body. */
  public Tree patch(String path, Record body) {
    return requests.json("PATCH", path, body);
  }

  /** Sends a DELETE request. */
  public Tree delete(String path) {
    return requests.json("DELETE", path, null);
  }

  /** Sends a DELETE request and maps the response to a record. */
  public <T extends Record> T delete(String path, Class<T> type) {
    return RecordMapper.read(delete(path), type);
  }

  /** Opens a stream of server-sent events. */
  public EventStream events(String path) {
    return requests.retryWhileLoading(() -> new EventStream(open("GET", path)));
  }

  /**
   * Sends a POST request and upgrades the connection to a bidirectional stream.
   *
   * @param body the JSON body of the request, or null for none
   */
  public HijackedConnection hijack(String path, @Nullable Tree body) {
    return requests.open(channel -> {
      HttpResponse response =
          HttpRequestSender.upgrade(channel, PREFIX + path, body).requireSuccess();
      channel.disableTimeout();
      return new HijackedConnection(channel, response.body());
    });
  }

  /**
   * Sends a raw HTTP request head and returns the connection. The response, including its status
   * line and headers, is passed through unparsed.
   */
  public HijackedConnection hijack(byte[] head) {
    return requests.open(channel -> {
      channel.send(head);
      channel.disableTimeout();
      return new HijackedConnection(channel, channel);
    });
  }

  /** Selects a reachable manager for a caller that opens its own connection. */
  public DaemonAddress selectManager() {
    DaemonChannel channel = connector.connect();
    channel.disconnect();
    return channel.address();
  }

  /**
   * Returns whether the resource at a path exists.
   *
   * @throws DaemonException if the daemon is temporarily unable to check
   */
  public boolean exists(String path) {
    int status =
        requests.call(
            channel -> HttpRequestSender.request(channel, "HEAD", PREFIX + path, null).status());
    if (status == HTTP_UNAVAILABLE) {
      throw DaemonException.unreachable(
          describeTarget() + " cannot check the path right now; try again in a few seconds");
    }
    return status < HTTP_BAD_REQUEST;
  }

  /**
   * Sends a GET request and returns the raw response body. The caller must close the stream, whose
   * reads throw {@link DaemonException} if the connection fails.
   */
  public InputStream read(String path) {
    return requests.open(channel -> {
      HttpResponse response = HttpRequestSender.request(channel, "GET", PREFIX + path, null);
      return new UncheckedInputStream(response.requireSuccess().body(), channel::failure);
    });
  }

  /** Sends a POST request and returns the raw response body. The caller must close the stream. */
  public InputStream download(String path) {
    return requests.retryWhileLoading(() -> open("POST", path).body());
  }

  /** Sends a PUT request with a binary body, and waits without a timeout for the response. */
  public Tree upload(String path, InputStream content) {
    return requests.call(channel -> {
      channel.disableTimeout();
      HttpResponse response =
          HttpRequestSender.upload(channel, PREFIX + path, "application/octet-stream", content);
      return response.requireSuccess().json();
    });
  }

  /**
   * Uploads a stream of any length to a path.
   *
   * @throws IOException if the content cannot be read
   */
  public void write(String path, InputStream content) throws IOException {
    InputStream body = new UncheckedInputStream(content, UncheckedIOException::new);
    try {
      requests.call(channel ->
          HttpRequestSender.upload(channel, PREFIX + path, "application/x-tar", body)
              .requireSuccess());
    } catch (UncheckedIOException e) {
      throw Objects.requireNonNull(e.getCause());
    }
  }

  private HttpResponse open(String method, String path) {
    return requests.open(channel ->
        HttpRequestSender.request(channel, method, PREFIX + path, null).requireSuccess());
  }

  /**
   * Fetches the cause of a task's failure. If the request fails, the result has the task's error
   * and a note, so that the original failure is still reported.
   */
  public TaskFailureView failureOf(TaskView task) {
    try {
      return get("/tasks/" + task.id() + "/failure", TaskFailureView.class);
    } catch (DaemonException e) {
      return new TaskFailureView(task.error(), "", List.of(), "no details: " + e.error().message());
    }
  }

  /** Returns a client without credentials for one manager, which it verifies against a CA pin. */
  public static DaemonClient anonymous(DaemonHost.Https host, String caPin) {
    RemoteManager manager =
        new RemoteManager(
            host.address(), Optional.empty(), ClusterTrustManager.forPin(caPin), Optional.empty());
    return new DaemonClient(
        new DaemonTarget(List.of(host), Optional.empty(), Map.of()),
        new TlsConnector(manager, REQUEST_TIMEOUT),
        RequestExecutor::sleepBeforeRetry);
  }
}
