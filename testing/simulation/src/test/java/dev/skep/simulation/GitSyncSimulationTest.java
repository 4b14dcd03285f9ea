package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.decision.Consent;
import dev.skep.admission.gitsync.GitSourceAdmission;
import dev.skep.admission.gitsync.StatusAdmission;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.api.intent.DesiredGitSource;
import dev.skep.api.model.CommitStatus;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.GitSourceSpec;
import dev.skep.api.model.GitSync;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.StatusReporting;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.gitsync.StatusPlanner;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Syncs a Git source while users push commits, request syncs and scale services, and while faults
 * are injected.
 */
class GitSyncSimulationTest implements FeatureSimulation {
  private static final long FAULT_PHASE_DURATION = 400_000;

  /** Time in milliseconds for a slow fetch, a rollout and the source's timeout. */
  private static final long SETTLE_TIME = 240_000;

  /** Time in milliseconds for several polls of an unchanged repository. */
  private static final long STEADY_STATE_DURATION = 30_000;

  /** Time in milliseconds after which a client notices that it cannot use the web service. */
  private static final long CRASH_DELAY = 1_000;

  private static final String WEB = SimRepository.service(SimRepository.STACKS.getFirst());

  private static final GitSourceSpec SPEC =
      GitSourceSpec.of("https://git.example/prod.git", SimGitSyncTask.SOURCE)
          .withInterval(Duration.ofSeconds(5))
          .withTimeout(Duration.ofMinutes(1))
          .withSelfHeal(true)
          .withReportStatus(
              new StatusReporting(StatusReporting.Provider.GITEA, "token", "", "", ""));

  @Test
  void commitsAreAppliedOnceAndInOrderDespiteFaults() {
    checkOutcomes(
        "Converged", "Failed", "RolledBack", "Rejected", "self-heal", "resumed and scaled");
  }

  @Override
  public Set<String> run(SimWorld world) {
    Scenario scenario = new Scenario(world);
    scenario.run();
    return scenario.invariant.observed();
  }

  private static final class Scenario {
    private final SimWorld world;
    private final SimRepository repository;
    private final GitSyncInvariant invariant;

    /** The last status that the Git server has received for each commit. */
    private final Map<String, RolloutOutcome> statuses = new HashMap<>();

    /** Whether the clients crash while a task of the web service is being replaced. */
    private boolean clientsNeedWeb;

    Scenario(SimWorld world) {
      this.world = world;
      repository = new SimRepository(world.random());
      invariant = new GitSyncInvariant(repository);
      world.invariants().add(invariant);
    }

    void run() {
      world.startWithoutOperators();
      DesiredGitSource desired = new DesiredGitSource(SimGitSyncTask.SOURCE, Map.of(), SPEC);
      world.submit(
          "add the source",
          (state, request) -> GitSourceAdmission.create(state, request, desired, Map.of()));
      world.onEachTerm(leader -> new SimGitSyncTask(world, leader, repository).step());
      world.onEachTerm(leader ->
          report(leader, leader.store().leadership().view().term(), StatusPlanner.INITIAL));
      act();
      runClients();
      world.runFor(FAULT_PHASE_DURATION);
      world.stopFaults();
      assertThat(settle().outcome()).isNotEqualTo(RolloutOutcome.PROGRESSING);

      repository.pushWorkingCommit();
      assertThat(settle().outcome()).isEqualTo(RolloutOutcome.CONVERGED);
      assertThat(source().drift()).isEmpty();

      breakClient();
      retryPausedUpdate();
      assertThat(statuses).doesNotContainValue(RolloutOutcome.PROGRESSING);
      long commits = world.commits();
      world.runFor(STEADY_STATE_DURATION);
      assertThat(world.commits()).as("commits while nothing changes").isEqualTo(commits);
    }

    /** Sends the statuses to a server that is often down, while the term lasts. */
    private void report(SimManager leader, long term, StatusPlanner planner) {
      ClusterState state = world.consensus().state();
      Instant now = leader.clock().instant();
      StatusPlanner next = planner;
      for (GitSource source : state.gitSources().filter(_ -> state.term() == term).toList()) {
        CommitStatus status =
            planner.next(source).filter(it -> !planner.dueAt(it).isAfter(now)).orElse(null);
        if (status != null && !world.isFaultFree() && world.failureRandom().withProbability(0.3)) {
          next = planner.afterFailure(source, status, false, now);
        } else if (status != null) {
          statuses.put(status.commit(), status.outcome());
          next = planner.afterSuccess(status);
          world.submit(
              "record the status",
              (latest, request) -> StatusAdmission.reported(latest, request, source, status, ""));
        }
      }
      StatusPlanner after = next;
      if (state.term() <= term) {
        leader.store().process().schedule(1_000, () -> report(leader, term, after));
      }
    }

    private void breakClient() {
      repository.pushImage(SimRepository.INCOMPATIBLE_IMAGE);
      assertThat(settle().outcome()).isEqualTo(RolloutOutcome.FAILED);
      repository.pushWorkingCommit();
      assertThat(settle().outcome()).isEqualTo(RolloutOutcome.CONVERGED);

      clientsNeedWeb = true;
      repository.pushWorkingCommit();
      GitSync sync = settle();
      clientsNeedWeb = false;
      assertThat(sync.outcome()).isEqualTo(RolloutOutcome.CONVERGED);
      assertThat(invariant.hasFailed(sync)).as("failure after a temporary crash loop").isFalse();
    }

    private void retryPausedUpdate() {
      world.faultSettings().brokenImage = SimRepository.PAUSING_IMAGE;
      repository.pushImage(SimRepository.PAUSING_IMAGE);
      assertThat(settle().outcome()).isEqualTo(RolloutOutcome.FAILED);
      world.faultSettings().brokenImage = "";
      if (world.random().withProbability(0.5)) {
        world.submit(ServiceOperations.scale(WEB, 3).then(this::requestSync));
      } else {
        world.submit(
            "resume the update",
            (state, request) -> ServiceAdmission.update(state, request, WEB, spec -> spec));
      }
      assertThat(settle().outcome()).isEqualTo(RolloutOutcome.CONVERGED);
    }

    /** An incompatible web service makes the clients crash, but only just after its update. */
    private void runClients() {
      ClusterState state = world.consensus().state();
      boolean crash =
          state
              .serviceByName(WEB)
              .filter(web -> {
                ServiceSpec spec = state.spec(web.id()).orElseThrow();
                boolean updating = web.update() != null && web.update().isInProgress();
                return spec.task().container().image().equals(SimRepository.INCOMPATIBLE_IMAGE)
                    ? web.update() != null && web.update().isCompleted()
                    : clientsNeedWeb && updating && hasStartingTask(state, web);
              })
              .isPresent();
      if (crash) {
        world
            .eventQueue()
            .schedule(
                CRASH_DELAY,
                () ->
                    world
                        .hosts()
                        .forEach(host -> host.engine().failContainers(SimRepository.CLIENT_IMAGE)));
      }
      world.eventQueue().schedule(CRASH_DELAY, this::runClients);
    }

    private static boolean hasStartingTask(ClusterState state, Service service) {
      return state
          .tasksOfService(service.id())
          .anyMatch(task -> task.shouldRun() && task.state() != TaskState.RUNNING);
    }

    private void requestSync() {
      world.submit(
          "request a sync",
          (state, request) ->
              GitSourceAdmission.sync(state, request, SimGitSyncTask.SOURCE, Consent.NONE));
    }

    /** Returns the sync of the branch's head after it has had time to finish. */
    private GitSync settle() {
      world.runFor(SETTLE_TIME);
      GitSync sync = source().latest().orElseThrow();
      assertThat(sync.commit().id()).isEqualTo(repository.head().id());
      assertThat(sync.generation()).isEqualTo(source().generation());
      assertThat(source().error()).isNull();
      assertThat(statuses).containsEntry(sync.commit().id(), sync.outcome());
      return sync;
    }

    private void act() {
      if (world.isFaultFree()) {
        return;
      }
      SimRandom random = world.random();
      switch (random.below(8)) {
        case 0 -> requestSync();
        case 1, 2, 3 ->
            world.submit(
                ServiceOperations.scale(
                    SimRepository.service(random.pick(SimRepository.STACKS)),
                    random.between(1, 3)));
        default -> repository.pushAnything();
      }
      world.eventQueue().schedule(random.between(100, 30_000), this::act);
    }

    private GitSource source() {
      return SimGitSyncTask.source(world.consensus().state()).orElseThrow();
    }
  }
}
