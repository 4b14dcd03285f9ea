package dev.skep.server.cluster.membership.manager;

import dev.skep.api.Id;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.state.Backup;
import dev.skep.api.store.Store;
import dev.skep.api.util.Futures;
import dev.skep.net.Ping;
import dev.skep.server.cluster.data.DataRendezvous;
import dev.skep.server.cluster.dispatcher.Dispatcher;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.membership.BackgroundTasks;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.membership.MemberFiles;
import dev.skep.server.cluster.membership.MemberRecordFile;
import dev.skep.server.cluster.membership.NodeEnvironment;
import dev.skep.server.cluster.membership.enrollment.EnrollmentService;
import dev.skep.server.cluster.membership.enrollment.ManagerAddressCheck;
import dev.skep.server.cluster.membership.enrollment.MemberAddresses;
import dev.skep.server.cluster.pki.ClusterKey;
import dev.skep.server.cluster.pki.ClusterTls;
import dev.skep.server.cluster.pki.EnvelopeCipher;
import dev.skep.server.cluster.store.ChangeFeed;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.cluster.tunnel.NodeTunnels;
import dev.skep.server.metrics.ControllerMetrics;
import dev.skep.server.metrics.DataMetrics;
import dev.skep.server.metrics.StoreMetrics;
import dev.skep.store.atomix.AtomixStore;
import dev.skep.store.atomix.MemberListener;
import dev.skep.store.atomix.StoreRebuild;
import dev.skep.store.atomix.StoreSettings;
import dev.skep.store.atomix.transport.PeerTransport;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts and stops the manager components as the node is promoted and demoted: the store, the
 * controllers and tasks that run on the leader, the agent sessions and the cluster server. If they
 * fail to start, it reports the reason.
 */
public final class ManagerRole implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ManagerRole.class);
  private static final String STOPPED = "manager stopped: ";

  private final NodeEnvironment environment;
  private final MemberFiles files;
  private final MemberRecordFile record;
  private final ClusterTls tls;
  private final NodeTunnels tunnels;
  private final DataMetrics dataMetrics;
  private final Runnable onRemovedCallback;
  private final CompletableFuture<Void> ready = new CompletableFuture<>();

  /** The open components, which are closed in reverse order of creation. */
  private final Deque<AutoCloseable> components = new ArrayDeque<>();

  private volatile Optional<RunningManager> manager = Optional.empty();
  private volatile String error = "";
  private boolean failedPermanently;
  private boolean closed;

  /**
   * Creates an inactive manager role.
   *
   * @param tunnels receives the tunnel connections that other nodes open
   * @param removed called when the store reports that this node is no longer a manager
   */
  public ManagerRole(
      NodeEnvironment environment,
      MemberFiles files,
      MemberRecordFile record,
      ClusterTls tls,
      NodeTunnels tunnels,
      DataMetrics dataMetrics,
      Runnable removed) {
    this.environment = environment;
    this.files = files;
    this.record = record;
    this.tls = tls;
    this.tunnels = tunnels;
    this.dataMetrics = dataMetrics;
    this.onRemovedCallback = removed;
  }

  /**
   * Returns the running manager, or empty if this node is a worker or the manager could not be
   * started.
   */
  public Optional<RunningManager> manager() {
    return manager;
  }

  /**
   * Returns a stage that completes when the manager is up to date, or fails if it cannot be
   * started.
   */
  public CompletionStage<Void> ready() {
    return ready;
  }

  /**
   * Returns the reason why the manager failed to start or stopped running, or an empty string if
   * there is no error.
   */
  public String error() {
    return error;
  }

  /**
   * Starts the manager components unless they are already running. It can be called again after a
   * failure, for example when a port was in use.
   */
  public synchronized void start(NodeIdentity identity) {
    if (closed || failedPermanently || manager.isPresent()) {
      return;
    }
    Optional<String> addressError =
        ManagerAddressCheck.detectAddressChange(record.get(), identity.node());
    if (addressError.isPresent() && !StoreRebuild.isPending(files.store())) {
      failed(new IOException(addressError.get()));
      return;
    }
    try {
      open(identity);
    } catch (IOException | RuntimeException e) {
      closeAll();
      failed(e);
    }
  }

  /**
   * Stops a manager that has lost its address. It could otherwise remain the leader through its
   * outgoing connections, while no node can open a session with it.
   */
  public synchronized void stopIfAddressChanged(Id self) {
    ManagerAddressCheck.detectAddressChange(record.get(), self)
        .filter(_ -> manager.isPresent())
        .ifPresent(problem -> {
          closeAll();
          failed(new IOException(problem));
        });
  }

  /**
   * Creates and starts all manager components.
   *
   * @throws IOException if a file or port cannot be used; the message is written for operators
   */
  private void open(NodeIdentity identity) throws IOException {
    ClusterKey key = files.clusterKey();
    ForceNewCluster.completeIfPending(environment, files, record, identity.node());
    EnvelopeCipher cipher = new EnvelopeCipher(key, environment.random());
    ExecutorService executor =
        Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("skep-manager-", 0).factory());
    components.push(executor::shutdownNow);

    ManagerPeers peers = new ManagerPeers(identity.cluster(), record, tls);
    AtomixStore store =
        register(
            AtomixStore.open(
                settings(identity, peers), environment.clock(), executor, new StoreListener()));
    peers.attachStore(store);
    InstantSource clock = store.clock();
    Store instrumentedStore =
        register(new StoreMetrics(environment.metrics(), store)).instrumentedStore();
    ClusterAccess access =
        new ClusterAccess(instrumentedStore, cipher, clock, environment.random());
    ControllerMetrics controllers = register(new ControllerMetrics(environment.metrics()));
    DriverLoop driver = register(new DriverLoop(instrumentedStore, clock, controllers));
    String version = environment.host().description().skepVersion();
    BackgroundTasks tasks =
        register(
            environment
                .tasks()
                .start(
                    identity.node(),
                    access,
                    clock,
                    state -> new Backup(clock.instant(), version, key.text(), state)));
    Dispatcher dispatcher =
        register(
            new Dispatcher(
                identity.node(),
                instrumentedStore,
                access,
                observations -> {
                  driver.observe(observations);
                  tasks.observe(observations);
                },
                Ping::isReachable,
                tasks.images(),
                clock,
                environment.random()));
    MembershipReconciler reconciler = register(new MembershipReconciler(store, access));
    ManagerStartup startup = new ManagerStartup(identity.node(), store, files, executor);
    KeyFileUpdater keyFiles =
        register(new KeyFileUpdater(store::state, startup::isReady, files, key, executor));
    List<HostPort> listen = MemberAddresses.listenAddresses(record.get(), environment.raftListen());
    DashboardUpdater dashboard =
        register(
            new DashboardUpdater(
                store::state,
                startup::isReady,
                () -> environment.dashboards().create(identity.node(), listen, access),
                executor));
    DataRendezvous rendezvous =
        register(
            new DataRendezvous(
                identity.node(), node -> store.state().node(node).isPresent(), dataMetrics));
    register(
        new ChangeFeed(
            store,
            committed -> {
              peers.committed(committed);
              reconciler.committed(committed);
              keyFiles.committed(committed);
              dashboard.committed(committed);
              rendezvous.retainMembers();
            },
            () -> {
              peers.savePeers();
              keyFiles.request();
              dashboard.request();
              rendezvous.retainMembers();
            }));
    EnrollmentService enrollment =
        new EnrollmentService(access, key, cipher, store::addMember, clock, environment.random());
    ClusterServer server =
        register(
            new ClusterServer(
                environment.vertx(),
                tls,
                store,
                startup::isReady,
                dispatcher,
                enrollment,
                new LeaveCheck(access.store()::state, tasks::imagesLostWithout),
                tunnels,
                rendezvous,
                new PushWebhook(access),
                environment.api(),
                environment.rejections(),
                environment.auditLog()));
    // The tasks stop first. Otherwise, they could record the closed connections as failures.
    components.remove(tasks);
    components.push(tasks);
    server.listen(HostPort.parse(record.get().listenAddress(), 0));
    driver.start();
    manager =
        Optional.of(
            new RunningManager(
                store, access, cipher, startup, keyFiles, dashboard, tasks, rendezvous));
    error = "";
    LOG.atInfo()
        .addKeyValue("listen", record.get().listenAddress())
        .addKeyValue("raft", record.get().raftAddress())
        .log("manager started");
    reconciler.start();
    startup.loaded().thenRun(keyFiles::request).thenRun(dashboard::request);
    startup.start(record.get().peers()).whenComplete(this::onStartupCompleted);
  }

  private StoreSettings settings(NodeIdentity identity, ManagerPeers peers) {
    String self = identity.node().toString();
    HostPort raft =
        MemberAddresses.listenAddresses(record.get(), environment.raftListen()).getLast();
    PeerTransport.Settings transport =
        new PeerTransport.Settings(
            self,
            new InetSocketAddress(raft.host(), raft.port()),
            peers,
            tls::context,
            peers,
            environment.rejections());
    return StoreSettings.defaults(identity.node(), files.store(), transport)
        .withName(environment.host().description().hostname());
  }

  private <T extends AutoCloseable> T register(T component) {
    components.push(component);
    return component;
  }

  private void onStartupCompleted(Object ignored, Throwable failure) {
    if (failure == null) {
      LOG.info("manager is up to date");
      ready.complete(null);
    } else {
      failed(Futures.unwrap(failure));
    }
  }

  private void failed(Throwable cause) {
    failed(STOPPED + cause.getMessage(), cause);
  }

  private void failed(String message, Throwable cause) {
    if (!error.equals(message)) {
      // Omit the stack trace for I/O errors, such as an unusable port or file.
      LOG.error(message, cause instanceof IOException ? null : cause);
    }
    error = message;
    String dockerMessage =
        cause instanceof ListenException listen ? STOPPED + listen.dockerMessage() : message;
    ready.completeExceptionally(
        new LifecycleException(LifecycleException.Reason.CANNOT_SERVE, message, dockerMessage));
  }

  /**
   * Stops the manager components and deletes the store's files. The role can be started again
   * later. This method blocks.
   */
  public synchronized void stopAndDeleteStore() {
    closeAll();
    if (!failedPermanently) {
      error = "";
    }
    try {
      files.deleteStore();
    } catch (IOException e) {
      failed("failed to delete the Raft store files: " + e.getMessage(), e);
    }
  }

  /** Stops the manager components and blocks until they have stopped. The files are kept. */
  @Override
  public synchronized void close() {
    closed = true;
    closeAll();
  }

  private void closeAll() {
    while (!components.isEmpty()) {
      try {
        components.pop().close();
      } catch (Exception e) {
        LOG.warn("failed to close a manager component", e);
      }
    }
    manager = Optional.empty();
    tls.followCommittedRoot(Optional::empty);
  }

  private final class StoreListener implements MemberListener {
    @Override
    public void onRemoved() {
      onRemovedCallback.run();
    }

    @Override
    public void onFailed(Throwable cause) {
      Thread.ofVirtual()
          .start(() -> {
            synchronized (ManagerRole.this) {
              // The cause is a disk failure or a log from a newer version, so reopening the store
              // would fail again.
              failedPermanently = true;
              closeAll();
            }
            ManagerRole.this.failed(cause);
          });
    }
  }
}
