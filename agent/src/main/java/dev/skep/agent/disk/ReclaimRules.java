package dev.skep.agent.disk;

import dev.skep.agent.images.ImageGcPlan;
import dev.skep.agent.runtime.ContainerHandle;
import dev.skep.agent.runtime.ImageStore.StoredImage;
import dev.skep.agent.runtime.NodeStorage.StoredContainer;
import dev.skep.agent.task.PullDecision;
import dev.skep.agent.task.TaskGoal;
import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Task;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.agent.AssignedTask;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides which containers and images a node may remove under disk pressure.
 *
 * @param tasks the assigned tasks, and the templates of the updates that pull an image
 * @param statuses the latest status of each task
 * @param pulled the last-used time of each image that skep pulled, by its name in the service spec
 * @param removesImages whether image garbage collection is enabled
 */
public record ReclaimRules(
    List<AssignedTask> tasks,
    Map<Id, Task.Status> statuses,
    Map<String, Instant> pulled,
    boolean removesImages) {

  /** A task's outcome is read from its container until the managers have recorded it. */
  boolean hasEnded(Id id) {
    Task.@Nullable Status status = statuses.get(id);
    return status != null
        && status.state().isTerminal()
        && tasks.stream().anyMatch(task -> task.id().equals(id) && isStopped(task));
  }

  /** Returns why a container must be kept, or an empty string if it can be removed. */
  String whyKept(StoredContainer container) {
    @Nullable ContainerHandle handle = container.task();
    if (handle == null) {
      return "it does not belong to a task";
    }
    if (container.running() || !hasEnded(handle.task())) {
      return "its task has not ended";
    }
    return container.hasAnonymousVolumes() ? "it has an anonymous volume" : "";
  }

  /**
   * Returns why an image must be kept, or an empty string if it can be removed when its registry
   * has it.
   *
   * @param containers all containers; those that can be removed do not protect the image
   */
  String whyKept(StoredImage image, List<StoredContainer> containers) {
    if (containers.stream()
        .anyMatch(it -> it.image().equals(image.id()) && !whyKept(it).isEmpty())) {
      return "a container uses it";
    } else if (image.names().stream().anyMatch(PushedImage::matches)) {
      return removesImages ? "it was used recently, or a service needs it" : "image-limit is 0";
    } else if (!ImageGcPlan.hasOnlyPulledNames(image, pulled.keySet())) {
      return "skep did not pull it, or it has another tag";
    } else if (tasks.stream().anyMatch(task -> needs(task, image))) {
      return "a task or an update needs it";
    }
    return removesImages ? "" : "image-limit is 0";
  }

  /**
   * Returns the images that can be removed if their registries have them, least recently used
   * first.
   */
  List<StoredImage> removable(List<StoredImage> images, List<StoredContainer> containers) {
    return ImageGcPlan.of(pulled, pulled.keySet(), images, Long.MAX_VALUE).toRemove().stream()
        .filter(image -> whyKept(image, containers).isEmpty())
        .toList();
  }

  /** A rollback to a stopped task's spec needs the image if that spec forbids pulling it. */
  private static boolean needs(AssignedTask task, StoredImage image) {
    ContainerSpec container = task.spec().container();
    return ImageGcPlan.refersTo(container.image(), image)
        && (!isStopped(task) || PullDecision.of(container) == PullDecision.NEVER);
  }

  private static boolean isStopped(AssignedTask task) {
    return TaskGoal.of(task.desired()) == TaskGoal.STOP;
  }
}
