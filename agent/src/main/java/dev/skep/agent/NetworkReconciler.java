package dev.skep.agent;

import dev.skep.agent.runtime.ContainerRuntime;
import dev.skep.agent.runtime.ContainerRuntime.NetworkResult;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.timing.AgentScheduler;
import dev.skep.api.Id;
import dev.skep.api.util.CoalescingTask;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.AssignedTask.NetworkAddress;
import dev.skep.api.wire.agent.NetworkEdit;
import dev.skep.api.wire.agent.NetworkStateLine;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.SessionMessage.Networks;
import dev.skep.api.wire.codec.NetworkSegments;
import dev.skep.net.DataPlane;
import dev.skep.net.DataPlane.Drift;
import dev.skep.net.PartialSyncException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the node's networks, in both the engine and the kernel, in sync with the latest state from
 * the managers. It reconciles on every update, after a failure, and periodically. A task's
 * container is created only after all of the task's networks have been applied.
 */
final class NetworkReconciler {
  /** The network state of a node that has not received any update yet. */
  static final NodeNetworks EMPTY = new NodeNetworks(0, 0, List.of());

  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  /**
   * Timeout for applying the network configuration to the kernel. Even the largest configurations
   * take far less time.
   */
  private static final Duration DATA_PLANE_TIMEOUT = Duration.ofMinutes(1);

  private static final Logger LOG = LoggerFactory.getLogger(NetworkReconciler.class);

  private final ContainerRuntime runtime;
  private final DataPlane dataPlane;
  private final AgentScheduler scheduler;
  private final Runnable onChanged;
  private final Runnable onApplied;
  private final CoalescingTask reconcileAction;
  private final CoalescingTask retry;

  private List<NetworkStateLine> lines = List.of();
  private long lastNumber;
  private Consumer<NodeNetworks> listener = _ -> {};
  private NodeNetworks desired = EMPTY;
  private NodeNetworks applied = EMPTY;

  /** IDs of the networks that have been applied. */
  private Set<Id> usable = Set.of();

  /** IDs of the networks that existed in the engine at the last check. */
  private Set<Id> engineNetworks = Set.of();

  /**
   * The error that prevents the whole network configuration from being applied, or an empty string
   * if there is none.
   */
  private String problem = "";

  /**
   * Errors for individual networks that failed while the others were applied, keyed by network ID.
   */
  private Map<Id, String> rejected = Map.of();

  /** Whether any task has had to wait for a network since the last completed reconciliation. */
  private boolean tasksWaiting;

  /**
   * Creates a reconciler.
   *
   * @param onChanged called when the set of applied networks or the current error changes
   * @param onApplied called when a new revision has been applied
   */
  NetworkReconciler(
      ContainerRuntime runtime,
      DataPlane dataPlane,
      AgentScheduler scheduler,
      Runnable onChanged,
      Runnable onApplied) {
    this.onApplied = onApplied;
    this.runtime = runtime;
    this.dataPlane = dataPlane;
    this.scheduler = scheduler;
    this.onChanged = onChanged;
    this.reconcileAction = scheduler.coalescing(this::reconcile);
    this.retry =
        new CoalescingTask(run -> scheduler.schedule(RETRY_DELAY, run), reconcileAction::request);
  }

  /**
   * Applies a network update from a manager. The first message of a session replaces the previous
   * state, except for the segments that it reuses.
   *
   * @return false if the message is out of sequence, or reuses a segment that this node does not
   *     have
   */
  boolean applyUpdate(Networks message) {
    synchronized (this) {
      boolean first = message.number() == 1;
      if (!first && message.number() != lastNumber + 1) {
        return false;
      }
      if (first && !keepOnly(message.reusedSegments())) {
        return false;
      }
      lastNumber = message.number();
      lines = NetworkEdit.apply(lines, message.edits());
      if (message.revision() == 0) {
        return true;
      }
      desired =
          NetworkStateLine.parse(
              message.revision(), message.port(), message.encryptionPort(), lines);
      listener.accept(desired);
    }
    reconcileAction.request();
    return true;
  }

  private boolean keepOnly(List<String> digests) {
    Map<String, List<NetworkStateLine>> segments =
        digests.isEmpty() ? Map.of() : new NetworkSegments().split(lines);
    if (!segments.keySet().containsAll(digests)) {
      return false;
    }
    lines = digests.stream().map(segments::get).flatMap(List::stream).toList();
    return true;
  }

  /** Returns the digests of the segments that the next session can reuse. */
  synchronized List<String> segments() {
    return List.copyOf(new NetworkSegments().split(lines).keySet());
  }

  /**
   * Loads the cached networks into the data plane after an agent restart, because running
   * containers continue to send DNS queries.
   */
  void preload(NodeNetworks desiredState) {
    dataPlane.restore(desiredState);
  }

  /** Uses the cached networks as the desired state because no manager has responded. */
  void restore(NodeNetworks desiredState) {
    synchronized (this) {
      if (desired.revision() != 0) {
        return;
      }
      desired = desiredState;
    }
    reconcileAction.request();
  }

  /**
   * Clears the desired state so that all networks are removed. Later updates from a session are
   * applied as usual.
   */
  void leave() {
    synchronized (this) {
      // Use a nonzero revision, so that networks left by a previous agent process are removed even
      // if this one never received an update.
      desired = new NodeNetworks(Math.max(1, desired.revision()), desired.port(), List.of());
    }
    reconcileAction.request();
  }

  /** See {@link Agent#setNetworksListener}. */
  synchronized void setListener(Consumer<NodeNetworks> value) {
    listener = value;
  }

  /** See {@link Agent#dropFloatingAddresses}. */
  void dropFloatingAddresses() {
    synchronized (this) {
      NodeNetworks before = desired;
      desired = before.withFloatingAddresses(List.of());
      // keepalived can be running although the cache was lost.
      listener.accept(desired);
      if (before.floatingAddresses().isEmpty()) {
        return;
      }
    }
    reconcileAction.request();
  }

  /**
   * Returns whether {@link #leave} has taken effect. A network that still has a container attached
   * may remain.
   */
  synchronized boolean hasLeft() {
    return desired.overlays().isEmpty() && desired.equals(applied);
  }

  /**
   * Requests a reconciliation if the data plane has a resource conflict, because a container change
   * may have freed the resource.
   */
  void onContainersChanged() {
    if (dataPlane.hasResourceConflict()) {
      reconcileAction.request();
    }
  }

  /** Returns whether an earlier reconciliation left work unfinished. */
  private synchronized boolean hasUnfinishedWork() {
    return dataPlane.hasResourceConflict() || !rejected.isEmpty() || !problem.isEmpty();
  }

  /** Requests a reconciliation to detect and repair drift. */
  void resync() {
    if (desiredState().revision() != 0) {
      reconcileAction.request();
    }
  }

  /** Returns the latest desired state. */
  synchronized NodeNetworks desiredState() {
    return desired;
  }

  /** Returns the latest applied revision, or 0 if none has been applied. */
  synchronized long revision() {
    return applied.revision();
  }

  private synchronized NodeNetworks applied() {
    return applied;
  }

  /**
   * Describes the task's networks that are not ready, or returns an empty string if all are ready.
   *
   * <p>A network that is applied but absent from the desired state counts as not ready, because it
   * is about to be removed. A network is removed with its last task and recreated for the next one,
   * and that task's assignment may arrive before the network update.
   */
  synchronized String describeMissing(AssignedTask task) {
    Set<Id> desiredState = desired.overlays().stream().map(Overlay::id).collect(Collectors.toSet());
    String names =
        task.addresses().stream()
            .filter(address ->
                !usable.contains(address.network()) || !desiredState.contains(address.network()))
            .map(NetworkAddress::name)
            .collect(Collectors.joining(", "));
    tasksWaiting |= !names.isEmpty();
    return names.isEmpty() ? "" : "network " + names + errorSuffix(task);
  }

  private String errorSuffix(AssignedTask task) {
    String errorSuffix =
        task.addresses().stream()
            .flatMap(address -> Stream.ofNullable(rejected.get(address.network())))
            .findFirst()
            .orElse(rejected.isEmpty() ? problem : "");
    return errorSuffix.isEmpty() ? "" : ": " + errorSuffix;
  }

  /** A network that is being removed is not ready, even if a later update brings it back. */
  private synchronized NodeNetworks beginReconciliation() {
    usable =
        desired.overlays().stream()
            .map(Overlay::id)
            .filter(usable::contains)
            .collect(Collectors.toSet());
    return desired;
  }

  private void reconcile() {
    if (scheduler.isStopped()) {
      return;
    }
    NodeNetworks target = beginReconciliation();
    @Nullable String failure = null;
    Map<Id, String> failedNetworks = new HashMap<>();
    boolean completed = true;
    boolean hadUnfinishedWork = hasUnfinishedWork();
    try {
      NetworkResult provided = ensureEngineNetworks(target.overlays());
      failedNetworks.putAll(provided.delayed());
      Drift drift = configureKernel(target.withOverlays(provided.available()));
      if (target.equals(applied()) && !drift.isInSync() && !hadUnfinishedWork) {
        LOG.warn("repaired an external change to this node's networks: {}", drift);
      }
    } catch (RuntimeFailure e) {
      if (scheduler.isStopped()) {
        return;
      }
      failure = e.message();
      completed = false;
    } catch (ExecutionException e) {
      failure = messageOf(e.getCause());
      completed = e.getCause() instanceof PartialSyncException;
      if (e.getCause() instanceof PartialSyncException partial) {
        failedNetworks.putAll(partial.failedNetworks());
      }
    } catch (TimeoutException e) {
      failure =
          "kernel network configuration timed out after " + DATA_PLANE_TIMEOUT.toSeconds() + " s";
      completed = false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return;
    } catch (RuntimeException e) {
      if (scheduler.isStopped()) {
        // The runtime is closed when the agent stops, so errors are expected at this point.
        return;
      }
      LOG.error("internal agent error while reconciling networks", e);
      failure = messageOf(e);
      completed = false;
    }
    boolean isNewRevision = completed && target.revision() != revision();
    boolean shouldNotify = recordError(failure);
    if (completed) {
      shouldNotify |= markApplied(target, failedNetworks);
    }
    if (shouldNotify) {
      onChanged.run();
    }
    if (isNewRevision) {
      onApplied.run();
    }
    if (failure != null || !failedNetworks.isEmpty()) {
      retry.request();
    }
  }

  private static String messageOf(@Nullable Throwable cause) {
    return cause == null || cause.getMessage() == null ? String.valueOf(cause) : cause.getMessage();
  }

  /**
   * Creates any missing networks in the engine and returns the available ones. If the engine is
   * unavailable, the last known networks are assumed to exist, so that the kernel can still be
   * configured.
   */
  private NetworkResult ensureEngineNetworks(List<Overlay> overlays) throws RuntimeFailure {
    try {
      NetworkResult provided = runtime.ensureNetworks(overlays);
      engineNetworks = provided.available().stream().map(Overlay::id).collect(Collectors.toSet());
      return provided;
    } catch (RuntimeFailure.Unavailable unavailable) {
      if (!engineNetworks.containsAll(overlays.stream().map(Overlay::id).toList())) {
        throw unavailable;
      }
      return NetworkResult.all(overlays);
    }
  }

  private Drift configureKernel(NodeNetworks networks)
      throws ExecutionException, InterruptedException, TimeoutException {
    return dataPlane
        .reconcile(networks)
        .toCompletableFuture()
        .get(DATA_PLANE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
  }

  /**
   * Records the current error, or null for none, and returns whether it differs from the previous
   * one.
   */
  private synchronized boolean recordError(@Nullable String failure) {
    String before = problem;
    problem = failure == null ? "" : failure;
    if (failure != null && !failure.equals(before)) {
      LOG.warn("cannot reconcile networks, retrying: {}", failure);
    }
    return !problem.equals(before);
  }

  /**
   * Records that the desired state has been applied. A network that the kernel rejected blocks only
   * the tasks attached to it.
   *
   * @return whether waiting tasks must be notified
   */
  private synchronized boolean markApplied(NodeNetworks target, Map<Id, String> failedNetworks) {
    applied = target;
    rejected = failedNetworks;
    Set<Id> ids =
        target.overlays().stream()
            .map(Overlay::id)
            .filter(id -> !failedNetworks.containsKey(id))
            .collect(Collectors.toSet());
    Set<Id> added = new HashSet<>(ids);
    added.removeAll(usable);
    usable = ids;
    boolean hadWaitingTasks = tasksWaiting;
    tasksWaiting = false;
    return hadWaitingTasks || !added.isEmpty();
  }
}
