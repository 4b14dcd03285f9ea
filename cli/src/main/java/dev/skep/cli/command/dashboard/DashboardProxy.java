package dev.skep.cli.command.dashboard;

import dev.skep.api.value.AccessToken;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.rest.AuditRecord;
import dev.skep.cli.client.DaemonAddress;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.client.RemoteManager;
import dev.skep.cli.command.dashboard.BrowserRequestFilter.Decision;
import dev.skep.cli.command.dashboard.SessionStore.Session;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.HostAndPort;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.SocketAddress;
import io.vertx.core.net.TrustOptions;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Proxies permitted browser requests to the daemon, one request per connection. */
final class DashboardProxy implements AutoCloseable {
  /** Maximum number of concurrent connections. A browser typically opens six. */
  static final int MAX_CONNECTIONS = 256;

  /** Total time for the request head, so that a slow client cannot hold a connection. */
  private static final Duration HEADER_TIMEOUT = Duration.ofSeconds(10);

  /** Maximum size of the request line and of the headers, well above what any browser sends. */
  private static final int MAX_HEAD_BYTES = 64 * 1024;

  /** Headers that are not forwarded, because they are hop-by-hop or must not reach the daemon. */
  private static final List<String> NOT_FORWARDED =
      List.of(
          "authorization",
          "connection",
          "cookie",
          "host",
          "keep-alive",
          "origin",
          "proxy-connection",
          "referer");

  /** Matches the accepted lengths of the sign-in form, which contains only a token. */
  private static final String FORM_LENGTH = "\\d{1,3}";

  /** Time for a sign-in, which can include a failover to another manager. */
  private static final Duration SIGN_IN_TIMEOUT = Duration.ofSeconds(60);

  /** Response header from which the dashboard learns that it can offer to sign out. */
  private static final String SESSION_HEADER = "Skep-Dashboard-Session";

  private final Vertx vertx =
      Vertx.vertx(
          new VertxOptions()
              .setEventLoopPoolSize(1)
              .setFileSystemOptions(new FileSystemOptions().setClassPathResolvingEnabled(false)));
  private final Map<HttpConnection, Exchange> exchanges = new ConcurrentHashMap<>();
  private final BrowserRequestFilter filter;
  private final DaemonClient daemon;
  private final InstantSource clock;

  DashboardProxy(BrowserRequestFilter filter, DaemonClient daemon, InstantSource clock) {
    this.filter = filter;
    this.daemon = daemon;
    this.clock = clock;
  }

  /** Starts serving on the loopback addresses and returns the port. */
  int listen(int port) throws IOException {
    return LoopbackListener.listen(port, this::createServer);
  }

  private HttpServer createServer() {
    return vertx
        .createHttpServer(
            new HttpServerOptions()
                .setMaxInitialLineLength(MAX_HEAD_BYTES)
                .setMaxHeaderSize(MAX_HEAD_BYTES)
                .setHttp2ClearTextEnabled(false)
                .setPerFrameWebSocketCompressionSupported(false)
                .setPerMessageWebSocketCompressionSupported(false))
        .connectionHandler(this::accept)
        .requestHandler(request ->
            Optional.ofNullable(exchanges.get(request.connection()))
                .ifPresent(exchange -> exchange.handle(request)));
  }

  private void accept(HttpConnection browser) {
    browser.exceptionHandler(_ -> browser.close());
    if (exchanges.size() < MAX_CONNECTIONS) {
      exchanges.put(browser, new Exchange(browser));
    } else {
      browser.close();
    }
  }

  @Override
  public void close() {
    vertx.close().await();
  }

  /**
   * Returns the token in the sign-in form. Only the whitespace around a token needs decoding.
   *
   * @throws IllegalArgumentException if the token is malformed
   */
  private static AccessToken tokenIn(String form) {
    return AccessToken.parse(form.replaceFirst("^token=", "").replaceAll("\\+|%09", " "));
  }

  private static Decision.Respond errorResponseFor(Throwable failure) {
    String message = String.valueOf(failure.getMessage());
    return failure instanceof DaemonException e && e.isTokenRejected()
        ? BrowserRequestFilter.errorResponse(401, e.error().code(), message)
        : BrowserRequestFilter.errorResponse(503, DaemonException.UNREACHABLE, message);
  }

  /** Returns the message of a failure. Vert.x wraps a handshake failure in a generic one. */
  private static String reasonOf(Throwable failure) {
    Throwable cause = failure instanceof SSLException ? failure.getCause() : null;
    return String.valueOf((cause == null ? failure : cause).getMessage());
  }

  /** Adds the TLS settings that an address requires to the options, and returns the address. */
  private static SocketAddress configure(HttpClientOptions options, DaemonAddress address) {
    return switch (address) {
      case DaemonAddress.LocalSocket socket ->
          SocketAddress.domainSocketAddress(socket.path().toString());
      case RemoteManager manager -> {
        // The trust manager identifies managers by their certificate's role, not by hostname.
        options
            .setSsl(true)
            .setEnabledSecureTransportProtocols(Set.of("TLSv1.3"))
            .setConnectTimeout((int) RemoteManager.CONNECT_TIMEOUT.toMillis())
            .setTcpKeepAlive(true)
            .setVerifyHost(false)
            .setTrustOptions(TrustOptions.wrap(manager.trust()));
        manager.keys().ifPresent(keys -> options.setKeyCertOptions(KeyCertOptions.wrap(keys)));
        HostAndPort authority = HostAndPort.parseAuthority(manager.address(), -1);
        yield SocketAddress.inetSocketAddress(authority.port(), authority.host());
      }
    };
  }

  /** A browser connection and its connection to the daemon. Runs on the event loop. */
  private final class Exchange {
    private final HttpConnection browser;
    private @Nullable HttpClient client;
    private List<NetSocket> upgraded = List.of();
    private Optional<Session> session = Optional.empty();
    private boolean hasRequest;
    private long deadlineTimer;

    Exchange(HttpConnection browser) {
      this.browser = browser.closeHandler(_ -> close());
      this.deadlineTimer = vertx.setTimer(HEADER_TIMEOUT.toMillis(), _ -> close());
    }

    void handle(HttpServerRequest request) {
      if (hasRequest) {
        return; // A pipelined request is not processed, because the connection is closing.
      }
      hasRequest = true;
      switch (filter.decide(request.method().name(), request.uri(), request.headers())) {
        case Decision.Respond response -> respond(request, response);
        case Decision.VerifyToken _ -> signIn(request);
        case Decision.Forward(Session current) -> {
          session = Optional.of(current);
          closeAfter(Duration.between(clock.instant(), current.expiresAt()));
          request.pause();
          vertx
              .executeBlocking(daemon::selectManager, false)
              .compose(address -> forward(request, address, current.token()))
              .onSuccess(response -> relay(request, response))
              .onFailure(e -> respond(request, errorResponseFor(e)));
        }
      }
    }

    private boolean isSignedOut() {
      return session.filter(it -> filter.sessions().find(it.secret()).isEmpty()).isPresent();
    }

    private void closeAfter(Duration delay) {
      vertx.cancelTimer(deadlineTimer);
      deadlineTimer = vertx.setTimer(Math.max(1, delay.toMillis()), _ -> close());
    }

    private void signIn(HttpServerRequest request) {
      if (request.headers().contains("transfer-encoding")
          || !String.valueOf(request.getHeader("content-length")).matches(FORM_LENGTH)) {
        respond(request, BrowserRequestFilter.signInForm(400, "Cannot sign in: malformed token"));
        return;
      }
      request
          .body()
          .map(form -> tokenIn(form.toString()))
          .compose(this::verify)
          .otherwise(e ->
              BrowserRequestFilter.signInForm(
                  e instanceof IllegalArgumentException ? 400 : 503,
                  "Cannot sign in: " + reasonOf(e)))
          .onSuccess(response -> respond(request, response));
    }

    private Future<Decision.Respond> verify(AccessToken token) {
      closeAfter(SIGN_IN_TIMEOUT);
      RequestOptions whoami = new RequestOptions().setURI("/skep/v1/whoami");
      return vertx
          .executeBlocking(daemon::selectManager, false)
          .compose(address -> open(address, whoami, Optional.of(token)))
          .compose(HttpClientRequest::send)
          .compose(response ->
              response
                  .body()
                  .map(body ->
                      filter.signIn(
                          token, response.statusCode(), JsonReader.read(body.toString()))));
    }

    private void respond(HttpServerRequest request, Decision.Respond response) {
      if (!response.cookie().isEmpty()) {
        request.response().putHeader("Set-Cookie", response.cookie());
        // Signing out ends a session, and signing in can evict one.
        exchanges.values().stream().filter(Exchange::isSignedOut).forEach(Exchange::close);
      }
      request
          .response()
          .setStatusCode(response.status())
          .putHeader("Content-Type", response.type() + "; charset=utf-8")
          .putHeader("Connection", "close")
          .putHeader("Cache-Control", "no-store")
          // With no-referrer, a browser would submit the sign-in form with "Origin: null".
          .putHeader("Referrer-Policy", "same-origin")
          .putHeader("X-Content-Type-Options", "nosniff")
          .putHeader(
              "Content-Security-Policy",
              "default-src 'none'; style-src 'unsafe-inline'; form-action 'self';"
                  + " frame-ancestors 'none'")
          .end(response.body())
          .onComplete(_ -> close());
    }

    /** Starts a request to the daemon. A token replaces the CLI's own credentials. */
    private Future<HttpClientRequest> open(
        DaemonAddress address, RequestOptions request, Optional<AccessToken> token) {
      if (!exchanges.containsKey(browser)) {
        return Future.failedFuture("the browser has disconnected");
      }
      HttpClientOptions options = new HttpClientOptions().setMaxHeaderSize(MAX_HEAD_BYTES);
      // A node certificate must not accompany a token, because the routes for nodes ignore tokens.
      DaemonAddress target =
          token.isPresent() && address instanceof RemoteManager manager
              ? RemoteManager.withToken(manager.address(), token.get())
              : address;
      request.setServer(configure(options, target)).setHost("skepd");
      token
          .map(value -> "Bearer " + value.text())
          .or(() ->
              address instanceof RemoteManager manager ? manager.authorization() : Optional.empty())
          .ifPresent(value -> request.putHeader("Authorization", value));
      request.removeHeader(AuditRecord.SSH_CLIENT_HEADER);
      if (address instanceof DaemonAddress.LocalSocket socket && !socket.sshClient().isEmpty()) {
        request.putHeader(AuditRecord.SSH_CLIENT_HEADER, socket.sshClient());
      }
      client = vertx.createHttpClient(options);
      return client.request(request);
    }

    private Future<HttpClientResponse> forward(
        HttpServerRequest request, DaemonAddress address, Optional<AccessToken> token) {
      MultiMap headers = MultiMap.caseInsensitiveMultiMap().addAll(request.headers());
      NOT_FORWARDED.forEach(headers::remove);
      boolean isUpgrade = headers.contains("upgrade");
      boolean hasBody = headers.contains("content-length") || headers.contains("transfer-encoding");
      headers.set("Host", "skepd").set("Connection", isUpgrade ? "Upgrade" : "close");
      RequestOptions options =
          new RequestOptions()
              .setMethod(request.method())
              .setURI(request.uri())
              .setHeaders(headers);
      return open(address, options, token)
          .compose(upstream -> {
            upstream.exceptionHandler(_ -> {}); // The response future reports the same failure.
            if (hasBody && !isUpgrade) {
              // If the upload fails, the daemon must not see a truncated body as complete.
              request.pipe().endOnFailure(false).to(upstream);
              return upstream.response();
            }
            request.resume();
            return isUpgrade ? upstream.connect() : upstream.send();
          });
    }

    private void relay(HttpServerRequest request, HttpClientResponse response) {
      if (response.statusCode() == 401 && "/".equals(request.path())) {
        respond(request, BrowserRequestFilter.signInForm(401, "Your token is no longer valid."));
        return;
      }
      request.response().setStatusCode(response.statusCode()).headers().addAll(response.headers());
      if (!"/".equals(request.path()) && !request.uri().startsWith("/dashboard/")) {
        // A node's engine controls some API responses, which must never become a page.
        request.response().putHeader("Content-Security-Policy", "sandbox");
      }
      if (response.statusCode() != 101) {
        request
            .response()
            .putHeader("Connection", "close")
            .putHeader(SESSION_HEADER, "true")
            .setChunked(!response.headers().contains("content-length"));
        response.pipe().endOnFailure(false).to(request.response()).onComplete(_ -> close());
        return;
      }
      NetSocket upstream = response.netSocket().pause();
      upgraded = List.of(upstream);
      request
          .toNetSocket()
          .onFailure(_ -> close())
          .onSuccess(socket -> {
            upgraded = List.of(upstream, socket.closeHandler(_ -> close()));
            Future.any(socket.pipeTo(upstream), upstream.pipeTo(socket)).onComplete(_ -> close());
          });
    }

    private void close() {
      exchanges.remove(browser);
      vertx.cancelTimer(deadlineTimer);
      upgraded.forEach(NetSocket::close);
      browser.close();
      if (client != null) {
        client.close();
      }
    }
  }
}
