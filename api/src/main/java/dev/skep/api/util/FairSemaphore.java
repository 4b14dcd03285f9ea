package dev.skep.api.util;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntSupplier;

/**
 * A semaphore of which no owner can hold all permits. An owner gets a permit only while it holds
 * fewer than are free, as with the dynamic thresholds of a network switch's buffer. One owner can
 * thus hold half of the permits, the next one half of the rest, and so on.
 *
 * <p>A released permit goes to the waiting owner that holds the fewest, and such owners take turns.
 * This class is thread-safe.
 */
public final class FairSemaphore {
  private final Map<String, Integer> held = new HashMap<>();

  /** The signals of the waiting threads by owner, in the order of the owners' turns. */
  private final Map<String, Deque<Semaphore>> waiting = new LinkedHashMap<>();

  private final IntSupplier limit;
  private int free;

  /** Creates a semaphore with twice as many permits as a single owner can hold. */
  public FairSemaphore(int maxPerOwner) {
    this(maxPerOwner, () -> maxPerOwner);
  }

  /**
   * Creates a semaphore whose owners can be limited further for a time.
   *
   * @param limit returns how many permits an owner can hold now, at least 1. Owners keep the
   *     permits that they have, and a higher limit reaches the waiting threads with the next
   *     release.
   */
  public FairSemaphore(int maxPerOwner, IntSupplier limit) {
    this.limit = limit;
    this.free = 2 * maxPerOwner;
  }

  /** Acquires a permit if the owner can have one now, and returns whether it did. */
  public synchronized boolean tryAcquire(String owner) {
    if (heldBy(owner) >= Math.min(free, limit.getAsInt())) {
      return false;
    }
    free--;
    held.merge(owner, 1, Integer::sum);
    return true;
  }

  /**
   * Waits for a permit until a timeout, and returns whether the owner got one.
   *
   * @throws InterruptedException if the thread is interrupted; it then holds no permit
   */
  public boolean tryAcquire(String owner, Duration timeout) throws InterruptedException {
    return acquireWhile(owner, timeout, _ -> false);
  }

  /**
   * Blocks until the owner has a permit.
   *
   * @param onDelay called once with the {@link #holders} if the wait takes longer than the delay
   * @throws InterruptedException if the thread is interrupted; it then holds no permit
   */
  public void acquire(String owner, Duration delay, Consumer<List<String>> onDelay)
      throws InterruptedException {
    Semaphore granted = new Semaphore(0);
    if (acquireOrEnqueue(owner, granted)) {
      return;
    }
    try {
      if (!granted.tryAcquire(delay.toNanos(), TimeUnit.NANOSECONDS)) {
        onDelay.accept(holders());
        granted.acquire();
      }
    } catch (InterruptedException | RuntimeException e) {
      cancel(owner, granted);
      throw e;
    }
  }

  /** Decides at intervals whether a thread continues to wait for a permit. */
  @FunctionalInterface
  public interface WaitObserver {
    /** Returns whether to continue, given the current {@link FairSemaphore#holders}. */
    boolean keepWaiting(List<String> holders) throws InterruptedException;
  }

  /**
   * Blocks until the owner has a permit or the observer ends the wait, and returns whether the
   * owner got one. The thread keeps its place in the queue while the observer runs.
   *
   * @throws InterruptedException if the thread is interrupted; it then holds no permit
   */
  public boolean acquireWhile(String owner, Duration interval, WaitObserver observer)
      throws InterruptedException {
    Semaphore granted = new Semaphore(0);
    if (acquireOrEnqueue(owner, granted)) {
      return true;
    }
    boolean acquired = false;
    try {
      do {
        acquired = granted.tryAcquire(interval.toNanos(), TimeUnit.NANOSECONDS);
      } while (!acquired && observer.keepWaiting(holders()));
      return acquired;
    } finally {
      if (!acquired) {
        cancel(owner, granted);
      }
    }
  }

  /** Returns the number of threads that are waiting for a permit. */
  public synchronized int queueLength() {
    return waiting.values().stream().mapToInt(Deque::size).sum();
  }

  /** Like {@link #acquire}, but an interrupt only sets the thread's flag. */
  public void acquireUninterruptibly(String owner, Duration delay, Consumer<List<String>> onDelay) {
    boolean interrupted = false;
    while (true) {
      try {
        acquire(owner, delay, onDelay);
        break;
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Releases one of an owner's permits. */
  public synchronized void release(String owner) {
    held.computeIfPresent(owner, (_, count) -> count == 1 ? null : count - 1);
    free++;
    for (Optional<String> next = nextOwner(); next.isPresent(); next = nextOwner()) {
      if (!tryAcquire(next.get())) {
        return;
      }
      Deque<Semaphore> threads = Objects.requireNonNull(waiting.remove(next.get()));
      threads.remove().release();
      if (!threads.isEmpty()) {
        waiting.put(next.get(), threads);
      }
    }
  }

  /** Returns the owners that hold permits, starting with the one that holds the most. */
  public synchronized List<String> holders() {
    return held.keySet().stream()
        .sorted(Comparator.comparingInt((String owner) -> -heldBy(owner)).thenComparing(it -> it))
        .toList();
  }

  private synchronized boolean acquireOrEnqueue(String owner, Semaphore granted) {
    if (tryAcquire(owner)) {
      return true;
    }
    waiting.computeIfAbsent(owner, _ -> new ArrayDeque<>()).add(granted);
    return false;
  }

  private Optional<String> nextOwner() {
    return waiting.keySet().stream()
        .reduce((first, later) -> heldBy(later) < heldBy(first) ? later : first);
  }

  private synchronized void cancel(String owner, Semaphore granted) {
    Deque<Semaphore> threads = waiting.getOrDefault(owner, new ArrayDeque<>());
    if (!threads.remove(granted)) {
      release(owner);
    } else if (threads.isEmpty()) {
      waiting.remove(owner);
    }
  }

  private int heldBy(String owner) {
    return held.getOrDefault(owner, 0);
  }
}
