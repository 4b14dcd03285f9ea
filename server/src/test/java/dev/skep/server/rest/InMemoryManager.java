package dev.skep.server.rest;

import dev.skep.admission.node.NewNode;
import dev.skep.admission.node.NodeAdmission;
import dev.skep.admission.service.RolloutAdmission;
import dev.skep.agent.history.HistoryRecorder;
import dev.skep.agent.history.MetricHistory;
import dev.skep.agent.logs.LogArchive;
import dev.skep.agent.proxy.ProxyTraffic;
import dev.skep.agent.usage.UsageMeter;
import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.DiskPressure;
import dev.skep.api.model.FloatingAddressStatus;
import dev.skep.api.model.HostPathInventory;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.RouteFailure;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.state.AddressReports;
import dev.skep.api.state.Backup;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.HostPathFindings;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Revision;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.InMemoryStore;
import dev.skep.api.store.Store;
import dev.skep.api.value.Kind;
import dev.skep.api.value.SealedValue;
import dev.skep.api.value.TaskState;
import dev.skep.api.value.UnlockKey;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import dev.skep.api.wire.rest.AutoscaleView;
import dev.skep.api.wire.rest.DiskUsageView;
import dev.skep.api.wire.rest.NetworkProbeView;
import dev.skep.api.wire.rest.NodeStatusView;
import dev.skep.api.wire.rest.RouteTrafficView;
import dev.skep.api.wire.rest.SwarmReconnectRequest;
import dev.skep.api.wire.rest.VolumeView;
import dev.skep.controllers.Observations;
import dev.skep.controllers.rollingupdate.ErrorRatePlanner;
import dev.skep.controllers.runtime.ControllerDriver;
import dev.skep.controllers.runtime.DriverSettings;
import dev.skep.controllers.runtime.StandardControllers;
import dev.skep.server.InProcessCli;
import dev.skep.server.audit.AuditLog;
import dev.skep.server.audit.InMemoryAuditLog;
import dev.skep.server.cluster.data.InMemoryDataConnections;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.cluster.membership.JoinRequest;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.membership.NodeInfo;
import dev.skep.server.cluster.membership.NodeLifecycle;
import dev.skep.server.cluster.membership.RestoreRequest;
import dev.skep.server.cluster.pki.ClusterCa;
import dev.skep.server.cluster.pki.ClusterKey;
import dev.skep.server.cluster.pki.EnvelopeCipher;
import dev.skep.server.cluster.pki.Pem;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.cluster.tunnel.NodeTunnels;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.engineproxy.EngineAddressResolver;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.git.GitClient;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.LeaderTaskRunner;
import dev.skep.server.leader.volume.FakeStandbyCopies;
import dev.skep.server.leader.volume.FakeVolumeCaptures;
import dev.skep.server.leader.volume.FakeVolumeStore;
import dev.skep.server.leader.volume.FakeVolumeTransfer;
import dev.skep.server.leader.volume.StandbyTask;
import dev.skep.server.leader.volume.VolumeMoveTask;
import dev.skep.server.ops.NodeEndpoints;
import dev.skep.server.ops.Operations;
import dev.skep.server.ops.images.ImageLookup;
import dev.skep.server.ops.logs.ClusterLogs;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory manager with real admission and real controllers. Its simulated nodes start every
 * container immediately, except those with the {@link #BROKEN_IMAGE} image. All work runs on a
 * single thread.
 */
public final class InMemoryManager implements NodeLifecycle, AutoCloseable {
  /** The version that the nodes report. It is not the CLI's, so a test can distinguish them. */
  static final String VERSION = "0.1.0";

  @SuppressWarnings("TimeInStaticInitializer") // The root is valid for years.
  static final ClusterCa CA = ClusterCa.create(Instant.now(), new SecureRandom());

  /** An image whose containers fail immediately. */
  static final String BROKEN_IMAGE = "broken:1";

  /** An image with which the tasks of any job complete immediately. */
  public static final String COMPLETING_IMAGE = "completes:1";

  public static final Id SELF = new Id(7, 1);
  public static final Id OTHER = new Id(7, 2);

  private static final EngineAddressResolver UNREACHABLE =
      _ -> CompletableFuture.failedStage(new UnreachableException("node is down"));
  private static final RandomGenerator RANDOM = new SecureRandom();

  /** Delays the controllers after each commit, to find tests that do not wait for them. */
  private static final long CONTROLLER_DELAY_MILLIS = Long.getLong("skep.test.controllerDelay", 0);

  /** Longer than the default monitor period of an update. */
  private static final int MAX_SETTLE_SECONDS = 10;

  /** The shortest sleep in virtual time. Each poll of the CLI costs CPU time. */
  private static final Duration MIN_VIRTUAL_SLEEP = Duration.ofMillis(500);

  private final Thread testThread = Thread.currentThread();
  private final List<LeaderTask<?>> backgroundTasks = new CopyOnWriteArrayList<>();
  private final AtomicBoolean reconcileQueued = new AtomicBoolean();
  private volatile Duration skipped = Duration.ZERO;
  private final CompletableFuture<Backup> restored = new CompletableFuture<>();
  private final CompletableFuture<RestoreRequest> restoreRequest = new CompletableFuture<>();
  private final InstantSource clock = () -> Instant.now().plus(skipped);
  private final ScheduledThreadPoolExecutor thread = new ScheduledThreadPoolExecutor(1);
  private final Store store;
  private final ClusterKey clusterKey = ClusterKey.generate(RANDOM);
  private final EnvelopeCipher envelope = new EnvelopeCipher(clusterKey, RANDOM);
  private final ClusterAccess access;
  private final ControllerDriver driver;
  private Future<?> timer = CompletableFuture.completedFuture(null);
  private final Map<Id, FakeVolumeStore> volumes = new ConcurrentHashMap<>();
  private final FakeVolumeTransfer transfer = new FakeVolumeTransfer(this::volumes);
  private final FakeVolumeCaptures captures = new FakeVolumeCaptures(this::volumes);
  private final FakeStandbyCopies standbyCopies = new FakeStandbyCopies(this::volumes);
  private volatile RouteTrafficView routeTraffic = RouteTrafficView.NONE;
  private final VolumeMoveTask moves = new VolumeMoveTask(this::volumes, transfer, standbyCopies);
  private final Set<String> brokenImages = new CopyOnWriteArraySet<>(Set.of(BROKEN_IMAGE));
  private volatile boolean holdsStarts;
  private volatile boolean runsJobs;
  private volatile String daemonVersion = VERSION;
  private final AuditLog auditLog = new InMemoryAuditLog();
  private final NodeTunnels tunnels;
  private final InMemoryDataConnections dataConnections = new InMemoryDataConnections();
  private volatile Optional<EngineAddress> localEngine = Optional.empty();
  private volatile Optional<LogArchive> logArchive = Optional.empty();
  private volatile Optional<MetricHistory> history = Optional.empty();
  private final String selfHostname;
  private final String otherHostname;

  /**
   * The time of the latest resource usage sample. It advances only when a sample is requested, so
   * that computed rates are exact.
   */
  private volatile Instant sampleTime = clock.instant();

  private final UsageMeter usage =
      new UsageMeter(new ConstantRateUsageSource(() -> sampleTime), this::tasks, () -> sampleTime);
  private final Map<Id, Observations.NodeObservation> observations = new ConcurrentHashMap<>();
  private volatile @Nullable LifecycleException unavailableReason =
      LifecycleException.notInCluster();

  private volatile NetworkProbeView probeResult = new NetworkProbeView(List.of());

  public InMemoryManager() {
    this(tunnelsWithoutLeader());
  }

  /**
   * Creates a manager that uses the given tunnels to reach the second node, which is simulated by
   * the test.
   */
  public InMemoryManager(NodeTunnels tunnels) {
    this(tunnels, "node-1", "node-2", Duration.ZERO);
  }

  /** Creates a manager with custom hostnames for itself and for the initial worker. */
  public InMemoryManager(String selfHostname, String otherHostname) {
    this(tunnelsWithoutLeader(), selfHostname, otherHostname, Duration.ZERO);
  }

  /** Creates a manager whose clock starts in the past, by the given duration. */
  public InMemoryManager(Duration age) {
    this(tunnelsWithoutLeader(), "node-1", "node-2", age);
  }

  private InMemoryManager(
      NodeTunnels tunnels, String selfHostname, String otherHostname, Duration age) {
    skipped = age.negated();
    store = new InMemoryStore(SELF, clock, thread);
    access = new ClusterAccess(store, envelope, clock, RANDOM);
    this.tunnels = tunnels;
    this.selfHostname = selfHostname;
    this.otherHostname = otherHostname;
    thread.setRemoveOnCancelPolicy(true);
    driver =
        new ControllerDriver(
            store,
            StandardControllers.all(),
            DriverSettings.defaults(),
            (where, cause) -> cause.printStackTrace(),
            this::scheduleReconcile);
  }

  private static NodeTunnels tunnelsWithoutLeader() {
    return new NodeTunnels(_ -> false, RANDOM, Duration.ofMinutes(1), Duration.ZERO);
  }

  /** Returns a log source that fails on any attempt to reach an engine. */
  public static ClusterLogs noLogs(Vertx vertx) {
    return new ClusterLogs(
        vertx,
        _ -> CompletableFuture.failedStage(new AssertionError()),
        UNREACHABLE,
        InstantSource.system());
  }

  /** Returns the operations of this manager, which cannot reach any engine or other daemon. */
  public Operations.Factory operations(Vertx vertx) {
    return operations(vertx, ImageLookup.none(), noLogs(vertx), UNREACHABLE);
  }

  /** Returns the operations of this manager, with the given daemon addresses. */
  public Operations.Factory operations(
      Vertx vertx, ImageLookup images, ClusterLogs logs, EngineAddressResolver daemons) {
    return Operations.factory(
        vertx,
        this,
        images,
        new GitClient(),
        logs,
        new NodeEndpoints(
            UNREACHABLE,
            daemons,
            localEngine,
            this::volumes,
            Optional.empty(),
            HttpProxySettings.NONE),
        transfer,
        clock);
  }

  /** Sets the sources of this node's logs. Call it before {@link #operations}. */
  public void serveLogs(EngineAddress engine, LogArchive archive) {
    localEngine = Optional.of(engine);
    logArchive = Optional.of(archive);
  }

  @Override
  public Optional<LogArchive> logArchive() {
    return logArchive;
  }

  @Override
  public AuditLog auditLog() {
    return auditLog;
  }

  public Store store() {
    return store;
  }

  /**
   * Makes cluster requests fail with the given reason, as on a worker or a node outside a cluster.
   */
  void rejectWith(LifecycleException reason) {
    unavailableReason = reason;
  }

  /** Advances the clock, and waits until the controllers have done the work that is due. */
  public synchronized void skipTime(Duration duration) {
    skipped = skipped.plus(duration);
    Revision before;
    do {
      before = store.state().revision();
      CompletableFuture.runAsync(this::reconcile, thread).join();
    } while (!before.equals(store.state().revision()));
  }

  /** Returns the manager's clock, which is ahead of real time by all the skipped time. */
  public InstantSource clock() {
    return clock;
  }

  /**
   * Sleeps on behalf of the CLI. This skips the time, unless the CLI may be waiting for work that
   * needs real time: a background task that has a key, or the test itself if the CLI runs on
   * another thread. A timeout therefore never expires early because the machine is slow.
   */
  public void sleep(Duration duration) throws InterruptedException {
    skipTime(Duration.ZERO);
    ClusterState state = store.state();
    if (Thread.currentThread().equals(testThread)
        && backgroundTasks.stream().allMatch(task -> task.keys(state).isEmpty())) {
      skipTime(Collections.max(List.of(duration, MIN_VIRTUAL_SLEEP)));
    } else {
      Thread.sleep(duration);
    }
  }

  /** Returns a CLI that shares the manager's clock, and waits with {@link #sleep}. */
  public InProcessCli cli(Path directory, Map<String, String> environment) {
    return new InProcessCli(directory, environment, clock, this::sleep);
  }

  /** Runs background tasks until the returned runner is closed. */
  public LeaderTaskRunner run(LeaderTask<?>... tasks) {
    backgroundTasks.addAll(List.of(tasks));
    return new LeaderTaskRunner(cluster(), List.of(tasks), new PrometheusRegistry());
  }

  /**
   * Returns the state's revision after the controllers have done the work that is due, and have
   * recorded the outcomes of the stack revisions that only wait for their monitor period.
   */
  public long settledRevision() {
    skipTime(Duration.ZERO);
    for (int i = 0; i < MAX_SETTLE_SECONDS && hasProgressingStack(); i++) {
      skipTime(Duration.ofSeconds(1));
    }
    return store.state().revision().value();
  }

  private boolean hasProgressingStack() {
    return store
        .state()
        .resources(Kind.STACK)
        .flatMap(stack -> ((Stack) stack).current().stream())
        .anyMatch(latest -> latest.status().outcome() == RolloutOutcome.PROGRESSING);
  }

  private void scheduleReconcile() {
    if (!thread.isShutdown() && !reconcileQueued.getAndSet(true)) {
      Runnable run =
          () -> {
            reconcileQueued.set(false);
            reconcile();
          };
      thread.schedule(run, CONTROLLER_DELAY_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private void reconcile() {
    timer.cancel(false);
    driver
        .run(clock.instant())
        .map(next -> Duration.between(clock.instant(), next).toMillis())
        .ifPresent(wait ->
            timer = thread.schedule(this::reconcile, Math.max(1, wait), TimeUnit.MILLISECONDS));
    store
        .state()
        .activeServices()
        .filter(ErrorRatePlanner::isRequested)
        .forEach(this::compareErrorRates);
  }

  /** Answers a default check as if no proxy had reported. Tests answer the explicit ones. */
  private void compareErrorRates(Service service) {
    ClusterState state = store.state();
    ErrorRatePlanner.plan(
            state, service, Map.of(), ErrorRatePlanner.REPORT_TIMEOUT, clock.instant())
        .filter(_ -> state.spec(service.id()).orElseThrow().defaulted().errorRate())
        .ifPresent(result ->
            access.submit(
                "error-rate",
                (latest, request) ->
                    RolloutAdmission.recordErrorRate(latest, request, service, result)));
  }

  private static Node.Description host(String name) {
    return new Node.Description(
        name,
        "linux",
        "x86_64",
        4_000_000_000L,
        8L << 30,
        Map.of(),
        "20.10.24",
        Map.of(),
        List.of("Volume/local"),
        "simulated",
        VERSION,
        "",
        List.of(),
        VolumeInventory.EMPTY,
        null,
        false,
        null,
        FeatureLevel.supported(),
        null,
        0,
        Map.of(),
        null);
  }

  @Override
  public CompletionStage<Id> init(InitRequest request) {
    if (unavailableReason == null) {
      return CompletableFuture.failedStage(LifecycleException.alreadyMember());
    }
    if (request.advertiseAddress().equals("nowhere")) {
      return CompletableFuture.failedStage(
          new LifecycleException(
              LifecycleException.Reason.BAD_ADDRESS,
              "advertise address must be a non-zero IP address or network interface"));
    }
    SealedValue key = envelope.encrypt("key");
    Cluster.Trust trust =
        new Cluster.Trust(Pem.of(CA.root()), envelope.encrypt(Pem.of(CA.key())), key, key);
    NewNode first = node(SELF, selfHostname, Node.Role.MANAGER, request.availability());
    return access
        .submit(
            "test",
            (state, context) ->
                NodeAdmission.initialize(state, context, request.spec(), trust, first))
        .thenCompose(result ->
            access.submit(
                "test",
                (state, context) ->
                    NodeAdmission.admit(
                        state,
                        context,
                        node(OTHER, otherHostname, Node.Role.WORKER, Node.Availability.ACTIVE))))
        .thenApply(result -> {
          unavailableReason = null;
          startControllers();
          return SELF;
        });
  }

  private static NewNode node(Id id, String name, Node.Role role, Node.Availability availability) {
    Optional<Node.Manager> manager =
        role == Node.Role.MANAGER
            ? Optional.of(new Node.Manager("10.0.0.1:2377", "10.0.0.1:7946"))
            : Optional.empty();
    return new NewNode(id, role, availability, host(name), manager);
  }

  /** Marks the nodes as ready and starts the simulated agents and the controllers. */
  private void startControllers() {
    Node.Status ready = new Node.Status(Node.State.READY, "", "10.0.0.1");
    commit(new Mutation.ReportNode(SELF, ready), new Mutation.ReportNode(OTHER, ready));
    store.watch(
        store.state().revision(),
        committed -> {
          committed(committed);
          scheduleReconcile();
        });
    observations.put(SELF, alive(selfHostname));
    observations.put(OTHER, alive(otherHostname));
    thread.execute(() -> {
      driver.onLeadershipChange(store.leadership().view());
      driver.onObservations(Observations.of(observations));
      reconcile();
    });
  }

  /** Adds another worker to the cluster and returns its ID. */
  public Id join(String name) {
    return admit(node(Id.random(RANDOM), name, Node.Role.WORKER, Node.Availability.ACTIVE));
  }

  /** Adds a node with the manager role. It runs tasks, but does not take part in Raft. */
  public Id joinManager(String name, String address) {
    Node.Manager addresses = new Node.Manager(address + ":2377", address + ":7946", true);
    return admit(
        new NewNode(
            Id.random(RANDOM),
            Node.Role.MANAGER,
            Node.Availability.ACTIVE,
            host(name),
            Optional.of(addresses)));
  }

  private Id admit(NewNode newNode) {
    Id id = newNode.id();
    access
        .submit("test", (state, context) -> NodeAdmission.admit(state, context, newNode))
        .toCompletableFuture()
        .join();
    commit(new Mutation.ReportNode(id, new Node.Status(Node.State.READY, "", "10.0.0.3")));
    observe(id, alive(newNode.description().hostname()));
    return id;
  }

  /** Makes new containers of an image fail immediately. */
  public void breakImage(String image) {
    brokenImages.add(image);
  }

  /** Makes the tasks of jobs run until {@link #completeRunningTasks}. */
  void runJobs() {
    runsJobs = true;
  }

  /** Keeps new tasks from starting, or starts those that have waited. */
  void holdStarts(boolean hold) {
    holdsStarts = hold;
    thread.execute(() -> simulateAgents(store.state().tasks()));
  }

  /** Makes new containers of an image start again. */
  void repairImage(String image) {
    brokenImages.remove(image);
  }

  /** Makes the running containers of an image fail, as well as new ones. */
  void crashImage(String image) {
    breakImage(image);
    ClusterState state = store.state();
    commit(
        state
            .services()
            .filter(
                it -> state.spec(it.id()).orElseThrow().task().container().image().equals(image))
            .flatMap(service -> state.tasksOfService(service.id()))
            .filter(task -> task.state() == TaskState.RUNNING)
            .map(task -> report(task, TaskState.FAILED, "started", "task: non-zero exit (1)"))
            .toArray(Mutation[]::new));
  }

  /** Waits until a service has a running task, and makes its running tasks exit with code 0. */
  void completeRunningTasks(String service) {
    Id id = store.state().serviceByName(service).orElseThrow().id();
    Supplier<Stream<Task>> running =
        () -> store.state().tasksOfService(id).filter(task -> task.state() == TaskState.RUNNING);
    Polling.until(() -> running.get().findAny().isPresent());
    commit(
        running
            .get()
            .map(task -> report(task, TaskState.COMPLETE, "finished", ""))
            .toArray(Mutation[]::new));
  }

  /** Simulates a power failure: the node's lease expires and it sends no more reports. */
  public void failNode(Id node) {
    observe(node, Objects.requireNonNull(observations.get(node)).withLeaseExpiry(clock.instant()));
  }

  /**
   * Simulates a power failure, and skips time until the cluster has marked the node as down. The
   * steps are small, because the driver treats a large one as a stall.
   */
  public void failNodeUntilDown(Id node) {
    failNode(node);
    Polling.until(() -> {
      skipTime(Duration.ofMillis(200));
      return store.state().node(node).orElseThrow().isDown();
    });
  }

  /**
   * Changes what the leader observes about a node's session. A live node then updates its tasks.
   */
  void changeSession(Id node, UnaryOperator<Observations.NodeObservation> change) {
    observe(node, change.apply(Objects.requireNonNull(observations.get(node))));
    thread.execute(() -> simulateAgents(store.state().tasksOnNode(node)));
  }

  public FakeVolumeCaptures captures() {
    return captures;
  }

  FakeStandbyCopies standbyCopies() {
    return standbyCopies;
  }

  FakeVolumeTransfer transfer() {
    return transfer;
  }

  /** Returns a task that runs the rounds of standby volumes, which a test must run. */
  StandbyTask standbyTask() {
    return new StandbyTask(
        this::volumes, transfer, captures, standbyCopies, clock, Duration.ofMillis(500));
  }

  /** Returns the task that moves volumes, which a test must run. */
  VolumeMoveTask moves() {
    return moves;
  }

  /** Returns the volumes of a node, which reports them like an agent. */
  public FakeVolumeStore volumes(Id node) {
    return volumes.computeIfAbsent(
        node, _ -> new FakeVolumeStore(inventory -> reportVolumes(node, inventory)));
  }

  /** Reports the names of a node's volumes like an agent. */
  public void reportVolumes(Id node, List<String> names) {
    reportVolumes(node, VolumeInventory.of(names, List.of()));
  }

  /** Reports a node's volumes like an agent. */
  public void reportVolumes(Id node, VolumeInventory inventory) {
    Observations.NodeObservation before = Objects.requireNonNull(observations.get(node));

    observe(node, before.withDescription(before.description().withVolumes(inventory)));
  }

  /** Reports a node's network status like an agent. */
  public void reportNetwork(Id node, NodeNetworkStatus status) {
    Observations.NodeObservation before = Objects.requireNonNull(observations.get(node));
    observe(node, before.withDescription(before.description().withNetwork(status)));
  }

  /** Makes a node report on the current spec of each floating address. The default is a standby. */
  void reportAddresses(Id node, UnaryOperator<FloatingAddressStatus> change) {
    ClusterState state = store.state();
    reportNetwork(
        node,
        NodeNetworkStatus.healthy(1500)
            .withFloatingAddresses(
                state
                    .floatingAddresses()
                    .map(it ->
                        FloatingAddressStatus.ready(it.id(), AddressReports.versionOf(state, it)))
                    .map(change)
                    .toList()));
    skipTime(Duration.ZERO);
  }

  /** Makes a node report disk pressure, or its end if the argument is null. */
  void setDiskPressure(Id node, @Nullable DiskPressure pressure) {
    Observations.NodeObservation before = Objects.requireNonNull(observations.get(node));
    observe(node, before.withDescription(before.description().withDiskPressure(pressure)));
  }

  /** Reports the routing mesh ports that another process on a node is using. */
  void reportConflictingPorts(Id node, Node.Port... ports) {
    Observations.NodeObservation before = Objects.requireNonNull(observations.get(node));
    observe(
        node, before.withDescription(before.description().withConflictingPorts(List.of(ports))));
  }

  /** Sets the result of this node's probes. */
  void setProbeResult(NetworkProbeView result) {
    probeResult = result;
  }

  private void observe(Id node, Observations.NodeObservation observation) {
    observations.put(node, observation);
    thread.execute(() -> {
      driver.onObservations(Observations.of(observations));
      reconcile();
    });
  }

  private boolean isAlive(Task task) {
    Observations.NodeObservation node = observations.get(Objects.requireNonNull(task.node()));
    return node == null || node.leaseExpiry().isAfter(clock.instant());
  }

  private Observations.NodeObservation alive(String name) {
    Instant forever = clock.instant().plus(Duration.ofDays(365));
    return new Observations.NodeObservation(forever, true, "10.0.0.1", host(name), 0);
  }

  /** Reports an empty directory at each host path that the nodes must inspect. */
  private void inspectHostPaths(ClusterState state) {
    Map<String, HostPathInventory.Finding> paths = new HashMap<>();
    HostPathFindings.requestedPaths(state)
        .forEach(
            path -> paths.put(path, HostPathInventory.Finding.of(HostPathInventory.Content.EMPTY)));
    HostPathInventory inventory = new HostPathInventory(paths);
    observations.forEach((node, seen) -> {
      if (!paths.isEmpty() && !inventory.equals(seen.description().hostPaths())) {
        observe(node, seen.withDescription(seen.description().withHostPaths(inventory)));
      }
    });
  }

  private void committed(CommitResult committed) {
    driver.onCommit(committed);
    inspectHostPaths(committed.state());
    simulateAgents(
        committed.changes().stream()
            .flatMap(change -> change.resource() instanceof Task task ? Stream.of(task) : null));
  }

  private void simulateAgents(Stream<Task> tasks) {
    List<Mutation> reports =
        tasks
            .filter(task -> task.node() != null && !task.state().isTerminal() && isAlive(task))
            .flatMap(task -> simulateAgent(task).stream())
            .toList();
    if (!reports.isEmpty()) {
      store.commit(Transaction.of(Id.random(RANDOM), reports));
    }
  }

  private static boolean completes(ServiceSpec job) {
    return job.isTriggeredJob() || job.task().container().image().equals(COMPLETING_IMAGE);
  }

  private Optional<Mutation> simulateAgent(Task task) {
    if (task.desired() == TaskState.COMPLETE
        && store.state().spec(task.service()).filter(InMemoryManager::completes).isPresent()) {
      return Optional.of(report(task, TaskState.COMPLETE, "finished", ""));
    } else if (task.desired() == TaskState.COMPLETE && runsJobs) {
      return Optional.of(report(task, TaskState.RUNNING, "started", ""))
          .filter(_ -> task.state() != TaskState.RUNNING);
    } else if (task.desired().isAfter(TaskState.RUNNING)) {
      return Optional.of(report(task, TaskState.SHUTDOWN, "shutdown", ""));
    } else if (holdsStarts
        || task.desired() != TaskState.RUNNING
        || task.state() == TaskState.RUNNING) {
      return Optional.empty();
    }
    boolean broken =
        store
            .state()
            .serviceRevision(task.revision())
            .filter(r -> brokenImages.contains(r.spec().task().container().image()))
            .isPresent();
    return Optional.of(
        broken
            ? report(task, TaskState.FAILED, "started", "task: non-zero exit (1)")
            : report(task, TaskState.RUNNING, "started", ""));
  }

  private static Mutation report(Task task, TaskState state, String message, String error) {
    return new Mutation.ReportTask(
        task.id(),
        task.node(),
        new Task.Status(
            state, Instant.EPOCH, message, error, container(task), List.of(), null, null));
  }

  /** Returns a container status that uses the task ID as the container ID. */
  private static Task.ContainerStatus container(Task task) {
    return Objects.requireNonNullElse(
        task.status().container(), new Task.ContainerStatus(task.id().toString(), 1, 0));
  }

  void commit(Mutation... mutations) {
    store.commit(Transaction.of(Id.random(RANDOM), List.of(mutations)));
  }

  /** Sets the version that this daemon reports about itself, as after a restart. */
  void setDaemonVersion(String version) {
    daemonVersion = version;
  }

  @Override
  public NodeInfo info() {
    boolean member = unavailableReason == null;
    return new NodeInfo(
        member ? NodeInfo.State.ACTIVE : NodeInfo.State.INACTIVE,
        Optional.of(SELF).filter(self -> member),
        store.state().cluster().map(Cluster::id),
        Optional.of(Node.Role.MANAGER).filter(role -> member),
        member ? "10.0.0.1" : "",
        member,
        member,
        "",
        "",
        member ? List.of(new ManagerAddress(SELF, "10.0.0.1:2377")) : List.of(),
        host(selfHostname).withSkepVersion(daemonVersion),
        "",
        "",
        List.of());
  }

  @Override
  public CompletionStage<Node.Role> join(JoinRequest request) {
    return CompletableFuture.failedStage(
        unavailableReason == null
            ? LifecycleException.alreadyMember()
            : new LifecycleException(LifecycleException.Reason.BAD_TOKEN, "invalid join token"));
  }

  @Override
  public CompletionStage<Void> leave(boolean force) {
    if (!force) {
      return CompletableFuture.failedStage(
          new LifecycleException(
              LifecycleException.Reason.LEAVE_REJECTED,
              "Removing the last manager erases all current state of the swarm."));
    }
    unavailableReason = LifecycleException.notInCluster();
    return CompletableFuture.completedStage(null);
  }

  @Override
  public CompletionStage<Void> unlock(UnlockKey key) {
    return CompletableFuture.failedStage(LifecycleException.notLocked());
  }

  @Override
  public CompletionStage<Void> updateKeyFiles() {
    return CompletableFuture.completedStage(null);
  }

  @Override
  public CompletionStage<String> joinToken(Node.Role role) {
    LifecycleException reason = unavailableReason;
    if (reason != null) {
      return CompletableFuture.failedStage(reason);
    }
    boolean rotated =
        store().state().events().anyMatch(it -> it.reason().equals("JoinTokenRotated"));
    return CompletableFuture.completedStage("SWMTKN-1-root-" + (rotated ? "new" : "old"));
  }

  @Override
  public CompletionStage<Backup> backup() {
    return CompletableFuture.completedStage(
        new Backup(clock.instant(), VERSION, clusterKey.text(), cluster().store().state()));
  }

  @Override
  public CompletionStage<Id> restore(Backup backup, RestoreRequest request) {
    if (unavailableReason == null) {
      return CompletableFuture.failedStage(LifecycleException.alreadyMember());
    }
    unavailableReason = null;
    restored.complete(backup);
    restoreRequest.complete(request);
    return CompletableFuture.completedStage(SELF);
  }

  RestoreRequest restoreRequest() {
    return restoreRequest.resultNow();
  }

  /** Returns the backup that this node was restored from. The store ignores its content. */
  Backup restored() {
    return restored.resultNow();
  }

  @Override
  public CompletionStage<Void> reconnect(SwarmReconnectRequest request) {
    return CompletableFuture.completedStage(null);
  }

  @Override
  public ClusterAccess cluster() {
    LifecycleException reason = unavailableReason;
    if (reason != null) {
      throw reason;
    }
    return access;
  }

  @Override
  public CompletionStage<NetworkProbeView> probePeers() {
    return CompletableFuture.completedStage(probeResult);
  }

  @Override
  public List<DiskUsageView.Disk> disks() {
    return List.of(
        new DiskUsageView.Disk(
            "images, containers, volumes, skep data", 4L << 30, 6L << 30, 40, 7));
  }

  @Override
  public CompletionStage<DiskUsageView> diskUsage() {
    return CompletableFuture.completedStage(
        new DiskUsageView(
            disks(),
            List.of(new DiskUsageView.Item("volume", "", 3L << 30, "")),
            List.of(new DiskUsageView.Item("volume", "uploads", 3L << 30, "it holds data")),
            ""));
  }

  @Override
  public NodeStatusView localStatus() {
    Instant now = clock.instant();
    return new NodeStatusView(
        List.of(new NodeStatusView.Disk(selfHostname, "state", 40, 6L << 30)),
        List.of(
            new NodeStatusView.Certificate(
                selfHostname, "node", now, now.plus(Duration.ofDays(90)))),
        null,
        null,
        "",
        "",
        history.map(MetricHistory::warnings).orElse(List.of()));
  }

  @Override
  public void acceptExpiredCertificates(Duration duration) {
    // This manager has no TLS connections.
  }

  @Override
  public Optional<ProxyTraffic> traffic() {
    return Optional.empty();
  }

  @Override
  public Optional<AutoscaleView> autoscaleStatus(Id service) {
    return Optional.empty();
  }

  @Override
  public RouteTrafficView routeTraffic() {
    return routeTraffic;
  }

  /** Records that a route fails, and that the changes of the next minutes do not fix it. */
  void failRoute(String host) {
    Instant now = clock().instant();
    commit(
        new Mutation.ReportRoutes(
            store().state().routes(host).getFirst().service(),
            List.of(new RouteFailure(host, now, false, now.plusSeconds(600), 14, 16, 0))));
  }

  void setRouteTraffic(RouteTrafficView traffic) {
    routeTraffic = traffic;
  }

  @Override
  public Optional<VolumeView.MoveStatus> moveStatus(String volume) {
    return moves.status(volume);
  }

  /** Serves the files in a directory as this node's metric history. */
  public void serveHistory(Path directory) {
    history.ifPresent(MetricHistory::close);
    history =
        Optional.of(
            new MetricHistory(
                new HistoryRecorder(directory, InstantSource.system(), System::nanoTime)));
  }

  @Override
  public Optional<MetricHistory> history() {
    return history;
  }

  @Override
  public UsageMeter usage() {
    cluster();
    sampleUsage();
    sampleUsage();
    return usage;
  }

  /** Takes one resource usage sample. Computing a rate requires two samples. */
  private void sampleUsage() {
    sampleTime = sampleTime.plus(UsageMeter.SAMPLE_INTERVAL);
    usage.tick();
  }

  private Map<Id, Task.Status> tasks() {
    return store
        .state()
        .tasksOnNode(SELF)
        .collect(Collectors.toMap(Task::id, task -> task.status()));
  }

  @Override
  public InMemoryDataConnections dataTickets() {
    return dataConnections;
  }

  @Override
  public InMemoryDataConnections dataConnector() {
    return dataConnections;
  }

  @Override
  public NodeTunnels tunnels() {
    return tunnels;
  }

  @Override
  public void close() {
    history.ifPresent(MetricHistory::close);
    thread.shutdownNow();
    store.close();
  }
}
