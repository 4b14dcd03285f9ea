package dev.skep.admission.gitsync;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Id;
import dev.skep.api.model.CommitStatus;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.GitSource;
import dev.skep.api.state.ClusterState;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Records the fetch errors, drift and commit statuses of Git sources. An unchanged status writes
 * nothing.
 */
public final class StatusAdmission {
  private StatusAdmission() {}

  /**
   * Records a failure to read the repository.
   *
   * @param polled the source as it was before the poll
   */
  public static AdmittedRequest fetchFailed(
      ClusterState state, Request request, GitSource polled, String reason, String message) {
    TransactionBuilder tx = new TransactionBuilder(request, GitSource.EVENT_SOURCE);
    state
        .gitSource(polled.id())
        .filter(source -> source.spec().equals(polled.spec()))
        .ifPresent(source -> {
          GitSource.@Nullable FetchError old = source.error();
          GitSource.FetchError error =
              new GitSource.FetchError(
                  reason,
                  message,
                  polled.generation(),
                  old == null ? request.receivedAt() : old.since());
          if (!error.equals(old)) {
            tx.update(source, source.withError(error));
          }
          if (old == null || !old.reason().equals(reason)) {
            tx.event(source, EventReason.FETCH_FAILED, message);
          }
        });
    return tx.build();
  }

  /** Clears the fetch error of a source. */
  public static AdmittedRequest fetchSucceeded(ClusterState state, Request request, Id id) {
    TransactionBuilder tx = new TransactionBuilder(request, GitSource.EVENT_SOURCE);
    state
        .gitSource(id)
        .filter(source -> source.error() != null)
        .ifPresent(source ->
            tx.event(source, EventReason.FETCH_RECOVERED, "the repository is readable again")
                .update(source, source.withError(null)));
    return tx.build();
  }

  /**
   * Records the differences between the cluster and the latest sync.
   *
   * @param checked the source whose latest sync was compared; nothing is written if it has changed
   */
  public static AdmittedRequest drift(
      ClusterState state, Request request, GitSource checked, List<GitSource.Difference> drift) {
    TransactionBuilder tx = new TransactionBuilder(request, GitSource.EVENT_SOURCE);
    state
        .gitSource(checked.id())
        .filter(source ->
            source.spec().equals(checked.spec())
                && source.syncs().equals(checked.syncs())
                && source.generation() == checked.generation()
                && !source.drift().equals(drift))
        .ifPresent(source -> {
          tx.update(source, source.withDrift(drift));
          String added =
              drift.stream()
                  .filter(difference -> !source.drift().contains(difference))
                  .map(GitSource.Difference::describe)
                  .collect(Collectors.joining("; "));
          if (!added.isEmpty()) {
            tx.event(source, EventReason.DRIFT_DETECTED, added);
          }
        });
    return tx.build();
  }

  /**
   * Records the result of reporting a commit's status.
   *
   * @param sent the source as it was before the request; nothing is written if its spec has changed
   * @param problem why the server did not accept the status, or empty if it did
   */
  public static AdmittedRequest reported(
      ClusterState state, Request request, GitSource sent, CommitStatus status, String problem) {
    TransactionBuilder tx = new TransactionBuilder(request, GitSource.EVENT_SOURCE);
    state
        .gitSource(sent.id())
        .filter(source -> source.spec().url().equals(sent.spec().url()))
        .filter(source -> Objects.equals(source.spec().reportStatus(), sent.spec().reportStatus()))
        .ifPresent(source -> {
          GitSource next = problem.isEmpty() ? withAccepted(source, status) : source;
          // An earlier commit can fail for good, because a force push has removed it.
          if (source.statuses().stream()
              .limit(1)
              .anyMatch(it -> it.commit().equals(status.commit()))) {
            next = next.withReportProblem(problem);
          }
          if (!next.equals(source)) {
            tx.update(source, next);
          }
          if (source.reportProblem().isEmpty() && !next.reportProblem().isEmpty()) {
            tx.event(source, EventReason.COMMIT_STATUS_FAILED, problem);
          }
        });
    return tx.build();
  }

  /** Adds a status, and drops those that can no longer change. */
  private static GitSource withAccepted(GitSource source, CommitStatus status) {
    GitSource added =
        source.withReported(
            Stream.concat(
                    source.reported().stream().filter(it -> !it.commit().equals(status.commit())),
                    Stream.of(status))
                .toList());
    Set<String> current =
        added.statuses().stream().map(CommitStatus::commit).collect(Collectors.toSet());
    return added.withReported(
        added.reported().stream().filter(it -> current.contains(it.commit())).toList());
  }
}
