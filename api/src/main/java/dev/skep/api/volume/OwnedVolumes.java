package dev.skep.api.volume;

import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Node;
import dev.skep.api.model.RemovedStack;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Stack;
import dev.skep.api.model.StackExpiry;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeCleanup;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.Kind;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The rules for the volumes of expiring stacks. A stack owns the volumes that have its {@link
 * Volume#OWNER_LABEL}. A name alone never makes a volume eligible for deletion.
 */
public final class OwnedVolumes {
  private static final String SERVICE_NAME = "{{.Service.Name}}";
  private static final Id ANY_SERVICE = new Id(0, 0);

  private OwnedVolumes() {}

  /**
   * A node's copy of a volume that an expiring stack has created, as last reported by that node.
   *
   * @param owner the {@link StackExpiry#owner}
   */
  public record Copy(Id owner, Node node, String name) {}

  /**
   * Returns the task spec that a node receives. In an expiring stack, its mounts label the volumes
   * that they create. The stored spec has no such label, so an export or a restore cannot copy it.
   */
  public static TaskSpec labeled(ClusterState state, ServiceSpec spec) {
    ContainerSpec container = spec.task().container();
    String stack = Stack.nameIn(spec.labels());
    if (container.mounts().isEmpty()) {
      return spec.task();
    }
    return state
        .stackByName(stack)
        .map(Stack::expiry)
        .map(expiry ->
            container.mounts().stream()
                .map(mount -> isPrivate(spec, mount) ? withOwner(mount, expiry.owner()) : mount)
                .toList())
        .map(mounts -> spec.task().withContainer(container.toBuilder().mounts(mounts).build()))
        .orElse(spec.task());
  }

  private static Mount withOwner(Mount mount, Id owner) {
    Map<String, String> labels = new HashMap<>(mount.volumeLabels());
    labels.put(Volume.OWNER_LABEL, owner.toString());
    return mount.withVolumeLabels(labels);
  }

  private static boolean isPrivate(ServiceSpec spec, Mount mount) {
    return isNamedVolume(mount) && findSharing(spec, mount).isEmpty();
  }

  private static boolean isNamedVolume(Mount mount) {
    return mount.type() == Mount.Type.VOLUME && !mount.source().isEmpty();
  }

  /**
   * Returns why the data of a mounted volume can exist independently of a stack, as a phrase that
   * can follow the volume's name. The result is empty for a mount that is not a named volume.
   */
  public static Optional<String> findSharing(ServiceSpec spec, Mount mount) {
    String stack = Stack.nameIn(spec.labels());
    if (!isNamedVolume(mount)) {
      return Optional.empty();
    } else if (!stack.equals(Stack.nameIn(mount.volumeLabels()))) {
      return Optional.of("is external");
    } else if (!mount.source().startsWith(stack + "_")
        && !mount.source().startsWith(SERVICE_NAME)) {
      return Optional.of("has a fixed name");
    }
    boolean local = mount.volumeDriver().isEmpty() || mount.volumeDriver().equals("local");
    if (!local || !mount.volumeOptions().isEmpty()) {
      return Optional.of("has a driver or driver options");
    }
    // Only a node can expand such a name, so the managers would miss the volume's other users.
    boolean global = spec.mode() instanceof Mode.Global || spec.mode() instanceof Mode.GlobalJob;
    return VolumeUse.nameOf(mount, ANY_SERVICE, spec, global ? 0 : 1).isPresent()
        ? Optional.empty()
        : Optional.of("has a name that depends on its node or task");
  }

  /** Returns the copies of all volumes that have an owner, sorted by name and node. */
  public static List<Copy> all(ClusterState state) {
    return state
        .nodes()
        .flatMap(node ->
            Stream.ofNullable(node.description().volumes())
                .flatMap(inventory -> inventory.owners().entrySet().stream())
                .map(entry -> new Copy(entry.getValue(), node, entry.getKey())))
        .sorted(Comparator.comparing(Copy::name).thenComparing(copy -> copy.node().id()))
        .toList();
  }

  /** Returns the copies whose stack has ended, and that nothing else uses or has used since. */
  public static List<Copy> awaitingDeletion(ClusterState state) {
    return state.count(Kind.VOLUME_CLEANUP) == 0
        ? List.of()
        : all(state).stream()
            .filter(copy ->
                cleanupOf(state, copy)
                    .filter(cleanup -> !cleanup.kept().contains(copy.name()))
                    .filter(cleanup -> findOtherUser(state, cleanup, copy.name()).isEmpty())
                    .isPresent())
            .toList();
  }

  /** Returns the record of the end of a copy's stack, or empty if the stack has not ended. */
  public static Optional<VolumeCleanup> cleanupOf(ClusterState state, Copy copy) {
    return state.resource(Kind.VOLUME_CLEANUP, copy.owner()).map(VolumeCleanup.class::cast);
  }

  /**
   * Describes what needs a volume of an ended stack: a service in any of its retained revisions,
   * another removed stack that can be restored, or a restore of the volume.
   */
  public static Optional<String> findOtherUser(
      ClusterState state, VolumeCleanup cleanup, String name) {
    Stream<String> services =
        state
            .activeServices()
            .filter(service ->
                state
                    .revisionsOf(service.id())
                    .anyMatch(
                        revision -> VolumeUse.isMountedBy(service.id(), revision.spec(), name)))
            .map(service -> "service " + service.meta().name());
    Stream<String> removed =
        state
            .resources(Kind.REMOVED_STACK)
            .map(RemovedStack.class::cast)
            .filter(copy -> copy.ttl() == null || !copy.meta().name().equals(cleanup.stack()))
            .filter(copy -> copy.services().stream().anyMatch(spec -> mounts(spec, name)))
            .map(copy -> "the removed stack " + copy.meta().name());
    Stream<String> restores =
        state
            .backups()
            .flatMap(ScheduledBackup::activeRestores)
            .filter(restore -> restore.volume().equals(name))
            .map(_ -> "a restore");
    return Stream.of(services, removed, restores).flatMap(users -> users.sorted()).findFirst();
  }

  /** Returns whether a spec mounts a volume in any slot. */
  public static boolean mounts(ServiceSpec spec, String name) {
    return VolumeUse.isMountedBy(ANY_SERVICE, spec, name);
  }

  /** Returns the distinct names of some copies as a list for a message. */
  public static String names(List<Copy> copies) {
    return copies.stream().map(Copy::name).distinct().collect(Collectors.joining(", "));
  }
}
