package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.GitSync;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.simulation.Invariant.Commit;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Checks that commits are applied once and in the order of the branch. {@link OperationInvariant}
 * checks that each of them is applied entirely or not at all.
 */
final class GitSyncInvariant implements Invariant {
  private final SimRepository repository;
  private final Set<String> observed = new TreeSet<>();
  private final Set<Long> failedSyncs = new HashSet<>();
  private int position;

  GitSyncInvariant(SimRepository repository) {
    this.repository = repository;
  }

  /** Returns the outcomes and special kinds of syncs that have occurred. */
  Set<String> observed() {
    return observed;
  }

  /** Returns whether a failure has ever been recorded for a sync. */
  boolean hasFailed(GitSync sync) {
    return failedSyncs.contains(sync.number());
  }

  @Override
  public void check(Commit commit) {
    List<Change> changes = commit.committed().changes();
    for (Change change : changes) {
      if (change instanceof Change.Updated(Service before, Service after)
          && before.hasPausedUpdate()
          && !after.hasPausedUpdate()) {
        ServiceSpec paused = commit.before().spec(before.id()).orElseThrow();
        ServiceSpec resumed = commit.after().spec(after.id()).orElseThrow();
        if (resumed.hasSameTaskConfig(paused) && !resumed.mode().equals(paused.mode())) {
          observed.add("resumed and scaled");
        }
      }
      if (change instanceof Change.Updated(GitSource before, GitSource after)
          && after.latest().isPresent()) {
        GitSync sync = after.latest().orElseThrow();
        observed.add(sync.outcome().wireName());
        if (sync.outcome().isFailure()) {
          failedSyncs.add(sync.number());
        }
        commit.planned().ifPresent(plan -> checkOutcome(plan.baseState(), before, after));
        // The controller changes the outcome of a sync, and a clock correction changes its time.
        if (commit.planned().isEmpty()
            && before.latest().filter(old -> old.withAt(sync.at()).equals(sync)).isEmpty()) {
          boolean deploys = changes.stream().anyMatch(other -> other.resource() instanceof Service);
          checkSync(before, sync, deploys);
          before.latest().ifPresent(previous -> checkSuccessor(previous, sync, deploys));
        }
      }
    }
  }

  private static void checkOutcome(ClusterState state, GitSource before, GitSource after) {
    GitSync old = before.lastApplied().orElseThrow();
    GitSync sync = after.lastApplied().orElseThrow();
    boolean converged = sync.outcome() == RolloutOutcome.CONVERGED;
    require(
        !old.outcome().isFailure() || sync.outcome().isFailure() || converged,
        "only convergence ends a failure",
        old,
        sync);
    for (Id id : old.outcome().isFailure() && converged ? old.services() : List.<Id>of()) {
      ServiceRevision applied = state.serviceRevision(id).orElseThrow();
      ServiceSpec live = state.spec(applied.service()).orElseThrow();
      require(
          live.task().container().equals(applied.spec().task().container()),
          "a failed commit converges only with its own specs",
          old);
    }
  }

  private void checkSync(GitSource source, GitSync sync, boolean deploys) {
    boolean valid = repository.commit(sync.commit().id()).valid();
    require(
        valid == sync.outcome().isApplied() && (valid || !deploys),
        "only valid commits are applied",
        sync);
    require(!source.spec().suspend(), "a suspended source does not sync", sync);
    require(sync.generation() == source.generation(), "a sync uses the current generation", sync);
    if (sync.selfHeal()) {
      observed.add("self-heal");
    } else {
      int polled = Integer.parseInt(sync.commit().subject());
      require(polled >= position, "an older head never follows a newer one", sync);
      position = polled;
    }
  }

  private void checkSuccessor(GitSync previous, GitSync sync, boolean deploys) {
    boolean requested = sync.generation() > previous.generation();
    boolean sameCommit = sync.commit().id().equals(previous.commit().id());
    boolean failed =
        previous.outcome() == RolloutOutcome.ROLLED_BACK
            || previous.outcome() == RolloutOutcome.FAILED;
    require(
        !sameCommit || requested || sync.selfHeal(),
        "a commit is applied once per generation",
        previous,
        sync);
    require(sameCommit || !sync.selfHeal(), "self-healing restores the latest commit", sync);
    require(
        !(failed && deploys && sync.digest().equals(previous.digest())) || requested,
        "failed manifests are applied again only on request",
        sync);
  }

  private static void require(boolean condition, String invariant, GitSync... syncs) {
    if (!condition) {
      throw new InvariantViolation(invariant, List.of(syncs).toString());
    }
  }
}
