package dev.skep.server.cluster.membership.manager;

import static io.netty.handler.codec.http.HttpResponseStatus.BAD_REQUEST;
import static io.netty.handler.codec.http.HttpResponseStatus.FORBIDDEN;
import static io.netty.handler.codec.http.HttpResponseStatus.INTERNAL_SERVER_ERROR;
import static io.netty.handler.codec.http.HttpResponseStatus.SERVICE_UNAVAILABLE;
import static io.netty.handler.codec.http.HttpResponseStatus.TOO_MANY_REQUESTS;
import static io.netty.handler.codec.http.HttpResponseStatus.UNAUTHORIZED;

import dev.skep.admission.decision.RejectedException;
import dev.skep.api.model.Node;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.store.Store;
import dev.skep.api.store.StoreException;
import dev.skep.api.util.Futures;
import dev.skep.api.util.TokenBucket;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.codec.SessionCodec;
import dev.skep.api.wire.rest.AuditRecord;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.SignIn;
import dev.skep.server.audit.AuditLog;
import dev.skep.server.audit.AuditRules;
import dev.skep.server.cluster.data.DataRendezvous;
import dev.skep.server.cluster.dispatcher.Dispatcher;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.dispatcher.SessionSocket;
import dev.skep.server.cluster.membership.Await;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.membership.LifecycleException.Reason;
import dev.skep.server.cluster.membership.enrollment.EnrollmentProtocol;
import dev.skep.server.cluster.membership.enrollment.EnrollmentProtocol.Request;
import dev.skep.server.cluster.membership.enrollment.EnrollmentProtocol.Response;
import dev.skep.server.cluster.membership.enrollment.EnrollmentService;
import dev.skep.server.cluster.pki.ClusterTls;
import dev.skep.server.cluster.pki.UserRequests;
import dev.skep.server.cluster.tunnel.ConnectionGuard;
import dev.skep.server.cluster.tunnel.NodeTunnels;
import dev.skep.server.cluster.tunnel.TcpKeepAlive;
import dev.skep.store.atomix.transport.RejectionLogger;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The server that a manager exposes to other nodes on a single TLS 1.3 port. It provides enrollment
 * to nodes with a join token, sessions and certificate renewal to members, and the API to managers
 * and to users with an access token. It also receives sign-ins, and the webhooks of Git servers.
 */
final class ClusterServer implements AutoCloseable {

  /**
   * Idle timeout for connections. It is longer than the heartbeat period, so active sessions never
   * reach it.
   */
  private static final int IDLE_TIMEOUT_SECONDS = 120;

  /** Long enough for an overloaded host. */
  private static final long LISTEN_TIMEOUT_SECONDS = 120;

  /** Maximum size of the request line, and of the headers. Docker builds put arguments in both. */
  private static final int MAX_HEADER_BYTES = 64 * 1024;

  /** Maximum size of the pieces of a request body. The default would split each TLS record. */
  private static final int MAX_CHUNK_BYTES = 64 * 1024;

  /** The paths for which a user's credential counts for nothing. */
  private static final Set<String> NODE_PATHS =
      Set.of(
          EnrollmentProtocol.ENROLL_PATH,
          EnrollmentProtocol.RENEW_PATH,
          EnrollmentProtocol.LEAVE_CHECK_PATH,
          SessionSocket.PATH,
          NodeTunnels.PATH,
          DataRendezvous.PATH);

  private static final Logger LOG = LoggerFactory.getLogger(ClusterServer.class);

  private final ClusterTls tls;
  private final Store store;
  private final BooleanSupplier ready;
  private final Dispatcher dispatcher;
  private final EnrollmentService enrollment;
  private final LeaveCheck leaveCheck;
  private final NodeTunnels tunnels;
  private final DataRendezvous rendezvous;
  private final PushWebhook webhook;
  private final Handler<HttpServerRequest> api;
  private final RejectionLogger rejections;
  private final AuditLog auditLog;
  private final AnonymousConnections anonymousConnections;
  private final TokenBucket enrollmentLimiter =
      new TokenBucket(
          Duration.ofSeconds(1).dividedBy(ENROLLMENTS_PER_SECOND),
          ENROLLMENT_BURST,
          System.nanoTime());
  private final TokenBucket admissionLimiter =
      new TokenBucket(
          Duration.ofSeconds(1).dividedBy(ADMISSIONS_PER_SECOND),
          ENROLLMENT_BURST,
          System.nanoTime());
  private final HttpServer server;

  /** Burst size for enrollments, large enough for a rack of new hosts to join at the same time. */
  private static final int ENROLLMENT_BURST = 50;

  /**
   * Rate limit for enrollment attempts, which slows down token guessing and misconfigured clients.
   * A successful enrollment is refunded when it completes.
   */
  private static final int ENROLLMENTS_PER_SECOND = 10;

  /**
   * Maximum rate at which successful enrollments are exempted from the enrollment rate limit. It
   * prevents a client with a valid token from keeping the leader busy signing certificates.
   */
  private static final int ADMISSIONS_PER_SECOND = 40;

  /**
   * Creates the server.
   *
   * @param ready returns whether the cluster state is loaded; all requests are rejected until then
   * @param api the handler for API requests, which must verify the credentials of {@linkplain
   *     UserRequests users}
   * @param rejections logs rejected requests
   */
  ClusterServer(
      Vertx vertx,
      ClusterTls tls,
      Store store,
      BooleanSupplier ready,
      Dispatcher dispatcher,
      EnrollmentService enrollment,
      LeaveCheck leaveCheck,
      NodeTunnels tunnels,
      DataRendezvous rendezvous,
      PushWebhook webhook,
      Handler<HttpServerRequest> api,
      RejectionLogger rejections,
      AuditLog auditLog) {
    this.tls = tls;
    this.store = store;
    this.ready = ready;
    this.dispatcher = dispatcher;
    this.enrollment = enrollment;
    this.leaveCheck = leaveCheck;
    this.tunnels = tunnels;
    this.rendezvous = rendezvous;
    this.webhook = webhook;
    this.api = api;
    this.rejections = rejections;
    this.auditLog = auditLog;
    this.anonymousConnections =
        new AnonymousConnections(
            vertx,
            AnonymousConnections.REQUEST_TIMEOUT,
            AnonymousConnections.MAX_CONNECTIONS,
            rejections);
    HttpServerOptions options =
        new HttpServerOptions()
            .setMaxInitialLineLength(MAX_HEADER_BYTES)
            .setMaxHeaderSize(MAX_HEADER_BYTES)
            .setMaxChunkSize(MAX_CHUNK_BYTES)
            .setIdleTimeout(IDLE_TIMEOUT_SECONDS)
            .setIdleTimeoutUnit(TimeUnit.SECONDS);
    this.server =
        vertx
            .createHttpServer(tls.configureServer(SessionSocket.applyLimits(options)))
            .connectionHandler(this::onConnected)
            .requestHandler(this::route);
  }

  /**
   * Starts listening, and blocks until the port is bound.
   *
   * @throws IOException if the address cannot be bound; the message is written for operators
   */
  int listen(HostPort address) throws IOException {
    SessionCodec.prepare();
    tls.prepare();
    try {
      return server
          .listen(address.port(), address.host())
          .toCompletionStage()
          .toCompletableFuture()
          .get(LISTEN_TIMEOUT_SECONDS, TimeUnit.SECONDS)
          .actualPort();
    } catch (ExecutionException e) {
      throw new ListenException(address, Futures.unwrap(e));
    } catch (TimeoutException | InterruptedException e) {
      throw new IOException("listen tcp " + address + ": timed out", e);
    }
  }

  private void onConnected(HttpConnection connection) {
    // Streams such as exec have no idle timeout, and must end when their client disappears.
    TcpKeepAlive.enable(ConnectionGuard.channelOf(connection));
    anonymousConnections.onConnected(connection);
  }

  private void route(HttpServerRequest request) {
    if (!ConnectionGuard.admits(request)) {
      return;
    }
    if (String.valueOf(request.path()).startsWith(PushWebhook.PATH)) {
      webhook.receive(request).thenAccept(response -> respondToWebhook(request, response));
      return;
    }
    if (SignIn.isPath(request.path())) {
      request.end().onSuccess(_ -> anonymousConnections.onRequestReceived(request.connection()));
      api.handle(request);
      return;
    }
    if (UserRequests.hasCredential(request) && !NODE_PATHS.contains(request.path())) {
      api.handle(request);
      return;
    }
    if (!NODE_PATHS.contains(request.path())
        && ClusterTls.peerChain(request.connection().sslSession()).isEmpty()) {
      requireAuthentication(request);
      return;
    }
    if (!ready.getAsBoolean()) {
      // Agents try another manager and retry this one later.
      String message = String.valueOf(LifecycleException.loading().getMessage());
      reject(request, SERVICE_UNAVAILABLE, Reason.TIMEOUT, message);
      return;
    }
    @Nullable SSLSession session = request.connection().sslSession();
    Optional<NodeIdentity> claimed =
        EnrollmentProtocol.RENEW_PATH.equals(request.path())
            ? tls.renewingPeer(session)
            : ClusterTls.peerIdentity(session);
    if (claimed.isPresent() && rootsOf(request).isEmpty()) {
      reject(request, FORBIDDEN, Reason.NOT_MEMBER, "the root CA of the certificate was replaced");
      return;
    }
    Optional<NodeIdentity> peer = claimed.filter(this::isMember);
    if (EnrollmentProtocol.ENROLL_PATH.equals(request.path())) {
      enroll(request);
    } else {
      peer.ifPresentOrElse(node -> serveMember(node, request), () -> forbid(request));
    }
  }

  private void respondToWebhook(HttpServerRequest request, PushWebhook.Response response) {
    if (response.status() == UNAUTHORIZED.code()) {
      recordRejection(request, UNAUTHORIZED, response.message(), true);
    }
    ConnectionGuard.reject(
        request, response.status(), ApiCodec.encode(Map.of("message", response.message())));
  }

  private Optional<Node.Tls> rootsOf(HttpServerRequest request) {
    return tls.rootsOf(ClusterTls.peerChain(request.connection().sslSession()));
  }

  private void serveMember(NodeIdentity peer, HttpServerRequest request) {
    switch (request.path()) {
      case SessionSocket.PATH -> openSession(peer, request);
      case NodeTunnels.PATH -> tunnels.onConnection(peer, request);
      case DataRendezvous.PATH -> rendezvous.onConnection(peer.node(), request);
      case EnrollmentProtocol.RENEW_PATH -> renew(peer, request);
      case EnrollmentProtocol.LEAVE_CHECK_PATH ->
          readAndRespond(
              request,
              _ -> {
                leaveCheck.require(peer.node());
                return Response.empty();
              });
      case null, default -> serveApi(peer, request);
    }
  }

  private void renew(NodeIdentity peer, HttpServerRequest request) {
    X509Certificate presented = ClusterTls.peerChain(request.connection().sslSession()).getFirst();
    readAndRespond(request, renewal -> enrollment.renew(peer, presented, renewal));
  }

  private void serveApi(NodeIdentity peer, HttpServerRequest request) {
    if (peer.isManager() && isManager(peer)) {
      api.handle(request);
    } else {
      reject(
          request,
          FORBIDDEN,
          Reason.NOT_MEMBER,
          "this node is not a manager of the cluster; run the command on a manager");
    }
  }

  /**
   * Returns whether the certificate belongs to this cluster. Current membership is checked later:
   * by the leader for sessions and renewals, and against the cluster state for API requests.
   */
  private boolean isMember(NodeIdentity peer) {
    return store.state().cluster().filter(c -> c.id().equals(peer.cluster())).isPresent();
  }

  private boolean isManager(NodeIdentity peer) {
    return store
        .state()
        .node(peer.node())
        .filter(node -> NodeIdentity.roleFor(node) == Node.Role.MANAGER)
        .isPresent();
  }

  private void openSession(NodeIdentity peer, HttpServerRequest request) {
    Optional<Node.Tls> roots = rootsOf(request);
    if (roots.isEmpty()) {
      forbid(request);
      return;
    }
    request
        .toWebSocket()
        .onSuccess(socket -> SessionSocket.serve(peer, roots, socket, dispatcher))
        .onFailure(failure ->
            LOG.atDebug()
                .addKeyValue("node", peer.node())
                .log("failed to open a session: {}", failure));
  }

  private void enroll(HttpServerRequest request) {
    if (enrollmentLimiter.tryConsume(System.nanoTime())) {
      String address = request.connection().remoteAddress().hostAddress();
      readAndRespond(request, enrolling -> admit(enrolling, address));
    } else {
      reject(
          request,
          TOO_MANY_REQUESTS,
          Reason.TIMEOUT,
          "too many nodes are joining at the same time; try again");
    }
  }

  private Response admit(Request request, String address) {
    Response response = enrollment.enroll(request);
    if (!response.certificate().isEmpty()) {
      auditLog.append(
          AuditRecord.of("join token", address, "POST " + EnrollmentProtocol.ENROLL_PATH)
              .withDetails(
                  "node %s (%s) joined"
                      .formatted(response.node(), request.description().hostname())));
    }
    if (!response.certificate().isEmpty() && admissionLimiter.tryConsume(System.nanoTime())) {
      enrollmentLimiter.refund();
    }
    return response;
  }

  private void readAndRespond(HttpServerRequest request, Function<Request, Response> handler) {
    Buffer received = Buffer.buffer();
    request.handler(chunk -> {
      if (received.length() + chunk.length() > EnrollmentProtocol.MAX_REQUEST_BYTES) {
        request.connection().close();
      } else {
        received.appendBuffer(chunk);
      }
    });
    request.endHandler(end -> {
      anonymousConnections.onRequestReceived(request.connection());
      Thread.ofVirtual()
          .start(() ->
              respond(request, received.toString(), handler)
                  .onComplete(sent -> request.connection().close()));
    });
  }

  private Future<Void> respond(
      HttpServerRequest request, String body, Function<Request, Response> handler) {
    try {
      Response response = handler.apply(ApiCodec.decodeUntrusted(body, Request.class));
      return request.response().end(ApiCodec.encode(response));
    } catch (LifecycleException e) {
      HttpResponseStatus status = e.reason() == Reason.TIMEOUT ? SERVICE_UNAVAILABLE : BAD_REQUEST;
      return reject(request, status, e.reason(), String.valueOf(e.getMessage()), e.dockerMessage());
    } catch (RejectedException e) {
      return reject(request, BAD_REQUEST, Reason.TOKEN_REJECTED, String.valueOf(e.getMessage()));
    } catch (StoreException e) {
      return reject(request, SERVICE_UNAVAILABLE, Reason.TIMEOUT, String.valueOf(e.getMessage()));
    } catch (IllegalArgumentException e) {
      return reject(
          request, BAD_REQUEST, Reason.TOKEN_REJECTED, "invalid request: " + e.getMessage());
    } catch (RuntimeException e) {
      LOG.error("enrollment failed", e);
      return reject(
          request,
          INTERNAL_SERVER_ERROR,
          Reason.TIMEOUT,
          "internal error on the manager; see its daemon log for details");
    }
  }

  private void forbid(HttpServerRequest request) {
    reject(
        request,
        FORBIDDEN,
        Reason.NOT_MEMBER,
        "a client certificate from a current cluster member is required");
  }

  /** Rejects a client without credentials, in the format that the clients of both APIs read. */
  private void requireAuthentication(HttpServerRequest request) {
    String message = "authentication is required; create an access token with 'skep token create'";
    recordRejection(request, UNAUTHORIZED, message, true);
    request.response().putHeader("WWW-Authenticate", "Bearer realm=\"skep\"");
    String body = ApiCodec.encode(ErrorResponse.of(ErrorResponse.UNAUTHENTICATED, message));
    ConnectionGuard.reject(request, UNAUTHORIZED.code(), body);
  }

  private Future<Void> reject(
      HttpServerRequest request, HttpResponseStatus status, Reason reason, String message) {
    return reject(request, status, reason, message, message);
  }

  private Future<Void> reject(
      HttpServerRequest request,
      HttpResponseStatus status,
      Reason reason,
      String message,
      String dockerMessage) {
    if (status.code() < INTERNAL_SERVER_ERROR.code()) {
      recordRejection(request, status, message, reason == Reason.TOKEN_REJECTED);
    }
    var body = new EnrollmentProtocol.ErrorResponse(reason, message, dockerMessage);
    return ConnectionGuard.reject(request, status.code(), ApiCodec.encode(body));
  }

  private void recordRejection(
      HttpServerRequest request, HttpResponseStatus status, String message, boolean isDenied) {
    rejections.record(String.valueOf(request.remoteAddress()), message);
    // The message of a bad request can quote its body, which contains a join token.
    String details = status.equals(BAD_REQUEST) ? "" : message;
    AuditRecord record =
        AuditRules.rejection(
            ClusterTls.peerIdentity(request.connection().sslSession())
                .map(peer -> "node " + peer.node())
                .orElse(AuditRecord.ANONYMOUS),
            request.connection().remoteAddress().hostAddress(),
            request,
            status.code(),
            details);
    auditLog.append(isDenied ? record.withOutcome(AuditRecord.DENIED) : record);
  }

  /** Stops listening and closes all connections. Blocks until the server has stopped. */
  @Override
  public void close() {
    Await.on(server.close().toCompletionStage());
  }
}
