package dev.skep.server.daemon;

import dev.skep.api.model.Node;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.wire.agent.SessionMessage.TunnelCommand;
import dev.skep.api.wire.agent.SessionMessage.TunnelRejected;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.dispatcher.client.KnownManagers;
import dev.skep.server.cluster.dispatcher.client.SessionClient;
import dev.skep.server.cluster.dispatcher.client.TunnelRequestListener;
import dev.skep.server.cluster.dispatcher.client.WebSocketConnector;
import dev.skep.server.cluster.membership.enrollment.EnrollmentClient;
import dev.skep.server.cluster.membership.enrollment.EnrollmentProtocol;
import dev.skep.server.cluster.pki.ClusterTls;
import dev.skep.server.cluster.pki.Credentials;
import dev.skep.server.cluster.pki.EcKeys;
import dev.skep.server.cluster.pki.Pem;
import dev.skep.server.cluster.pki.SigningRequest;
import dev.skep.server.cluster.pki.SwarmJoinToken;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.security.KeyPair;
import java.security.cert.CertificateException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * Simulates many nodes in one process. Each node joins with the token like a real node, has its own
 * identity, and maintains its own mutual TLS session with the leader.
 */
final class SimulatedFleet implements AutoCloseable {
  /**
   * Maximum number of nodes that join concurrently. TLS handshakes are CPU-bound, so additional
   * joins would only queue up.
   */
  private static final int MAX_CONCURRENT_JOINS = 8;

  /** Number of nodes that have the same value of the engine label {@code pool}. */
  static final int POOL_SIZE = 20;

  private static final long RETRY_DELAY_MILLIS = 200;
  private static final long NANO_CPUS = 64_000_000_000L;
  private static final long MEMORY = 256L << 30;

  private final Vertx vertx = Vertx.vertx();
  private final AtomicLong running = new AtomicLong();
  private final AtomicLong taskChanges = new AtomicLong();
  private final SimulatedFleetNode.SharedLines networkLines = new SimulatedFleetNode.SharedLines();
  private final List<SimulatedFleetNode> nodes = new CopyOnWriteArrayList<>();
  private final List<SessionClient> sessions = new ArrayList<>();

  /** Joins the given number of nodes to the cluster and starts their sessions. */
  void join(HostPort manager, SwarmJoinToken token, int count)
      throws InterruptedException, ExecutionException {
    try (ExecutorService joining = Executors.newFixedThreadPool(MAX_CONCURRENT_JOINS)) {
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
    return Node.Description.unknown("node-" + number)
        .withFeatureLevel(FeatureLevel.supported())
        .withOs("linux")
        .withArchitecture("x86_64")
        .withNanoCpus(NANO_CPUS)
        .withMemoryBytes(MEMORY)
        .withPlugins(List.of("Log/json-file", "Network/bridge", "Network/overlay", "Volume/local"))
        .withEngineLabels(Map.of("pool", String.valueOf(number / POOL_SIZE)))
        .withRuntime("simulated");
  }

  private SessionClient join(HostPort manager, SwarmJoinToken token, Node.Description description)
      throws InterruptedException, CertificateException {
    KeyPair pair = EcKeys.generate();
    EnrollmentProtocol.Response response = enroll(manager, token, description, pair);
    Credentials credentials =
        Credentials.of(
            pair.getPrivate(),
            Pem.certificate(response.certificate()),
            Pem.certificate(response.root()));
    Random random = new Random(response.node().low());
    SimulatedFleetNode node =
        new SimulatedFleetNode(description, running, taskChanges, networkLines);
    nodes.add(node);
    SessionClient session =
        new SessionClient(
            response.node(),
            node,
            new KnownManagers(response.managers(), changed -> {}, random),
            new WebSocketConnector(vertx, new ClusterTls(() -> credentials)),
            new FailingMembershipListener(),
            new FailingTunnelListener(),
            InstantSource.system(),
            random);
    session.start();
    return session;
  }

  private EnrollmentProtocol.Response enroll(
      HostPort manager, SwarmJoinToken token, Node.Description description, KeyPair pair)
      throws InterruptedException {
    EnrollmentProtocol.Request request =
        new EnrollmentProtocol.Request(
            token.text(),
            SigningRequest.pem(pair),
            "127.0.0.1",
            new Node.Manager("127.0.0.1:1", "127.0.0.1:2"),
            Node.Availability.ACTIVE,
            description,
            false);
    EnrollmentClient client = new EnrollmentClient(vertx);
    while (true) {
      try {
        return client.enroll(
            manager,
            token,
            request,
            leader -> {
              throw new IllegalStateException("unexpected reachability probe for a worker");
            });
      } catch (IOException e) {
        // The manager is busy or is limiting joins. Retrying is safe because the same request
        // yields the same node.
        Thread.sleep(RETRY_DELAY_MILLIS);
      }
    }
  }

  /** Returns the number of tasks that the managers have acknowledged as running. */
  long running() {
    return running.get();
  }

  /** Returns how often a node has started or stopped a task. */
  long taskChanges() {
    return taskChanges.get();
  }

  /** Returns a condition that holds once every node has received its network state again. */
  BooleanSupplier expectNetworks() {
    nodes.forEach(SimulatedFleetNode::forgetNetworks);
    return () -> nodes.stream().allMatch(SimulatedFleetNode::hasNetworks);
  }

  @Override
  public void close() {
    sessions.parallelStream().forEach(SessionClient::close);
    vertx.close().await();
  }

  private static final class FailingMembershipListener implements SessionClient.MembershipListener {
    @Override
    public void onRootReplaced() {
      throw new IllegalStateException("the root CA was replaced");
    }

    @Override
    public void renewCertificate() throws IOException {
      throw new IOException("unexpected certificate renewal during a benchmark run");
    }

    @Override
    public void onCertificateOutsideValidity(String reason) {
      throw new IllegalStateException(reason);
    }

    @Override
    public void onRemoved() {
      throw new IllegalStateException("a node was removed");
    }

    @Override
    public void onDuplicateIdentity() {
      throw new IllegalStateException("a node was reported as a duplicate");
    }

    @Override
    public void onSessionEstablished() {
      // There is no error state to clear.
    }
  }

  private static final class FailingTunnelListener implements TunnelRequestListener {
    @Override
    public void connectBack(TunnelCommand command) {
      throw new IllegalStateException("unexpected tunnel request");
    }

    @Override
    public void onRejected(TunnelRejected rejection) {
      throw new IllegalStateException("unexpected tunnel rejection");
    }
  }
}
