package dev.skep.agent.proxy;

import dev.skep.agent.proxy.ProxyReconciler.PassResult;
import dev.skep.agent.runtime.ProxyHost;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.model.ProxyService;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.SessionMessage.ProxyUpdate;
import dev.skep.api.wire.rest.NodeSuspensionsView;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the HAProxy of this node. It collects the desired state without blocking its callers, and
 * applies it on a thread that exists only while the node has a proxy task. Thread-safe.
 */
public final class ProxyManager implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ProxyManager.class);

  /** The interval at which counters are read and drift is repaired. */
  private static final Duration IDLE_INTERVAL = Duration.ofSeconds(5);

  /**
   * The interval while a container starts or stops, during a watched update, or after a failure.
   */
  private static final Duration UNSETTLED_INTERVAL = Duration.ofMillis(500);

  /** The interval while a revision waits for requests to finish. */
  private static final Duration DRAIN_INTERVAL = Duration.ofMillis(25);

  private final ProxyLayout layout;
  private final ProxyDirectory directory;
  private final ProxyConfigCache cache;
  private final TrafficMeter meter = new TrafficMeter();
  private final ProxyReconciler reconciler;
  private final Runnable onStatusChanged;
  private final Semaphore wakeups = new Semaphore(0);
  private final HangDetector.Timeouts hangTimeouts;
  private volatile Runnable onReady = () -> {};
  private volatile Runnable detectHangs = () -> {};
  private volatile Set<Id> ready = Set.of();
  private volatile Optional<String> problem = Optional.empty();
  private volatile List<String> invalidRoutes = List.of();

  // Used only by the thread.
  private DesiredProxy renderedFor = DesiredProxy.UNKNOWN;
  private Optional<RenderedConfig> rendered = Optional.empty();

  // Guarded by this object's monitor.
  private final DrainGate gate = new DrainGate();
  private DesiredProxy desired = DesiredProxy.UNKNOWN;
  private @Nullable Thread thread;
  private boolean closed;

  /**
   * Creates an inactive manager.
   *
   * @param cacheFile where a persistent configuration is stored
   * @param onStatusChanged called when {@link #limitRevision}, {@link #conditions}, or {@link
   *     #invalidRoutes} has changed
   */
  public ProxyManager(ProxyHost host, Path cacheFile, Runnable onStatusChanged) {
    this(host, cacheFile, ProxyLayout.CONTAINER, HangDetector.Timeouts.DEFAULTS, onStatusChanged);
  }

  ProxyManager(
      ProxyHost host,
      Path cacheFile,
      ProxyLayout layout,
      HangDetector.Timeouts hangTimeouts,
      Runnable onStatusChanged) {
    this.hangTimeouts = hangTimeouts;
    this.layout = layout;
    this.directory = new ProxyDirectory(host);
    this.cache = new ProxyConfigCache(cacheFile);
    this.reconciler = new ProxyReconciler(host, layout, directory, meter);
    this.onStatusChanged = onStatusChanged;
  }

  /**
   * Adopts the proxy and the persistent configuration of a previous agent process, if any.
   *
   * @param listener called when {@link #describeMissing} may have changed
   * @param tasks the agent's tasks, of which a proxy is killed if it hangs
   */
  public synchronized void start(Runnable listener, ProxyTasks tasks) {
    onReady = listener;
    detectHangs = new HangDetector(directory, tasks, hangTimeouts)::run;
    cache.load().ifPresent(this::update);
    if (directory.exists() || cache.exists()) {
      startThread();
    }
  }

  /** Replaces the routes and certificates. */
  public synchronized void update(ProxyUpdate update) {
    desired = desired.withUpdate(update);
    meter.setRoutes(update.config());
    wake();
  }

  /** Sets all tasks that are assigned to the node. */
  public synchronized void setTasks(Collection<AssignedTask> assigned) {
    Set<Id> active =
        assigned.stream()
            .filter(
                task -> ProxyService.isProxy(task.serviceName()) && !task.desired().isTerminal())
            .map(AssignedTask::id)
            .collect(Collectors.toUnmodifiableSet());
    if (!desired.tasks().equals(Optional.of(active))) {
      desired = desired.withTasks(active);
      if (!active.isEmpty()) {
        startThread();
      }
      wake();
    }
  }

  /** Sets the networks that the kernel has applied, which contain the addresses of the tasks. */
  public synchronized void setNetworks(NodeNetworks networks) {
    DesiredProxy previous = desired;
    desired = previous.withNetworks(networks);
    boolean changed = thread != null && !desired.ingress().equals(previous.ingress());
    long revision = networks.revision();
    boolean heldBack = gate.add(revision, changed);
    if (heldBack) {
      CompletableFuture.delayedExecutor(DrainGate.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
          .execute(() -> confirm(revision));
    }
    if (changed || heldBack) {
      wake();
    }
  }

  /** Returns the network revision to confirm, given the one that the kernel has applied. */
  public synchronized long limitRevision(long applied) {
    return gate.limit(applied);
  }

  /** Describes what a task's container is waiting for, or returns an empty string. */
  public String describeMissing(AssignedTask task) {
    return !ProxyService.isProxy(task.serviceName()) || ready.contains(task.id())
        ? ""
        : "the proxy configuration" + problem.map(text -> ": " + text).orElse("");
  }

  /**
   * Gives the proxy's directories to the user of a proxy task, and returns the task with their
   * mounts. Other tasks are returned unchanged. May block on the engine.
   */
  public AssignedTask withMounts(AssignedTask task) throws RuntimeFailure {
    if (!ProxyService.isProxy(task.serviceName())) {
      return task;
    }
    try {
      directory.setOwner(task.id());
    } catch (IOException e) {
      throw new RuntimeFailure.Rejected("cannot set the owner of the proxy's files: " + e, e);
    }
    List<ContainerSpec.Mount> mounts =
        List.of(
            bind(directory.configDirectory(), ProxyService.CONFIG_DIRECTORY, true),
            bind(directory.runDirectory(task.id()), ProxyService.RUN_DIRECTORY, false));
    return task.withContainer(task.spec().container().withMounts(mounts));
  }

  private static ContainerSpec.Mount bind(Path source, String target, boolean readOnly) {
    return ContainerSpec.Mount.of(
        ContainerSpec.Mount.Type.BIND, source.toAbsolutePath().toString(), target, readOnly);
  }

  /**
   * Returns whether one of the selected tasks has loaded its routes and accepts requests. Returns
   * immediately for a proxy that has exited, and after about three seconds for one that hangs. One
   * thread at a time may call this method.
   */
  public boolean isServing(ProxyTasks tasks, Predicate<Id> selected) throws InterruptedException {
    return new ServingProbe(directory, tasks, hangTimeouts.confirmation()).isServing(selected);
  }

  /** Returns the problem that keeps the proxy from applying its configuration, if there is one. */
  public List<Condition> conditions() {
    return problem.stream().map(text -> new Condition(Condition.Type.PROXY_FAILED, text)).toList();
  }

  /** Returns the sorted names of the routes whose tasks have sent only invalid responses. */
  public List<String> invalidRoutes() {
    return invalidRoutes;
  }

  /** Returns the accumulated counters, or empty if the node has no proxy. They lag by up to 5 s. */
  public synchronized Optional<ProxyTraffic> traffic() {
    return thread == null ? Optional.empty() : Optional.of(meter.traffic());
  }

  /** Returns whether the node has no proxy, and all its files have been deleted. */
  public synchronized boolean isIdle() {
    return thread == null;
  }

  private synchronized void startThread() {
    if (thread == null && !closed) {
      thread = Thread.ofVirtual().name("skep-proxy").start(this::run);
    }
  }

  private void wake() {
    if (wakeups.availablePermits() == 0) {
      wakeups.release();
    }
  }

  private void run() {
    Thread detector = Thread.ofVirtual().name("skep-proxy-probe").start(detectHangs);
    try {
      do {
        wakeups.drainPermits();
        Duration delay = runPass(snapshot());
        if (stopIfUnused()) {
          return;
        }
        boolean _ = wakeups.tryAcquire(delay.toMillis(), TimeUnit.MILLISECONDS);
      } while (!Thread.currentThread().isInterrupted());
    } catch (InterruptedException e) {
      // Only close() interrupts this thread.
      Thread.currentThread().interrupt();
    } finally {
      detector.interrupt();
    }
  }

  private synchronized DesiredProxy snapshot() {
    return desired;
  }

  /** Returns the delay before the next pass. */
  private Duration runPass(DesiredProxy target) throws InterruptedException {
    try {
      // The file is updated first, so that it is never older than what the proxy serves.
      Optional<String> cacheProblem = cache.update(target);
      Set<Id> active = target.tasks().orElse(Set.of());
      PassResult result = new PassResult(Set.of(), true, !active.isEmpty(), Optional.empty());
      boolean watched = false;
      if (target.ingress().isPresent()) {
        watched = meter.setServices(target.ingress().get().services());
        ServerSync tasks = ServerSync.of(target.ingress().get());
        ServerSync servers = target.config().map(tasks::withEarlierPorts).orElse(tasks);
        result = reconciler.reconcile(active, render(target), servers);
      }
      if (result.drained()) {
        confirm(target.revision());
      }
      watched |= enforceSuspensions(target, result);
      publish(result.ready(), result.problem().or(() -> cacheProblem));
      if (limitRevision(target.revision()) < target.revision()) {
        return DRAIN_INTERVAL;
      }
      if (target.tasks().isPresent()) {
        reconciler.deleteUnused(active);
      }
      return result.settled() && !watched ? IDLE_INTERVAL : UNSETTLED_INTERVAL;
    } catch (IOException e) {
      publish(ready, Optional.of("cannot write the proxy's files: " + e));
    } catch (RuntimeFailure e) {
      LOG.debug("cannot list the proxy's containers; will retry", e);
    } catch (RuntimeException e) {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      LOG.error("internal agent error while updating the proxy; will retry", e);
      return IDLE_INTERVAL;
    }
    return UNSETTLED_INTERVAL;
  }

  /** Returns whether another pass is due soon. */
  private boolean enforceSuspensions(DesiredProxy target, PassResult result) throws IOException {
    if (target.config().isEmpty()) {
      return false;
    }
    NodeSuspensionsView report = reconciler.enforce(SuspensionSync.of(target.config().get()));
    // A proxy that has not loaded the configuration would forget a suspension when it restarts.
    meter.setSuspensions(result.problem().isEmpty() ? report : NodeSuspensionsView.UNKNOWN);
    return !report.known() || report.versions().containsValue(NodeSuspensionsView.DRAINING);
  }

  private Optional<RenderedConfig> render(DesiredProxy target) {
    if (!target.equals(renderedFor)) {
      rendered = target.render(layout);
      renderedFor = target;
    }
    return rendered;
  }

  private void publish(Set<Id> readyTasks, Optional<String> newProblem) {
    List<String> invalid = readyTasks.isEmpty() ? List.of() : meter.invalidRoutes();
    boolean changed =
        !readyTasks.equals(ready) || !newProblem.equals(problem) || !invalid.equals(invalidRoutes);
    invalidRoutes = invalid;
    ready = readyTasks;
    problem = newProblem;
    if (changed) {
      onReady.run();
      onStatusChanged.run();
    }
  }

  private void confirm(long revision) {
    boolean advanced;
    synchronized (this) {
      advanced = gate.confirm(revision);
    }
    if (advanced) {
      onStatusChanged.run();
    }
  }

  private synchronized boolean stopIfUnused() {
    if (!desired.tasks().equals(Optional.of(Set.<Id>of()))
        || directory.exists()
        || cache.exists()) {
      return false;
    }
    thread = null;
    problem = Optional.empty();
    return true;
  }

  /** Stops updating the proxy, which keeps running. */
  @Override
  public synchronized void close() {
    closed = true;
    if (thread != null) {
      thread.interrupt();
    }
  }
}
