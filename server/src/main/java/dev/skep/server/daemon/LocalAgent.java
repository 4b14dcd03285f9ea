package dev.skep.server.daemon;

import dev.skep.agent.Agent;
import dev.skep.agent.AssignmentCache;
import dev.skep.agent.StatusOutbox;
import dev.skep.agent.fencing.LeaseManager;
import dev.skep.agent.floating.CheckState;
import dev.skep.agent.floating.EngineProbe;
import dev.skep.agent.floating.FloatingAddressAgent;
import dev.skep.agent.floating.HookExecutor;
import dev.skep.agent.floating.MoveHookManager;
import dev.skep.agent.floating.MoveHooks;
import dev.skep.agent.floating.ServingChecks;
import dev.skep.agent.history.DiskSampler;
import dev.skep.agent.history.HistoryRecorder;
import dev.skep.agent.history.MetricHistory;
import dev.skep.agent.history.NodeReading;
import dev.skep.agent.logs.LogArchive;
import dev.skep.agent.logs.LogArchiver;
import dev.skep.agent.proxy.ProxyDataPlane;
import dev.skep.agent.proxy.ProxyManager;
import dev.skep.agent.proxy.ProxyTraffic;
import dev.skep.agent.proxy.RoutedPortMonitor;
import dev.skep.agent.runtime.ContainerRuntime;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.runtime.SpareFiles;
import dev.skep.agent.timing.ExecutionContext;
import dev.skep.agent.timing.Timers;
import dev.skep.agent.usage.NodeUsage;
import dev.skep.agent.usage.UsageMeter;
import dev.skep.agent.usage.UsageSource;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.model.Task;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.AssignedVolume;
import dev.skep.api.wire.agent.SessionMessage;
import dev.skep.api.wire.agent.SessionMessage.Assignments;
import dev.skep.api.wire.agent.SessionMessage.Heartbeat;
import dev.skep.api.wire.agent.SessionMessage.LeaseGrant;
import dev.skep.api.wire.agent.SessionMessage.Networks;
import dev.skep.api.wire.agent.SessionMessage.Reports;
import dev.skep.api.wire.agent.SessionMessage.RequestedPulls;
import dev.skep.api.wire.agent.SessionMessage.UnusedImages;
import dev.skep.api.wire.rest.DiskUsageView;
import dev.skep.api.wire.rest.ImageSpaceView;
import dev.skep.api.wire.rest.NetworkProbeView;
import dev.skep.net.DataPlane;
import dev.skep.net.probe.PeerProbingDataPlane;
import dev.skep.server.cluster.membership.NodeAgent;
import dev.skep.server.metrics.AgentMetrics;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs this host's agent with production threads, timers and the system clock. */
final class LocalAgent implements NodeAgent {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

  /**
   * Timeout for removing the cluster networks. The engine needs a fraction of a second per network.
   */
  private static final Duration NETWORK_REMOVAL_TIMEOUT = Duration.ofSeconds(15);

  /** Interval at which expired logs are deleted. A request for logs also deletes them. */
  private static final long LOG_EXPIRY_MINUTES = 60;

  /** Maximum time for which a disk that hangs delays the start of the agent. */
  private static final long FIRST_DISK_CHECK_SECONDS = 5;

  /** Maximum time for which the check of the cached tasks delays the first session. */
  private static final long TASK_CHECK_SECONDS = 2;

  /** Lets a benchmark start a daemon that records no metric history, as its baseline. */
  private static final boolean RECORDS_HISTORY = !Boolean.getBoolean("skep.bench.noHistory");

  private static final Logger LOG = LoggerFactory.getLogger(LocalAgent.class);

  private final ContainerRuntime runtime;
  private final boolean ownsRuntime;
  private final HostNetwork network;

  /**
   * The revision of the last network update received, tracked only when cluster networks are
   * disabled.
   */
  private volatile long ignoredNetworkRevision;

  /** The cluster's feature level, or 0 before the first session. */
  private volatile int featureLevel;

  private volatile List<String> loggedSettings = List.of();
  private volatile boolean cachedTasksChecked;
  private final PeerProbingDataPlane dataPlane;

  private final Optional<ProxyManager> proxy;
  private final Optional<MoveHookManager> hooks;
  private final FloatingAddressAgent addresses;
  private final RoutedPortMonitor routedPorts;
  private final DataPath dataPath;
  private final StatusOutbox outbox;
  private final AgentMetrics metrics;
  private final Agent agent;
  private final UsageMeter usage;
  private final MetricHistory history;
  private final Optional<DiskSampler> diskSampler;
  private final EngineProbe engineProbe;
  private final Thread diskProbe;
  private final NetworkStatusReporter networkStatus;
  private final ScheduledExecutorService timers =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().name("skep-agent-timers").daemon().factory());
  private final ExecutorService executor =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("skep-agent-", 0).factory());

  /**
   * Creates and starts the agent.
   *
   * @param settings the agent's settings
   * @param ownsRuntime whether to close the runtime when the agent is closed
   * @param leases the lease manager for singleton tasks
   * @param network the host's kernel networking; closed together with the agent
   * @param dataPath the address to which other nodes send traffic for this node's containers
   * @param httpProxy the variables for this node's HTTP proxy, which hooks get
   * @param metrics the agent's metrics; closed together with the agent
   */
  LocalAgent(
      Agent.Settings settings,
      ContainerRuntime runtime,
      boolean ownsRuntime,
      UsageSource usageSource,
      Path assignments,
      LeaseManager leases,
      HostNetwork network,
      DataPath dataPath,
      Map<String, String> httpProxy,
      AgentMetrics metrics,
      Runnable reportsAvailable) {
    this.metrics = metrics;
    this.network = network;
    this.proxy =
        runtime
            .proxyHost()
            .map(host ->
                new ProxyManager(host, assignments.resolveSibling("proxy"), reportsAvailable));
    this.hooks =
        runtime
            .moveHookHost()
            .map(host ->
                new HookExecutor(
                    host, this::fetchImage, this::onImagePulled, this::isDiskFull, () -> httpProxy))
            .map(hookExecutor -> new MoveHookManager(hookExecutor, System::nanoTime));
    InstantSource clock = InstantSource.system();
    ExecutionContext context =
        new ExecutionContext(clock, Timers.backedBy(timers, clock), executor);
    this.routedPorts =
        new RoutedPortMonitor(
            Path.of("/proc"),
            this::taskStatuses,
            clock,
            (at, tick) -> context.timers().scheduleAt(at, () -> executor.execute(tick)),
            reportsAvailable);
    DataPlane kernel = metrics.instrument(network.dataPlane());
    // The proxy receives the probe results too, so that it avoids broken paths.
    this.dataPlane =
        new PeerProbingDataPlane(
            proxy
                .<DataPlane>map(manager -> new ProxyDataPlane(kernel, manager, routedPorts))
                .orElse(kernel),
            network.tunnelPaths());
    this.networkStatus =
        new NetworkStatusReporter(
            this::currentNetworkStatus,
            dataPlane::conditions,
            new PreviousProblems(assignments.resolveSibling("problems.json"), runtime.epoch()),
            System::nanoTime);
    this.dataPath = dataPath;
    this.runtime = runtime;
    this.ownsRuntime = ownsRuntime;
    this.outbox = new StatusOutbox(reportsAvailable);
    this.engineProbe = new EngineProbe(runtime, reportsAvailable);
    this.addresses =
        new FloatingAddressAgent(
            network.addresses(),
            new LocalChecks(),
            hooks.<MoveHooks>map(it -> it).orElse(MoveHooks.NONE),
            reportsAvailable);
    this.agent =
        new Agent(
            settings,
            runtime,
            AssignmentCache.inFile(assignments),
            outbox,
            context,
            leases,
            addresses.guard(dataPlane),
            proxy);
    network.nameservers().accept(agent::hasNameservers);
    network.watch().accept(agent::onNetworkStatusChanged);
    agent.setNetworksListener(addresses::assign);
    agent.start();
    // The first session must not report an unavailable engine or a failed disk as healthy, which
    // would cancel a failover.
    CompletableFuture<Boolean> diskChecked = new CompletableFuture<>();
    this.diskProbe =
        Thread.ofPlatform().daemon().name("skep-disk-probe").start(() -> probeDisk(diskChecked));
    engineProbe.check();
    if (engineProbe.error().isEmpty()) {
      diskChecked.completeOnTimeout(false, FIRST_DISK_CHECK_SECONDS, TimeUnit.SECONDS).join();
    }
    this.usage = new UsageMeter(usageSource, agent::statuses, clock);
    this.history =
        new MetricHistory(
            new HistoryRecorder(assignments.resolveSibling("history"), clock, System::nanoTime));
    this.diskSampler =
        runtime.storage().map(storage -> new DiskSampler(storage, this::serviceNames));
    diskSampler.ifPresent(sampler -> executor.execute(sampler::measureUntilInterrupted));
    metrics.attach(agent, usage, network.connections());
    metrics.attachProbes(dataPlane::status);
    metrics.attachProxy(this::traffic);
    metrics.attachFloatingAddresses(addresses::holdings);
    long period = UsageMeter.SAMPLE_INTERVAL.toMillis();
    timers.scheduleAtFixedRate(
        () -> executor.execute(this::sampleUsage), 0, period, TimeUnit.MILLISECONDS);
    logArchive()
        .ifPresent(logs ->
            timers.scheduleAtFixedRate(
                () -> executor.execute(logs::deleteExpired),
                1,
                LOG_EXPIRY_MINUTES,
                TimeUnit.MINUTES));
    executor.execute(dataPlane::probeUntilInterrupted);
    executor.execute(this::probeEngine);
  }

  private void sampleUsage() {
    NodeUsage measured = usage.tick();
    if (RECORDS_HISTORY) {
      history.record(() ->
          new NodeReading(
              measured,
              serviceNames(),
              diskSampler.map(DiskSampler::latest).orElse(Map.of()),
              traffic().map(ProxyTraffic::routes).orElse(List.of())));
    }
  }

  private Map<Id, String> serviceNames() {
    return agent.assigned().stream()
        .collect(Collectors.toMap(AssignedTask::id, AssignedTask::serviceName));
  }

  @Override
  public Optional<MetricHistory> history() {
    return Optional.of(history);
  }

  @Override
  public UsageMeter usage() {
    return usage;
  }

  /** See {@link Agent#assignedVolumes}. */
  List<AssignedVolume> assignedVolumes() {
    return agent.assignedVolumes();
  }

  /** See {@link Agent#setSpareFiles}. */
  void setSpareFiles(SpareFiles files) {
    agent.setSpareFiles(files);
  }

  /** See {@link Agent#isEvictionPending}. */
  boolean isEvictionPending() {
    return agent.isEvictionPending();
  }

  @Override
  public List<DiskUsageView.Disk> disks() {
    return agent.disks();
  }

  @Override
  public CompletionStage<DiskUsageView> diskUsage() {
    return agent.diskUsage();
  }

  @Override
  public Optional<ImageSpaceView> imageSpace() {
    return agent.imageSpace();
  }

  @Override
  public Optional<LogArchive> logArchive() {
    return runtime.archivedLogs().filter(LogArchive.class::isInstance).map(LogArchive.class::cast);
  }

  @Override
  public LogArchiver logArchiver() {
    return container -> {
      try {
        runtime.archiveLog(
            container,
            task ->
                Optional.ofNullable(agent.statuses().get(task)).map(Task.Status::error).orElse(""));
      } catch (RuntimeFailure e) {
        LOG.warn("cannot archive the log of container {}: {}", container, e.message());
      }
    };
  }

  @Override
  public Optional<ProxyTraffic> traffic() {
    return proxy.flatMap(ProxyManager::traffic);
  }

  @Override
  public CompletionStage<NetworkProbeView> probePeers() {
    return dataPlane.check();
  }

  private void fetchImage(String image) throws RuntimeFailure, InterruptedException {
    agent.fetchImage(image);
  }

  private void onImagePulled(String image) {
    agent.onImagePulled(image);
  }

  private boolean isDiskFull() {
    return imageSpace().filter(space -> space.maxBytes() == 0).isPresent();
  }

  private Map<Id, Task.Status> taskStatuses() {
    return agent.statuses();
  }

  private void probeEngine() {
    try {
      while (!executor.isShutdown()) {
        Thread.sleep(engineProbe.nextCheckDelay());
        try {
          engineProbe.check();
        } catch (RuntimeException e) {
          // The runtime is closed when the agent stops, so errors are expected at that point.
          if (!executor.isShutdown()) {
            LOG.error("failed to ping the container engine; will retry", e);
          }
        }
      }
    } catch (InterruptedException e) {
      // The agent was closed.
    }
  }

  /** Runs on a platform thread, because a disk that hangs would block a carrier thread. */
  private void probeDisk(CompletableFuture<Boolean> checked) {
    try {
      while (!executor.isShutdown()) {
        try {
          engineProbe.checkDisk();
        } catch (RuntimeException e) {
          if (!executor.isShutdown()) {
            LOG.error("failed to check the disk for volumes; will retry", e);
          }
        }
        checked.complete(true);
        Thread.sleep(EngineProbe.DISK_INTERVAL);
      }
    } catch (InterruptedException e) {
      // The agent was closed.
    }
  }

  @Override
  public Node.Description describe() {
    // A request to an engine that hangs would outlast the manager's timeout for a new session.
    return (engineProbe.error().isEmpty() ? agent.describe() : runtime.describeHost())
        .withDataPathAddress(dataPath.explicit() ? dataPath.address() : "")
        .withConflictingPorts(conflictingPorts())
        .withNetwork(networkStatus.status().orElse(null));
  }

  /**
   * Returns empty while a part is unknown after a restart, so that the managers keep the previous
   * status. Other nodes would otherwise drop this node's key and standalone containers.
   */
  private Optional<NodeNetworkStatus> currentNetworkStatus() {
    return runtime
        .networkStatus()
        .flatMap(engine -> network.status().get().map(kernel -> combine(kernel, engine)))
        .flatMap(status -> addresses.statuses().map(status::withFloatingAddresses));
  }

  private List<Node.Port> conflictingPorts() {
    return network.enabled()
        ? networkStatus.conflictingPorts(network.portsInUse().get())
        : List.of();
  }

  private NodeNetworkStatus combine(
      NodeNetworkStatus kernel, ContainerRuntime.NetworkStatus engine) {
    return routedPorts
        .addTo(kernel)
        .withAttachments(engine.attachments())
        .withInvalidRoutes(proxy.map(ProxyManager::invalidRoutes).orElse(List.of()))
        .withConditions(
            Stream.of(
                    proxy.map(ProxyManager::conditions).orElse(List.of()),
                    kernel.conditions().stream().map(this::forFeatureLevel).toList(),
                    engine.conditions(),
                    settingConditions())
                .flatMap(List::stream)
                .toList());
  }

  private Condition forFeatureLevel(Condition condition) {
    return condition.type() == Condition.Type.OPEN_FILE_LIMIT
            && featureLevel < FeatureLevel.OPEN_FILE_LIMIT
        ? new Condition(Condition.Type.NETWORK_FAILED, condition.message())
        : condition;
  }

  private List<Condition> settingConditions() {
    List<String> problems = runtime.settingProblems(agent::assigned);
    // NetworkStatusReporter logs the problems that become conditions.
    if (featureLevel != 0 && featureLevel < FeatureLevel.ENGINE_SETTINGS) {
      problems.stream()
          .filter(it -> !loggedSettings.contains(it))
          .forEach(it -> LOG.warn("{}", it));
      loggedSettings = problems;
    }
    return settingConditions(problems, featureLevel);
  }

  /** Feature level 1 has only types of conditions that would block the node's maintenance. */
  static List<Condition> settingConditions(List<String> problems, int featureLevel) {
    return featureLevel < FeatureLevel.ENGINE_SETTINGS
        ? List.of()
        : problems.stream().map(it -> new Condition(Condition.Type.ENGINE_SETTING, it)).toList();
  }

  @Override
  public void onFeatureLevel(int level) {
    featureLevel = level;
  }

  @Override
  public List<SessionMessage.TaskReport> terminatedTasks() {
    if (engineProbe.error().isEmpty() && !cachedTasksChecked) {
      cachedTasksChecked = true;
      // An engine that responds to pings can still hang on one container.
      CompletableFuture.runAsync(agent::checkCachedTasks, executor)
          .thenApply(_ -> true)
          .exceptionally(failure -> {
            LOG.error("failed to check the containers of the cached tasks", failure);
            return false;
          })
          .completeOnTimeout(false, TASK_CHECK_SECONDS, TimeUnit.SECONDS)
          .join();
    }
    return agent.terminatedTasks();
  }

  @Override
  public boolean pollEngineRestart() {
    return agent.pollEngineReconnect();
  }

  @Override
  public Optional<Duration> shortestLease() {
    return agent.shortestLease();
  }

  @Override
  public List<String> networkSegments() {
    return agent.networkSegments();
  }

  @Override
  public boolean applyNetworks(Networks change) {
    if (network.enabled()) {
      return agent.networks(change);
    }
    ignoredNetworkRevision = Math.max(ignoredNetworkRevision, change.revision());
    return true;
  }

  @Override
  public Heartbeat heartbeat() {
    long applied = network.enabled() ? agent.networkRevision() : ignoredNetworkRevision;
    return new Heartbeat(
        proxy.map(manager -> manager.limitRevision(applied)).orElse(applied),
        conflictingPorts(),
        engineProbe.error(),
        0);
  }

  @Override
  public void onSessionStart() {
    agent.onSessionStart();
    networkStatus.onSessionStart();
    dataPlane.setLaggingNodes(List.of());
    addresses.setHasLeader(true);
  }

  @Override
  public void onSessionEnd() {
    addresses.setHasLeader(false);
  }

  @Override
  public void onRejected() {
    removeAddresses();
  }

  @Override
  public void handOverAddresses() {
    addresses.handOver();
  }

  private void removeAddresses() {
    agent.dropFloatingAddresses();
    addresses.awaitHandover();
    hooks.ifPresent(it -> it.assign(List.of()));
  }

  @Override
  public boolean assign(Assignments assignments) {
    metrics.onAssignments(assignments);
    return agent.assign(network.enabled() ? assignments : withoutNetworks(assignments));
  }

  private static Assignments withoutNetworks(Assignments assignments) {
    return new Assignments(
        assignments.number(),
        assignments.complete(),
        assignments.put().stream().map(AssignedTask::withoutNetworks).toList(),
        assignments.removed(),
        assignments.payloads());
  }

  @Override
  public Optional<Reports> nextReports() {
    Optional<Reports> reports = outbox.poll();
    reports.ifPresent(metrics::onReports);
    return reports;
  }

  @Override
  public List<SessionMessage> pendingRequests(boolean due) {
    List<SessionMessage> requests = new ArrayList<>(agent.pollReports(due));
    networkStatus.poll().ifPresent(requests::add);
    requests.addAll(agent.pollImageFetchRequests());
    return requests;
  }

  @Override
  public void onResponse(SessionMessage response) {
    switch (response) {
      case LeaseGrant granted -> agent.onLeasesGranted(granted);
      case RequestedPulls requests -> agent.onRequestedPulls(requests);
      case SessionMessage.LaggingNodes(var nodes) -> dataPlane.setLaggingNodes(nodes);
      case SessionMessage.AssignedVolumes(var volumes) -> agent.assignVolumes(volumes);
      case SessionMessage.AssignedHooks(var assigned) -> hooks.ifPresent(it -> it.assign(assigned));
      case SessionMessage.HostPathRequest request -> agent.inspectHostPaths(request);
      case UnusedImages images -> agent.onUnusedImages(images);
      case SessionMessage.ImageFetchResult result -> agent.onImageFetched(result);
      case SessionMessage.ImageFetchStatus status -> agent.onImageFetchStatus(status);
      case SessionMessage.ProxyUpdate update -> proxy.ifPresent(manager -> manager.update(update));
      default -> throw new IllegalArgumentException("unexpected response type");
    }
  }

  @Override
  public void onAcknowledged(long number) {
    outbox.acknowledge(number);
  }

  @Override
  public boolean drain(Duration timeout) {
    removeAddresses();
    agent.onRequestedPulls(new RequestedPulls(List.of(), List.of()));
    agent.assign(new Assignments(1, true, List.of(), List.of(), List.of()));
    boolean idle = waitFor(agent::isIdle, timeout);
    agent.releaseVolumes();
    // Leftover networks would cause conflicts when this node joins a cluster again.
    agent.leaveNetworks();
    if (!waitFor(agent::hasLeftNetworks, NETWORK_REMOVAL_TIMEOUT)) {
      LOG.warn("some cluster networks could not be removed from this host; see docker network ls");
    }
    return idle;
  }

  @Override
  public List<String> waitingPinnedTasks() {
    return agent.waitingPinnedTasks();
  }

  @Override
  public List<String> startPinnedTasks() {
    return agent.startPinnedTasks();
  }

  private final class LocalChecks implements ServingChecks {
    @Override
    public CheckState.Result engine() {
      return engineProbe.result();
    }

    @Override
    public boolean probeProxy(Predicate<Id> tasks) throws InterruptedException {
      return agent.isProxyServing(tasks);
    }

    @Override
    public List<Node.Port> conflictingPorts() {
      return network.portsInUse().get();
    }

    @Override
    public Set<Id> unreachableNodes() {
      return dataPlane.unreachablePeers();
    }

    @Override
    public boolean hasRebooted() {
      return agent.hasRebooted();
    }
  }

  private static boolean waitFor(BooleanSupplier condition, Duration timeout) {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadline >= 0) {
        return false;
      }
      try {
        Thread.sleep(POLL_INTERVAL);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return false;
      }
    }
    return true;
  }

  @Override
  public void close() {
    addresses.close();
    metrics.close();
    agent.close();
    proxy.ifPresent(ProxyManager::close);
    hooks.ifPresent(MoveHookManager::close);
    timers.shutdownNow();
    executor.shutdownNow();
    diskProbe.interrupt();
    history.close();
    dataPlane.close();
    if (ownsRuntime) {
      runtime.close();
    }
  }
}
