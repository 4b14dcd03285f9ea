package dev.skep.agent;

import dev.skep.agent.AssignmentCache.CachedState;
import dev.skep.agent.disk.DiskLimit;
import dev.skep.agent.disk.ImageDownloader;
import dev.skep.agent.disk.ReclaimRules;
import dev.skep.agent.fencing.LeaseManager;
import dev.skep.agent.files.PayloadStore;
import dev.skep.agent.images.ImageFetcher;
import dev.skep.agent.images.ImageGarbageCollector;
import dev.skep.agent.proxy.ProxyManager;
import dev.skep.agent.runtime.ContainerRuntime;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.runtime.SpareFiles;
import dev.skep.agent.timing.AgentScheduler;
import dev.skep.agent.timing.ExecutionContext;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.util.CoalescingTask;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.AssignedVolume;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.SessionMessage;
import dev.skep.api.wire.agent.SessionMessage.Assignments;
import dev.skep.api.wire.agent.SessionMessage.ImageFetchRequest;
import dev.skep.api.wire.agent.SessionMessage.ImageFetchResult;
import dev.skep.api.wire.agent.SessionMessage.ImageFetchStatus;
import dev.skep.api.wire.agent.SessionMessage.LeaseGrant;
import dev.skep.api.wire.agent.SessionMessage.Networks;
import dev.skep.api.wire.agent.SessionMessage.RequestedPulls;
import dev.skep.api.wire.agent.SessionMessage.UnusedImages;
import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.api.wire.rest.DiskUsageView;
import dev.skep.api.wire.rest.ImageSpaceView;
import dev.skep.net.DataPlane;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the tasks that the managers assign to a node. The manager session calls {@link #assign} and
 * drains the {@link #outbox}. The agent keeps working whether or not it is connected to a manager.
 *
 * <p>After startup, the agent changes nothing until a manager has sent the complete assignment set
 * or {@link Settings#restoreDelay} has elapsed, because it does not know the desired state yet.
 * After that timeout it continues with the cached assignments. It removes unassigned containers
 * only once a manager has confirmed that they are unassigned.
 *
 * <p>{@link #close} stops the agent and leaves its containers running, and the next agent on the
 * same runtime adopts them. To remove all containers, assign an empty complete set and wait until
 * {@link #isIdle} returns true.
 */
public final class Agent implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Agent.class);

  /**
   * Interval between lease checks, which is also the maximum delay in detecting an expired lease.
   */
  private static final Duration LEASE_CHECK_INTERVAL = Duration.ofSeconds(1);

  private final Settings settings;
  private final ContainerRuntime runtime;
  private final AssignmentCache cache;
  private final CoalescingTask delayedSave;
  private final StatusOutbox outbox;
  private final LeaseManager leases;
  private final AgentScheduler scheduler;
  private final NetworkReconciler networks;
  private final Optional<ImageGarbageCollector> images;
  private final Optional<DiskComponents> disks;
  private final Optional<ProxyManager> proxy;
  private final VolumeReconciler volumes;
  private final HostPathMonitor hostPaths;
  private final TaskExecutor taskExecutor;
  private final PayloadStore payloads = new PayloadStore();
  private final UpdateImagePuller updateImages;
  private final ImageFetcher fetcher;
  private final TaskReconcilers reconcilers;
  private final AtomicBoolean engineReconnected = new AtomicBoolean();
  private List<ContainerRuntime.Watch> watches = List.of();
  private volatile Consumer<AssignedTask> oomListener = _ -> {};
  private volatile SpareFiles spareFiles = SpareFiles.NONE;

  /** The state that the previous agent process saved in the assignment cache. */
  private volatile CachedState cachedState =
      new CachedState("", List.of(), Map.of(), NetworkReconciler.EMPTY, List.of(), Map.of());

  /**
   * Tunable settings of an agent.
   *
   * @param resyncInterval the interval between full resyncs, which run even if no event arrived
   * @param restoreDelay how long to wait for a manager after startup before using the cached
   *     assignments
   * @param parallelTasks the maximum number of one stack's tasks that are processed concurrently;
   *     values above the engine's CPU count gain little. All stacks together can use twice as many.
   * @param parallelPulls the maximum number of one stack's concurrent image pulls. All stacks
   *     together can use twice as many.
   * @param imageGcThreshold the image disk usage, in percent, above which unused images are
   *     removed; 0 disables removal
   * @param diskLimit the usage of a disk, in percent, at which disk pressure begins; 0 disables it
   */
  public record Settings(
      Duration resyncInterval,
      Duration restoreDelay,
      int parallelTasks,
      int parallelPulls,
      int imageGcThreshold,
      int diskLimit) {
    /**
     * Returns the default settings: a resync every 15 s, a 10 s wait for a manager, 8 concurrent
     * tasks, 3 concurrent pulls and no limits on disk usage.
     */
    public static Settings defaults() {
      return new Settings(Duration.ofSeconds(15), Duration.ofSeconds(10), 8, 3, 0, 0);
    }

    /** Returns a copy with the given disk usage threshold for image garbage collection. */
    public Settings withImageGcThreshold(int percent) {
      return new Settings(
          resyncInterval, restoreDelay, parallelTasks, parallelPulls, percent, diskLimit);
    }

    /** Returns a copy with the given threshold for disk pressure. */
    public Settings withDiskLimit(int percent) {
      return new Settings(
          resyncInterval, restoreDelay, parallelTasks, parallelPulls, imageGcThreshold, percent);
    }
  }

  /**
   * Creates an agent, which stays inactive until {@link #start} is called.
   *
   * @param cache persists assignments across reboots
   * @param outbox receives task status reports
   * @param leases tracks the leases of singleton tasks and enforces their expiry
   * @param dataPlane configures networks in the kernel; the agent does not close it
   */
  public Agent(
      Settings settings,
      ContainerRuntime runtime,
      AssignmentCache cache,
      StatusOutbox outbox,
      ExecutionContext context,
      LeaseManager leases,
      DataPlane dataPlane) {
    this(settings, runtime, cache, outbox, context, leases, dataPlane, Optional.empty());
  }

  /**
   * Creates an agent that can run the cluster's proxy.
   *
   * @param proxy configures proxy tasks; the agent starts it, but does not close it
   */
  public Agent(
      Settings settings,
      ContainerRuntime runtime,
      AssignmentCache cache,
      StatusOutbox outbox,
      ExecutionContext context,
      LeaseManager leases,
      DataPlane dataPlane,
      Optional<ProxyManager> proxy) {
    this.proxy = proxy;
    this.settings = settings;
    this.runtime = runtime;
    this.cache = cache;
    this.outbox = outbox;
    this.leases = leases;
    this.scheduler = new AgentScheduler(context);
    this.delayedSave = cache.delayedSave(scheduler, this::currentState);
    // A completion that a power loss erases from the cache would count as an interruption.
    CoalescingTask immediateSave = scheduler.coalescing(() -> cache.save(this::currentState));
    this.networks =
        new NetworkReconciler(runtime, dataPlane, scheduler, this::wakeTasks, outbox::wakeSender);
    this.volumes = new VolumeReconciler(runtime, scheduler, outbox::wakeSender, this::wakeTasks);
    this.hostPaths = new HostPathMonitor(runtime, scheduler, outbox::wakeSender);
    this.images =
        runtime
            .images()
            .map(imageStore ->
                new ImageGarbageCollector(
                    imageStore,
                    settings.imageGcThreshold(),
                    scheduler,
                    this::assigned,
                    this::scheduleCacheSave,
                    outbox::wakeSender));
    this.disks =
        DiskComponents.create(
            runtime,
            new DiskLimit(settings.diskLimit()),
            context,
            scheduler,
            payloads,
            new DiskComponents.Callbacks(
                this::reconcilers,
                this::reclaimRules,
                needsSpace -> spareFiles.delete(needsSpace),
                () -> images.ifPresent(ImageGarbageCollector::onSpaceNeeded),
                outbox::wakeSender,
                this::scheduleCacheSave));
    this.fetcher = new ImageFetcher(outbox::wakeSender);
    this.taskExecutor =
        new TaskExecutor(
            runtime,
            payloads,
            networks,
            volumes,
            proxy,
            this::onImagePulled,
            this::hasUpdateImage,
            fetcher,
            disks.flatMap(DiskComponents::downloader),
            this::describeEvictionWait,
            new EngineContention(scheduler::now, Runtime.getRuntime().availableProcessors()),
            settings);
    this.updateImages = new UpdateImagePuller(taskExecutor, scheduler, outbox::wakeSender);
    this.reconcilers =
        new TaskReconcilers(
            taskExecutor,
            payloads,
            leases,
            outbox,
            scheduler,
            this::scheduleCacheSave,
            immediateSave::request);
  }

  /** Loads the cached assignments and starts watching the runtime. */
  public synchronized void start() {
    Optional<CachedState> cached = cache.load();
    if (cached.isPresent()) {
      cachedState = cached.get();
      // Queued DNS queries are answered immediately, and depend on the tasks' DNS settings.
      reconcilers.loadCached(cachedState, hasRebooted());
      networks.preload(cachedState.networks());
      volumes.preload(cachedState.volumes());
      scheduler.schedule(settings.restoreDelay(), this::continueOffline);
    }
    proxy.ifPresent(manager -> manager.start(reconcilers::wakeAll, reconcilers));
    images.ifPresent(collector -> collector.start(cachedState.images()));
    disks.ifPresent(components -> components.start(cachedState));
    watches =
        List.of(
            runtime.watch(new RuntimeEventHandler()),
            runtime.watchVolumes(volumes::refresh),
            runtime.watchNetworks(networks::resync, this::onNetworkStatusChanged));
    volumes.refresh();
    scheduler.schedulePeriodically(settings.resyncInterval(), volumes::retryIfFailed);
    scheduler.schedulePeriodically(settings.resyncInterval(), reconcilers::resync);
    scheduler.schedulePeriodically(
        settings.resyncInterval(), scheduler.coalescing(runtime::pollSettings)::request);
    scheduler.schedulePeriodically(LEASE_CHECK_INTERVAL, reconcilers::checkLeases);
    scheduler.schedulePeriodically(settings.resyncInterval(), networks::resync);
  }

  private final class RuntimeEventHandler implements ContainerRuntime.Watcher {
    @Override
    public void onChanged(Id task) {
      networks.onContainersChanged();
      reconcilers.onContainerChanged(task);
    }

    @Override
    public void onStarted(Id task) {
      networks.onContainersChanged();
      reconcilers.onContainerStarted(task);
    }

    @Override
    public void onSignaled(Id task) {
      reconcilers.onContainerSignaled(task);
    }

    @Override
    public void onOutOfMemory(Id task) {
      reconcilers.onOutOfMemory(task, oomListener);
    }

    @Override
    public void onEventsLost() {
      engineReconnected.set(true);
      outbox.wakeSender();
      reconcilers.reinspectAll();
    }
  }

  /**
   * Falls back to the cached assignments because no manager responded in time. The cached
   * assignments stay in effect until a manager responds.
   */
  private void continueOffline() {
    if (!reconcilers.continueOffline()) {
      return;
    }
    LOG.warn(
        "no manager responded within {} s; continuing with {} cached task assignments{}",
        settings.restoreDelay().toSeconds(),
        cachedState.tasks().size(),
        hasRebooted() ? " and restarting the unpinned tasks that the reboot interrupted" : "");
    List<String> pinned = waitingPinnedTasks();
    if (!pinned.isEmpty()) {
      LOG.warn("{}", DaemonInfo.describeWaitingTasks(pinned));
    }
    // No session has described the node, which is how the engine's disks become known.
    disks.ifPresent(_ -> scheduler.coalescing(taskExecutor::describe).request());
    networks.restore(cachedState.networks());
    volumes.restore();
    updateProxyTasks();
    reconcilers.wakeAll();
  }

  /** Returns whether the host has rebooted since the cache was saved, or there was no cache. */
  public boolean hasRebooted() {
    return !runtime.epoch().equals(cachedState.epoch());
  }

  /**
   * Returns the names of the tasks that a reboot interrupted and that wait for a manager. They use
   * pinned volumes, which may have been restored or released while this node was away.
   */
  public List<String> waitingPinnedTasks() {
    return reconcilers.waitingPinnedTasks();
  }

  /** Starts the {@link #waitingPinnedTasks} without a manager, and returns their names. */
  public List<String> startPinnedTasks() {
    List<String> started = reconcilers.startPinnedTasks();
    if (!started.isEmpty()) {
      LOG.warn("starting pinned tasks without a manager, as requested: {}", started);
    }
    return started;
  }

  /** Synchronized so that an older list of tasks never replaces a newer one. */
  private synchronized void updateProxyTasks() {
    if (reconcilers.hasDesiredState()) {
      proxy.ifPresent(manager -> manager.setTasks(reconcilers.assigned()));
    }
  }

  /**
   * Schedules a cache update, unless the agent has no assignments yet and would overwrite the cache
   * with empty state.
   */
  private void scheduleCacheSave() {
    if (reconcilers.hasDesiredState()) {
      delayedSave.request();
    }
  }

  private CachedState currentState() {
    NodeNetworks desired = networks.desiredState();
    return new CachedState(
        runtime.epoch(),
        reconcilers.assigned(),
        reconcilers.statuses(),
        desired.revision() == 0 ? cachedState.networks() : desired,
        volumes.assigned(),
        images.map(ImageGarbageCollector::pulled).orElse(Map.of()),
        evictor().map(DiskEvictor::holds).orElse(List.of()),
        disks.map(it -> it.monitor().lastPressure()).orElse(null));
  }

  /** Returns the tasks that are assigned to this node. */
  public Collection<AssignedTask> assigned() {
    return reconcilers.assigned();
  }

  /**
   * Applies an assignment message from a manager. A complete set replaces all previous assignments.
   *
   * @return true if the message was applied, or false if an earlier message was lost and the
   *     session must be restarted
   */
  public boolean assign(Assignments message) {
    boolean accepted = reconcilers.assign(message);
    updateProxyTasks();
    return accepted;
  }

  /**
   * Finds the cached tasks whose containers stopped while no agent was running. It blocks on the
   * engine, but changes no container, and does nothing once the desired state is known.
   */
  public void checkCachedTasks() {
    reconcilers.checkCachedTasks();
  }

  /**
   * Returns the tasks that have terminated although their assignments say that they should run. The
   * managers may count them as running.
   */
  public List<SessionMessage.TaskReport> terminatedTasks() {
    return reconcilers.terminatedTasks();
  }

  /** Returns how soon a task stops without a manager, or empty if all tasks keep running. */
  public Optional<Duration> shortestLease() {
    return leases.trackedTasks().stream()
        .map(task -> task.spec().isolation())
        .flatMap(
            it -> Stream.concat(it.singletonLease().stream(), Stream.ofNullable(it.stopAfter())))
        .min(Comparator.naturalOrder());
  }

  /** Returns the digests of the network state segments that the next session can reuse. */
  public List<String> networkSegments() {
    return networks.segments();
  }

  /**
   * Applies a network update from a manager.
   *
   * @return true if the update was applied, or false if an earlier update was lost and the session
   *     must be restarted
   * @throws IllegalArgumentException if the update is not a valid diff against the previous state
   */
  public boolean networks(Networks message) {
    boolean accepted = networks.applyUpdate(message);
    scheduleCacheSave();
    return accepted;
  }

  /**
   * Removes all cluster networks because this node has left the cluster. A network that still has
   * running containers is removed after they exit.
   */
  public void leaveNetworks() {
    networks.leave();
  }

  /** Sets the non-blocking listener that receives each network update before it is applied. */
  public void setNetworksListener(Consumer<NodeNetworks> listener) {
    networks.setListener(listener);
  }

  /** Removes the floating addresses from the networks and the cache, until a manager sends them. */
  public void dropFloatingAddresses() {
    if (!cachedState.networks().floatingAddresses().isEmpty()) {
      networks.restore(cachedState.networks());
    }
    networks.dropFloatingAddresses();
    scheduleCacheSave();
  }

  /** See {@link ProxyManager#isServing}. */
  public boolean isProxyServing(Predicate<Id> tasks) throws InterruptedException {
    return proxy.isPresent() && proxy.get().isServing(reconcilers, tasks);
  }

  /** Returns whether the local task with the given network address has custom DNS servers. */
  public boolean hasNameservers(Ipv4 address) {
    return DnsState.hasNameservers(reconcilers.assigned(), address);
  }

  /** Reports a change in the state of the node's networking, and adapts the networks to it. */
  public void onNetworkStatusChanged() {
    outbox.wakeSender();
    networks.resync();
  }

  /** Returns whether all cluster networks have been removed from the engine and the kernel. */
  public boolean hasLeftNetworks() {
    return networks.hasLeft();
  }

  /** Returns the latest network revision applied on this node, or 0 if none has been applied. */
  public long networkRevision() {
    return networks.revision();
  }

  /** Wakes all task reconcilers, because some may be waiting for a network or a volume. */
  private void wakeTasks() {
    reconcilers.wakeAll();
  }

  /**
   * Resets per-session state, because requests sent in an earlier session will not receive a
   * response.
   */
  public void onSessionStart() {
    outbox.newSession();
    leases.onSessionStart();
    reconcilers.onSessionStart();
    volumes.onSessionStart();
  }

  /**
   * Returns the pending lease request, image usage query, and reports of pulls, volumes, and disks.
   * Each message is returned only once, so the caller must send them immediately.
   *
   * @param due whether it is time to repeat the previous lease request
   */
  public List<SessionMessage> pollReports(boolean due) {
    return Stream.<Optional<? extends SessionMessage>>of(
            leases.pollRequest(due),
            images.flatMap(ImageGarbageCollector::pollQuery),
            updateImages.pollReport(),
            volumes.pollReport(),
            hostPaths.pollReport(),
            disks.flatMap(it -> it.monitor().pollReport()))
        .<SessionMessage>flatMap(Optional::stream)
        .toList();
  }

  /** Handles a manager's response to a lease request. */
  public void onLeasesGranted(LeaseGrant response) {
    leases.onGranted(response).forEach(reconcilers::wake);
  }

  /**
   * Handles a manager's response to an image usage query, which lists the images that are safe to
   * remove.
   */
  public void onUnusedImages(UnusedImages response) {
    images.ifPresent(collector -> collector.onUnusedImages(response.images()));
  }

  /** Returns the space for further images, or empty if it is unknown or not limited. */
  public Optional<ImageSpaceView> imageSpace() {
    return disks.flatMap(DiskComponents::downloader).flatMap(ImageDownloader::space);
  }

  /** Returns how full the node's disks are, without measuring the files on them. */
  public List<DiskUsageView.Disk> disks() {
    return disks.map(it -> it.usage().disks()).orElse(List.of());
  }

  /** Measures what uses the node's disks. The stage completes within about eight seconds. */
  public CompletionStage<DiskUsageView> diskUsage() {
    return disks
        .map(it -> it.usage().report())
        .orElseGet(() -> CompletableFuture.completedStage(DiskUsageView.unavailable("")));
  }

  /**
   * Returns whether the disk of the data directory is about to be full, and the agent has not yet
   * stopped the tasks that fill it. They would use up any space that is freed now.
   */
  public boolean isEvictionPending() {
    return evictor().filter(DiskEvictor::isEvictionPending).isPresent();
  }

  private String describeEvictionWait(AssignedTask task) {
    return evictor().map(it -> it.describeWait(task)).orElse("");
  }

  private Optional<DiskEvictor> evictor() {
    return disks.flatMap(DiskComponents::evictor);
  }

  TaskReconcilers reconcilers() {
    return reconcilers;
  }

  private ReclaimRules reclaimRules() {
    return new ReclaimRules(
        Stream.concat(reconcilers.assigned().stream(), updateImages.templates().stream()).toList(),
        reconcilers.statuses(),
        images.map(ImageGarbageCollector::pulled).orElse(Map.of()),
        settings.imageGcThreshold() > 0);
  }

  /** Sets the files to delete when the disk for volumes is at its limit, and before an eviction. */
  public void setSpareFiles(SpareFiles files) {
    spareFiles = files;
  }

  /** Sets the listener for each kill for lack of memory in a task. It must return quickly. */
  public void setOomListener(Consumer<AssignedTask> listener) {
    oomListener = listener;
  }

  /** Records an image that skep has pulled, so that it can be removed when nothing needs it. */
  public void onImagePulled(String image) {
    images.ifPresent(collector -> collector.pulled(image));
  }

  /** Requests a pushed image that no task uses, and blocks until the engine has it. */
  public void fetchImage(String image) throws RuntimeFailure, InterruptedException {
    taskExecutor.download(image, () -> fetcher.fetch(image, _ -> {}));
  }

  /** Returns the pending requests for pushed images. The caller must send them immediately. */
  public List<ImageFetchRequest> pollImageFetchRequests() {
    return fetcher.pollRequests();
  }

  /** Handles the leader's response to a request for a pushed image. */
  public void onImageFetched(ImageFetchResult result) {
    fetcher.onResult(result);
  }

  /** Handles the leader's report of what a request for a pushed image waits for. */
  public void onImageFetchStatus(ImageFetchStatus status) {
    fetcher.onStatus(status);
  }

  /** Pulls the images that updates need on this node, and cancels all other such pulls. */
  public void onRequestedPulls(RequestedPulls message) {
    payloads.add(message.payloads());
    updateImages.request(message.templates());
  }

  private boolean hasUpdateImage(AssignedTask task) {
    return updateImages.hasProvided(task);
  }

  /** Replaces the host paths that this node inspects. */
  public void inspectHostPaths(SessionMessage.HostPathRequest request) {
    hostPaths.request(request);
  }

  /** Replaces the leader's instructions for this node's volumes. */
  public void assignVolumes(List<AssignedVolume> assigned) {
    volumes.assign(assigned);
    scheduleCacheSave();
  }

  /** Returns the latest instructions for this node's volumes, which may be from the cache. */
  public List<AssignedVolume> assignedVolumes() {
    return volumes.assigned();
  }

  /** Ends the protection of all volumes, because this node has left the cluster. Blocks. */
  public void releaseVolumes() {
    volumes.release();
  }

  /** Returns the queue of status reports to be sent to the managers. */
  public StatusOutbox outbox() {
    return outbox;
  }

  /**
   * Returns the current status of each assigned task. Tasks that have no status yet are omitted.
   */
  public Map<Id, Task.Status> statuses() {
    return reconcilers.statuses();
  }

  /** Returns whether no tasks are assigned and the last check found no leftover containers. */
  public boolean isIdle() {
    return reconcilers.isIdle() && proxy.map(ProxyManager::isIdle).orElse(true);
  }

  /**
   * Returns the error that currently prevents the node from running tasks, including a suggested
   * fix, or empty if there is none. The agent keeps retrying automatically.
   */
  public Optional<String> problem() {
    return taskExecutor.problem();
  }

  /**
   * Returns the node description. While the engine is unavailable, returns the last known
   * description or one built from kernel information.
   */
  public Node.Description describe() {
    return taskExecutor
        .describe()
        .withVolumes(volumes.inventory())
        .withDiskPressure(disks.map(it -> it.monitor().pressure()).orElse(null));
  }

  /**
   * Returns whether the engine has reconnected or reloaded its configuration since the previous
   * call.
   */
  public boolean pollEngineReconnect() {
    return engineReconnected.getAndSet(false);
  }

  /** Stops the agent. Containers keep running, and the runtime is not closed. */
  @Override
  public void close() {
    synchronized (this) {
      if (scheduler.isStopped()) {
        return;
      }
      scheduler.stop();
      watches.forEach(ContainerRuntime.Watch::close);
      volumes.close();
    }
    if (reconcilers.hasDesiredState()) {
      cache.save(this::currentState);
    }
  }
}
