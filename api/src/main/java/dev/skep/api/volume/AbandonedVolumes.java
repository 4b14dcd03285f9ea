package dev.skep.api.volume;

import dev.skep.api.Id;
import dev.skep.api.engine.VolumeOptions;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.SpecChange;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.PreviousSpec;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.ImageName;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Describes the bound volumes whose data a change takes from a service. Such a change must name
 * them, because the tasks would start with an empty or older volume and still be healthy, or would
 * stop and not start again.
 */
public final class AbandonedVolumes {
  private AbandonedVolumes() {}

  /**
   * Returns each volume that a rollback abandons. Undoing the unfinished update that introduced a
   * volume abandons nothing, because the service has never depended on it.
   *
   * @param target the spec that {@link PreviousSpec} selects
   */
  public static List<Abandonment> ofRollback(
      ClusterState state, Service service, ServiceSpec target) {
    ServiceSpec current = state.spec(service.id()).orElseThrow();
    ServiceRevision previous =
        Optional.ofNullable(service.previousRevision())
            .flatMap(state::serviceRevision)
            .orElseThrow();
    List<Abandonment> messages = new ArrayList<>();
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

  /** Returns each volume that a service abandons if it changes to another spec. */
  public static List<Abandonment> ofUpdate(
      ClusterState state, Id service, ServiceSpec current, ServiceSpec next) {
    List<VolumeUse> after = usesAtFullScale(service, next);
    Stream<Abandonment> abandoned =
        boundVolumes(state, service, current)
            .flatMap(volume -> {
              Optional<VolumeUse> use =
                  after.stream().filter(it -> it.name().equals(volume.name())).findFirst();
              return (use.isPresent()
                      ? ofUnpinning(next, volume, use.get())
                      : ofUnmounting(state, service, current, next, volume))
                  .map(message -> new Abandonment(volume.name(), message)).stream();
            });
    return Stream.concat(abandoned, ofChangedOptions(state, service, current, next)).toList();
  }

  private static Stream<Abandonment> ofChangedOptions(
      ClusterState state, Id service, ServiceSpec current, ServiceSpec next) {
    if (current.task().container().mounts().equals(next.task().container().mounts())) {
      return Stream.empty();
    }
    return state
        .volumes()
        .filter(volume -> mismatchedMounts(state, service, current, volume).findAny().isEmpty())
        .flatMap(volume -> ofMismatch(state, service, next, volume).stream())
        .sorted(Comparator.comparing(Abandonment::message));
  }

  private static Optional<Abandonment> ofMismatch(
      ClusterState state, Id service, ServiceSpec spec, Volume volume) {
    return mismatchedMounts(state, service, spec, volume)
        .findFirst()
        .map(_ ->
            ("service %s would not start, because volume %s exists on node %s with different"
                    + " driver options, which cannot be changed; to keep its data, keep the options"
                    + " or declare the volume as external. To use other storage, give it a new"
                    + " name. Otherwise the data is lost to the service, and remains in the volume")
                .formatted(spec.name(), volume.name(), volume.hostname()))
        .map(message -> new Abandonment(volume.name(), message));
  }

  /** Returns the mounts that the bound node rejects, because its volume has other options. */
  private static Stream<Mount> mismatchedMounts(
      ClusterState state, Id service, ServiceSpec spec, Volume volume) {
    return VolumeUse.mountsOf(service, spec, volume.name())
        .filter(Mount::declaresVolume)
        .filter(mount ->
            Optional.ofNullable(volume.node())
                .flatMap(state::node)
                .map(node -> node.description().volumes())
                .filter(inventory -> inventory.local().contains(volume.name()))
                .map(inventory -> inventory.optionDigests().getOrDefault(volume.name(), ""))
                .filter(actual ->
                    !actual.equals(VolumeOptions.digest(mount.volumeOptions()).orElse("")))
                .isPresent());
  }

  /**
   * Returns each volume that is left behind when a service or its stack is renamed. A change counts
   * as a rename if it removes a service, and creates one with the same image repository that has a
   * mount at the same path.
   *
   * @param after the specs of all services after the change, by service ID
   */
  public static List<Abandonment> ofRenames(ClusterState state, SortedMap<Id, ServiceSpec> after) {
    List<Abandonment> messages = new ArrayList<>();
    for (Service removed :
        state.activeServices().filter(it -> !after.containsKey(it.id())).toList()) {
      ServiceSpec old = state.spec(removed.id()).orElseThrow();
      for (Volume volume : boundVolumes(state, removed.id(), old).toList()) {
        String target = targetOf(removed.id(), old, volume);
        after.forEach((id, created) -> {
          if (state.spec(id).isEmpty()) {
            ofMismatch(state, id, created, volume).ifPresent(messages::add);
          }
        });
        after.forEach((id, created) ->
            mountAt(created, target)
                .filter(_ ->
                    state.spec(id).isEmpty() && repositoryOf(created).equals(repositoryOf(old)))
                .flatMap(mount -> describeReplacement(state, id, created, mount, volume))
                .map(mounted ->
                    ("service %s would replace service %s, and mount %s at %s; to keep the data, declare"
                            + " its volume as external with the name %s. Otherwise the data is lost to"
                            + " the service, and remains in volume %5$s on node %s")
                        .formatted(
                            created.name(),
                            old.name(),
                            mounted,
                            target,
                            volume.name(),
                            volume.hostname()))
                .ifPresent(message -> messages.add(new Abandonment(volume.name(), message))));
      }
    }
    return messages.stream().distinct().sorted(Comparator.comparing(Abandonment::message)).toList();
  }

  private static String repositoryOf(ServiceSpec spec) {
    return ImageName.of(spec.task().container().image()).repository();
  }

  private static Stream<Volume> boundVolumes(ClusterState state, Id service, ServiceSpec spec) {
    return usesAtFullScale(service, spec).stream()
        .filter(VolumeUse::pins)
        .flatMap(use -> state.volumeByName(use.name()).stream())
        .filter(Volume::isEstablished);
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
          case SINGLE, SLOT, COMMON -> "";
          case SHARED ->
              "service %s would no longer be pinned to volume %s on node %s; keep one replica, or"
                  + " let the replicas share the volume with 'skep apply' (see"
                  + " docs/guides/volumes.md#share-files-between-replicas). Otherwise the data is lost to"
                  + " the tasks on other nodes, and those on that node write to the same files";
          case UNPINNED ->
              "service %s would no longer be pinned to volume %s on node %s; to use another node, move"
                  + " the volume instead. Without pinning, the data is lost to a task that starts on"
                  + " another node";
        };
    return Optional.of(template.formatted(next.name(), volume.name(), volume.hostname()))
        .filter(message -> !message.isEmpty());
  }

  private static Optional<String> ofUnmounting(
      ClusterState state, Id service, ServiceSpec current, ServiceSpec next, Volume volume) {
    String target = targetOf(service, current, volume);
    return mountAt(next, target)
        .map(mount -> describeReplacement(state, service, next, mount, volume))
        .orElse(Optional.of("no volume"))
        .map(mounted ->
            ("service %s would mount %s at %s; to keep its data, keep the mount of volume %s."
                    + " Otherwise the data is lost to the service, and remains in volume %4$s on node %s")
                .formatted(next.name(), mounted, target, volume.name(), volume.hostname()));
  }

  /**
   * Describes a mount that takes the place of a bound volume, unless that leaves no writes behind.
   * A volume that exists can lack the later writes of the bound one, even if it is its diverged
   * copy.
   */
  private static Optional<String> describeReplacement(
      ClusterState state, Id service, ServiceSpec spec, Mount mount, Volume bound) {
    @Nullable String name = VolumeUse.nameOf(mount, service, spec, 1).orElse(null);
    if (name == null) {
      return Optional.of("other storage, which may be empty,");
    } else if (name.equals(bound.name())) {
      return Optional.empty();
    } else if (state.nodes().noneMatch(node -> node.description().hasLocalVolume(name))) {
      return Optional.of("the new, empty volume " + name);
    }
    return Optional.of(
            "volume %s, which may lack the latest writes to volume %s,"
                .formatted(name, bound.name()))
        .filter(_ -> !bound.hasLostBoundCopy() || hasNewerCopy(state, bound, name));
  }

  /** Returns whether a lost volume has a copy that precedes the named volume in its history. */
  private static boolean hasNewerCopy(ClusterState state, Volume lost, String name) {
    return VolumeHistory.of(state, lost.name()).stream()
        .filter(VolumeCopy::hasData)
        .findFirst()
        .filter(copy -> !copy.name().equals(name))
        .isPresent();
  }

  private static String targetOf(Id service, ServiceSpec spec, Volume volume) {
    return spec.task().container().mounts().stream()
        .filter(
            mount -> VolumeUse.nameOf(mount, service, spec, 1).equals(Optional.of(volume.name())))
        .findFirst()
        .orElseThrow()
        .target();
  }

  private static Optional<Mount> mountAt(ServiceSpec spec, String target) {
    return spec.task().container().mounts().stream()
        .filter(mount -> mount.target().equals(target))
        .findFirst();
  }
}
