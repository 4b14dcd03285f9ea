package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.model.UpdateStatus.ImagePull;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.slots.Slot;
import dev.skep.controllers.slots.SlotId;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Checks that an update pulls a new image before it stops a running task:
 *
 * <ul>
 *   <li>The update replaces no running task with one of another image until its pull has finished.
 *   <li>A pull finishes only after a host has really pulled the image, unless it timed out or the
 *       policy tolerates failures.
 *   <li>A rollback requests no pull.
 * </ul>
 */
final class ImagePullInvariant implements Invariant {
  private static final String NAME = "updates pull the image before they stop a task";

  private final Set<CompletedPull> completed = new HashSet<>();

  private record CompletedPull(Id request, Id node) {}

  @Override
  public void onImagePulled(Id request, Id node) {
    completed.add(new CompletedPull(request, node));
  }

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      switch (change) {
        case Change.Updated(Service before, Service after) -> checkPull(before, after, commit);
        case Change.Updated(Task before, Task after)
            when before.shouldRun()
                && after.desired() == TaskState.SHUTDOWN
                && after.eviction() == null ->
            commit.planned().ifPresent(plan -> checkStop(after, plan.baseState(), commit.after()));
        default -> {}
      }
    }
  }

  private void checkPull(Service before, Service after, Commit commit) {
    if (isRollback(after) && pull(after).isPresent()) {
      throw new InvariantViolation("rollbacks do not wait for a pull", after.meta().name());
    }
    if (hasPulled(before) || !hasPulled(after)) {
      return;
    }
    ImagePull pull = pull(after).orElseThrow();
    UpdatePolicy policy = commit.before().spec(after.id()).orElseThrow().update();
    boolean excused =
        policy.onFailure() == UpdatePolicy.FailureAction.CONTINUE
            || policy.maxFailureRatio() >= 1
            || !commit.committed().at().isBefore(pull.startedAt().plus(ImagePull.TIMEOUT));
    if (!excused
        && pull.nodes().stream()
            .noneMatch(node -> completed.contains(new CompletedPull(pull.id(), node)))) {
      throw new InvariantViolation(NAME, after.meta().name() + " has no node with its new image");
    }
  }

  private static void checkStop(Task task, ClusterState planned, ClusterState after) {
    Service service = planned.service(task.service()).orElseThrow();
    Slot slot = Slot.of(planned, SlotId.of(task));
    boolean wasServing =
        slot.newestDesired()
            .filter(placed -> placed.task().id().equals(task.id()) && !placed.needsReplacement())
            .filter(placed -> placed.task().state() == TaskState.RUNNING)
            .isPresent();
    boolean replaced =
        after
            .tasksInSlot(task.service(), task.slotKey())
            .anyMatch(next -> next.partOfRollout() && planned.task(next.id()).isEmpty());
    ServiceSpec old = planned.serviceRevision(task.revision()).orElseThrow().spec();
    boolean changesImage = !image(old).equals(image(planned.spec(service.id()).orElseThrow()));
    if (wasServing && replaced && changesImage && !isRollback(service) && !hasPulled(service)) {
      throw new InvariantViolation(NAME, TraceFormatter.describe(task) + " was stopped first");
    }
  }

  private static String image(ServiceSpec spec) {
    return spec.task().container().image();
  }

  private static boolean isRollback(Service service) {
    return service.update() != null && service.update().isRollback();
  }

  private static boolean hasPulled(Service service) {
    return pull(service).filter(ImagePull::finished).isPresent();
  }

  private static Optional<ImagePull> pull(Service service) {
    return Optional.ofNullable(service.update()).map(UpdateStatus::pull);
  }
}
