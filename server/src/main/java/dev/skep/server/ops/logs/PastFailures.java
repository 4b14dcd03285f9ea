package dev.skep.server.ops.logs;

import dev.skep.agent.logs.FirstFailures;
import dev.skep.api.Id;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.rest.PastFailureView;
import dev.skep.api.wire.rest.TaskFailureView;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Selects the failures that explain a service's problems, from its tasks and its archived logs. */
final class PastFailures {
  /** Maximum number of failures. Each needs a request to a node and up to a screen of output. */
  private static final int MAX_FAILURES = 5;

  private record Candidate(
      LoggedTask task, Instant at, String error, Supplier<CompletionStage<TaskFailureView>> cause) {
    CompletableFuture<PastFailureView> read() {
      return cause
          .get()
          .thenApply(
              view -> new PastFailureView(task.id().toString(), task.name(), task.host(), at, view))
          .toCompletableFuture();
    }
  }

  private PastFailures() {}

  /** Reads the failures as described in {@link ClusterLogs#readPastFailures}. */
  static CompletionStage<List<PastFailureView>> read(
      ClusterState state,
      Service service,
      LogListing listing,
      Function<Task, CompletionStage<TaskFailureView>> inHistory,
      Function<LogListing.Entry, CompletionStage<TaskFailureView>> archived) {
    List<Candidate> candidates = new ArrayList<>();
    for (Task task : state.tasksOfService(service.id()).toList()) {
      @Nullable Id node = task.node();
      Task.Status status = task.status();
      if (node != null && status.state().isTerminal() && !status.error().isEmpty()) {
        candidates.add(
            new Candidate(
                LoggedTask.of(state, task, node),
                status.at(),
                status.error(),
                () -> inHistory.apply(task)));
      }
    }
    for (LogListing.Entry entry : listing.entries()) {
      if (state.task(entry.task().id()).isEmpty()) {
        candidates.add(
            new Candidate(
                entry.task(),
                entry.log().endedAt(),
                entry.log().error(),
                () -> archived.apply(entry)));
      }
    }
    Set<String> errors = new HashSet<>();
    List<CompletableFuture<PastFailureView>> failures =
        FirstFailures.bySeries(candidates, Candidate::at, Candidate::error).reversed().stream()
            .flatMap(List::stream)
            .filter(candidate -> errors.add(candidate.error()))
            .limit(MAX_FAILURES)
            .sorted(Comparator.comparing(Candidate::at))
            .map(Candidate::read)
            .toList();
    return CompletableFuture.allOf(failures.toArray(CompletableFuture[]::new))
        .thenApply(_ -> failures.stream().map(CompletableFuture::join).toList());
  }
}
