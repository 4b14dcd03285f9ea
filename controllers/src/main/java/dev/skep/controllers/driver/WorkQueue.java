package dev.skep.controllers.driver;

import dev.skep.controllers.driver.ErasedController.Work;
import java.time.Duration;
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
 * What is to be looked at, now or at a time. Each piece of work is in it at most once per kind of
 * waiting; work that failed is held back for a while whatever asks for it.
 *
 * <p>Each controller has a queue of its own, and they take turns: a node that fails does not wait
 * behind a hundred thousand tasks that start.
 */
final class WorkQueue {
  /** Of the controllers that have work, in the order of their turns. */
  private final SequencedMap<ErasedController<?, ?>, SequencedSet<Work>> queues =
      new LinkedHashMap<>();

  private final Map<Work, Instant> dueAt = new HashMap<>();
  private final PriorityQueue<Timer> timers = new PriorityQueue<>(Comparator.comparing(Timer::at));
  private final Set<Work> heldBack = new HashSet<>();
  private final Map<Work, Integer> failures = new HashMap<>();
  private final Duration firstBackOff;
  private final Duration maxBackOff;

  WorkQueue(Duration firstBackOff, Duration maxBackOff) {
    this.firstBackOff = firstBackOff;
    this.maxBackOff = maxBackOff;
  }

  private record Timer(Instant at, Work work) {}

  void clear() {
    queues.clear();
    dueAt.clear();
    timers.clear();
    heldBack.clear();
    failures.clear();
  }

  boolean isIdle() {
    return queues.isEmpty();
  }

  /** What is to be looked at now. */
  int size() {
    return queues.values().stream().mapToInt(Set::size).sum();
  }

  /** To be looked at now, unless it is held back. */
  void add(Work work) {
    if (!heldBack.contains(work)) {
      queueOf(work).add(work);
    }
  }

  /** The next one to look at; null when there is none. */
  @Nullable Work next() {
    if (queues.isEmpty()) {
      return null;
    }
    Work next = queues.firstEntry().getValue().getFirst();
    remove(next);
    return next;
  }

  /** The controller whose work comes next; empty when there is none. */
  Optional<ErasedController<?, ?>> turn() {
    return queues.isEmpty() ? Optional.empty() : Optional.of(queues.firstEntry().getKey());
  }

  /** What is left of a controller's work waits until all others have had their turn. */
  void endTurn(ErasedController<?, ?> controller) {
    @Nullable SequencedSet<Work> left = queues.get(controller);
    if (left != null) {
      queues.putLast(controller, left);
    }
  }

  private SequencedSet<Work> queueOf(Work work) {
    return queues.computeIfAbsent(work.controller(), _ -> new LinkedHashSet<>());
  }

  private void remove(Work work) {
    @Nullable SequencedSet<Work> queue = queues.get(work.controller());
    if (queue != null && queue.remove(work) && queue.isEmpty()) {
      queues.remove(work.controller());
    }
  }

  /** Puts back what was taken last. */
  void putBack(Work work) {
    SequencedSet<Work> queue = queueOf(work);
    queue.addFirst(work);
    queues.putFirst(work.controller(), queue);
  }

  /** Sets or, when empty, cancels the time at which to look again. */
  void lookAgain(Work work, Optional<Instant> at) {
    if (at.isEmpty()) {
      dueAt.remove(work);
    } else if (!at.get().equals(dueAt.put(work, at.get()))) {
      timers.add(new Timer(at.get(), work));
    }
  }

  /** Holds work back, longer with each failure in a row. */
  void holdBack(Work work, Instant now) {
    int inARow = failures.merge(work, 1, Integer::sum);
    Instant until = now.plus(RetryBackoff.after(inARow, firstBackOff, maxBackOff));
    heldBack.add(work);
    remove(work);
    lookAgain(work, Optional.of(until));
  }

  /** Work succeeded, or there is nothing to do any more: the next failure counts as the first. */
  void forgive(Work work) {
    failures.remove(work);
  }

  /** Moves what is due into the queue. */
  void wake(Instant now) {
    while (!timers.isEmpty() && !timers.peek().at().isAfter(now)) {
      Timer timer = timers.poll();
      // A timer that was set anew or cancelled is still here, but no longer the one that counts.
      if (dueAt.remove(timer.work(), timer.at())) {
        heldBack.remove(timer.work());
        add(timer.work());
      }
    }
  }

  /** When the next timer is due; those that were set anew or cancelled wake nobody. */
  Optional<Instant> nextTimer() {
    @Nullable Timer next = timers.peek();
    while (next != null && !next.at().equals(dueAt.get(next.work()))) {
      timers.remove();
      next = timers.peek();
    }
    return Optional.ofNullable(next).map(Timer::at);
  }
}
