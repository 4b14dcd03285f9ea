package dev.skep.controllers.health;

import static dev.skep.api.model.GitSync.Outcome.CONVERGED;
import static dev.skep.api.model.GitSync.Outcome.FAILED;
import static dev.skep.api.model.GitSync.Outcome.PROGRESSING;
import static dev.skep.api.model.GitSync.Outcome.ROLLED_BACK;
import static dev.skep.api.model.GitSync.Outcome.SUPERSEDED;

import dev.skep.api.model.ChangeOutcome;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.GitSync;
import dev.skep.api.model.Service;
import dev.skep.api.wire.rest.HealthView;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

/**
 * The outcome of an applied commit, as the health of its services currently shows it.
 *
 * @param outcome the outcome, which is never {@code REJECTED} or {@code BLOCKED}
 * @param message the condition of the service that determines the outcome, or empty if converged
 */
public record SyncProgress(GitSync.Outcome outcome, String message) {
  private static final List<GitSync.Outcome> WORST_FIRST =
      List.of(ROLLED_BACK, FAILED, PROGRESSING, SUPERSEDED, CONVERGED);

  /** The reasons of degraded services that last until someone changes the service. */
  private static final Set<String> FINAL_REASONS =
      Set.of("UpdatePaused", "RollbackPaused", "JobFailed", "TaskFailed");

  private static final SyncProgress DONE = new SyncProgress(CONVERGED, "");

  /** Evaluates a sync of a source. Other degraded services fail it after the source's timeout. */
  public static SyncProgress of(ClusterHealth health, GitSource source, GitSync sync) {
    boolean overdue = !health.now().isBefore(sync.at().plus(source.spec().timeout()));
    SyncProgress worst =
        sync.services().stream()
            .map(id ->
                health
                    .state()
                    .service(id)
                    .filter(service -> !service.isRemoving())
                    .map(service -> of(health, service, sync.revision(), overdue))
                    .orElse(new SyncProgress(SUPERSEDED, "one of its services was removed")))
            .min(Comparator.comparingInt(progress -> WORST_FIRST.indexOf(progress.outcome)))
            .orElse(DONE);
    // A crash loop alternates between degraded and starting, which must not flip the outcome.
    return sync.outcome() == FAILED && worst.outcome == PROGRESSING
        ? new SyncProgress(FAILED, worst.message)
        : worst;
  }

  private static SyncProgress of(
      ClusterHealth health, Service service, long revision, boolean overdue) {
    ChangeOutcome change = ChangeOutcome.of(service, revision);
    String prefix = "service " + service.meta().name() + ": ";
    return switch (change.state()) {
      case COMPLETED -> DONE;
      case SUPERSEDED -> new SyncProgress(SUPERSEDED, prefix + change.message());
      case PAUSED -> new SyncProgress(FAILED, prefix + change.message());
      case FAILED -> {
        boolean rolledBack =
            service.changes().stream()
                .anyMatch(later -> later.commit() > revision && later.cause().failure());
        yield new SyncProgress(rolledBack ? ROLLED_BACK : FAILED, prefix + change.message());
      }
      case CURRENT -> {
        HealthView view = health.of(service);
        boolean failed =
            view.is(HealthView.DEGRADED) && (overdue || FINAL_REASONS.contains(view.reason()));
        // The runs of a triggered job are not part of a commit's rollout.
        yield view.is(HealthView.HEALTHY) || service.jobHistory() != null
            ? DONE
            : new SyncProgress(failed ? FAILED : PROGRESSING, prefix + view.message());
      }
    };
  }
}
