package dev.skep.server.daemon;

import dev.skep.agent.runtime.SimulatedRuntime;
import dev.skep.api.model.Node;
import dev.skep.api.session.SessionMessage.TunnelOrder;
import dev.skep.api.session.SessionMessage.TunnelRefused;
import dev.skep.server.ca.ClusterTls;
import dev.skep.server.ca.Credentials;
import dev.skep.server.ca.EcKeys;
import dev.skep.server.ca.Pem;
import dev.skep.server.ca.SigningRequest;
import dev.skep.server.ca.SwarmJoinToken;
import dev.skep.server.node.enrolment.Enrolment;
import dev.skep.server.node.enrolment.EnrolmentClient;
import dev.skep.server.session.HostPort;
import dev.skep.server.session.client.KnownManagers;
import dev.skep.server.session.client.SessionClient;
import dev.skep.server.session.client.TunnelOrders;
import dev.skep.server.session.client.WebSocketConnector;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.security.KeyPair;
import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Many nodes in this process. Each joins with the token like any other, so it has an identity of
 * its own, and keeps a session of its own with the leader over mutual TLS.
 */
final class Fleet implements AutoCloseable {
  /** Their handshakes keep the processors busy; more at once only wait. */
  private static final int JOIN_AT_ONCE = 8;

  private static final long PAUSE_MILLIS = 200;
  private static final long NANO_CPUS = 64_000_000_000L;
  private static final long MEMORY = 256L << 30;

  private final Vertx vertx = Vertx.vertx();
  private final AtomicLong running = new AtomicLong();
  private final List<SessionClient> sessions = new ArrayList<>();

  /** Lets nodes join and connects them. */
  void join(HostPort manager, SwarmJoinToken token, int count)
      throws InterruptedException, ExecutionException {
    try (ExecutorService joining = Executors.newFixedThreadPool(JOIN_AT_ONCE)) {
      List<Future<SessionClient>> joined = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        int number = i;
        joined.add(joining.submit(() -> join(manager, token, description(number))));
      }
      for (Future<SessionClient> session : joined) {
        sessions.add(session.get());
      }
    }
  }

  private static Node.Description description(int number) {
    return SimulatedRuntime.host("node-" + number, NANO_CPUS, MEMORY, "");
  }

  private SessionClient join(HostPort manager, SwarmJoinToken token, Node.Description description)
      throws InterruptedException, CertificateException {
    KeyPair pair = EcKeys.generate();
    Enrolment.Answer answer = enrol(manager, token, description, pair);
    Credentials credentials =
        Credentials.of(
            pair.getPrivate(),
            Pem.certificate(answer.certificate()),
            Pem.certificate(answer.root()));
    Random random = new Random(answer.node().low());
    FleetNode node = new FleetNode(description, running);
    SessionClient session =
        new SessionClient(
            answer.node(),
            node,
            new KnownManagers(answer.managers(), changed -> {}, random),
            new WebSocketConnector(vertx, new ClusterTls(() -> credentials)),
            new Member(),
            new NoTunnels(),
            random);
    session.start();
    return session;
  }

  private Enrolment.Answer enrol(
      HostPort manager, SwarmJoinToken token, Node.Description description, KeyPair pair)
      throws InterruptedException {
    Enrolment.Request request =
        new Enrolment.Request(
            token.text(),
            SigningRequest.pem(pair),
            "127.0.0.1",
            new Node.Manager("127.0.0.1:1", "127.0.0.1:2"),
            Node.Availability.ACTIVE,
            description,
            false);
    EnrolmentClient client = new EnrolmentClient(vertx);
    while (true) {
      try {
        return client.enrol(
            manager,
            token,
            request,
            leader -> {
              throw new IllegalStateException("workers are not called back");
            });
      } catch (IOException e) {
        // Too many at once, or the manager is busy: the same request gives the same node.
        Thread.sleep(PAUSE_MILLIS);
      }
    }
  }

  /** How many tasks the managers know to run: they have acknowledged it. */
  long running() {
    return running.get();
  }

  @Override
  public void close() {
    sessions.parallelStream().forEach(SessionClient::close);
    vertx.close().await();
  }

  private static final class Member implements SessionClient.Membership {
    @Override
    public void renew() throws IOException {
      throw new IOException("no run takes as long as a certificate");
    }

    @Override
    public void removed() {
      throw new IllegalStateException("a node was removed");
    }

    @Override
    public void copied() {
      throw new IllegalStateException("a node counts as a copy");
    }

    @Override
    public void served() {
      // Nothing was wrong.
    }
  }

  private static final class NoTunnels implements TunnelOrders {
    @Override
    public void connectBack(TunnelOrder order) {
      throw new IllegalStateException("nobody asks for one");
    }

    @Override
    public void refused(TunnelRefused refusal) {
      throw new IllegalStateException("nobody asks for one");
    }
  }
}
