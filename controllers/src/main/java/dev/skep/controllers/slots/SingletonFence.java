package dev.skep.controllers.slots;

import dev.skep.api.Id;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.SessionMessage.LeaseGrant;
import dev.skep.api.wire.agent.SessionMessage.LeaseRequest;
import dev.skep.controllers.Observations;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Ensures that a singleton service never runs two tasks at the same time, even during a network
 * partition.
 *
 * <p>A singleton's container runs only while it holds a lease, and its node kills it when the lease
 * expires. The lease period starts before the renewal request is sent, and a lease is granted only
 * based on cluster state that was current after the request arrived ({@link #grantableLeases}). All
 * of a task's leases therefore expire within one lease period of the commit that marks it as no
 * longer desired. This also holds for a lease granted by a deposed leader.
 *
 * <p>A restart of skepd {@linkplain Node.Status#leasesExtendedAt extends} the leases on its node.
 * The extension is committed before it is granted, and the fence waits for it in the same way.
 *
 * <p>A task is considered stopped when it has terminated, or when the lease period and a safety
 * margin have passed on the leader's clock. No other task of the service starts before then. The
 * wait restarts after a leader change or a process pause.
 *
 * @param holders the tasks of the service that hold or could acquire a lease
 * @param since the start of the period during which this leader has continuously observed the nodes
 */
public record SingletonFence(List<Holder> holders, Instant since) {
  /**
   * Divisor for the clock drift allowance. The clocks of two hosts are assumed to drift apart by at
   * most one tenth of a lease.
   */
  static final int CLOCK_DRIFT_DIVISOR = 10;

  /**
   * Additional safety margin. It covers a commit that was in flight when the state was read, a jump
   * of the leader's clock that is too small to detect, and the time needed to kill a container.
   */
  static final Duration SAFETY_MARGIN = Duration.ofSeconds(4);

  private static final SingletonFence NONE = new SingletonFence(List.of(), Instant.EPOCH);

  public SingletonFence {
    holders = List.copyOf(holders);
  }

  /**
   * A task of a singleton service that is assigned to a node and has not terminated.
   *
   * @param placed the task and its node
   * @param lease the duration of its lease
   */
  public record Holder(PlacedTask placed, Duration lease) {
    /** Returns the task. */
    public Task task() {
      return placed.task();
    }
  }

  /** Returns a fence without lease holders, for services that are not singletons. */
  public static SingletonFence none() {
    return NONE;
  }

  /**
   * Returns the fence for a service. It covers the tasks of all singleton revisions, regardless of
   * the current spec, and the service's one-off tasks.
   */
  public static SingletonFence forService(
      Id service, ClusterState state, Observations observations) {
    Map<Id, Duration> leases = new HashMap<>();
    Stream.concat(Stream.of(service), state.oneOffsOf(service).map(Service::id))
        .flatMap(state::revisionsOf)
        .forEach(revision ->
            revision
                .spec()
                .task()
                .isolation()
                .singletonLease()
                .ifPresent(lease -> leases.put(revision.id(), lease)));
    if (leases.isEmpty()) {
      return NONE;
    }
    List<Holder> holders = new ArrayList<>();
    state
        .tasksIncludingOneOffs(service)
        .filter(task -> task.node() != null && !isKnownToHaveEnded(task))
        .sorted(Comparator.comparing(Task::id))
        .forEach(task -> {
          Duration lease = leases.get(task.revision());
          if (lease != null) {
            holders.add(holder(PlacedTask.of(task, state), lease, state));
          }
        });
    return holders.isEmpty() ? NONE : new SingletonFence(holders, observations.since());
  }

  /** A node that has been removed no longer shows whether a restart has extended its leases. */
  private static Holder holder(PlacedTask placed, Duration lease, ClusterState state) {
    return placed.node().isEmpty() && state.featureLevel() >= FeatureLevel.RESTART_LEASES
        ? new Holder(placed, Collections.max(List.of(lease, IsolationPolicy.RESTART_LEASE)))
        : new Holder(placed, lease);
  }

  /**
   * Returns whether a new task must wait because its spec is a singleton and another task might
   * hold a lease. The restart controller determines how long it waits.
   */
  public static boolean mustWait(Id service, ServiceSpec next, ClusterState state) {
    return next.task().isolation().lease() != null
        && state.tasksIncludingOneOffs(service).anyMatch(task -> mayHoldLease(state, task));
  }

  /**
   * Names the singleton services that have a lease holder, which stop without a quorum. Returns
   * empty if there are none.
   *
   * @param maxLease excludes the services with a longer lease
   */
  public static Optional<String> describeHolders(ClusterState state, Duration maxLease) {
    List<String> names =
        state
            .activeServices()
            .filter(service ->
                forService(service.id(), state, Observations.none()).holders().stream()
                    .anyMatch(holder -> holder.lease().compareTo(maxLease) <= 0))
            .map(service -> service.meta().name())
            .sorted()
            .toList();
    return names.stream()
        .findFirst()
        .map(first -> first + (names.size() == 1 ? "" : " and " + (names.size() - 1) + " more"));
  }

  /**
   * Returns whether a task belongs to a singleton, is assigned to a node and has not terminated.
   */
  public static boolean mayHoldLease(ClusterState state, Task task) {
    return task.node() != null
        && !isKnownToHaveEnded(task)
        && state
            .serviceRevision(task.revision())
            .filter(revision -> revision.spec().task().isolation().lease() != null)
            .isPresent();
  }

  /**
   * Returns whether a task is known to have terminated. An orphaned task does not count, because
   * its node never confirmed that it stopped.
   */
  private static boolean isKnownToHaveEnded(Task task) {
    return task.state().isTerminal() && task.state() != TaskState.ORPHANED;
  }

  /** Returns whether a task might still hold a lease. */
  public boolean hasActiveLease(Task task, Instant now) {
    return holders.stream().anyMatch(h -> h.task().equals(task) && safeAfter(h).isAfter(now));
  }

  /**
   * Returns the lease holder with the latest possible expiry, excluding the given task, or empty if
   * all other leases have expired.
   */
  public Optional<Holder> longestOtherHolder(Task task, Instant now) {
    return holders.stream()
        .filter(h -> !h.task().id().equals(task.id()) && safeAfter(h).isAfter(now))
        .max(Comparator.comparing(this::safeAfter));
  }

  /**
   * Returns the time after which a task is guaranteed not to be running, regardless of what its
   * node does. This is {@link Instant#MAX} while its desired state is running, and {@link
   * Instant#MIN} while it is waiting to start.
   */
  public Instant safeAfter(Holder holder) {
    Task task = holder.task();
    if (task.shouldRun()) {
      return task.desired() == TaskState.READY ? Instant.MIN : Instant.MAX;
    }
    Instant expired = afterLease(task.meta().updatedAt(), holder.lease());
    return holder
        .placed()
        .node()
        .map(node -> node.status().leasesExtendedAt())
        .map(extendedAt -> afterLease(extendedAt, IsolationPolicy.RESTART_LEASE))
        .filter(expired::isBefore)
        .orElse(expired);
  }

  /** Returns when a lease has certainly expired that began at the given commit time or earlier. */
  private Instant afterLease(Instant start, Duration lease) {
    Instant from = start.isAfter(since) ? start : since;
    return from.plus(lease).plus(lease.dividedBy(CLOCK_DRIFT_DIVISOR)).plus(SAFETY_MARGIN);
  }

  /**
   * Returns the response to a node's request for leases.
   *
   * @param state a state that was current after the request arrived
   * @param now the time on the clock of the controllers
   */
  public static LeaseGrant grant(ClusterState state, Id node, LeaseRequest request, Instant now) {
    @Nullable Duration extension =
        state
            .node(node)
            .map(Node::status)
            .filter(it -> it.hasDeparture(Node.Departure.Kind.RESTART))
            .filter(it -> it.leasesExtendedAt() != null)
            .map(it -> Duration.between(now, it.afterExtendedLeases(now)))
            // The commit time can be from a leader whose clock is ahead.
            .map(left -> Collections.min(List.of(left, IsolationPolicy.RESTART_LEASE)))
            .orElse(null);
    return new LeaseGrant(
        request.number(), grantableLeases(state, node, request.tasks()), extension);
  }

  /** Returns the requested tasks whose leases can be granted or renewed on the node. */
  public static List<Id> grantableLeases(ClusterState state, Id node, List<Id> requested) {
    Optional<Node> member = state.node(node);
    return member.isEmpty()
        ? List.of()
        : requested.stream()
            .filter(id ->
                state
                    .task(id)
                    .filter(task -> node.equals(task.node()))
                    .filter(task ->
                        task.desired() == TaskState.RUNNING || task.desired() == TaskState.COMPLETE)
                    .filter(task -> !task.state().isTerminal())
                    .isPresent())
            .toList();
  }
}
