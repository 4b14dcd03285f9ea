package dev.skep.server.ops.stacks;

import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.stack.StackAdmission;
import dev.skep.api.model.Stack;
import dev.skep.api.state.Change;
import dev.skep.api.store.CommitResult;
import dev.skep.api.util.Futures;
import dev.skep.api.value.Kind;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.ops.access.ChangeRequest;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Removes a network, secret or config. Docker tools remove services and then immediately remove the
 * resources that those services used. Swarm deletes such a resource right away and leaves the
 * cleanup to the nodes. In contrast, skep responds only after the last task that uses the resource
 * has terminated.
 */
record DeleteOperation(ChangeRequest change, Kind kind, String ref, AdmissionFunction operation) {
  /**
   * How long to wait for tasks to stop. This is longer than the default stop grace period and
   * shorter than client timeouts.
   */
  private static final Duration TASK_STOP_TIMEOUT = Duration.ofSeconds(30);

  private static final Executor POLL_DELAY =
      CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS);

  CompletionStage<Void> remove() {
    return remove(System.nanoTime() + TASK_STOP_TIMEOUT.toNanos());
  }

  private CompletionStage<Void> remove(long deadlineNanos) {
    return change
        .submit(operation)
        .thenCompose(result -> removeStackIfEmpty(result.committed()))
        .exceptionallyCompose(failure -> {
          if (!isBlockedByStoppingTasks(failure)) {
            return CompletableFuture.failedStage(failure);
          }
          return System.nanoTime() - deadlineNanos < 0
              ? CompletableFuture.runAsync(() -> {}, POLL_DELAY)
                  .thenCompose(_ -> remove(deadlineNanos))
              : deferRemoval();
        });
  }

  /**
   * Schedules the resource for removal once the stack's remaining tasks have terminated, which can
   * take a day for tasks on a lost node.
   */
  private CompletionStage<Void> deferRemoval() {
    return change
        .submit((state, request) -> StackAdmission.removeLeftovers(state, request, kind, ref))
        .thenAccept(_ -> {});
  }

  /** Removes the stack itself if the deleted object was its last resource. */
  private CompletionStage<Void> removeStackIfEmpty(CommitResult removed) {
    Optional<String> stack =
        removed.changes().stream()
            .filter(Change.Deleted.class::isInstance)
            .map(deleted -> ((Change.Deleted) deleted).before().meta().labels())
            .map(labels -> labels.get(Stack.NAMESPACE_LABEL))
            .filter(Objects::nonNull)
            .findFirst();
    return stack.isEmpty()
        ? CompletableFuture.completedStage(null)
        : change
            .submit((state, request) -> StackAdmission.deleteRecord(state, request, stack.get()))
            .thenAccept(_ -> {});
  }

  private static boolean isBlockedByStoppingTasks(Throwable failure) {
    Throwable cause = Futures.unwrap(failure);
    return cause instanceof RejectedException rejected
        && rejected.rejection() instanceof Rejection.Temporary;
  }
}
