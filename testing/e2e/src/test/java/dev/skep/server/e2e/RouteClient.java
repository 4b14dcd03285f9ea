package dev.skep.server.e2e;

import dev.skep.testbed.Host;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.PemTrustOptions;
import io.vertx.core.net.SocketAddress;
import java.net.URI;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import javax.net.ssl.SSLPeerUnverifiedException;

/**
 * An HTTPS client that sends its requests to one node, whatever the host of the URL is. It verifies
 * certificates, keeps connections alive, and never retries a request.
 */
public final class RouteClient implements AutoCloseable {
  private static final int TIMEOUT_SECONDS = 20;
  private static final int MAX_CONNECTIONS = 64;
  private static final int HTTPS_PORT = 443;

  /** A complete response, and the certificate of its connection. */
  public record RouteReply(
      int status,
      HttpVersion version,
      String body,
      MultiMap trailers,
      X509Certificate certificate) {}

  private final String address;
  private final HttpClientAgent http;
  private final Queue<HttpConnection> connections = new ConcurrentLinkedQueue<>();

  /** Creates a client that trusts the given PEM certificates. */
  public RouteClient(Vertx vertx, Host node, HttpVersion version, String roots) {
    this(vertx, node.address(), version, roots);
  }

  /** Creates a client for the node that has an IP address. */
  public RouteClient(Vertx vertx, String address, HttpVersion version, String roots) {
    this.address = address;
    PemTrustOptions trust = new PemTrustOptions().addCertValue(Buffer.buffer(roots));
    this.http =
        vertx
            .httpClientBuilder()
            .with(
                new HttpClientOptions()
                    .setSsl(true)
                    .setTrustOptions(trust)
                    .setUseAlpn(true)
                    .setProtocolVersion(version))
            .with(new PoolOptions().setHttp1MaxSize(MAX_CONNECTIONS))
            .withConnectHandler(connections::add)
            .build();
  }

  /** Sends a GET request. The future fails if there is no complete response. */
  public Future<RouteReply> send(String url, Map<String, String> headers) {
    return send(HttpMethod.GET, url, headers);
  }

  /** Sends a request without a body. The future fails if there is no complete response. */
  Future<RouteReply> send(HttpMethod method, String url, Map<String, String> headers) {
    RequestOptions options =
        new RequestOptions().setMethod(method).setAbsoluteURI(url).setServer(server(url));
    headers.forEach(options::putHeader);
    return send(options, HttpClientRequest::send);
  }

  /** Sends a POST request. The future fails if there is no complete response. */
  public Future<RouteReply> post(String url, String body) {
    RequestOptions options = new RequestOptions().setAbsoluteURI(url).setServer(server(url));
    return send(options.setMethod(HttpMethod.POST), request -> request.send(body));
  }

  private Future<RouteReply> send(
      RequestOptions options, Function<HttpClientRequest, Future<HttpClientResponse>> sender) {
    return http.request(options)
        .compose(request ->
            sender
                .apply(request)
                .compose(response -> {
                  X509Certificate certificate = certificate(response);
                  return response
                      .body()
                      .map(body ->
                          new RouteReply(
                              response.statusCode(),
                              response.version(),
                              body.toString(),
                              response.trailers(),
                              certificate));
                }))
        .timeout(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  RouteReply get(String url) {
    return send(url, Map.of()).await();
  }

  /** Returns the response if the request succeeds with status 200. */
  Optional<RouteReply> tryGet(String url) {
    return send(url, Map.of())
        .map(reply -> Optional.of(reply).filter(_ -> reply.status() == 200))
        .otherwise(Optional.empty())
        .await();
  }

  /**
   * Upgrades a connection to a WebSocket, and returns it without any framing. Vert.x's WebSocket
   * client cannot connect to an address other than that of the URL's host.
   */
  Future<NetSocket> openWebSocket(String url) {
    RequestOptions options =
        new RequestOptions()
            .setAbsoluteURI(url)
            .setServer(server(url))
            .putHeader("Connection", "Upgrade")
            .putHeader("Upgrade", "websocket")
            .putHeader("Sec-WebSocket-Version", "13")
            .putHeader("Sec-WebSocket-Key", Base64.getEncoder().encodeToString(new byte[16]));
    return http.request(options)
        .compose(request ->
            request
                // The socket reports the end of the connection, which Vert.x would also log.
                .exceptionHandler(_ -> {})
                .connect()
                .compose(response ->
                    response.statusCode() == 101
                        ? Future.succeededFuture(response.netSocket())
                        : Future.failedFuture("status " + response.statusCode())))
        .timeout(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  private SocketAddress server(String url) {
    int port = URI.create(url).getPort();
    return SocketAddress.inetSocketAddress(port < 0 ? HTTPS_PORT : port, address);
  }

  private static X509Certificate certificate(HttpClientResponse response) {
    try {
      return (X509Certificate) response.request().connection().peerCertificates().getFirst();
    } catch (SSLPeerUnverifiedException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() {
    // This includes the connections that have left the pool, which would delay a stopping proxy.
    connections.forEach(HttpConnection::close);
    http.close().await();
  }

  @Override
  public String toString() {
    return address;
  }
}
