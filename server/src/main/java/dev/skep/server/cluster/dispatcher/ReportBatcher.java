package dev.skep.server.cluster.dispatcher;

import dev.skep.api.Id;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.Store;
import dev.skep.api.store.StoreException;
import dev.skep.api.util.CoalescingTask;
import dev.skep.api.util.Futures;
import dev.skep.api.util.TokenBucket;
import dev.skep.api.wire.agent.SessionMessage.Reports;
import dev.skep.api.wire.agent.SessionMessage.TaskReport;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Batches the task status reports of all nodes to reduce the number of transactions. One
 * transaction is in flight at a time, and the next contains the reports that arrived in the
 * meantime. Confined to the dispatcher thread.
 */
final class ReportBatcher {
  /** Average interval between batches, as in Docker Swarm. */
  static final Duration BATCH_INTERVAL = Duration.ofMillis(100);

  /**
   * Number of batches that may be committed without delay. A rolling update needs two reports about
   * one task before it proceeds to the next.
   */
  private static final int BURST = 3;

  /**
   * Maximum number of queued reports. A node that would exceed it is disconnected and resends its
   * reports later.
   */
  static final int MAX_QUEUED = 200_000;

  /**
   * Maximum estimated size of a batch. It matches the limit for controller transactions, so that
   * other writes are not delayed noticeably.
   */
  private static final int MAX_BATCH_BYTES = 512 * 1024;

  private static final int BYTES_PER_REPORT = 300;
  private static final int BYTES_PER_CHARACTER = 3;
  private static final int BYTES_PER_PORT = 64;
  private static final long RETRY_DELAY_MILLIS = 200;
  private static final Logger LOG = LoggerFactory.getLogger(ReportBatcher.class);

  private final Store store;
  private final ScheduledExecutorService executor;
  private final RandomGenerator random;
  private final CoalescingTask flushTask;
  private final Deque<Entry> queue = new ArrayDeque<>();
  private final Map<Id, Integer> uncommittedMessages = new HashMap<>();
  private final Map<Id, Runnable> waitingActions = new HashMap<>();
  private int queued;
  private long generation;
  private boolean committing;

  private sealed interface Entry {
    record Report(Id node, TaskReport report) implements Entry {}

    record Acknowledgement(Runnable send) implements Entry {}
  }

  ReportBatcher(Store store, ScheduledExecutorService executor, RandomGenerator random) {
    this.store = store;
    this.executor = executor;
    this.random = random;
    this.flushTask =
        CoalescingTask.throttled(
            executor, new TokenBucket(BATCH_INTERVAL, BURST, System.nanoTime()), this::flush);
  }

  /**
   * Queues the reports in a node's message.
   *
   * @param acknowledge runs on the dispatcher thread once all of the reports are committed
   * @return false if the queue is full, in which case none of the reports were queued
   */
  boolean offer(Id node, Reports reports, Runnable acknowledge) {
    if (queued + reports.tasks().size() > MAX_QUEUED) {
      return false;
    }
    queued += reports.tasks().size();
    reports.tasks().forEach(report -> queue.add(new Entry.Report(node, report)));
    uncommittedMessages.merge(node, 1, Integer::sum);
    queue.add(
        new Entry.Acknowledgement(() -> {
          acknowledge.run();
          onMessageCommitted(node);
        }));
    if (!committing) {
      // An in-flight commit requests the next flush when it completes. An empty flush now would
      // only delay that one.
      flushTask.request();
    }
    return true;
  }

  /**
   * Runs an action when no reports of a node are waiting to be committed, which can be immediately.
   * The action replaces an earlier one that is still waiting for the same node.
   */
  void afterReportsOf(Id node, Runnable action) {
    if (uncommittedMessages.containsKey(node)) {
      waitingActions.put(node, action);
    } else {
      action.run();
    }
  }

  private void onMessageCommitted(Id node) {
    if (uncommittedMessages.computeIfPresent(node, (_, count) -> count > 1 ? count - 1 : null)
        == null) {
      Optional.ofNullable(waitingActions.remove(node)).ifPresent(Runnable::run);
    }
  }

  /**
   * Discards all queued reports after a loss of leadership. The nodes resend them to the new
   * leader.
   */
  void clear() {
    queue.clear();
    queued = 0;
    committing = false;
    generation++;
    uncommittedMessages.clear();
    List<Runnable> actions = List.copyOf(waitingActions.values());
    waitingActions.clear();
    actions.forEach(Runnable::run);
  }

  private void flush() {
    if (committing || queue.isEmpty()) {
      return;
    }
    Map<Id, Mutation> batch = new LinkedHashMap<>();
    List<Runnable> acknowledgements = new ArrayList<>();
    ClusterState state = store.state();
    int bytes = 0;
    while (!queue.isEmpty() && bytes < MAX_BATCH_BYTES) {
      switch (queue.remove()) {
        case Entry.Report(Id node, TaskReport report) -> {
          queued--;
          if (changesStatus(state, report)) {
            bytes += estimateSize(report.status());
            batch.put(report.task(), new Mutation.ReportTask(report.task(), node, report.status()));
          }
        }
        case Entry.Acknowledgement(Runnable send) -> acknowledgements.add(send);
      }
    }
    if (batch.isEmpty()) {
      acknowledgements.forEach(Runnable::run);
      scheduleNextFlush();
    } else {
      committing = true;
      commit(
          Transaction.of(Id.random(random), List.copyOf(batch.values())),
          acknowledgements,
          generation);
    }
  }

  private void scheduleNextFlush() {
    if (!queue.isEmpty()) {
      flushTask.request();
    }
  }

  private void commit(
      Transaction transaction, List<Runnable> acknowledgements, long expectedGeneration) {
    store
        .commit(transaction)
        .whenCompleteAsync(
            (committed, failure) -> {
              if (expectedGeneration != generation) {
                return;
              }
              if (failure != null && isRetryable(failure)) {
                executor.schedule(
                    () -> retry(transaction, acknowledgements, expectedGeneration),
                    RETRY_DELAY_MILLIS,
                    TimeUnit.MILLISECONDS);
                return;
              }
              if (failure != null) {
                LOG.error(
                    "the store rejected a batch of task status reports; dropping them", failure);
              }
              acknowledgements.forEach(Runnable::run);
              committing = false;
              scheduleNextFlush();
            },
            executor);
  }

  private void retry(
      Transaction transaction, List<Runnable> acknowledgements, long expectedGeneration) {
    if (expectedGeneration == generation) {
      commit(transaction, acknowledgements, expectedGeneration);
    }
  }

  /**
   * Returns whether a commit can be retried. Every store failure except a rejection is transient,
   * because reports have no preconditions that could become outdated.
   */
  private static boolean isRetryable(Throwable failure) {
    Throwable cause = Futures.unwrap(failure);
    return cause instanceof StoreException && !(cause instanceof StoreException.Rejected);
  }

  private static boolean changesStatus(ClusterState state, TaskReport report) {
    return state
        .task(report.task())
        .filter(task -> !task.state().isAfter(report.status().state()))
        .filter(task -> !task.status().equalsIgnoringTimestamps(report.status()))
        .isPresent();
  }

  private static int estimateSize(Task.Status status) {
    return BYTES_PER_REPORT
        + BYTES_PER_CHARACTER * (status.message().length() + status.error().length())
        + BYTES_PER_PORT * status.ports().size();
  }
}
