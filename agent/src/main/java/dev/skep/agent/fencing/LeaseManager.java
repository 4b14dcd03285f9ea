package dev.skep.agent.fencing;

import dev.skep.agent.fencing.LeaseFile.Content;
import dev.skep.agent.fencing.LeaseFile.Lease;
import dev.skep.api.Id;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.SessionMessage.LeaseGrant;
import dev.skep.api.wire.agent.SessionMessage.LeaseRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages leases on a node. It tracks which tasks need confirmation from the managers, when each
 * lease expires, and how long it has been since a manager last responded. This class is
 * thread-safe.
 */
public final class LeaseManager {
  /**
   * Divisor of the lease duration that gives the minimum remaining lease time required to start a
   * container. This margin allows for container startup time.
   */
  private static final int MIN_REMAINING_DIVISOR = 3;

  /**
   * Maximum number of unanswered requests to track. A session times out long before this limit is
   * reached.
   */
  private static final int MAX_PENDING = 100;

  private static final Logger LOG = LoggerFactory.getLogger(LeaseManager.class);

  private final BootClock clock;
  private final Watchdog watchdog;
  private final Map<Id, AssignedTask> tracked = new TreeMap<>();
  private final Set<Id> notYetRequested = new HashSet<>();
  private final Map<Id, Long> assignedAt = new HashMap<>();
  private final Map<Id, Long> deadlines = new HashMap<>();
  private final Map<Id, String> containers = new HashMap<>();
  private final TreeMap<Long, Long> pendingRequests = new TreeMap<>();
  private long lastContactAt;
  private long lastRequestNumber;

  LeaseManager(BootClock clock, Watchdog watchdog) {
    this.clock = clock;
    this.watchdog = watchdog;
    Content known = watchdog.readLeases();
    lastContactAt = known.lastContactAt() == 0 ? clock.millis() : known.lastContactAt();
    for (Lease lease : known.leases()) {
      Id task = Id.parse(lease.task());
      deadlines.put(task, lease.deadline());
      containers.put(task, lease.container());
    }
  }

  /**
   * Returns a lease manager backed by a watchdog process that keeps its files in the given
   * directory.
   */
  public static LeaseManager withWatchdogIn(Path directory) {
    BootClock clock = BootClock.system();
    return new LeaseManager(clock, new WatchdogProcess(directory, clock));
  }

  /**
   * Returns a lease manager without a watchdog, for runtimes whose containers cannot outlive this
   * process.
   */
  public static LeaseManager withoutWatchdog(BootClock clock) {
    return new LeaseManager(clock, Watchdog.none());
  }

  /**
   * Starts tracking a task that should run on this node, if its isolation policy requires
   * confirmation from the managers.
   *
   * @param newlyAssigned whether the task was just assigned, which is the case if it has no
   *     container yet
   */
  public synchronized void track(AssignedTask task, boolean newlyAssigned) {
    if (task.spec().isolation().requiresLease() && tracked.put(task.id(), task) == null) {
      notYetRequested.add(task.id());
      assignedAt.put(task.id(), newlyAssigned ? clock.millis() : 0L);
    }
  }

  /**
   * Removes the lease of a task that has terminated or been unassigned. Its container must no
   * longer be running.
   */
  public synchronized void remove(Id task) {
    stopRenewing(task);
    boolean known = deadlines.remove(task) != null;
    known |= containers.remove(task) != null;
    if (known) {
      publish();
    }
  }

  /**
   * Stops renewing the lease of a task that should stop, although its container may still be
   * running.
   */
  public synchronized void stopRenewing(Id task) {
    tracked.remove(task);
    notYetRequested.remove(task);
    assignedAt.remove(task);
  }

  /** Returns the tracked tasks, whose lease status can change as time passes. */
  public synchronized Collection<AssignedTask> trackedTasks() {
    return List.copyOf(tracked.values());
  }

  /**
   * Resets state for a new session. Opening a session counts as contact with a manager. Requests
   * from earlier sessions will not receive a response.
   */
  public synchronized void onSessionStart() {
    lastContactAt = clock.millis();
    pendingRequests.clear();
    lastRequestNumber = 0;
    notYetRequested.addAll(tracked.keySet());
  }

  /**
   * Returns the next lease request, or empty if none is needed. The caller must send it
   * immediately, because lease time starts counting at this call.
   *
   * @param due whether it is time to renew the leases that were already requested
   */
  public synchronized Optional<LeaseRequest> pollRequest(boolean due) {
    if (tracked.isEmpty() || (!due && notYetRequested.isEmpty())) {
      return Optional.empty();
    }
    notYetRequested.clear();
    boolean watchdogRunning = watchdog.checkHealth().isEmpty();
    List<Id> tasks =
        tracked.values().stream()
            .filter(task -> watchdogRunning || task.spec().isolation().lease() == null)
            .map(AssignedTask::id)
            .limit(LeaseRequest.MAX_TASKS)
            .toList();
    if (tasks.isEmpty()) {
      return Optional.empty();
    }
    pendingRequests.put(++lastRequestNumber, clock.millis());
    if (pendingRequests.size() > MAX_PENDING) {
      pendingRequests.pollFirstEntry();
    }
    return Optional.of(new LeaseRequest(lastRequestNumber, tasks));
  }

  /**
   * Handles a manager's response to a lease request.
   *
   * @return the tasks that did not have a valid lease before
   */
  public synchronized List<Id> onGranted(LeaseGrant response) {
    @Nullable Long requestedAt = pendingRequests.remove(response.number());
    if (requestedAt == null) {
      return List.of();
    }
    long now = clock.millis();
    List<Id> newlyGranted = new ArrayList<>();
    pendingRequests.headMap(response.number()).clear();
    lastContactAt = Math.max(lastContactAt, requestedAt);
    for (Id id : response.tasks()) {
      @Nullable AssignedTask task = tracked.get(id);
      @Nullable Duration lease = task == null ? null : task.spec().isolation().lease();
      if (lease != null) {
        if (deadlines.getOrDefault(id, 0L) <= now) {
          newlyGranted.add(id);
        }
        deadlines.merge(id, requestedAt + response.durationOf(lease).toMillis(), Math::max);
      }
    }
    publish();
    return newlyGranted;
  }

  /** Returns whether a task must be stopped even though its desired state is running. */
  public synchronized boolean isFenced(AssignedTask task) {
    return !status(task, "").fenceReason().isEmpty();
  }

  /**
   * Returns the current lease status of a task.
   *
   * @param container the ID of the task's container, or an empty string if it has none
   */
  public synchronized LeaseStatus status(AssignedTask task, String container) {
    IsolationPolicy isolation = task.spec().isolation();
    if (!isolation.requiresLease()) {
      return LeaseStatus.unrestricted();
    }
    long now = clock.millis();
    @Nullable Duration lease = isolation.lease();
    if (lease != null && now >= deadlines.getOrDefault(task.id(), 0L)) {
      String expiryReason =
          deadlines.containsKey(task.id())
              ? "its " + formatDuration(lease) + " lease expired because no manager renewed it"
              : "";
      String watchdogProblem = watchdog.checkHealth();
      return new LeaseStatus(
          "singleton: "
              + (watchdogProblem.isEmpty()
                  ? "waiting for a lease from a manager"
                  : watchdogProblem),
          expiryReason.isEmpty() ? "singleton: no manager granted a lease" : expiryReason,
          true);
    }
    @Nullable Duration stopAfter = isolation.stopAfter();
    long contactAt = Math.max(lastContactAt, assignedAt.getOrDefault(task.id(), 0L));
    if (lease != null) {
      // An extended lease also postpones the graceful stop.
      contactAt = Math.max(contactAt, deadlines.getOrDefault(task.id(), 0L) - lease.toMillis());
    }
    if (stopAfter != null && now - contactAt > stopAfter.toMillis()) {
      String reason = "no manager responded for " + formatDuration(stopAfter);
      return new LeaseStatus(reason, reason, false);
    }
    return lease == null
        ? LeaseStatus.unrestricted()
        : statusWithValidLease(task, container, lease, now);
  }

  private LeaseStatus statusWithValidLease(
      AssignedTask task, String container, Duration lease, long now) {
    if (container.isEmpty()) {
      return LeaseStatus.unrestricted();
    }
    if (!container.equals(containers.get(task.id()))) {
      containers.put(task.id(), container);
      if (!publish()) {
        containers.remove(task.id());
        return new LeaseStatus("singleton: cannot write the lease file", "", false);
      }
    }
    long remaining = deadlines.getOrDefault(task.id(), 0L) - now;
    String watchdogProblem = watchdog.checkHealth();
    if (!watchdogProblem.isEmpty()) {
      return new LeaseStatus("singleton: " + watchdogProblem, "", false);
    }
    return remaining < lease.toMillis() / MIN_REMAINING_DIVISOR
        ? new LeaseStatus("singleton: waiting for the lease to be renewed", "", false)
        : LeaseStatus.unrestricted();
  }

  /** Publishes the current leases to the watchdog and returns whether that succeeded. */
  private boolean publish() {
    List<Lease> leases = new ArrayList<>();
    deadlines.forEach((task, deadline) ->
        leases.add(new Lease(task.toString(), containers.getOrDefault(task, ""), deadline)));
    try {
      watchdog.writeLeases(new Content(lastContactAt, leases));
      return true;
    } catch (IOException e) {
      LOG.warn("cannot write the lease file, so singleton tasks will be stopped: {}", e.toString());
      return false;
    }
  }

  private static String formatDuration(Duration duration) {
    return duration.toMillis() % 1000 == 0
        ? duration.toSeconds() + " s"
        : duration.toMillis() + " ms";
  }
}
