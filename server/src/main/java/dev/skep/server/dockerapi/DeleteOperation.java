package dev.skep.server.dockerapi;

import dev.skep.admission.Admission;
import dev.skep.admission.decision.AdmissionResult;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.api.model.Stack;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.CommitResult;
import dev.skep.api.value.Kind;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/**
 * Removes a network, secret or config. Docker tools remove services and then immediately remove the
 * resources that those services used. Swarm deletes such a resource right away and leaves the
 * cleanup to the nodes. In contrast, skep responds only after the last task that uses the resource
 * has terminated.
 */
final class DeleteOperation {
  /**
   * How long to wait for tasks to stop. This is longer than the default stop grace period and
   * shorter than client timeouts.
   */
  private static final Duration TASK_STOP_TIMEOUT = Duration.ofSeconds(30);

  private final DockerRequest httpRequest;
  private final Kind kind;
  private final String ref;
  private final RemovalAdmission operation;
  private final long startedNanos = System.nanoTime();

  /** An admission operation that removes the object with a given name or ID. */
  @FunctionalInterface
  interface RemovalAdmission {
    AdmissionResult apply(ClusterState state, Request request, String ref);
  }

  private DeleteOperation(
      DockerRequest httpRequest, Kind kind, String ref, RemovalAdmission operation) {
    this.httpRequest = httpRequest;
    this.kind = kind;
    this.ref = ref;
    this.operation = operation;
  }

  /** Removes the object with the given name or ID. */
  static CompletionStage<DockerResponse> of(
      DockerRequest httpRequest, Kind kind, String ref, RemovalAdmission operation) {
    return new DeleteOperation(httpRequest, kind, ref, operation).remove();
  }

  private CompletionStage<DockerResponse> remove() {
    return httpRequest
        .submit((state, request) -> operation.apply(state, request, ref))
        .thenCompose(result -> removeStackIfEmpty(result.committed()))
        .exceptionallyCompose(failure -> {
          if (!isBlockedByStoppingTasks(failure)) {
            return CompletableFuture.failedStage(failure);
          }
          return isWithinTimeout()
              ? DockerRequest.pollDelay().thenCompose(_ -> remove())
              : deferRemoval();
        });
  }

  /**
   * Schedules the resource for removal once the stack's remaining tasks have terminated, which can
   * take a day for tasks on a lost node.
   */
  private CompletionStage<DockerResponse> deferRemoval() {
    return httpRequest
        .submit((state, request) -> Admission.removeStackLeftovers(state, request, kind, ref))
        .thenApply(_ -> DockerResponse.noContent());
  }

  /** Removes the stack itself if the deleted object was its last resource. */
  private CompletionStage<DockerResponse> removeStackIfEmpty(CommitResult removed) {
    Optional<String> stack =
        removed.changes().stream()
            .filter(Change.Deleted.class::isInstance)
            .map(change -> ((Change.Deleted) change).before().meta().labels())
            .map(labels -> labels.get(Stack.NAMESPACE_LABEL))
            .filter(Objects::nonNull)
            .findFirst();
    return stack.isEmpty()
        ? CompletableFuture.completedStage(DockerResponse.noContent())
        : httpRequest
            .submit((state, request) -> Admission.deleteStackRecord(state, request, stack.get()))
            .thenApply(_ -> DockerResponse.noContent());
  }

  private static boolean isBlockedByStoppingTasks(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    return cause instanceof RejectedException rejected
        && rejected.rejection() instanceof Rejection.Temporary;
  }

  private boolean isWithinTimeout() {
    return System.nanoTime() - startedNanos < TASK_STOP_TIMEOUT.toNanos();
  }
}
