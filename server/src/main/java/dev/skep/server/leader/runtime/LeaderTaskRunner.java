package dev.skep.server.leader.runtime;

import dev.skep.api.state.Change;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.Leadership;
import dev.skep.api.util.Backoff;
import dev.skep.server.cluster.store.ChangeFeed;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.metrics.LeaderTaskMetrics;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs {@linkplain LeaderTask background tasks} while this manager is the leader. It has one thread
 * for each key and no others. This class is thread-safe.
 *
 * <ul>
 *   <li>An activity starts once the state contains the start of this manager's term. It is
 *       interrupted when its key or the term ends.
 *   <li>A key never has two threads on one manager. A new activity waits for the previous one.
 *   <li>A change that arrives during a step causes another step.
 *   <li>A step that throws is retried with a backoff, and does not affect other keys.
 * </ul>
 */
public final class LeaderTaskRunner implements AutoCloseable {
  /** The delays after failed steps. They are short because services can be waiting for a step. */
  private static final Backoff BACKOFF = new Backoff(Duration.ofSeconds(1), Duration.ofSeconds(30));

  /** Maximum time that {@link #close} waits for steps that do not react to the interrupt. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

  /** The term of a manager that is not the leader. Raft's first term is 1. */
  private static final long NO_TERM = 0;

  private static final Logger LOG = LoggerFactory.getLogger(LeaderTaskRunner.class);

  private final ClusterAccess cluster;
  private final Backoff backoff;
  private final LeaderTaskMetrics metrics;
  private final List<Supervisor<?>> supervisors;
  private final Signal commits = new Signal();
  private final ChangeFeed feed;
  private final AutoCloseable leadershipSubscription;
  private long term = NO_TERM;
  private boolean closed;

  /** Starts to run tasks, and registers their metrics until the runner is closed. */
  public LeaderTaskRunner(
      ClusterAccess cluster, List<? extends LeaderTask<?>> tasks, PrometheusRegistry registry) {
    this(cluster, tasks, registry, BACKOFF);
  }

  LeaderTaskRunner(
      ClusterAccess cluster,
      List<? extends LeaderTask<?>> tasks,
      PrometheusRegistry registry,
      Backoff backoff) {
    this.cluster = cluster;
    this.backoff = backoff;
    this.metrics = new LeaderTaskMetrics(registry, tasks.stream().map(LeaderTask::name).toList());
    this.supervisors = tasks.stream().<Supervisor<?>>map(task -> new Supervisor<>(task)).toList();
    for (Supervisor<?> supervisor : supervisors) {
      supervisor.task.onKeysChanged(() -> refresh(supervisor));
    }
    this.feed = new ChangeFeed(cluster.store(), this::onCommit, this::refreshAll);
    this.leadershipSubscription = cluster.store().leadership().listen(_ -> refreshAll());
  }

  private synchronized void onCommit(CommitResult commit) {
    if (currentTerm() != term) {
      refreshAll();
    }
    if (term != NO_TERM) {
      supervisors.forEach(supervisor -> supervisor.onCommit(commit));
      commits.raise();
    }
  }

  private synchronized void refreshAll() {
    term = currentTerm();
    supervisors.forEach(this::refresh);
    commits.raise();
  }

  private synchronized void refresh(Supervisor<?> supervisor) {
    supervisor.refresh(List.of());
  }

  private long currentTerm() {
    Leadership.View view = cluster.store().leadership().view();
    // Until its term has started, a leader's state can contain work that ended long ago.
    boolean leads = !closed && view.isSelf() && cluster.store().state().term() == view.term();
    return leads ? view.term() : NO_TERM;
  }

  /** Interrupts all activities without a cleanup, and waits briefly for them to end. */
  @Override
  public void close() {
    List<ActivityThread<?>> running;
    synchronized (this) {
      closed = true;
      refreshAll();
      running =
          supervisors.stream()
              .<ActivityThread<?>>flatMap(supervisor -> supervisor.threads.values().stream())
              .toList();
    }
    feed.close();
    metrics.close();
    try {
      leadershipSubscription.close();
      long deadline = System.nanoTime() + CLOSE_TIMEOUT.toNanos();
      for (ActivityThread<?> thread : running) {
        thread.join(Duration.ofNanos(deadline - System.nanoTime()));
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } catch (Exception e) {
      throw new IllegalStateException("failed to close the leadership listener", e);
    }
  }

  /** Keeps the threads of one task in line with its keys. The runner's lock guards it. */
  private final class Supervisor<K> {
    private final LeaderTask<K> task;

    /** The threads that have not exited, including those of ended keys and terms. */
    private final Map<K, ActivityThread<K>> threads = new HashMap<>();

    private Set<K> keys = Set.of();
    private int failures;

    Supervisor(LeaderTask<K> task) {
      this.task = task;
    }

    void onCommit(CommitResult commit) {
      List<Change> changes = new ArrayList<>();
      for (Change change : commit.changes()) {
        try {
          if (task.affects(change, commit.state())) {
            task.onlyAffectedKey(change, commit.state())
                .map(threads::get)
                .ifPresentOrElse(
                    thread -> thread.wakeUp(List.of(change)), () -> changes.add(change));
          }
        } catch (RuntimeException | Error e) {
          report("failed to examine a change", e);
          changes.add(change);
        }
      }
      if (!changes.isEmpty()) {
        refresh(changes);
      }
    }

    void refresh(List<Change> changes) {
      threads.values().stream().filter(it -> it.term() != term).forEach(ActivityThread::endTerm);
      if (term == NO_TERM) {
        keys = Set.of();
      } else if (failures == 0) {
        readKeys();
      }
      threads.forEach((key, thread) -> {
        if (keys.contains(key)) {
          thread.wakeUp(changes);
        } else {
          thread.endKey();
        }
      });
      keys.forEach(this::startIfAbsent);
      metrics.setActivities(task.name(), threads.size());
    }

    /** After a failure, the previous keys remain until the retry. */
    private void readKeys() {
      int attempt = failures + 1;
      try {
        keys = Set.copyOf(task.keys(cluster.store().state()));
        failures = 0;
      } catch (RuntimeException | Error e) {
        failures = attempt;
        report("failed to list its work; will retry", e);
        CompletableFuture.delayedExecutor(
                backoff.delayAfter(attempt).toNanos(), TimeUnit.NANOSECONDS)
            .execute(this::retryKeys);
      }
    }

    private void retryKeys() {
      synchronized (LeaderTaskRunner.this) {
        if (term == NO_TERM) {
          failures = 0;
        } else {
          readKeys();
        }
        refresh(List.of());
      }
    }

    private void startIfAbsent(K key) {
      if (!threads.containsKey(key)) {
        TermContext context = new TermContext(cluster, term, commits);
        ActivityThread<K> thread =
            new ActivityThread<>(task, key, context, backoff, metrics, () -> onExit(key));
        thread.start();
        threads.put(key, thread);
      }
    }

    private void onExit(K key) {
      synchronized (LeaderTaskRunner.this) {
        threads.remove(key);
        if (keys.contains(key)) {
          startIfAbsent(key);
        }
        metrics.setActivities(task.name(), threads.size());
      }
    }

    private void report(String problem, Throwable failure) {
      metrics.recordFailure(task.name());
      LOG.error("background task {} {}", task.name(), problem, failure);
    }
  }
}
