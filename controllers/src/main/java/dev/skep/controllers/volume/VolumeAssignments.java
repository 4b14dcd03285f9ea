package dev.skep.controllers.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.RemovedStack;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.SlotVolumes;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.CapturePurpose;
import dev.skep.api.value.Kind;
import dev.skep.api.volume.BackupTargets;
import dev.skep.api.volume.DivergedCopies;
import dev.skep.api.volume.OwnedVolumes;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.Switchovers;
import dev.skep.api.volume.VolumePositions;
import dev.skep.api.volume.VolumeRecovery;
import dev.skep.api.wire.agent.AssignedVolume;
import dev.skep.api.wire.agent.AssignedVolume.Requirement;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Derives which volumes a node must protect from a prune, stamp, and verify. */
public final class VolumeAssignments {
  private final ClusterState state;
  private final Node node;

  private VolumeAssignments(ClusterState state, Node node) {
    this.state = state;
    this.node = node;
  }

  /** Returns the instructions for a node, sorted by name. */
  public static List<AssignedVolume> of(ClusterState state, Id node) {
    return state
        .node(node)
        .map(found -> new VolumeAssignments(state, found).all())
        .orElse(List.of());
  }

  /**
   * Returns whether the stored volumes of a node are still those of a recovered state. The node
   * receives no assignments until then, because they would end the protection of its later copies.
   */
  public static boolean awaitsInventory(ClusterState state, Id node) {
    return state.node(node).filter(it -> it.status().reconnectBy() != null).isPresent();
  }

  /**
   * Returns whether a commit can affect the instructions for any node. A change to a task can also
   * affect those for the task's node.
   *
   * @param state the state after the commit
   */
  public static boolean isAffectedBy(List<Change> changes, ClusterState state) {
    boolean anyVolumes = state.count(Kind.VOLUME) > 0;
    return changes.stream()
        .filter(change ->
            anyVolumes
                || change.resource() instanceof Volume
                || change.resource() instanceof ScheduledBackup)
        .filter(change -> !Standbys.isRoundResult(change))
        .anyMatch(VolumeAssignments::isAffectedBy);
  }

  private static boolean isAffectedBy(Change change) {
    return switch (change) {
      case Change.Updated(Service before, Service after) ->
          !before.revision().equals(after.revision()) || before.isRemoving() != after.isRemoving();
      case Change.Updated(Node before, Node after) ->
          !Objects.equals(before.description().volumes(), after.description().volumes())
              || !Objects.equals(before.status().reconnectBy(), after.status().reconnectBy())
              || (before.isAwaited() != after.isAwaited());
      case Change.Updated(ScheduledBackup before, ScheduledBackup after) ->
          !before.restores().equals(after.restores())
              || !before.running().isEmpty()
              || !after.running().isEmpty();
      default ->
          switch (change.resource()) {
            case Volume _, Service _, Node _, ScheduledBackup _, RemovedStack _ -> true;
            case null, default -> false;
          };
    };
  }

  private List<AssignedVolume> all() {
    Map<String, AssignedVolume> assigned = new TreeMap<>();
    state
        .volumes()
        .filter(volume -> volume.node() != null)
        .flatMap(volume ->
            (node.id().equals(volume.node()) ? Optional.of(boundCopy(volume)) : otherCopy(volume))
                .stream())
        .forEach(volume -> assigned.put(volume.name(), volume));
    holdDisplacedTasks(assigned);
    Stream<String> restoring =
        state
            .backups()
            .flatMap(ScheduledBackup::activeRestores)
            .filter(restore -> restore.node().equals(node.id()))
            .flatMap(restore -> Stream.of(restore.volume(), restore.stagingVolume()));
    Stream<String> ofSlots = SlotVolumes.originalsOn(state, node).map(it -> it.name().toString());
    Stream.of(restoring, ofSlots, abandonedCopies(), DivergedCopies.protectedNames(state, node))
        .flatMap(names -> names)
        .forEach(name ->
            assigned.merge(name, unbound(name, true, null), (known, _) -> known.withProtect(true)));
    state
        .volumes()
        .filter(volume -> node.id().equals(volume.node()) && volume.standby() != null)
        .forEach(volume -> keepCapture(assigned, volume.name(), CapturePurpose.STANDBY));
    state
        .backups()
        .flatMap(backup -> BackupTargets.pending(state, backup).stream())
        .distinct()
        .filter(name ->
            BackupTargets.locate(state, name).stream().anyMatch(it -> it.id().equals(node.id())))
        .forEach(name -> keepCapture(assigned, name, CapturePurpose.BACKUP));
    return List.copyOf(assigned.values());
  }

  /** A failback changes the binding while a task may be about to start on the previous node. */
  private void holdDisplacedTasks(Map<String, AssignedVolume> assigned) {
    state
        .tasksOnNode(node.id())
        .filter(task -> !task.state().isTerminal())
        .sorted(Comparator.comparing(Task::id))
        .forEach(task ->
            VolumeUse.bindings(state, task).stream()
                .filter(volume -> !node.id().equals(volume.node()))
                .map(volume ->
                    assigned.getOrDefault(volume.name(), unbound(volume.name(), false, null)))
                .forEach(it ->
                    assigned.put(
                        it.name(),
                        it.withHeld(true)
                            .withTasks(
                                Stream.concat(it.tasks().stream(), Stream.of(task.id()))
                                    .toList()))));
  }

  private static void keepCapture(
      Map<String, AssignedVolume> assigned, String name, CapturePurpose purpose) {
    AssignedVolume volume = assigned.getOrDefault(name, unbound(name, false, null));
    assigned.put(
        name,
        volume.withCaptures(
            Stream.concat(volume.captures().stream(), Stream.of(purpose)).toList()));
  }

  /**
   * Returns the data that a release or restore has replaced. It can have the only copy of the
   * latest writes, so it is protected for as long as a service mounts its successor.
   */
  private Stream<String> abandonedCopies() {
    Stream<String> released =
        state
            .volumes()
            .filter(volume -> volume.releasedNodes().contains(node.id()))
            .map(Volume::name)
            .filter(name -> node.description().hasLocalVolume(name) && isMounted(name));
    Stream<String> replaced =
        Optional.ofNullable(node.description().volumes()).stream()
            .flatMap(inventory -> inventory.local().stream())
            .filter(
                name -> VolumeRestore.volumeOfStaging(name).filter(this::isMounted).isPresent());
    // A failed switchover can have completed the copy, which a prune would then delete.
    Stream<String> retained =
        state
            .standbyVolumes()
            .filter(volume ->
                Standbys.of(volume).retained().stream()
                    .anyMatch(round -> round.copy().node().equals(node.id())))
            .map(Volume::name)
            .filter(node.description()::hasLocalVolume);
    return Stream.of(released, replaced, retained).flatMap(names -> names);
  }

  private AssignedVolume boundCopy(Volume volume) {
    String name = volume.name();
    List<Task> users = VolumeUse.usersOn(state, node.id(), name);
    Requirement requirement;
    if (volume.expectedStamp().isPresent() || volume.hasLostBoundCopy()) {
      requirement = Requirement.STAMPED;
    } else {
      requirement = node.description().hasLocalVolume(name) ? Requirement.EXISTS : Requirement.NONE;
    }
    return new AssignedVolume(
        name,
        (!volume.hasLostBoundCopy() || VolumeRecovery.isRewound(state, volume))
            && (volume.isBusy() || isMounted(name) || users.stream().anyMatch(Task::shouldRun)),
        volume.stamp(),
        requirement,
        users.stream()
            .filter(task -> VolumeUse.follows(state, task, name))
            .map(Task::id)
            .sorted()
            .toList(),
        waitFor(volume),
        List.of(),
        // The exchange of a restore resets the counter, which matters only if the restore fails.
        volume.isHeldForRestore() ? 0 : VolumePositions.expected(state, volume),
        volume.former() != null);
  }

  private String waitFor(Volume volume) {
    if (volume.isMissingOrOutdated()) {
      return "the current data of volume " + volume.name();
    }
    return VolumeRecovery.findAwaitedNode(state, List.of(volume.name()), node.id())
        .map(awaited ->
            "node %1$s to reconnect, because it may have a newer copy of volume %2$s; if the node is lost, run 'skep node rm --force %1$s'"
                .formatted(awaited.meta().name(), volume.name()))
        .orElse("");
  }

  /**
   * A copy that was bound earlier records that it is outdated. A diverged copy does not, so that
   * its node never gives it up for a standby copy.
   */
  private Optional<AssignedVolume> otherCopy(Volume volume) {
    @Nullable VolumeStamp found = node.description().volumeStamp(volume.name());
    // The host may have joined again, and be about to take over the binding.
    boolean sameHost = volume.hostname().equals(node.meta().name());
    boolean newer = found != null && found.bound() && found.supersedes(volume.stamp());
    boolean protect =
        volume.isRelocatingTo(node.id())
            || Switchovers.inheritedOn(volume, node.id()).isPresent()
            || mayHaveCompletedStandbyCopy(volume)
            || ((sameHost || newer) && isMounted(volume.name()));
    @Nullable VolumeStamp stamp =
        !sameHost
                && DivergedCopies.heldBy(volume, node).isEmpty()
                && found != null
                && volume.stamp().supersedes(found)
            ? volume.stamp().asOutdated()
            : null;
    return protect || stamp != null
        ? Optional.of(unbound(volume.name(), protect, stamp))
        : Optional.empty();
  }

  /**
   * A switchover that fails can leave the standby copy marked as complete, even before the node has
   * reported that. A prune would delete such a copy until it is reopened.
   */
  private boolean mayHaveCompletedStandbyCopy(Volume volume) {
    return Optional.ofNullable(Standbys.of(volume).latest())
            .filter(round -> round.copy().node().equals(node.id()))
            .isPresent()
        && (volume.moveFailure() != null || node.description().hasLocalVolume(volume.name()));
  }

  private static AssignedVolume unbound(String name, boolean protect, @Nullable VolumeStamp stamp) {
    return new AssignedVolume(name, protect, stamp, Requirement.NONE, List.of(), "");
  }

  /**
   * Includes the services that a rollback of a removed stack would restore. A stack that the Docker
   * CLI deployed is omitted, so that {@code docker volume rm} works after {@code docker stack rm}.
   */
  private boolean isMounted(String name) {
    return VolumeUse.isMounted(state, name)
        || state
            .resources(Kind.REMOVED_STACK)
            .map(RemovedStack.class::cast)
            .filter(copy -> !copy.manifest().isEmpty())
            .flatMap(copy -> copy.services().stream())
            .anyMatch(spec -> OwnedVolumes.mounts(spec, name));
  }
}
