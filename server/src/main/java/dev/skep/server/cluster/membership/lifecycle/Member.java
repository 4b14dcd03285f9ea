package dev.skep.server.cluster.membership.lifecycle;

import dev.skep.agent.data.DataConnector;
import dev.skep.agent.history.MetricHistory;
import dev.skep.agent.runtime.ImageStore.DiskUsage;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import dev.skep.api.wire.agent.SessionMessage.TunnelCommand;
import dev.skep.api.wire.agent.SessionMessage.TunnelRejected;
import dev.skep.api.wire.agent.SessionMessage.TunnelRequest;
import dev.skep.api.wire.rest.NodeStatusView;
import dev.skep.server.cluster.data.DataEndpoint;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.dispatcher.SessionCloseCode;
import dev.skep.server.cluster.dispatcher.client.KnownManagers;
import dev.skep.server.cluster.dispatcher.client.SessionClient;
import dev.skep.server.cluster.dispatcher.client.TunnelRequestListener;
import dev.skep.server.cluster.dispatcher.client.WebSocketConnector;
import dev.skep.server.cluster.membership.Await;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.membership.MemberFiles;
import dev.skep.server.cluster.membership.MemberRecord;
import dev.skep.server.cluster.membership.MemberRecordFile;
import dev.skep.server.cluster.membership.NodeAgent;
import dev.skep.server.cluster.membership.NodeEnvironment;
import dev.skep.server.cluster.membership.enrollment.EnrollmentProtocol;
import dev.skep.server.cluster.membership.enrollment.ManagerAddressCheck;
import dev.skep.server.cluster.membership.manager.ManagerRole;
import dev.skep.server.cluster.membership.manager.RunningManager;
import dev.skep.server.cluster.pki.ClusterTls;
import dev.skep.server.cluster.pki.Credentials;
import dev.skep.server.cluster.pki.EcKeys;
import dev.skep.server.cluster.pki.Pem;
import dev.skep.server.cluster.tunnel.NodeTunnels;
import dev.skep.server.cluster.tunnel.ReverseTunnelConnector;
import dev.skep.server.metrics.CertificateMetrics;
import dev.skep.server.metrics.DataMetrics;
import io.vertx.core.internal.VertxInternal;
import java.io.IOException;
import java.security.KeyPair;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The components that run while this host is part of a cluster: its credentials, its agent and
 * session, and the manager components while the node has the manager role.
 */
public final class Member implements AutoCloseable {
  private static final Duration MAINTENANCE_INTERVAL = Duration.ofSeconds(30);
  private static final Duration RENEWAL_RETRY_DELAY = Duration.ofSeconds(1);

  /**
   * Interval between attempts to renew an expired certificate. It is short because after a
   * recovery, a node must reconnect before the new leader marks it down.
   */
  private static final Duration EXPIRED_RENEWAL_INTERVAL = Duration.ofSeconds(2);

  /** Timeout for a background certificate renewal. It is long enough to try every manager. */
  private static final Duration RENEWAL_TIMEOUT = Duration.ofMinutes(5);

  /**
   * Timeout for a role refresh. It is short because a user is waiting and each unreachable manager
   * takes several seconds.
   */
  private static final Duration ROLE_REFRESH_TIMEOUT = Duration.ofSeconds(5);

  /** The only manager must replace its session before it misses three heartbeats of a second. */
  private static final Duration ADDRESS_CHECK_INTERVAL = Duration.ofMillis(500);

  /**
   * The number of failed checks that stop a manager. A DHCP client can briefly remove an address.
   */
  private static final int ADDRESS_FAILURE_THRESHOLD = 3;

  private static final Logger LOG = LoggerFactory.getLogger(Member.class);

  private final NodeEnvironment environment;
  private final MemberFiles files;
  private final MemberRecordFile record;
  private volatile Credentials credentials;
  private final ClusterTls tls;
  private final KnownManagers managers;
  private final WebSocketConnector connector;
  private final NodeAgent agent;
  private final SessionClient session;
  private final ReverseTunnelConnector reverseTunnels;
  private final NodeTunnels tunnels;
  private final DataMetrics dataMetrics;
  private final DataEndpoint dataEndpoint;
  private final CompletableFuture<Void> sessionEstablished = new CompletableFuture<>();
  private final ManagerRole role;
  private final RenewalClient renewalClient;
  private final ReentrantLock renewalLock = new ReentrantLock();
  private final CertificateMetrics metrics;
  private final double renewalFraction;
  private final ScheduledExecutorService maintenanceExecutor =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofVirtual().name("skep-member-maintenance").factory());
  private volatile String error = "";
  private volatile String name = "";
  private volatile String expiredRenewalRejection = "";
  private volatile boolean closed;
  private volatile Optional<String> cloneError;
  private volatile boolean started;
  private volatile boolean addressLost;
  private int failedAddressChecks;

  /**
   * Loads the membership from its files.
   *
   * @throws IOException if a file is corrupt; the message names the file
   */
  Member(NodeEnvironment environment, MemberFiles files) throws IOException {
    this.environment = environment;
    this.files = files;
    this.record = new MemberRecordFile(files);
    this.credentials = files.credentials();
    if (!identity().isManager()) {
      // A crash during a promotion or demotion can leave the cluster key and the store behind.
      files.deleteManagerFiles();
    }
    this.tls =
        new ClusterTls(() -> credentials, (node, peer) -> record.get().allowsAsManager(node, peer));
    this.renewalFraction = environment.random().nextDouble();
    this.managers =
        new KnownManagers(record.get().managers(), this::onManagersChanged, environment.random());
    this.renewalClient = new RenewalClient(environment, record, managers, tls, this::route);
    this.tunnels = new NodeTunnels(this::sendToLeader, environment.random());
    this.dataMetrics = new DataMetrics(environment.metrics());
    this.dataEndpoint =
        new DataEndpoint(tls, () -> manager().map(RunningManager::rendezvous), dataMetrics);
    this.reverseTunnels =
        new ReverseTunnelConnector(
            ((VertxInternal) environment.vertx()).nettyEventLoopGroup(),
            tls,
            environment.tunnelTarget(),
            dataEndpoint);
    this.role =
        new ManagerRole(
            environment, files, record, tls, tunnels, dataMetrics, this::onRemovedFromRaft);
    this.connector = new WebSocketConnector(environment.vertx(), tls);
    this.cloneError = detectClone();
    if (cloneError.isPresent()) {
      // Delete the assignments so that the agent does not start duplicates of the original host's
      // tasks.
      files.deleteAssignments();
    }
    this.agent =
        environment
            .agents()
            .start(
                identity().node(),
                files.assignments(),
                record.get().dataPath(),
                this::reportsAvailable);
    this.session =
        new SessionClient(
            identity().node(),
            agent,
            managers,
            (address, timeout) -> connector.open(route(address), timeout),
            new MembershipHandler(),
            new TunnelRequestHandler(),
            environment.clock(),
            environment.random());
    this.metrics =
        new CertificateMetrics(
            environment.metrics(), () -> credentials.certificate(), () -> credentials.root());
  }

  /**
   * Starts the member. Components that fail to start are retried periodically, and the failure is
   * reported by {@link #error}.
   */
  void start() {
    checkAddress();
    tryStart();
    maintenanceExecutor.scheduleWithFixedDelay(
        this::checkAddress,
        ADDRESS_CHECK_INTERVAL.toMillis(),
        ADDRESS_CHECK_INTERVAL.toMillis(),
        TimeUnit.MILLISECONDS);
    maintenanceExecutor.scheduleWithFixedDelay(
        this::runMaintenance,
        MAINTENANCE_INTERVAL.toMillis(),
        MAINTENANCE_INTERVAL.toMillis(),
        TimeUnit.MILLISECONDS);
    maintenanceExecutor.scheduleWithFixedDelay(
        this::renewIfExpired, 0, EXPIRED_RENEWAL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
  }

  /**
   * Starts the manager role if this node has it. A leader with an expired certificate could accept
   * no session and would mark all nodes down, so it waits for a renewal or a recovery.
   */
  private void startManager() {
    if (identity().isManager() && !needsRecovery()) {
      role.start(identity());
    }
  }

  /** Returns whether this node's certificate has expired and no recovery is in progress. */
  boolean needsRecovery() {
    return isExpired() && remainingRecovery().isEmpty();
  }

  /** Returns how much longer this node accepts expired certificates, if it does. */
  Optional<Duration> remainingRecovery() {
    return tls.remainingAcceptance();
  }

  private boolean isExpired() {
    return credentials.isExpired(environment.clock().instant());
  }

  /** Accepts expired certificates for a limited time, so that nodes can renew them. Blocks. */
  void acceptExpiredCertificates(Duration duration) {
    LOG.warn("accepting expired node certificates for {} minutes", duration.toMinutes());
    tls.acceptExpiredFor(duration);
    if (started) {
      startManager();
    }
  }

  private void renewIfExpired() {
    try {
      if (started && isExpired()) {
        renew();
      }
    } catch (IOException e) {
      if (e.getCause() instanceof LifecycleException rejection
          && rejection.reason() == LifecycleException.Reason.NOT_MEMBER) {
        expiredRenewalRejection = String.valueOf(rejection.getMessage());
      }
      LOG.debug("failed to renew the expired certificate; will retry: {}", e.getMessage());
    } catch (RuntimeException e) {
      LOG.error("failed to renew the expired certificate", e);
    }
  }

  /**
   * Starts the agent session and the manager role. Nothing is started on a cloned host, because it
   * would take over the original node's tasks and Raft votes.
   */
  private boolean tryStart() {
    if (started) {
      return true;
    }
    if (cloneError.isPresent()) {
      LOG.error("{}", cloneError.get());
      error = cloneError.get();
      return false;
    }
    started = true;
    error = "";
    // Start the session first, so that local tasks are not considered lost while the store is
    // opening.
    session.start();
    startManager();
    return true;
  }

  /** Reacts when a manager's host loses its advertised address, or gets it back. */
  private void checkAddress() {
    String problem = identity().isManager() ? addressProblem() : "";
    if (addressLost == !problem.isEmpty()) {
      failedAddressChecks = 0;
      return;
    }
    boolean stopsManager =
        manager().isPresent()
            && ManagerAddressCheck.detectAddressChange(record.get(), node()).isPresent();
    if (stopsManager && ++failedAddressChecks < ADDRESS_FAILURE_THRESHOLD) {
      return;
    }
    addressLost = !problem.isEmpty();
    if (addressLost) {
      LOG.warn("{}", problem);
      role.stopIfAddressChanged(node());
    } else if (started) {
      startManager();
    }
    // The cluster takes the node's address from its session.
    session.reconnect();
  }

  private String addressProblem() {
    return addressProblem(record.get());
  }

  /** A worker that has no configured address needs none, because its session provides it. */
  String addressProblem(MemberRecord current) {
    return identity().isManager() || current.dataPathAddress().equals(current.advertiseHost())
        ? ManagerAddressCheck.findLostAddress(current).orElse("")
        : "";
  }

  /**
   * Returns where to connect for a manager's address, which can be outdated for this node's own.
   */
  private String route(String address) {
    if (!managers.all().contains(new ManagerAddress(node(), address))) {
      return address;
    }
    if (!addressLost) {
      return record.get().apiAddress();
    }
    HostPort listen = HostPort.parse(record.get().listenAddress(), 0);
    boolean wildcard = listen.host().matches("[0.:]+");
    return new HostPort(wildcard ? "127.0.0.1" : listen.host(), listen.port()).toString();
  }

  /**
   * Sends this node's addresses to the leader, and renews the certificate of a manager. This method
   * blocks.
   *
   * @throws IOException if the leader rejects the addresses, or none responds within the timeout
   */
  void announceAddresses(Duration timeout) throws IOException {
    if (identity().isManager() && manager().isEmpty()) {
      throw new IOException(error());
    }
    try {
      Await.on(sessionEstablished, timeout);
    } catch (LifecycleException e) {
      throw new IOException(
          identity().isManager()
              ? "no leader responded; if half of the managers or more have new addresses, run 'skep swarm init --force-new-cluster --advertise-addr ADDRESS' on one of them"
              : "no leader responded; if the managers have new addresses too, also specify one of them",
          e);
    }
    if (identity().isManager()
        && !renew(timeout)
            .managers()
            .contains(new ManagerAddress(node(), record.get().apiAddress()))) {
      throw new IOException("the leader did not store it; upgrade all managers first");
    }
  }

  private Optional<String> detectClone() {
    return identity().isManager()
        ? ManagerAddressCheck.detectClone(record.get(), identity().node())
        : Optional.empty();
  }

  private void reportsAvailable() {
    @Nullable SessionClient client = session;
    // The agent may have status updates before the session client has been created.
    if (client != null) {
      client.reportsAvailable();
    }
  }

  private void onManagersChanged(List<ManagerAddress> addresses) {
    record.update(current -> current.withManagers(addresses));
    reverseTunnels.retainManagers(addresses);
  }

  private boolean sendToLeader(TunnelRequest tunnelRequest) {
    return session.send(tunnelRequest);
  }

  /** Returns this node's disk usage and certificates. */
  NodeStatusView localStatus() {
    String host = name();
    List<NodeStatusView.Disk> disks = new ArrayList<>();
    DiskUsage.of(environment.data())
        .ifPresent(
            disk -> disks.add(new NodeStatusView.Disk(host, "state", disk.percent(), disk.free())));
    environment
        .host()
        .imageDisk()
        .ifPresent(disk ->
            disks.add(new NodeStatusView.Disk(host, "images", disk.percent(), disk.free())));
    Credentials current = credentials;
    return new NodeStatusView(
        disks,
        List.of(
            validity(host, "node", current.certificate()), validity(host, "root", current.root())),
        agent.imageSpace().orElse(null),
        role.manager().flatMap(manager -> manager.dashboard().status()).orElse(null),
        environment.host().description().hostname(),
        addressProblem(),
        agent.history().map(MetricHistory::warnings).orElse(List.of()));
  }

  private static NodeStatusView.Certificate validity(
      String host, String name, X509Certificate certificate) {
    return new NodeStatusView.Certificate(
        host, name, certificate.getNotBefore().toInstant(), certificate.getNotAfter().toInstant());
  }

  /** Returns this manager's tunnels to other nodes. */
  NodeTunnels tunnels() {
    return tunnels;
  }

  DataConnector dataConnector() {
    return dataEndpoint;
  }

  /** Returns the node's name, or the hostname until the first session. */
  String name() {
    return name.isEmpty() ? environment.host().description().hostname() : name;
  }

  NodeIdentity identity() {
    return credentials.identity();
  }

  MemberRecord record() {
    return record.get();
  }

  List<ManagerAddress> managers() {
    return managers.all();
  }

  String caCertificate() {
    return Pem.of(credentials.root());
  }

  /**
   * Returns the running manager, or empty if this node is a worker or the manager could not be
   * started.
   */
  Optional<RunningManager> manager() {
    return role.manager();
  }

  /** Returns a stage that completes when this node's manager has started and is up to date. */
  CompletionStage<Void> ready() {
    return role.ready();
  }

  /**
   * Returns a stage that completes when this node has established its first session with a leader.
   */
  CompletionStage<Void> sessionEstablished() {
    return sessionEstablished;
  }

  /** Returns the current user-facing error, or an empty string if there is none. */
  String error() {
    return ExpiryErrors.of(credentials, environment.clock().instant(), expiredRenewalRejection)
        .orElseGet(() -> error.isEmpty() ? role.error() : error);
  }

  NodeAgent agent() {
    return agent;
  }

  private void runMaintenance() {
    try {
      if (cloneError.isPresent()) {
        cloneError = detectClone();
      }
      if (!tryStart()) {
        return;
      }
      startManager();
      if (!environment.clock().instant().isBefore(credentials.renewAt(renewalFraction))) {
        renew();
      }
    } catch (IOException e) {
      LOG.warn("failed to renew the certificate; will retry: {}", e.getMessage());
    } catch (RuntimeException e) {
      LOG.error("periodic membership maintenance failed", e);
    }
  }

  private void onRemovedFromRaft() {
    Thread.ofVirtual()
        .name("skep-demotion")
        .start(() -> {
          LOG.info("this node is no longer a manager");
          role.stopAndDeleteStore();
          while (!closed) {
            try {
              renew();
              return;
            } catch (IOException e) {
              LOG.debug("certificate renewal failed; retrying: {}", e.getMessage());
            }
            try {
              Thread.sleep(RENEWAL_RETRY_DELAY);
            } catch (InterruptedException e) {
              return;
            }
          }
        });
  }

  /**
   * Fetches the node's desired role from a manager, if one is reachable, and switches to it. A node
   * that was just promoted or demoted may not have been notified yet. This method blocks.
   */
  void refreshRole() {
    if (!started) {
      return;
    }
    try {
      renew(ROLE_REFRESH_TIMEOUT);
    } catch (IOException e) {
      LOG.debug("failed to refresh the node's role; keeping the current role: {}", e.getMessage());
    }
  }

  /** Throws if a manager reports that only this node has a pushed image. This method blocks. */
  void checkLeave() {
    if (started) {
      renewalClient.checkLeave(ROLE_REFRESH_TIMEOUT);
    }
  }

  /**
   * Renews a manager certificate or an expired one after a reconnect. Other nodes renew only when
   * their session requires it, so that the leader knows which root they trust.
   */
  void renewIfManagerOrExpired() {
    Instant expiry = credentials.certificate().getNotAfter().toInstant();
    if (identity().isManager() || environment.clock().instant().isAfter(expiry)) {
      refreshRole();
    }
  }

  private void renew() throws IOException {
    renew(RENEWAL_TIMEOUT);
  }

  /**
   * Obtains a certificate for the node's desired role and switches to that role.
   *
   * @param timeout the time after which no more managers are tried
   */
  private EnrollmentProtocol.Response renew(Duration timeout) throws IOException {
    renewalLock.lock();
    try {
      KeyPair pair = EcKeys.generate();
      EnrollmentProtocol.Response response = renewalClient.request(credentials, pair, timeout);
      if (closed) {
        // The node may have left, and the files may already belong to another cluster.
        throw new IOException("this node's membership was stopped during the renewal");
      }
      Credentials renewed = response.credentials(pair.getPrivate());
      if (renewed.identity().isManager()) {
        // Save the cluster key first, because a manager certificate without it would be useless
        // after a crash. A running manager may already have a newer unlock key than the response.
        if (role.manager().isEmpty()) {
          files.save(response.managerKeys());
        }
        if (!identity().isManager()) {
          // A crash during a demotion can leave the previous Raft log behind.
          files.deleteStore();
        }
        record.update(current -> current.withPeers(response.peers()));
      }
      files.save(renewed);
      credentials = renewed;
      expiredRenewalRejection = "";
      LOG.atInfo().addKeyValue("role", renewed.identity().role()).log("certificate renewed");
      if (renewed.identity().isManager()) {
        role.start(renewed.identity());
      } else {
        role.stopAndDeleteStore();
        files.deleteManagerFiles();
      }
      return response;
    } catch (CertificateException | IllegalArgumentException e) {
      throw new IOException("invalid certificate renewal response: " + e.getMessage(), e);
    } finally {
      renewalLock.unlock();
    }
  }

  private final class MembershipHandler implements SessionClient.MembershipListener {
    @Override
    public void renewCertificate() throws IOException {
      Member.this.renew();
    }

    @Override
    public void onRootReplaced() {
      if (error.isEmpty()) {
        LOG.warn("the root CA was rotated without this node, which can no longer connect");
      }
      error =
          "The root CA was rotated without this node, so its certificate is no longer accepted. Run"
              + " 'skep swarm leave --force' on this node and join the swarm again.";
    }

    @Override
    public void onRemoved() {
      if (error.isEmpty()) {
        LOG.warn("this node was removed from the cluster; its tasks have been stopped");
      }
      error =
          "This node was removed from the swarm. Run \"swarm leave\" on this node to clear its"
              + " local state.";
    }

    @Override
    public void onDuplicateIdentity() {
      if (error.isEmpty()) {
        LOG.warn(
            "another machine is using this node's identity; the local tasks have been stopped");
      }
      error =
          "Another machine was already running with this node's identity, so this machine is a"
              + " clone. Run 'skep swarm leave --force' on this machine and rejoin the swarm. This"
              + " does not affect the other machine.";
    }

    @Override
    public void onCertificateOutsideValidity(String reason) {
      // Keep the first error, because each manager has a different certificate.
      if (error.isEmpty()) {
        Instant now = environment.clock().instant().truncatedTo(ChronoUnit.SECONDS);
        error =
            "Cannot connect to a manager: this host's clock showed "
                + now
                + ", but "
                + reason
                + ".";
        LOG.warn("cannot connect to a manager: this host's clock shows {}, but {}", now, reason);
      }
    }

    @Override
    public void onSessionEstablished() {
      error = "";
      sessionEstablished.complete(null);
      tunnels.onSessionEstablished();
    }

    @Override
    public void onFeatureLevel(int level) {
      try {
        files.raiseFeatureLevel(level);
      } catch (IOException e) {
        LOG.warn(
            "failed to save the feature level; will retry in the next session: {}", e.toString());
      }
    }

    @Override
    public void onName(String current) {
      if (!current.isEmpty()) {
        name = current;
      }
    }

    @Override
    public void onOutdated() {
      if (error.isEmpty()) {
        LOG.warn("{}; upgrade skepd on this host", SessionCloseCode.OUTDATED.description());
      }
      error =
          "This version of skepd does not support the cluster's feature level. Upgrade skepd on this host to the version of the managers.";
    }
  }

  private final class TunnelRequestHandler implements TunnelRequestListener {
    @Override
    public void connectBack(TunnelCommand order) {
      reverseTunnels.connect(order, route(order.manager().address()));
    }

    @Override
    public void onRejected(TunnelRejected rejection) {
      tunnels.onRejected(rejection);
    }
  }

  Id node() {
    return identity().node();
  }

  /** Announces that the daemon is about to exit. Blocks until it can, or until a timeout. */
  void depart(Node.Departure.Kind kind) throws InterruptedException {
    if (!started || (kind == Node.Departure.Kind.SHUTDOWN && isOnlyNodeUp())) {
      return;
    }
    LOG.atInfo().addKeyValue("kind", kind).log("announcing the exit to the leader");
    if (!session.depart(kind)) {
      LOG.warn(
          "exiting because the wait timed out: no leader responded, or tasks are still stopping");
    }
  }

  /**
   * Returns whether no other node could run or call this node's tasks. The tasks then stay
   * assigned, so that they start after the boot even while the manager is locked.
   */
  private boolean isOnlyNodeUp() {
    return manager()
        .filter(RunningManager::isReady)
        .filter(manager ->
            manager
                .store()
                .state()
                .nodes()
                .allMatch(other -> other.isDown() || other.id().equals(node())))
        .isPresent();
  }

  /** Closes the session so that no new tasks are assigned. The agent keeps running. */
  void disconnect() {
    session.close();
  }

  /**
   * Stops all components and blocks until they have stopped. Tasks keep running, and the files are
   * kept.
   */
  @Override
  public void close() {
    closed = true;
    metrics.close();
    // Do not interrupt the maintenance thread, because it may be opening the store.
    maintenanceExecutor.shutdown();
    session.close();
    tunnels.close();
    reverseTunnels.close();
    role.close();
    dataEndpoint.close();
    dataMetrics.close();
    // The agent serves DNS, which must not pause while a leader transfers its leadership.
    agent.close();
    connector.close();
  }
}
