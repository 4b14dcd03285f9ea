package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.SpecChange;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.model.Volume;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Describes the bound volumes whose data a change takes from a service. Such a change requires
 * force, because the tasks would start with an empty volume and still be healthy.
 */
public final class AbandonedVolumes {
  private AbandonedVolumes() {}

  /**
   * Returns a message for each volume that a rollback abandons. Undoing the unfinished update that
   * introduced a volume abandons nothing, because the service has never depended on it.
   *
   * @param target the spec that {@link PreviousSpec} selects
   */
  public static List<String> ofRollback(ClusterState state, Service service, ServiceSpec target) {
    ServiceSpec current = state.spec(service.id()).orElseThrow();
    ServiceRevision previous =
        Optional.ofNullable(service.previousRevision())
            .flatMap(state::serviceRevision)
            .orElseThrow();
    List<String> messages = new ArrayList<>();
    if (!isFirstAttemptAfter(service, previous)) {
      messages.addAll(ofUpdate(state, service.id(), current, target));
    }
    // The target can combine the previous mounts with the current number of replicas.
    if (!current.task().container().mounts().equals(target.task().container().mounts())) {
      messages.addAll(ofUpdate(state, service.id(), previous.spec(), target));
    }
    return messages.stream().distinct().toList();
  }

  /** Returns whether the rollout that followed a revision, or a retry of it, is unfinished. */
  private static boolean isFirstAttemptAfter(Service service, ServiceRevision previous) {
    @Nullable UpdateStatus update = service.update();
    List<SpecChange> rollouts =
        service.changes().stream()
            .filter(change -> change.revision() > previous.number() && change.replacesTasks())
            .toList();
    return update != null
        && !update.isCompleted()
        && !rollouts.isEmpty()
        && rollouts.getFirst().revision() == previous.number() + 1
        && rollouts.stream().skip(1).allMatch(retry -> retry.pauseReason() != null);
  }

  /** Returns a message for each volume that a service abandons if it changes to another spec. */
  public static List<String> ofUpdate(
      ClusterState state, Id service, ServiceSpec current, ServiceSpec next) {
    List<VolumeUse> after = usesAtFullScale(service, next);
    return usesAtFullScale(service, current).stream()
        .filter(VolumeUse::pins)
        .flatMap(use -> state.volumeByName(use.name()).stream())
        .filter(volume -> volume.node() != null && !volume.provisional())
        .flatMap(volume -> {
          Optional<VolumeUse> use =
              after.stream().filter(it -> it.name().equals(volume.name())).findFirst();
          return (use.isPresent()
                  ? ofUnpinning(next, volume, use.get())
                  : ofUnmounting(state, service, current, next, volume))
              .stream();
        })
        .toList();
  }

  /** The autoscaler cannot be asked for a confirmation, so its maximum counts from the start. */
  private static List<VolumeUse> usesAtFullScale(Id service, ServiceSpec spec) {
    Mode mode =
        spec.autoscale() == null ? spec.mode() : new Mode.Replicated(spec.autoscale().max());
    return VolumeUse.of(service, spec, mode, 1);
  }

  private static Optional<String> ofUnpinning(ServiceSpec next, Volume volume, VolumeUse use) {
    String template =
        switch (use.scope()) {
          case SINGLE, SLOT -> "";
          case SHARED ->
              "service %s would no longer be pinned to volume %s on node %s; keep one replica, or put"
                  + " {{.Task.Slot}} in the volume's name. With several replicas, the data is lost to"
                  + " the tasks on other nodes, and the tasks on that node write to the same files";
          case UNPINNED ->
              "service %s would no longer be pinned to volume %s on node %s; to use another node, move"
                  + " the volume instead. Without pinning, the data is lost to a task that starts on"
                  + " another node";
        };
    return Optional.of(template.formatted(next.name(), volume.name(), volume.hostname()))
        .filter(message -> !message.isEmpty());
  }

  /** Switching to a volume that exists is deliberate. A new name is often a typo. */
  private static Optional<String> ofUnmounting(
      ClusterState state, Id service, ServiceSpec current, ServiceSpec next, Volume volume) {
    String target =
        current.task().container().mounts().stream()
            .filter(old ->
                VolumeUse.nameOf(old, service, current, 1).equals(Optional.of(volume.name())))
            .findFirst()
            .orElseThrow()
            .target();
    Optional<Mount> replacement =
        next.task().container().mounts().stream()
            .filter(it -> it.target().equals(target))
            .findFirst();
    Optional<String> change =
        replacement.isEmpty()
            ? Optional.of("no volume")
            : VolumeUse.nameOf(replacement.get(), service, next, 1)
                .filter(name ->
                    state.nodes().noneMatch(node -> node.description().hasLocalVolume(name)))
                .map(name -> "the new, empty volume " + name);
    return change.map(mounted ->
        ("service %s would mount %s at %s; to keep its data, keep the mount of volume %s. Otherwise"
                + " the data is lost to the service, and remains in volume %4$s on node %s")
            .formatted(next.name(), mounted, target, volume.name(), volume.hostname()));
  }
}
