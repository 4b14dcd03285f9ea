package dev.skep.server.cluster.membership.enrollment;

import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.membership.LifecycleException.Reason;
import dev.skep.server.cluster.pki.ClusterTls;
import dev.skep.server.cluster.pki.SwarmJoinToken;
import dev.skep.server.httpclient.BufferedResponse;
import io.netty.channel.ConnectTimeoutException;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClosedException;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Requests certificates from managers. All methods block and are intended for virtual threads. */
public final class EnrollmentClient {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

  /**
   * Response timeout. It includes the time that the leader needs to add a new manager to the Raft
   * cluster.
   */
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(15);

  private static final String PORT_HINT =
      "; check that a manager accepts nodes on this port (the default is "
          + ClusterJoiner.DEFAULT_PORT
          + ")";

  private static final int MAX_REDIRECTS = 3;

  private final Vertx vertx;

  public EnrollmentClient(Vertx vertx) {
    this.vertx = vertx;
  }

  /**
   * Enrolls this node in a cluster.
   *
   * @param probeListeners opens the listener on this node's manager addresses if the leader
   *     requests a reachability probe
   * @throws LifecycleException if the cluster rejects the request or does not match the token
   * @throws IOException if no usable response was received; the request can be retried
   */
  public EnrollmentProtocol.Response enroll(
      HostPort manager,
      SwarmJoinToken token,
      EnrollmentProtocol.Request request,
      ProbeListener.Factory probeListeners)
      throws IOException, InterruptedException {
    HttpClientOptions options = ClusterTls.configureEnrollmentClient(options(), token);
    try {
      return call(options, manager, EnrollmentProtocol.ENROLL_PATH, request, probeListeners);
    } catch (LifecycleException e) {
      throw e.reason() == Reason.WRONG_CLUSTER
          ? LifecycleException.wrongToken(e.reason(), e.dockerMessage())
          : e;
    }
  }

  /**
   * Renews a member's certificate. The parameters and exceptions match those of {@link #enroll}.
   */
  public EnrollmentProtocol.Response renew(
      HostPort manager,
      ClusterTls tls,
      EnrollmentProtocol.Request request,
      ProbeListener.Factory probeListeners)
      throws IOException, InterruptedException {
    return call(
        tls.configureClient(options()),
        manager,
        EnrollmentProtocol.RENEW_PATH,
        request,
        probeListeners);
  }

  /**
   * Asks a manager whether this member may leave.
   *
   * @throws LifecycleException with the reason {@code LEAVE_REJECTED} if it must stay
   */
  public void checkLeave(HostPort manager, ClusterTls tls, EnrollmentProtocol.Request request)
      throws IOException, InterruptedException {
    call(
        tls.configureClient(options()),
        manager,
        EnrollmentProtocol.LEAVE_CHECK_PATH,
        request,
        _ -> {
          throw new IllegalStateException("a leave check needs no probe");
        });
  }

  private static HttpClientOptions options() {
    return new HttpClientOptions()
        // The trust manager identifies the server by its certificate subject, not by its hostname.
        .setVerifyHost(false)
        // Managers close the connection after each response.
        .setKeepAlive(false)
        .setConnectTimeout((int) CONNECT_TIMEOUT.toMillis());
  }

  private EnrollmentProtocol.Response call(
      HttpClientOptions options,
      HostPort manager,
      String path,
      EnrollmentProtocol.Request request,
      ProbeListener.Factory probeListeners)
      throws IOException, InterruptedException {
    HttpClientAgent client =
        vertx
            .httpClientBuilder()
            .with(options)
            // A connection error also fails the request. Without a handler, Vert.x logs it too.
            .withConnectHandler(connection -> connection.exceptionHandler(failure -> {}))
            .build();
    try {
      HostPort address = manager;
      for (int hop = 0; hop <= MAX_REDIRECTS; hop++) {
        EnrollmentProtocol.Response response = send(client, address, path, request);
        if (response.probeRequired()) {
          try (ProbeListener _ = probeListeners.open(response.peers())) {
            response = send(client, address, path, request.asReadyForProbe());
          }
        }
        if (response.leader().isEmpty()) {
          return response;
        }
        address = HostPort.parse(response.leader(), address.port());
      }
      throw new IOException("too many redirects: the managers disagree about the current leader");
    } finally {
      client.close();
    }
  }

  private EnrollmentProtocol.Response send(
      HttpClientAgent client, HostPort address, String path, EnrollmentProtocol.Request request)
      throws IOException, InterruptedException {
    RequestOptions requestOptions =
        new RequestOptions()
            .setMethod(HttpMethod.POST)
            .setHost(address.host())
            .setPort(address.port())
            .setURI(path);
    var pendingResponse =
        BufferedResponse.send(
            vertx, client, requestOptions, Buffer.buffer(ApiCodec.encode(request)));
    BufferedResponse response;
    try {
      response =
          pendingResponse
              .toCompletionStage()
              .toCompletableFuture()
              .get(RESPONSE_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      throw failure(address, e.getCause());
    } catch (TimeoutException e) {
      throw new IOException("timed out waiting for a response from " + address, e);
    }
    try {
      if (response.status() == HttpResponseStatus.OK.code()) {
        return ApiCodec.decode(response.body().toString(), EnrollmentProtocol.Response.class);
      }
      EnrollmentProtocol.ErrorResponse rejection =
          ApiCodec.decode(response.body().toString(), EnrollmentProtocol.ErrorResponse.class);
      if (response.status() == HttpResponseStatus.SERVICE_UNAVAILABLE.code()
          || response.status() == HttpResponseStatus.TOO_MANY_REQUESTS.code()) {
        throw new IOException(address + ": " + rejection.message());
      }
      throw new LifecycleException(
          rejection.reason(), rejection.message(), rejection.dockerMessage());
    } catch (IllegalArgumentException e) {
      throw new IOException(
          address + " returned an invalid response with HTTP status " + response.status(), e);
    }
  }

  /**
   * Converts a connection failure to an exception. A certificate error is permanent and is thrown
   * immediately, whereas other errors can be retried.
   */
  private static IOException failure(HostPort address, @Nullable Throwable cause) {
    for (@Nullable Throwable current = cause; current != null; current = current.getCause()) {
      if (current instanceof CertificateException untrusted) {
        throw new LifecycleException(Reason.WRONG_CLUSTER, String.valueOf(untrusted.getMessage()));
      }
    }
    return new IOException("failed to connect to " + address + ": " + describe(cause), cause);
  }

  /** Describes a connection failure without the class names and internals of the network stack. */
  static String describe(@Nullable Throwable failure) {
    return switch (failure) {
      case ConnectTimeoutException _ -> "the connection timed out";
      case ConnectException _ -> "connection refused" + PORT_HINT;
      case NoRouteToHostException _ -> "no route to host";
      case UnknownHostException _ -> "the hostname cannot be resolved";
      case SSLException e when e.getCause() instanceof SslHandshakeTimeoutException ->
          "the TLS handshake timed out; the manager may be overloaded or frozen";
      case SSLException _ -> "the TLS handshake failed" + PORT_HINT;
      case ClosedChannelException _, HttpClosedException _ ->
          "the server closed the connection" + PORT_HINT;
      case null -> "unknown error";
      default ->
          failure.getCause() == null
              ? Objects.requireNonNullElse(failure.getMessage(), "unknown error") + PORT_HINT
              : describe(failure.getCause());
    };
  }
}
