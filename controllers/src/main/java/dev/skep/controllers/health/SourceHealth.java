package dev.skep.controllers.health;

import dev.skep.api.model.GitSource;
import dev.skep.api.model.GitSync;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.Stack;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.HealthView;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Computes the condition of a Git source. The first rule that applies wins. */
final class SourceHealth {
  private SourceHealth() {}

  static HealthView of(ClusterHealth health, GitSource source) {
    HealthView condition = ofSyncs(health, source);
    return source.reportProblem().isEmpty()
        ? condition
        : condition.withWarnings(
            Stream.concat(condition.warnings().stream(), Stream.of(source.reportProblem()))
                .toList());
  }

  private static HealthView ofSyncs(ClusterHealth health, GitSource source) {
    Instant updated = source.meta().updatedAt();
    GitSource.@Nullable FetchError error = source.error();
    @Nullable GitSync sync = source.latest().orElse(null);
    if (source.spec().suspend()) {
      // Suspending a source does not resolve the outcome of its last commit.
      return sync != null && (sync.outcome().isFailure() || sync.outcome().isOpen())
          ? ofSync(health, source, sync).withPrefix("syncing is suspended; ")
          : HealthView.healthy(HealthReason.SUSPENDED, "syncing is suspended", updated);
    } else if (error != null && error.generation() == source.generation()) {
      return new HealthView(
          HealthView.DEGRADED, error.reason(), error.message(), error.since(), List.of());
    } else if (sync == null || error != null || sync.generation() != source.generation()) {
      return HealthView.progressing(HealthReason.SYNCING, "fetching the repository", updated);
    }
    return ofSync(health, source, sync);
  }

  private static HealthView ofSync(ClusterHealth health, GitSource source, GitSync sync) {
    HealthReason reason = sync.outcome().reason();
    String summary = "commit " + sync.commit().shortId() + " " + sync.outcome().phrase();
    String cause =
        sync.outcome().isOpen()
            ? RolloutProgress.of(health, source, sync).message()
            : sync.message();
    String message = cause.isEmpty() ? summary : summary + ": " + cause;
    return switch (sync.outcome()) {
      case PROGRESSING -> HealthView.progressing(reason, message, sync.at());
      case ROLLED_BACK, FAILED, REJECTED, BLOCKED ->
          HealthView.degraded(reason, message, sync.at());
      case CONVERGED, SUPERSEDED ->
          source.drift().isEmpty()
              ? failingRequests(health, source, sync)
                  .orElse(healthy(reason, summary, message, sync))
              : drifted(source);
    };
  }

  /**
   * Returns the failing requests of a stack that the commit deployed. A quiet site shows them only
   * after the commit has converged.
   */
  private static Optional<HealthView> failingRequests(
      ClusterHealth health, GitSource source, GitSync sync) {
    return health
        .state()
        .resources(Kind.STACK)
        .map(Stack.class::cast)
        .filter(stack ->
            stack
                .current()
                .filter(
                    it -> it.status().outcome().isFailure() && !it.appliedAt().isBefore(sync.at()))
                .isPresent())
        .filter(stack ->
            health.state().gitSourceOf(stack).filter(it -> it.id().equals(source.id())).isPresent())
        .map(health::of)
        .filter(condition -> condition.is(HealthReason.REQUESTS_FAILING))
        .findFirst()
        .map(condition ->
            condition.withPrefix("commit " + sync.commit().shortId() + " was applied: service "));
  }

  /** The message of a converged commit holds the warnings of its services. */
  private static HealthView healthy(
      HealthReason reason, String summary, String message, GitSync sync) {
    return sync.outcome() == RolloutOutcome.CONVERGED && !sync.message().isEmpty()
        ? HealthView.healthy(reason, summary, sync.at()).withWarnings(List.of(sync.message()))
        : HealthView.healthy(reason, message, sync.at());
  }

  private static HealthView drifted(GitSource source) {
    int others = source.drift().size() - 1;
    String message =
        source.drift().getFirst().describe() + (others == 0 ? "" : ", and " + others + " more");
    return source.spec().selfHeal()
        ? HealthView.progressing(
            HealthReason.DRIFTED, "reverting " + message, source.meta().updatedAt())
        : HealthView.degraded(
            HealthReason.DRIFTED,
            message
                + "; commit the change, or revert it with 'skep git sync "
                + source.meta().name()
                + "'",
            source.meta().updatedAt());
  }
}
