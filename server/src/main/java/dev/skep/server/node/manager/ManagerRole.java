package dev.skep.server.node.manager;

import dev.skep.api.store.Store;
import dev.skep.server.access.ChangeFeed;
import dev.skep.server.access.StoreAccess;
import dev.skep.server.ca.ClusterTls;
import dev.skep.server.ca.NodeIdentity;
import dev.skep.server.keys.ClusterKey;
import dev.skep.server.keys.Envelope;
import dev.skep.server.metrics.ControllerMetrics;
import dev.skep.server.metrics.StoreMetrics;
import dev.skep.server.node.Await;
import dev.skep.server.node.LifecycleException;
import dev.skep.server.node.MemberFiles;
import dev.skep.server.node.MemberRecordFile;
import dev.skep.server.node.NodeEnvironment;
import dev.skep.server.node.enrolment.EnrolmentService;
import dev.skep.server.node.enrolment.MemberAddresses;
import dev.skep.server.node.enrolment.Whereabouts;
import dev.skep.server.notification.Notifier;
import dev.skep.server.notification.WebhookClient;
import dev.skep.server.session.Dispatcher;
import dev.skep.server.session.HostPort;
import dev.skep.server.tunnel.NodeTunnels;
import dev.skep.store.atomix.AtomixStore;
import dev.skep.store.atomix.MemberListener;
import dev.skep.store.atomix.StoreSettings;
import dev.skep.store.atomix.transport.PeerTransport;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What makes a member a manager, opened and closed as the cluster wants it: the store, the
 * controllers that run while it leads, the agents' sessions, and the server for other hosts. It
 * says why they are not open although they should be.
 */
public final class ManagerRole implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ManagerRole.class);

  private final NodeEnvironment environment;
  private final MemberFiles files;
  private final MemberRecordFile record;
  private final ClusterTls tls;
  private final NodeTunnels tunnels;
  private final Runnable removed;
  private final CompletableFuture<Void> ready = new CompletableFuture<>();

  /** What to close, the last opened first. */
  private final Deque<AutoCloseable> opened = new ArrayDeque<>();

  private volatile Optional<OpenManager> manager = Optional.empty();
  private volatile String error = "";
  private boolean broken;
  private boolean closed;

  /**
   * The role of a member that is no manager yet.
   *
   * @param tunnels take the connections that nodes open for them
   * @param removed the store says that this node is no manager any more
   */
  public ManagerRole(
      NodeEnvironment environment,
      MemberFiles files,
      MemberRecordFile record,
      ClusterTls tls,
      NodeTunnels tunnels,
      Runnable removed) {
    this.environment = environment;
    this.files = files;
    this.record = record;
    this.tls = tls;
    this.tunnels = tunnels;
    this.removed = removed;
  }

  /** The open manager; empty on a worker, and while it cannot be opened. */
  public Optional<OpenManager> manager() {
    return manager;
  }

  /** Completes when the manager is up to date; fails if it cannot be opened. */
  public CompletionStage<Void> ready() {
    return ready;
  }

  /** Why there is no manager although there should be one; empty otherwise. */
  public String error() {
    return error;
  }

  /** Opens everything unless it is open; a port that is taken may be free the next time. */
  public synchronized void enter(NodeIdentity identity) {
    if (closed || broken || manager.isPresent()) {
      return;
    }
    Optional<String> moved = Whereabouts.moved(record.get(), identity.node());
    if (moved.isPresent()) {
      failed(new IOException(moved.get()));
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
   * @throws IOException if a file or a port cannot be used; the message is for operators
   */
  private void open(NodeIdentity identity) throws IOException {
    ClusterKey key = files.clusterKey();
    Envelope envelope = new Envelope(key, environment.random());
    ExecutorService executor =
        Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("skep-manager-", 0).factory());
    opened.push(executor::shutdownNow);
    SteadyClock steady = new SteadyClock(environment.clock());
    ManagerPeers peers = new ManagerPeers(identity.cluster(), record);
    AtomixStore store =
        opening(AtomixStore.open(settings(identity, peers), steady, executor, new Listener()));
    peers.follow(store);
    StoreClock clock = new StoreClock(store, steady);
    Store measured = opening(new StoreMetrics(environment.metrics(), store)).measured();
    StoreAccess access = new StoreAccess(measured, envelope, clock, environment.random());
    ControllerMetrics controllers = opening(new ControllerMetrics(environment.metrics()));
    DriverLoop driver = opening(new DriverLoop(measured, clock, controllers));
    Dispatcher dispatcher =
        opening(
            new Dispatcher(
                identity.node(),
                measured,
                access::reveal,
                driver::observe,
                clock,
                environment.random()));
    ManagerKeeper keeper = opening(new ManagerKeeper(store, access));
    opening(
        new ChangeFeed(
            store,
            committed -> {
              peers.committed(committed);
              keeper.committed(committed);
            },
            peers::remember));
    Notifier notifier =
        opening(
            new Notifier(
                access,
                () -> store.leadership().view().isSelf(),
                opening(new WebhookClient(environment.vertx())),
                clock));
    EnrolmentService enrolment =
        new EnrolmentService(
            access, key, envelope, store::addMember, environment.clock(), environment.random());
    ClusterEntry entry = new ClusterEntry(identity.node(), store, files, executor);
    ClusterServer server =
        opening(
            new ClusterServer(
                environment.vertx(),
                tls,
                store,
                entry::isReady,
                dispatcher,
                enrolment,
                tunnels,
                environment.api(),
                environment.refusals()));
    server.listen(HostPort.parse(record.get().listenAddress(), 0));
    driver.start();
    manager = Optional.of(new OpenManager(store, access, envelope, entry));
    error = "";
    LOG.atInfo()
        .addKeyValue("listen", record.get().listenAddress())
        .addKeyValue("raft", record.get().raftAddress())
        .log("manager opened");
    keeper.start();
    notifier.start();
    entry.begin(record.get().peers()).whenComplete(this::started);
  }

  private StoreSettings settings(NodeIdentity identity, ManagerPeers peers) {
    String self = identity.node().toString();
    HostPort raft = MemberAddresses.listening(record.get(), environment.raftListen()).getLast();
    PeerTransport.Settings transport =
        new PeerTransport.Settings(
            self,
            new InetSocketAddress(raft.host(), raft.port()),
            peers,
            tls::context,
            peers,
            environment.refusals());
    return StoreSettings.defaults(identity.node(), files.store(), transport)
        .withName(environment.host().description().hostname());
  }

  private <T extends AutoCloseable> T opening(T part) {
    opened.push(part);
    return part;
  }

  private void started(Object nothing, Throwable failure) {
    if (failure == null) {
      LOG.info("manager is up to date");
      ready.complete(null);
    } else {
      failed(Await.cause(failure));
    }
  }

  private void failed(Throwable cause) {
    failed("manager stopped: " + cause.getMessage(), cause);
  }

  private void failed(String text, Throwable cause) {
    if (!error.equals(text)) {
      // A port or a file that cannot be used needs no stack trace.
      LOG.error(text, cause instanceof IOException ? null : cause);
    }
    error = text;
    ready.completeExceptionally(
        new LifecycleException(LifecycleException.Reason.CANNOT_SERVE, text));
  }

  /** Closes everything and deletes what the store had; it may be entered again. Blocks. */
  public synchronized void leave() {
    closeAll();
    try {
      files.forgetStore();
    } catch (IOException e) {
      failed("the store's files cannot be deleted: " + e.getMessage(), e);
    }
  }

  /** Stops everything; blocks. The files stay. */
  @Override
  public synchronized void close() {
    closed = true;
    closeAll();
  }

  private void closeAll() {
    while (!opened.isEmpty()) {
      try {
        opened.pop().close();
      } catch (Exception e) {
        LOG.warn("a part of the manager did not close well", e);
      }
    }
    manager = Optional.empty();
  }

  private final class Listener implements MemberListener {
    @Override
    public void removed() {
      removed.run();
    }

    @Override
    public void failed(Throwable cause) {
      Thread.ofVirtual()
          .start(() -> {
            synchronized (ManagerRole.this) {
              // The disk or a newer build's log: opening it again would fail again.
              broken = true;
              closeAll();
            }
            ManagerRole.this.failed(cause);
          });
    }
  }
}
