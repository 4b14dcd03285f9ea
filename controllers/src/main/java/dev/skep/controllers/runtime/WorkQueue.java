package dev.skep.controllers.runtime;

import dev.skep.api.util.Backoff;
import dev.skep.controllers.Controller;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The queue of keys to reconcile, either immediately or at a scheduled time. Each item is queued at
 * most once and has at most one timer. An item that failed is held back until its backoff expires,
 * even if it is added again.
 *
 * <p>Each controller has its own queue, and the queues are served round-robin. This prevents the
 * handling of a node failure from being delayed by, for example, 100,000 starting tasks.
 */
final class WorkQueue {
  /** The queues of the controllers that have work, in round-robin order. */
  private final SequencedMap<Controller<?, ?>, SequencedSet<WorkItem<?, ?>>> queues =
      new LinkedHashMap<>();

  private final Map<WorkItem<?, ?>, Instant> dueAt = new HashMap<>();
  private final PriorityQueue<Timer> timers = new PriorityQueue<>(Comparator.comparing(Timer::at));
  private final Set<WorkItem<?, ?>> inBackoff = new HashSet<>();
  private final Map<WorkItem<?, ?>, Integer> failures = new HashMap<>();
  private final Backoff backoff;

  WorkQueue(Backoff backoff) {
    this.backoff = backoff;
  }

  private record Timer(Instant at, WorkItem<?, ?> work) {}

  void clear() {
    queues.clear();
    dueAt.clear();
    timers.clear();
    inBackoff.clear();
    failures.clear();
  }

  boolean isIdle() {
    return queues.isEmpty();
  }

  /** Returns the number of items that are ready for reconciliation. */
  int size() {
    return queues.values().stream().mapToInt(Set::size).sum();
  }

  /** Queues an item for immediate reconciliation, unless it is in backoff. */
  void add(WorkItem<?, ?> work) {
    if (!inBackoff.contains(work)) {
      queueOf(work).add(work);
    }
  }

  /** Removes and returns the next item, or returns null if the queue is empty. */
  @Nullable WorkItem<?, ?> next() {
    if (queues.isEmpty()) {
      return null;
    }
    WorkItem<?, ?> next = queues.firstEntry().getValue().getFirst();
    remove(next);
    return next;
  }

  /** Returns the next controller in round-robin order, or empty if the queue is empty. */
  Optional<Controller<?, ?>> nextController() {
    return queues.isEmpty() ? Optional.empty() : Optional.of(queues.firstEntry().getKey());
  }

  /** Moves a controller's remaining items behind those of all other controllers. */
  void endTurn(Controller<?, ?> controller) {
    @Nullable SequencedSet<WorkItem<?, ?>> remaining = queues.get(controller);
    if (remaining != null) {
      queues.putLast(controller, remaining);
    }
  }

  private SequencedSet<WorkItem<?, ?>> queueOf(WorkItem<?, ?> work) {
    return queues.computeIfAbsent(work.controller(), _ -> new LinkedHashSet<>());
  }

  private void remove(WorkItem<?, ?> work) {
    @Nullable SequencedSet<WorkItem<?, ?>> queue = queues.get(work.controller());
    if (queue != null && queue.remove(work) && queue.isEmpty()) {
      queues.remove(work.controller());
    }
  }

  /** Puts the most recently removed item back at the front of the queue. */
  void putBack(WorkItem<?, ?> work) {
    SequencedSet<WorkItem<?, ?>> queue = queueOf(work);
    queue.addFirst(work);
    queues.putFirst(work.controller(), queue);
  }

  /** Schedules an item for the given time, or cancels its timer if the time is empty. */
  void requeueAt(WorkItem<?, ?> work, Optional<Instant> at) {
    if (at.isEmpty()) {
      dueAt.remove(work);
    } else if (!at.get().equals(dueAt.put(work, at.get()))) {
      timers.add(new Timer(at.get(), work));
    }
  }

  /** Delays an item with a backoff that grows with each consecutive failure. */
  void backOff(WorkItem<?, ?> work, Instant now) {
    int consecutiveFailures = failures.merge(work, 1, Integer::sum);
    Instant until = now.plus(backoff.delayAfter(consecutiveFailures));
    inBackoff.add(work);
    remove(work);
    requeueAt(work, Optional.of(until));
  }

  /** Resets the failure count of an item that succeeded or needs no more work. */
  void resetBackoff(WorkItem<?, ?> work) {
    failures.remove(work);
  }

  /** Queues the items whose timers have expired. */
  void enqueueDue(Instant now) {
    while (!timers.isEmpty() && !timers.peek().at().isAfter(now)) {
      Timer timer = timers.poll();
      // Rescheduled and canceled timers remain in the heap and must be ignored.
      if (dueAt.remove(timer.work(), timer.at())) {
        inBackoff.remove(timer.work());
        add(timer.work());
      }
    }
  }

  /** Returns the time at which the next timer expires, ignoring rescheduled and canceled timers. */
  Optional<Instant> nextTimer() {
    @Nullable Timer next = timers.peek();
    while (next != null && !next.at().equals(dueAt.get(next.work()))) {
      timers.remove();
      next = timers.peek();
    }
    return Optional.ofNullable(next).map(Timer::at);
  }
}
