package dev.skep.controllers.gitsync;

import dev.skep.api.Id;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.GitSync;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.Service;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.health.RolloutProgress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Records whether the last applied commit of a Git source converged, failed or was rolled back. */
public final class GitSyncController implements Controller<Id, GitSyncController.View> {
  /** Tasks become stable without a commit, so a rollout is evaluated periodically. */
  private static final Duration PROGRESSING_INTERVAL = Duration.ofMillis(500);

  /** The outcome of a failed or converged commit rarely changes, so it is evaluated less often. */
  private static final Duration SETTLED_INTERVAL = Duration.ofSeconds(5);

  /**
   * A source whose last applied commit has no final outcome.
   *
   * @param state the state from which the health of the commit's services is derived
   */
  public record View(ClusterState state, GitSource source, GitSync sync) {}

  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return state.gitSources().map(GitSource::id);
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    return switch (change) {
      // A user may have repaired a service of a failed commit.
      case Change.Updated(Service _, Service _) ->
          state
              .gitSources()
              .filter(source -> openSync(source).isPresent())
              .map(GitSource::id)
              .collect(Collectors.toSet());
      default -> change.resource() instanceof GitSource source ? Set.of(source.id()) : Set.of();
    };
  }

  private static Optional<GitSync> openSync(GitSource source) {
    return source.lastApplied().filter(sync -> sync.outcome().isOpen() || sync.isWatched());
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, Id key) {
    return state
        .gitSource(key)
        .flatMap(source -> openSync(source).map(sync -> new View(state, source, sync)));
  }

  @Override
  public Plan plan(View view, Instant now) {
    GitSource source = view.source();
    GitSync sync = view.sync();
    ClusterHealth health = new ClusterHealth(view.state(), now);
    RolloutProgress progress =
        sync.isWatched()
            ? RolloutProgress.afterConvergence(health, source, sync)
            : RolloutProgress.of(health, source, sync);
    RolloutOutcome outcome = progress.outcome();
    if (sync.isWatched() && !outcome.isFailure()) {
      return outcome == RolloutOutcome.PROGRESSING
          ? Plan.requeueAt(now.plus(SETTLED_INTERVAL))
          : Plan.of(
              List.of(Precondition.unchanged(source)),
              List.of(
                  new Mutation.Put(source.updateSyncs(sync.revision(), GitSync::withoutServices))));
    }
    if (outcome == sync.outcome() && progress.broken().isEmpty()) {
      return Plan.requeueAt(
          now.plus(outcome.isFailure() ? SETTLED_INTERVAL : PROGRESSING_INTERVAL));
    }
    boolean isSettled =
        outcome == RolloutOutcome.CONVERGED
            && RolloutProgress.afterConvergence(health, source, sync).outcome()
                != RolloutOutcome.PROGRESSING;
    UnaryOperator<GitSync> update =
        old ->
            record(old, progress, isSettled)
                .withCauseFor(
                    source,
                    progress.cause().isEmpty() && outcome.isFailure()
                        ? old.cause()
                        : progress.cause());
    return Plan.of(
        List.of(Precondition.unchanged(source)),
        List.of(
            new Mutation.Put(source.updateSyncs(sync.revision(), update)),
            new Mutation.EmitEvent(update.apply(sync).toEvent(source))));
  }

  /** A broken service must become healthy again, like one that the commit changed. */
  private static GitSync record(GitSync sync, RolloutProgress progress, boolean isSettled) {
    GitSync recorded = sync.withOutcome(progress.outcome()).withMessage(progress.message());
    if (isSettled) {
      return recorded.withoutServices();
    }
    return progress.broken().isEmpty() || sync.monitored().isEmpty()
        ? recorded
        : recorded
            .withoutServices()
            .withServices(
                Stream.concat(sync.services().stream(), progress.broken().stream()).toList());
  }
}
