package dev.skep.agent.task;

import dev.skep.api.model.ContainerSpec;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.PushedImage;

/** When a node pulls the image of a task. */
public enum PullDecision {
  /** Pull before creating the container, and use the local image if the pull fails. */
  BEFORE_CREATE,
  /** Pull only if the node does not have the image. */
  IF_MISSING,
  /** Use only the local image. */
  NEVER;

  /** Returns the decision for a container. */
  public static PullDecision of(ContainerSpec container) {
    if (PushedImage.matches(container.image())) {
      // The content never changes, and pull policies apply only to registries.
      return IF_MISSING;
    }
    return switch (container.engine().pull()) {
      case ALWAYS -> BEFORE_CREATE;
      case NEVER -> NEVER;
      case MISSING -> isExclusiveBuild(container) ? NEVER : IF_MISSING;
      case DEFAULT -> {
        ImageName name = ImageName.of(ImageName.of(container.image()).withDefaultTag());
        boolean tagCanMove = name.hasTag() && !name.isPinned() && container.localBuild() == null;
        yield isExclusiveBuild(container) ? NEVER : tagCanMove ? BEFORE_CREATE : IF_MISSING;
      }
    };
  }

  /**
   * Returns a note for a failed container creation that explains why the missing image was not
   * pulled, or an empty string if the pull policy already explains it.
   */
  public static String missingImageNote(ContainerSpec container) {
    return isExclusiveBuild(container)
        ? "the image was built or loaded on a manager, so it is not pulled from Docker Hub; push it"
            + " to a registry, load it on this node, or set 'pull_policy: always'"
        : "";
  }

  private static boolean isExclusiveBuild(ContainerSpec container) {
    return container.localBuild() != null && container.localBuild().exclusive();
  }
}
