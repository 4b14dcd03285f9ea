package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.StoreException;
import dev.skep.api.wire.agent.SessionMessage.Reports;
import dev.skep.api.wire.agent.SessionMessage.TaskReport;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;

/**
 * Commits task status reports in sequential batches and acknowledges each batch after it is
 * committed.
 */
final class ReportQueue {
  private static final long MAX_BATCH_DELAY = 100;
  private static final long MAX_BACKOFF = 400;

  private final SimWorld world;
  private final FaultyStore store;
  private final SimProcess process;
  private List<Entry> pending = new ArrayList<>();
  private List<Entry> inFlight = List.of();
  private boolean busy;
  private long generation;

  private record Entry(DispatcherSession session, Reports reports) {}

  ReportQueue(SimWorld world, FaultyStore store, SimProcess process) {
    this.world = world;
    this.store = store;
    this.process = process;
  }

  void add(DispatcherSession session, Reports reports) {
    pending.add(new Entry(session, reports));
    if (!busy) {
      busy = true;
      schedule(world.latencyRandom().between(1, MAX_BATCH_DELAY), this::commitNextBatch);
    }
  }

  /** Returns whether reports of the node are waiting to be committed. */
  boolean hasReportsOf(Id node) {
    return Stream.concat(inFlight.stream(), pending.stream())
        .anyMatch(entry -> entry.session().node().equals(node));
  }

  /** Discards all pending and in-flight reports. The agents will resend them. */
  void clear() {
    pending.clear();
    inFlight = List.of();
    busy = false;
    generation++;
  }

  private void schedule(long delay, Runnable step) {
    long startGeneration = generation;
    process.schedule(
        delay,
        () -> {
          if (startGeneration == generation) {
            step.run();
          }
        });
  }

  private void commitNextBatch() {
    List<Entry> batch = pending;
    inFlight = batch;
    pending = new ArrayList<>();
    if (batch.isEmpty()) {
      busy = false;
      return;
    }
    List<Mutation> mutations = new ArrayList<>();
    for (Entry entry : batch) {
      for (TaskReport report : entry.reports().tasks()) {
        mutations.add(
            new Mutation.ReportTask(report.task(), entry.session().node(), report.status()));
      }
    }
    Id id = world.newId();
    commit(Transaction.of(id, mutations), batch);
  }

  private void commit(Transaction transaction, List<Entry> batch) {
    long startGeneration = generation;
    store
        .commit(transaction)
        .whenComplete((committed, failure) -> {
          if (startGeneration != generation) {
            return;
          }
          if (failure == null) {
            batch.forEach(entry -> entry.session().acknowledge(entry.reports().number()));
            commitNextBatch();
          } else {
            onFailure(failure, transaction, batch);
          }
        });
  }

  /** Retries the commit. As in the real dispatcher, the sessions stay open. */
  private void onFailure(Throwable failure, Transaction transaction, List<Entry> batch) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    // Reports have no preconditions, so only an injected conflict has a final outcome. The store
    // remembers that outcome, so the retry needs a new transaction ID.
    Transaction next =
        cause instanceof StoreException.Conflict
            ? Transaction.of(world.newId(), transaction.mutations())
            : transaction;
    retry(() -> commit(next, batch));
  }

  private void retry(Runnable step) {
    schedule(world.latencyRandom().between(20, MAX_BACKOFF), step);
  }
}
