package dev.skep.simulation;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Request;
import dev.skep.api.Id;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.StoreException;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Submits one operation to the store. After a conflict, the operation goes through admission again.
 * While the outcome is unknown, the same transaction is retried, possibly on another manager.
 */
final class Submission {
  private static final long REQUEST_TIMEOUT = 8_000;

  private final SimWorld world;
  private final String actor;
  private final Operation operation;
  private final Consumer<Optional<Operation>> onFinished;
  private int attempt;

  /** The number of cluster restores before the latest admission. */
  private int restores;

  /**
   * Creates a submission.
   *
   * @param onFinished called with the follow-up operation, if any, when this one finishes
   */
  Submission(
      SimWorld world, String actor, Operation operation, Consumer<Optional<Operation>> onFinished) {
    this.world = world;
    this.actor = actor;
    this.operation = operation;
    this.onFinished = onFinished;
  }

  void admit() {
    SimManager manager = anyManager();
    if (!manager.isRunning()) {
      retryLater(this::admit);
      return;
    }
    await(
        manager.store().latest(),
        state -> admitOn(state, manager),
        failure -> retryLater(this::admit));
  }

  private SimManager anyManager() {
    return world.latencyRandom().pick(world.managers());
  }

  private void admitOn(ClusterState state, SimManager manager) {
    Request request = new Request(world.newId(), manager.clock().instant(), actor);
    restores = world.consensus().restores();
    AdmittedRequest admitted;
    try {
      admitted = operation.admission().apply(state, request);
    } catch (RejectedException e) {
      note("request rejected: " + operation.description() + ": " + e.getMessage());
      onFinished.accept(Optional.empty());
      return;
    }
    if (admitted.changesNothing()) {
      note("requests: " + operation.description() + " (no changes)");
      onFinished.accept(operation.next().apply(request.transaction()));
    } else {
      note("requests: " + operation.description());
      world
          .invariants()
          .operations()
          .expect(
              admitted.transaction().id(), expected -> operation.effect().accept(state, expected));
      world.invariants().onAdmitted(admitted.transaction().id(), state);
      commit(admitted.transaction());
    }
  }

  private void commit(Transaction transaction) {
    if (restores != world.consensus().restores()) {
      admit();
      return;
    }
    SimManager manager = anyManager();
    if (!manager.isRunning()) {
      retryLater(() -> commit(transaction));
      return;
    }
    CompletionStage<CommitResult> response = manager.store().commit(transaction);
    await(
        response,
        committed -> onCommitted(transaction.id()),
        failure -> onFailure(failure, transaction));
  }

  private void onCommitted(Id transaction) {
    note("request committed: " + operation.description());
    world.invariants().operations().acknowledged(transaction, world.consensus().state());
    onFinished.accept(operation.next().apply(transaction));
  }

  private void onFailure(@Nullable Throwable failure, Transaction transaction) {
    switch (failure) {
      case StoreException.Conflict conflict -> {
        world.invariants().operations().rejected(transaction.id(), world.consensus().state());
        retryLater(this::admit);
      }
      case StoreException.StaleTerm _ -> onFinished.accept(Optional.empty());
      case StoreException.Rejected rejected -> {
        note("request rejected: " + operation.description() + ": " + rejected.getMessage());
        world.invariants().operations().rejected(transaction.id(), world.consensus().state());
        onFinished.accept(Optional.empty());
      }
      case null, default -> retryLater(() -> commit(transaction));
    }
  }

  /** Waits for a response with a timeout, because the manager may have crashed. */
  private <T> void await(
      CompletionStage<T> stage, Consumer<T> onSuccess, Consumer<@Nullable Throwable> onError) {
    int thisAttempt = ++attempt;
    stage.whenComplete((result, failure) -> {
      if (thisAttempt == attempt) {
        attempt++;
        if (failure == null) {
          onSuccess.accept(result);
        } else {
          onError.accept(failure instanceof CompletionException ? failure.getCause() : failure);
        }
      }
    });
    world
        .eventQueue()
        .schedule(
            REQUEST_TIMEOUT,
            () -> {
              if (thisAttempt == attempt) {
                attempt++;
                onError.accept(null);
              }
            });
  }

  private void retryLater(Runnable step) {
    world.eventQueue().schedule(world.latencyRandom().between(20, 500), step);
  }

  private void note(String message) {
    world.trace().log(actor, message);
  }
}
