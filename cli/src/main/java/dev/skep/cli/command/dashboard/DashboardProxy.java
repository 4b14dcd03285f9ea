package dev.skep.cli.command.dashboard;

import dev.skep.cli.client.DaemonAddress;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.RemoteManager;
import dev.skep.cli.command.dashboard.BrowserRequestFilter.Decision;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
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
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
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
          "connection", "cookie", "host", "keep-alive", "origin", "proxy-connection", "referer");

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
        case Decision.Forward(Instant expiresAt) -> {
          vertx.cancelTimer(deadlineTimer);
          long remainingMillis = Duration.between(clock.instant(), expiresAt).toMillis();
          deadlineTimer = vertx.setTimer(Math.max(1, remainingMillis), _ -> close());
          request.pause();
          vertx
              .executeBlocking(daemon::selectManager, false)
              .compose(address -> forward(request, address))
              .onSuccess(response -> relay(request, response))
              .onFailure(e ->
                  respond(
                      request,
                      BrowserRequestFilter.errorResponse(
                          503, "unreachable", String.valueOf(e.getMessage()))));
        }
      }
    }

    private void respond(HttpServerRequest request, Decision.Respond response) {
      if (!response.cookie().isEmpty()) {
        request.response().putHeader("Set-Cookie", response.cookie());
      }
      request
          .response()
          .setStatusCode(response.status())
          .putHeader("Content-Type", response.type() + "; charset=utf-8")
          .putHeader("Connection", "close")
          .putHeader("Cache-Control", "no-store")
          .putHeader("Referrer-Policy", "no-referrer")
          .putHeader("X-Content-Type-Options", "nosniff")
          .putHeader("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'")
          .end(response.body())
          .onComplete(_ -> close());
    }

    private Future<HttpClientResponse> forward(HttpServerRequest request, DaemonAddress address) {
      if (!exchanges.containsKey(browser)) {
        return Future.failedFuture("the browser has disconnected");
      }
      HttpClientOptions options = new HttpClientOptions().setMaxHeaderSize(MAX_HEAD_BYTES);
      SocketAddress server = configure(options, address);
      MultiMap headers = MultiMap.caseInsensitiveMultiMap().addAll(request.headers());
      NOT_FORWARDED.forEach(headers::remove);
      if (address instanceof RemoteManager manager) {
        manager.authorization().ifPresent(value -> headers.set("Authorization", value));
      }
      boolean isUpgrade = headers.contains("upgrade");
      boolean hasBody = headers.contains("content-length") || headers.contains("transfer-encoding");
      headers.set("Host", "skepd").set("Connection", isUpgrade ? "Upgrade" : "close");
      client = vertx.createHttpClient(options);
      return client
          .request(
              new RequestOptions()
                  .setServer(server)
                  .setHost("skepd")
                  .setMethod(request.method())
                  .setURI(request.uri())
                  .setHeaders(headers))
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
      request.response().setStatusCode(response.statusCode()).headers().addAll(response.headers());
      if (response.statusCode() != 101) {
        request
            .response()
            .putHeader("Connection", "close")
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
