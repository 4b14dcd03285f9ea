package dev.skep.server.node.manager;

import dev.skep.admission.decision.RefusedException;
import dev.skep.api.codec.ApiCodec;
import dev.skep.api.model.Node;
import dev.skep.api.store.Store;
import dev.skep.api.store.StoreException;
import dev.skep.server.ca.ClusterTls;
import dev.skep.server.ca.NodeIdentity;
import dev.skep.server.node.Await;
import dev.skep.server.node.LifecycleException;
import dev.skep.server.node.LifecycleException.Reason;
import dev.skep.server.node.enrolment.Enrolment;
import dev.skep.server.node.enrolment.EnrolmentService;
import dev.skep.server.session.Dispatcher;
import dev.skep.server.session.HostPort;
import dev.skep.server.session.SessionSocket;
import dev.skep.server.tunnel.NodeTunnels;
import dev.skep.store.atomix.transport.Refusals;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a manager offers to other hosts on one port: enrolment to those with a token, sessions and
 * renewals to members, the API to managers. TLS 1.3 only; all but enrolment needs a certificate of
 * a node that is still a member.
 */
final class ClusterServer implements AutoCloseable {
  private static final int FORBIDDEN = 403;
  private static final int BAD_REQUEST = 400;
  private static final int TOO_MANY_REQUESTS = 429;
  private static final int INTERNAL_ERROR = 500;
  private static final int UNAVAILABLE = 503;

  /** Sessions send something at least once in a heartbeat, whose period is shorter. */
  private static final int IDLE_SECONDS = 120;

  private static final long LISTEN_SECONDS = 10;
  private static final Logger LOG = LoggerFactory.getLogger(ClusterServer.class);

  private final Store store;
  private final BooleanSupplier ready;
  private final Dispatcher dispatcher;
  private final EnrolmentService enrolment;
  private final NodeTunnels tunnels;
  private final Handler<HttpServerRequest> api;
  private final Refusals refusals;
  private final Strangers strangers;
  private final RateLimit enrolments = new RateLimit(ENROLMENT_BURST, ENROLMENTS_PER_SECOND);
  private final RateLimit admissions = new RateLimit(ENROLMENT_BURST, ADMISSIONS_PER_SECOND);
  private final HttpServer server;

  /** A rack of new hosts may come at once. */
  private static final int ENROLMENT_BURST = 50;

  /**
   * Bounds guessing and mistakes. Nodes that are let in count only until they have their answer.
   */
  private static final double ENROLMENTS_PER_SECOND = 10;

  /** So many more are let in: whoever has a token must not keep the leader signing, either. */
  private static final double ADMISSIONS_PER_SECOND = 40;

  /**
   * @param ready whether the store has the cluster's state; nobody is answered before
   * @param api serves other managers
   * @param refusals told of whoever asks for what it may not
   */
  ClusterServer(
      Vertx vertx,
      ClusterTls tls,
      Store store,
      BooleanSupplier ready,
      Dispatcher dispatcher,
      EnrolmentService enrolment,
      NodeTunnels tunnels,
      Handler<HttpServerRequest> api,
      Refusals refusals) {
    this.store = store;
    this.ready = ready;
    this.dispatcher = dispatcher;
    this.enrolment = enrolment;
    this.tunnels = tunnels;
    this.api = api;
    this.refusals = refusals;
    this.strangers = new Strangers(vertx, Strangers.PATIENCE, Strangers.MOST, refusals);
    HttpServerOptions options =
        new HttpServerOptions().setIdleTimeout(IDLE_SECONDS).setIdleTimeoutUnit(TimeUnit.SECONDS);
    this.server =
        vertx
            .createHttpServer(tls.server(SessionSocket.bounded(options)))
            .connectionHandler(strangers::connected)
            .requestHandler(this::route);
  }

  /**
   * Begins to listen; blocks.
   *
   * @throws IOException if the address cannot be used; the message is for operators
   */
  int listen(HostPort address) throws IOException {
    try {
      return server
          .listen(address.port(), address.host())
          .toCompletionStage()
          .toCompletableFuture()
          .get(LISTEN_SECONDS, TimeUnit.SECONDS)
          .actualPort();
    } catch (ExecutionException e) {
      throw new IOException(
          "listen tcp " + address + ": " + Await.cause(e).getMessage(), Await.cause(e));
    } catch (TimeoutException | InterruptedException e) {
      throw new IOException("listen tcp " + address + ": no answer in time", e);
    }
  }

  private void route(HttpServerRequest request) {
    if (!ready.getAsBoolean()) {
      // Agents look for another manager, and come back.
      String message = String.valueOf(LifecycleException.loading().getMessage());
      refuse(request, UNAVAILABLE, Reason.TIMEOUT, message);
      return;
    }
    Optional<NodeIdentity> peer =
        ClusterTls.peer(request.connection().sslSession()).filter(this::isMember);
    switch (request.path()) {
      case Enrolment.ENROL_PATH -> enrol(request);
      case SessionSocket.PATH ->
          peer.ifPresentOrElse(node -> openSession(node, request), () -> forbid(request));
      case NodeTunnels.PATH ->
          peer.ifPresentOrElse(node -> tunnels.arrived(node, request), () -> forbid(request));
      case Enrolment.RENEW_PATH ->
          peer.ifPresentOrElse(
              node -> answer(request, asked -> enrolment.renew(node.node(), asked)),
              () -> forbid(request));
      case null, default ->
          peer.filter(NodeIdentity::isManager)
              .filter(this::isManager)
              .ifPresentOrElse(node -> api.handle(request), () -> forbid(request));
    }
  }

  /**
   * Whether the certificate is of this cluster. That the node is still in it is looked at by those
   * who know: the leader for sessions and renewals, the state for the API.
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
    request
        .toWebSocket()
        .onSuccess(socket -> SessionSocket.serve(peer, socket, dispatcher))
        .onFailure(failure ->
            LOG.atDebug().addKeyValue("node", peer.node()).log("no session: {}", failure));
  }

  private void enrol(HttpServerRequest request) {
    if (enrolments.allows()) {
      answer(request, this::admit);
    } else {
      refuse(request, TOO_MANY_REQUESTS, Reason.TIMEOUT, "too many nodes enrol now; try again");
    }
  }

  private Enrolment.Answer admit(Enrolment.Request request) {
    Enrolment.Answer answer = enrolment.enrol(request);
    if (!answer.certificate().isEmpty() && admissions.allows()) {
      enrolments.refund();
    }
    return answer;
  }

  private interface Service {
    Enrolment.Answer answer(Enrolment.Request request);
  }

  private void answer(HttpServerRequest request, Service service) {
    Buffer received = Buffer.buffer();
    request.handler(chunk -> {
      if (received.length() + chunk.length() > Enrolment.MAX_REQUEST_BYTES) {
        request.connection().close();
      } else {
        received.appendBuffer(chunk);
      }
    });
    request.endHandler(end -> {
      strangers.heard(request.connection());
      Thread.ofVirtual()
          .start(() ->
              answerNow(request, received.toString(), service)
                  .onComplete(sent -> request.connection().close()));
    });
  }

  private Future<Void> answerNow(HttpServerRequest request, String body, Service service) {
    try {
      Enrolment.Answer answer = service.answer(ApiCodec.decode(body, Enrolment.Request.class));
      return request.response().end(ApiCodec.encode(answer));
    } catch (LifecycleException e) {
      int status = e.reason() == Reason.TIMEOUT ? UNAVAILABLE : BAD_REQUEST;
      return refuse(request, status, e.reason(), String.valueOf(e.getMessage()));
    } catch (RefusedException e) {
      return refuse(request, BAD_REQUEST, Reason.TOKEN_REFUSED, String.valueOf(e.getMessage()));
    } catch (StoreException e) {
      return refuse(request, UNAVAILABLE, Reason.TIMEOUT, String.valueOf(e.getMessage()));
    } catch (IllegalArgumentException e) {
      return refuse(
          request,
          BAD_REQUEST,
          Reason.TOKEN_REFUSED,
          "the request cannot be read: " + e.getMessage());
    } catch (RuntimeException e) {
      LOG.error("enrolment failed", e);
      return refuse(
          request, INTERNAL_ERROR, Reason.TIMEOUT, "the manager failed; its log says why");
    }
  }

  private void forbid(HttpServerRequest request) {
    refuse(
        request,
        FORBIDDEN,
        Reason.NOT_MEMBER,
        "a certificate of a present member of this cluster is necessary");
  }

  private Future<Void> refuse(
      HttpServerRequest request, int status, Reason reason, String message) {
    if (status < INTERNAL_ERROR) {
      refusals.refused(String.valueOf(request.remoteAddress()), message);
    }
    return request
        .response()
        .setStatusCode(status)
        .end(ApiCodec.encode(new Enrolment.Refusal(reason, message)));
  }

  /** Stops to listen and cuts all connections; blocks. */
  @Override
  public void close() {
    Await.on(server.close().toCompletionStage());
  }
}
