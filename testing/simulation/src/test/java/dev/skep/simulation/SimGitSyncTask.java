package dev.skep.simulation;

import dev.skep.admission.applyset.ApplyOptions;
import dev.skep.admission.applyset.ApplySetAdmission;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Request;
import dev.skep.admission.gitsync.DriftReport;
import dev.skep.admission.gitsync.StatusAdmission;
import dev.skep.admission.gitsync.SyncAdmission;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.SyncAttempt;
import dev.skep.api.model.GitCommit;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Revision;
import dev.skep.api.store.Leadership;
import dev.skep.controllers.gitsync.SyncPlanner;
import dev.skep.controllers.gitsync.SyncPlanner.Step;
import dev.skep.simulation.SimRepository.Content;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;

/**
 * Syncs a Git source on one manager during one term. It finishes a poll and applies its result even
 * if the manager has been deposed in the meantime.
 */
final class SimGitSyncTask {
  static final String SOURCE = "prod";

  private static final long TICK = 250;

  /** Maximum duration of a slow fetch in milliseconds, which is longer than most terms. */
  private static final long SLOW_FETCH = 60_000;

  private final SimWorld world;
  private final SimManager manager;
  private final SimRepository repository;
  private final long term;
  private final SimProcess process;
  private SyncPlanner planner = SyncPlanner.INITIAL;
  private Revision seenRevision = Revision.ZERO;
  private int polledPosition;

  SimGitSyncTask(SimWorld world, SimManager manager, SimRepository repository) {
    this.world = world;
    this.manager = manager;
    this.repository = repository;
    term = manager.store().leadership().view().term();
    process = manager.store().process();
  }

  static Optional<GitSource> source(ClusterState state) {
    return state.gitSources().findFirst();
  }

  void step() {
    ClusterState state = manager.store().state();
    Leadership.View view = manager.store().leadership().view();
    if (planner.pending() == null && (!view.isSelf() || view.term() != term)) {
      return;
    }
    if (!state.revision().equals(seenRevision)) {
      seenRevision = state.revision();
      planner = planner.afterClusterChange(now());
    }
    source(state).ifPresentOrElse(source -> perform(state, source), this::stepLater);
  }

  private void perform(ClusterState state, GitSource source) {
    switch (planner.next(source, now())) {
      case Step.Wait _ -> stepLater();
      case Step.Poll _ -> poll(source);
      case Step.CheckDrift _ -> checkDrift(state, source);
      case Step.Apply(SyncAttempt attempt) ->
          process.schedule(
              fetchTime(), () -> submit(source, apply(attempt), SyncPlanner::afterApply));
    }
  }

  private void poll(GitSource source) {
    if (isUnlucky(0.1)) {
      submit(
          source,
          statusUpdate((state, request) ->
              StatusAdmission.fetchFailed(state, request, source, "Unreachable", "no route")),
          before -> before.afterFailure(source, now()));
      return;
    }
    String head = repository.head().id();
    polledPosition = repository.position();
    Operation recovery =
        statusUpdate(
            (state, request) -> StatusAdmission.fetchSucceeded(state, request, source.id()));
    process.schedule(
        fetchTime(),
        () -> submit(source, recovery, before -> before.afterPoll(source, head, now())));
  }

  private Operation apply(SyncAttempt attempt) {
    Content content = repository.commit(attempt.commit());
    // GitSyncInvariant reads the age of the polled head from the subject.
    SyncAdmission sync =
        new SyncAdmission(
            attempt, new GitCommit(content.id(), "anna", String.valueOf(polledPosition)));
    if (sync.repeatsLatest(content.digest())) {
      return statusUpdate(sync::unchanged);
    }
    return Operation.of(
        "sync " + content,
        (state, request) -> {
          if (attempt.isRequested()) {
            world.invariants().rollingUpdates().expectRetry(request.transaction());
          }
          AdmittedRequest manifests;
          try {
            manifests = admit(state, request, content, attempt.isRequested());
          } catch (RejectedException e) {
            return sync.notApplied(
                state,
                request,
                RolloutOutcome.REJECTED,
                List.of(String.valueOf(e.getMessage())),
                "Invalid");
          }
          return sync.applied(state, request, manifests, content.digest(), List.of());
        },
        expected ->
            content.stacks().stream()
                .filter(_ -> content.valid())
                .forEach(stack ->
                    StackOperations.expect(
                        expected, stack.name(), stack.services(), stack.manifest())));
  }

  private static AdmittedRequest admit(
      ClusterState state, Request request, Content content, boolean retry) {
    return ApplySetAdmission.apply(
        state,
        request,
        DesiredObjects.of().withStacks(content.stacks()),
        StagedPayloads.none(),
        new ApplyOptions(Optional.of(SOURCE), true, List.of(), Set.of(), retry));
  }

  private void checkDrift(ClusterState state, GitSource source) {
    Content content = repository.commit(source.latest().orElseThrow().commit().id());
    AdmittedRequest dryRun = admit(state, new Request(world.newId(), now(), "git"), content, false);
    List<GitSource.Difference> drift = new DriftReport(state, source).of(dryRun.changes());
    submit(
        source,
        statusUpdate((latest, request) -> StatusAdmission.drift(latest, request, source, drift)),
        before -> before.afterDriftCheck(source.withDrift(drift)));
  }

  private static Operation statusUpdate(
      BiFunction<ClusterState, Request, AdmittedRequest> admission) {
    return Operation.of("update the source's status", admission, _ -> {});
  }

  /** Submits an operation. The task sometimes continues without learning its outcome. */
  private void submit(GitSource source, Operation operation, UnaryOperator<SyncPlanner> onSuccess) {
    Runnable failure = () -> resume(planner.afterFailure(source, now()));
    String actor = source.actor(repository.head().id());
    if (isUnlucky(0.1)) {
      new Submission(world, actor, operation, _ -> {}).admit();
      failure.run();
      return;
    }
    AtomicBoolean succeeded = new AtomicBoolean();
    new Submission(
            world,
            actor,
            operation.then(() -> succeeded.set(true)),
            _ -> process.run(succeeded.get() ? () -> resume(onSuccess.apply(planner)) : failure))
        .admit();
  }

  private void resume(SyncPlanner next) {
    planner = next;
    stepLater();
  }

  private void stepLater() {
    process.schedule(TICK, this::step);
  }

  private long fetchTime() {
    return world.latencyRandom().between(10, isUnlucky(0.1) ? SLOW_FETCH : 500);
  }

  private boolean isUnlucky(double probability) {
    return !world.isFaultFree() && world.failureRandom().withProbability(probability);
  }

  private Instant now() {
    return manager.clock().instant();
  }
}
