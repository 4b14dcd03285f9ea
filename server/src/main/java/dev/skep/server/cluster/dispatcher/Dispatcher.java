package dev.skep.server.cluster.dispatcher;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.HostPathFindings;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.Leadership;
import dev.skep.api.store.Store;
import dev.skep.api.util.CoalescingTask;
import dev.skep.api.util.TokenBucket;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PushedImage;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.SessionMessage;
import dev.skep.api.wire.agent.SessionMessage.Heartbeat;
import dev.skep.api.wire.agent.SessionMessage.Hello;
import dev.skep.api.wire.agent.SessionMessage.ImageUsageRequest;
import dev.skep.api.wire.agent.SessionMessage.LaggingNodes;
import dev.skep.api.wire.agent.SessionMessage.LeaseRequest;
import dev.skep.api.wire.agent.SessionMessage.Reports;
import dev.skep.api.wire.agent.SessionMessage.TunnelRequest;
import dev.skep.api.wire.agent.SessionMessage.UnusedImages;
import dev.skep.controllers.Observations;
import dev.skep.controllers.network.ClusterNetworks;
import dev.skep.controllers.volume.VolumeAssignments;
import dev.skep.server.cluster.store.ChangeFeed;
import dev.skep.server.cluster.store.Decryptor;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The manager side of all agent sessions. While this manager is the leader, the dispatcher sends
 * each node its assignments and receives its status reports and heartbeats. Otherwise, it redirects
 * nodes to the leader.
 *
 * <p>Commits are handled on the store's thread, which only marks what changed. A dedicated thread
 * sends the updates.
 */
public final class Dispatcher implements AutoCloseable {
  /** Minimum interval between incremental updates to a node, as in Docker Swarm. */
  private static final Duration SEND_INTERVAL = Duration.ofMillis(100);

  /**
   * Number of updates that may be sent without delay. A new service needs several in quick
   * succession: first its networks, then its tasks. The end of a volume move needs more.
   */
  private static final int SEND_BURST = 8;

  /**
   * Interval at which heartbeats are passed to the controller driver. It is a fraction of the lease
   * period.
   */
  private static final Duration OBSERVE_INTERVAL = Duration.ofMillis(250);

  /**
   * A task on a new binding waits for two reports in quick succession: the volume and its stamp.
   */
  private static final int OBSERVE_BURST = 3;

  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
  private static final Logger LOG = LoggerFactory.getLogger(Dispatcher.class);

  private final Id self;
  private final Store store;
  private final Decryptor decryptor;
  private final ImageProvider images;
  private final ProxySnapshotCache proxy;
  private final HookAssignments hooks;
  private final ScheduledExecutorService executor;
  private final InstantSource clock;
  private final ObservedNodes observed;
  private final HostProber prober;
  private final DrainTracker drainTracker;
  private final ReportBatcher reports;
  private final RenewalRateLimiter renewals;
  private final LeaseGranter leaseGranter;
  private final CoalescingTask sendTask;
  private final CoalescingTask observeTask;
  private final AutoCloseable leadershipListener;
  private final SessionRegistry sessions = new SessionRegistry(SEND_INTERVAL);
  private final DuplicateNodeDetector duplicateDetector = new DuplicateNodeDetector();
  private final Set<SessionConnection> connections = ConcurrentHashMap.newKeySet();

  /** The nodes whose departure notice awaits a response, which limits each to one quorum read. */
  private final Set<Id> pendingDepartures = ConcurrentHashMap.newKeySet();

  /** Connections that arrived while the cluster had no leader. */
  private final Map<SessionConnection, Hello> awaitingLeader = new HashMap<>();

  private volatile boolean isLeader;
  private @Nullable ChangeFeed feed;
  private LaggingNodes announcedLagging = new LaggingNodes(List.of());
  private Duration announcedReconnectWindow = Duration.ZERO;
  private volatile int announcedFeatureLevel = FeatureLevel.INITIAL;

  /**
   * @param self this manager's node ID
   * @param store this manager's store
   * @param decryptor decrypts secrets, configs and the keys of certificates
   * @param observer receives the observed state of the sessions, in order, on a single thread
   * @param ping returns whether the host with the given address replies to a ping; may block
   * @param images copies pushed images to nodes
   * @param clock the clock for leases; must be the one that the controller driver uses
   * @param random a thread-safe generator for transaction IDs
   */
  public Dispatcher(
      Id self,
      Store store,
      Decryptor decryptor,
      Consumer<Observations> observer,
      Predicate<String> ping,
      ImageProvider images,
      InstantSource clock,
      RandomGenerator random) {
    this.self = self;
    this.store = store;
    this.decryptor = decryptor;
    this.images = images;
    this.proxy = new ProxySnapshotCache(decryptor);
    this.hooks = new HookAssignments(decryptor);
    this.executor =
        Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().name("skep-dispatcher").daemon().factory());
    this.clock = clock;
    this.observed = new ObservedNodes(clock);
    this.drainTracker =
        new DrainTracker(
            clock,
            () -> observed.appliedNetworkRevision(store.state().nodes(), sessions::hasNetworks));
    this.reports = new ReportBatcher(store, executor, random);
    this.renewals = new RenewalRateLimiter();
    this.leaseGranter = new LeaseGranter(store, clock, executor);
    this.sendTask =
        CoalescingTask.throttled(
            executor,
            new TokenBucket(SEND_INTERVAL, SEND_BURST, System.nanoTime()),
            this::sendMarked);
    this.observeTask =
        CoalescingTask.throttled(
            executor,
            new TokenBucket(OBSERVE_INTERVAL, OBSERVE_BURST, System.nanoTime()),
            () -> observer.accept(observed.observations()));
    executor.scheduleWithFixedDelay(
        this::check, CHECK_INTERVAL.toMillis(), CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    this.prober = new HostProber(observed, ping, observeTask::request);
    long probeMillis = HostProber.INTERVAL.toMillis();
    executor.scheduleWithFixedDelay(
        this::probeHosts, probeMillis, probeMillis, TimeUnit.MILLISECONDS);
    this.leadershipListener =
        store.leadership().listen(view -> executor.execute(() -> onLeadershipChange(view)));
  }

  /**
   * Registers a new connection from a node. The caller must pass the node's messages to the
   * returned object.
   */
  public SessionConnection onConnected(SessionChannel channel) {
    SessionConnection connection = new SessionConnection(this, channel, executor);
    connections.add(connection);
    return connection;
  }

  private void onLeadershipChange(Leadership.View view) {
    if (view.isSelf() != isLeader) {
      onRoleChange(view);
    }
    Map<SessionConnection, Hello> retried = Map.copyOf(awaitingLeader);
    awaitingLeader.clear();
    retried.forEach(this::hello);
  }

  private void onRoleChange(Leadership.View view) {
    isLeader = view.isSelf();
    observed.clear();
    reports.clear();
    renewals.clear();
    duplicateDetector.clear();
    drainTracker.reset(store.state().revision().value());
    if (isLeader) {
      LOG.atInfo()
          .addKeyValue("term", view.term())
          .log("became the leader; serving agent sessions");
      feed = new ChangeFeed(store, this::onCommit, this::resyncAll);
      // Resend everything, because the state may have changed under the previous leader.
      resyncAll();
    } else {
      LOG.atInfo().addKeyValue("term", view.term()).log("no longer the leader; redirecting agents");
      stopFeed();
      sessions.all().forEach(this::redirect);
    }
    observeTask.request();
  }

  private void resyncAll() {
    proxy.markChanged(store.state().revision());
    sessions.markAll(store.state().revision());
    sendTask.request();
  }

  private void onCommit(CommitResult commit) {
    boolean finalized = commit.state().featureLevel() > announcedFeatureLevel;
    if (finalized) {
      executor.execute(() -> announceSettings(store.state()));
    }
    if (commit.changes().stream().anyMatch(it -> ProxySnapshot.isAffectedBy(it, commit.state()))) {
      proxy.markChanged(commit.state().revision());
      ProxySnapshotCache.proxyNodes(commit.state())
          .filter(node -> sessions.mark(node, NodeSession::markProxy))
          .forEach(_ -> sendTask.request());
    }
    if (VolumeAssignments.isAffectedBy(commit.changes(), commit.state())) {
      sessions
          .all()
          .forEach(connection -> sessions.mark(connection.node(), NodeSession::markVolumes));
      sendTask.request();
    }
    if (commit.changes().stream()
        .anyMatch(it -> HookAssignments.isAffectedBy(it, commit.state()))) {
      sessions
          .all()
          .forEach(connection -> sessions.mark(connection.node(), NodeSession::markHooks));
      sendTask.request();
    }
    if (finalized
        || commit.changes().stream()
            .anyMatch(it -> HostPathFindings.affectsRequest(it, commit.state()))) {
      sessions
          .all()
          .forEach(connection -> sessions.mark(connection.node(), NodeSession::markHostPaths));
      sendTask.request();
    }
    commit.changes().forEach(change -> onChange(change, commit.state()));
    if (ClusterNetworks.isAffectedBy(commit.changes(), commit.state())) {
      sessions.markNetworks(commit.state().revision());
      sendTask.request();
    }
  }

  private void onChange(Change change, ClusterState state) {
    AssignmentView.reclassifiedBy(change, state).forEach(task -> mark(task.node(), task));
    VolumeMoves.pullsAffectedBy(change, state)
        .filter(node -> sessions.mark(node, NodeSession::markPulls))
        .forEach(_ -> sendTask.request());
    switch (change) {
      case Change.Created(Task task) -> mark(task.node(), task);
      case Change.Deleted(Task task) -> mark(task.node(), task);
      case Change.Updated(Task before, Task after) -> {
        if (AssignmentView.changesAssignment(before, after)) {
          // If a node were marked twice, an update between the two marks would be sent twice.
          Stream.of(before.node(), after.node()).distinct().forEach(node -> mark(node, after));
        }
      }
      case Change.Updated(Service before, Service after)
          when !AssignmentView.pull(before).equals(AssignmentView.pull(after)) ->
          markPulls(before, after);
      case Change.Created(Node node) -> onNodeChange(Optional.empty(), Optional.of(node), state);
      case Change.Updated(Node before, Node after) -> {
        onNodeChange(Optional.of(before), Optional.of(after), state);
        if (before.status().reconnectBy() != null
            && sessions.mark(after.id(), NodeSession::markFullSync)) {
          sendTask.request();
        }
      }
      case Change.Deleted(Node node) -> onNodeChange(Optional.of(node), Optional.empty(), state);
      case Change.Updated(Cluster before, Cluster after) when !before.spec().equals(after.spec()) ->
          sessions.broadcast(InitialMessages.welcome(state, clock.instant(), ""));
      default -> {
        // Other changes do not affect assignments.
      }
    }
  }

  private void mark(@Nullable Id node, Task task) {
    if (sessions.mark(node, task.id())) {
      sendTask.request();
    }
  }

  /** Marks the nodes whose requested image pulls a change to a service can affect. */
  private void markPulls(Service before, Service after) {
    Stream.of(before, after)
        .flatMap(service -> AssignmentView.pull(service).stream())
        .flatMap(pull -> pull.nodes().stream())
        .distinct()
        .filter(node -> sessions.mark(node, NodeSession::markPulls))
        .forEach(_ -> sendTask.request());
  }

  private void onNodeChange(Optional<Node> before, Optional<Node> after, ClusterState state) {
    if (InitialMessages.changesManagers(before, after)) {
      sessions.broadcast(new SessionMessage.Managers(InitialMessages.managers(state)));
    }
    if (!before.map(Dispatcher::tlsOf).equals(after.map(Dispatcher::tlsOf))) {
      before.ifPresent(node -> renewals.onRootsChanged(node.id()));
    }
    if (before.isPresent()
        && after.isPresent()
        && !before.get().meta().name().equals(after.get().meta().name())) {
      executor.execute(
          () -> sessions.find(after.get().id()).ifPresent(it -> welcome(it, store.state())));
    }
    if (after.isEmpty()) {
      before.ifPresent(node -> remove(node.id()));
    }
  }

  private void welcome(SessionConnection connection, ClusterState state) {
    String name = state.node(connection.node()).map(node -> node.meta().name()).orElse("");
    connection.channel().send(InitialMessages.welcome(state, clock.instant(), name));
  }

  private static Node.@Nullable Tls tlsOf(Node node) {
    return node.description().tls();
  }

  private void remove(Id node) {
    executor.execute(() -> {
      sessions.find(node).ifPresent(connection -> connection.close(SessionCloseCode.REMOVED));
      observed.forget(node);
      duplicateDetector.forget(node);
      observeTask.request();
    });
  }

  /** Returns the version of an assignment that should be sent to the node now. */
  private AssignedTask effectiveAssignment(ClusterState state, AssignedTask task) {
    return drainTracker.effectiveAssignment(state, task, state.settings().lease());
  }

  private void sendMarked() {
    try {
      drainTracker.release(store.state()::task).forEach((task, node) -> sessions.mark(node, task));
      if (sessions.sendMarked(store::state)) {
        sendTask.request();
      }
    } catch (RuntimeException e) {
      // It is unknown which nodes received their updates, so mark all sessions for a resync. The
      // next check retries.
      LOG.error("internal dispatcher error while sending updates to nodes", e);
      sessions.markAll(store.state().revision());
    }
  }

  private void probeHosts() {
    try {
      if (isLeader) {
        prober.probe(store.state());
      }
    } catch (RuntimeException e) {
      // Catch everything, because a scheduled task that throws is never run again.
      LOG.error("failed to probe the hosts of unresponsive nodes", e);
    }
  }

  private void check() {
    try {
      ClusterState state = store.state();
      Duration lease = state.settings().lease();
      connections.forEach(connection -> connection.closeIfTimedOut(lease));
      if (isLeader) {
        announceSettings(state);
        announceLaggingNodes();
        sendTask.request();
        renewals.check(sessions.all(), state, clock.instant());
        observeTask.request();
      }
    } catch (RuntimeException e) {
      // Catch everything, because a scheduled task that throws is never run again.
      LOG.error("failed to check agent sessions", e);
    }
  }

  private void announceSettings(ClusterState state) {
    Duration window = InitialMessages.reconnectWindow(state);
    if (!window.equals(announcedReconnectWindow) || state.featureLevel() != announcedFeatureLevel) {
      announcedFeatureLevel = state.featureLevel();
      announcedReconnectWindow = window;
      sessions.broadcast(InitialMessages.welcome(state, clock.instant(), ""));
    }
  }

  private void announceLaggingNodes() {
    LaggingNodes lagging =
        new LaggingNodes(
            sessions.all().stream()
                .flatMap(connection -> connection.session().stream())
                .filter(this::checkLag)
                .map(NodeSession::node)
                .sorted()
                .limit(LaggingNodes.MAX_NODES)
                .toList());
    if (!lagging.equals(announcedLagging)) {
      announcedLagging = lagging;
      sessions.broadcast(lagging);
    }
  }

  private boolean checkLag(NodeSession session) {
    return observed.networkRevision(session.node()).map(session.networks()::checkLag).orElse(false);
  }

  /**
   * Handles a node's first message. This method and the following ones run on the dispatcher
   * thread.
   */
  void hello(SessionConnection connection, Hello hello) {
    Id node = connection.node();
    if (!isLeader && !knowsOtherLeader()) {
      // An election takes about a second, so hold the connection instead of making the node try
      // another manager.
      awaitingLeader.put(connection, hello);
    } else if (!isLeader) {
      redirect(connection);
    } else if (!hello.node().equals(node)) {
      LOG.atWarn()
          .addKeyValue("node", node)
          .log("the ID sent by the node does not match its certificate: {}", hello.node());
      connection.close(SessionCloseCode.MALFORMED);
    } else {
      // A restarted agent would otherwise run a task that it has already reported as terminated.
      reports.afterReportsOf(node, () -> confirmLeadership(connection, hello));
    }
  }

  /**
   * A leader that was paused may have been replaced, and its stale state could make the node stop
   * tasks that should be running.
   */
  private void confirmLeadership(SessionConnection connection, Hello hello) {
    store
        .latest()
        .whenCompleteAsync(
            (latest, failure) -> onLeadershipChecked(connection, hello, failure == null), executor);
  }

  private void onLeadershipChecked(SessionConnection connection, Hello hello, boolean stillLeader) {
    if (!connections.contains(connection) || connection.session().isPresent()) {
      return;
    }
    ClusterState state = store.state();
    if (!isLeader) {
      hello(connection, hello);
    } else if (!stillLeader) {
      connection.close(SessionCloseCode.BUSY);
    } else if (state.resource(Kind.NODE, connection.node()).isEmpty()) {
      connection.close(SessionCloseCode.REMOVED);
    } else if (FeatureLevel.of(hello.description()) < state.featureLevel()) {
      connection.close(SessionCloseCode.OUTDATED);
    } else if (!duplicateDetector.tryAdmit(connection.node(), hello.process())) {
      LOG.atWarn()
          .addKeyValue("node", connection.node())
          .addKeyValue("address", connection.channel().remoteAddress())
          .log("rejected a session from a cloned machine that has the same node identity");
      connection.close(SessionCloseCode.DUPLICATE_NODE);
    } else if (hello.terminated().isEmpty()) {
      open(connection, hello, state);
    } else if (reports.offer(connection.node(), new Reports(0, hello.terminated()), () -> {})) {
      // The session makes the node ready, and its tasks would count as running until this commit.
      hello(connection, hello.withTerminated(List.of()));
    } else {
      connection.close(SessionCloseCode.BUSY);
    }
  }

  private boolean knowsOtherLeader() {
    return store.leadership().view().leader().filter(leader -> !leader.equals(self)).isPresent();
  }

  private void open(SessionConnection connection, Hello hello, ClusterState state) {
    sessions.open(connection).ifPresent(previous -> previous.close(SessionCloseCode.REPLACED));
    observed.onSessionOpened(hello, connection.channel(), state.settings().lease());
    connection.open(
        new NodeSession(
            connection.channel(),
            hello.networkSegments(),
            this::effectiveAssignment,
            decryptor::decrypt,
            proxy,
            hooks));
    welcome(connection, state);
    if (!announcedLagging.nodes().isEmpty()) {
      connection.channel().send(announcedLagging);
    }
    sessions.mark(connection);
    sendTask.request();
    observeTask.request();
  }

  void onHeartbeat(Id node, Heartbeat heartbeat) {
    if (isLeader) {
      if (observed.recordHeartbeat(node, heartbeat, store.state().settings().lease())) {
        sendTask.request();
      }
      observeTask.request();
    }
  }

  /**
   * Records that a node's daemon is about to exit, and responds if this leader has a quorum. Can be
   * called from any thread.
   */
  void onDeparture(SessionConnection connection, Node.Departure.Kind kind) {
    Id node = connection.node();
    if (!isLeader || !sessions.find(node).equals(Optional.of(connection))) {
      return;
    }
    observed.recordDeparture(node, kind);
    observeTask.request();
    if (pendingDepartures.add(node)) {
      store
          .latest()
          .whenComplete((state, failure) -> {
            pendingDepartures.remove(node);
            // Without a response, the node stops waiting after a timeout.
            if (failure == null) {
              state
                  .node(node)
                  .map(found -> SessionMessage.DepartureAck.of(kind, found.status()))
                  .ifPresent(connection.channel()::send);
            }
          });
    }
  }

  void onDescribed(Id node, Node.Description description) {
    observed.recordDescription(node, description);
    observeTask.request();
  }

  void onPullReport(Id node, SessionMessage.PullReport report) {
    if (isLeader) {
      observed.recordPulls(node, report.results());
      observeTask.request();
    }
  }

  void onDescriptionUpdate(Id node, UnaryOperator<Node.Description> update) {
    if (isLeader) {
      observed.updateDescription(node, update);
      observeTask.request();
    }
  }

  void onReports(SessionConnection connection, Reports message) {
    Id node = connection.node();
    Runnable acknowledge =
        () -> connection.channel().send(new SessionMessage.ReportsAck(message.number()));
    if (isLeader && !reports.offer(node, message, acknowledge)) {
      connection.close(SessionCloseCode.BUSY);
    }
  }

  /** Handles a node's request for task leases, which only the leader can grant. */
  void onRequest(SessionConnection connection, LeaseRequest request) {
    if (isLeader) {
      leaseGranter.enqueue(connection, request);
    }
  }

  /**
   * Handles a node's query for unused images. A stale state is acceptable here, because at worst an
   * image is pulled again.
   */
  void onRequest(SessionConnection connection, ImageUsageRequest request) {
    if (isLeader) {
      connection
          .channel()
          .send(new UnusedImages(AssignmentView.unusedImages(store.state(), request.images())));
    }
  }

  /** Handles a node's request for a pushed image. It is ignored unless the node needs the image. */
  void onRequest(SessionConnection connection, SessionMessage.ImageFetchRequest request) {
    ClusterState state = store.state();
    Optional<Node> node = state.node(connection.node());
    Optional<PushedImage> image = PushedImage.parse(request.image());
    SessionChannel channel = connection.channel();
    if (!isLeader || node.isEmpty() || image.isEmpty() || channel.isFull()) {
      return;
    }
    Consumer<String> respond =
        error -> channel.send(new SessionMessage.ImageFetchResult(request.image(), error));
    AssignmentView.findImageOwner(state, connection.node(), request.image())
        .map(owner -> images.provide(node.get(), image.get(), owner, respond))
        .ifPresent(
            owners -> channel.send(new SessionMessage.ImageFetchStatus(request.image(), owners)));
  }

  /** Relays a manager's tunnel request to the target node. Can be called from any thread. */
  void onTunnelRequest(SessionConnection manager, TunnelRequest request) {
    TunnelRelay.relay(store.state(), sessions, observed, renewals, manager, request);
  }

  void onClosed(SessionConnection connection) {
    connections.remove(connection);
    awaitingLeader.remove(connection);
    if (sessions.close(connection)) {
      observed.onSessionClosed(connection.node());
      observeTask.request();
    }
  }

  private void redirect(SessionConnection connection) {
    connection.channel().send(InitialMessages.redirect(store.state(), store.leadership().view()));
    connection.close(SessionCloseCode.REDIRECTED);
  }

  private void stopFeed() {
    if (feed != null) {
      feed.close();
      feed = null;
    }
  }

  @Override
  public void close() {
    try {
      leadershipListener.close();
    } catch (Exception e) {
      throw new IllegalStateException("failed to close the leadership listener", e);
    }
    stopFeed();
    prober.close();
    executor.shutdownNow();
    connections.forEach(connection -> connection.close(SessionCloseCode.STOPPING));
  }
}
