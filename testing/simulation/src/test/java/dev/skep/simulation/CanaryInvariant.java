package dev.skep.simulation;

import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.RolloutReview;
import dev.skep.api.model.RolloutSpec;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks what may happen before a canary is promoted, and what a promotion or completion needs. */
record CanaryInvariant(Set<String> observed) implements Invariant {
  @Override
  public void check(Commit commit) {
    ClusterState planned =
        commit.planned().map(PlannedTransaction::baseState).orElse(commit.before());
    for (Change change : commit.committed().changes()) {
      if (change instanceof Change.Created(Task task) && !task.canary()) {
        checkReplica(task, planned);
      } else if (change instanceof Change.Updated(Service before, Service after)) {
        checkService(before, after, planned);
      }
    }
  }

  private static boolean hasCanary(Service service) {
    return service.update() != null && service.update().hasCanary();
  }

  private void checkReplica(Task task, ClusterState planned) {
    if (planned.service(task.service()).filter(CanaryInvariant::hasCanary).isPresent()) {
      ServiceSpec spec = planned.serviceRevision(task.revision()).orElseThrow().spec();
      require(
          !spec.hasSameTaskConfig(planned.spec(task.service()).orElseThrow()),
          "no replica gets the new spec before the promotion",
          TraceFormatter.describe(task));
      observed.add("replica created during a canary");
    }
  }

  private void checkService(Service before, Service after, ClusterState planned) {
    @Nullable UpdateStatus from = before.update();
    @Nullable UpdateStatus to = after.update();
    if (before.rollout() != after.rollout()) {
      if (hasCanary(before) && (to == null || !to.isRollback())) {
        require(
            Objects.equals(before.previousRevision(), after.previousRevision()),
            "a canary that was not promoted is not a rollback target",
            after);
        observed.add("canary superseded");
      }
    } else if (from != null && to != null && from.isWatched()) {
      checkEvidence(before.reviewOrEmpty(), after);
      boolean promoted = from.hasCanary() && !to.hasCanary();
      if (promoted || to.isCompleted()) {
        RolloutReview review = before.reviewOrEmpty();
        require(review.failure().isEmpty(), "a high error rate fails the update", after);
        require(review.elevated().isEmpty(), "an elevated error rate holds the update", after);
        require(
            from.checkRequestedAt() != null && from.checkRequestedAt().equals(review.answers()),
            "each phase ends with its own comparison of error rates",
            after);
        observed.add(promoted ? "promoted" : "completed");
      }
      if (from.hasCanary()
          && to.checkRequestedAt() != null
          && !before.reviewOrEmpty().promoted()
          && before.reviewOrEmpty().result(ReasonCode.ERROR_RATE_IMPROVED).isEmpty()) {
        checkDuration(after, to.checkRequestedAt(), from, planned);
      }
    }
  }

  private static void checkEvidence(RolloutReview before, Service after) {
    @Nullable Reason result = after.reviewOrEmpty().errorRate();
    before
        .elevated()
        .ifPresent(recorded ->
            require(
                result != null
                    && (result.is(ReasonCode.ERROR_RATE_EXCEEDED)
                        || errors(result) >= errors(recorded)),
                "recorded errors outlast the counts of the proxies",
                after));
  }

  private static long errors(Reason result) {
    return Long.parseLong(
        result.find(ReasonCode.ERROR_RATE_ELEVATED).orElse(result).argument("newErrors"));
  }

  private static void checkDuration(
      Service service, Instant end, UpdateStatus from, ClusterState planned) {
    RolloutSpec.Canary canary = planned.spec(service.id()).orElseThrow().canary().orElseThrow();
    @Nullable Duration duration = canary.duration();
    long served =
        planned
            .tasksOfService(service.id())
            .filter(task ->
                task.canary() && task.shouldRun() && task.meta().version() > service.rollout())
            .flatMap(task -> Stream.ofNullable(task.status().runningSince()))
            .filter(since -> duration != null && !since.plus(duration).isAfter(end))
            .count();
    require(
        from.checkRequestedAt() != null || served >= canary.replicas(),
        "a canary runs for its duration, unless a user promotes it or only the old tasks fail",
        service);
  }

  private static void require(boolean holds, String invariant, Object subject) {
    if (!holds) {
      throw new InvariantViolation(invariant, subject.toString());
    }
  }
}
