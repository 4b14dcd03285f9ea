package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the bindings of volumes. A volume is bound in the same commit that assigns its first
 * task, so no task can write to it before the binding exists.
 *
 * @param draft the state that is being modified
 */
record VolumeRules(StateDraft draft) {

  /** Returns the reason why a volume cannot be stored, or null if it can. */
  @Nullable String checkPut(Volume volume, Optional<Resource> existing) {
    Volume before = existing.map(Volume.class::cast).orElse(Volume.unbound(volume.meta()));
    @Nullable Id node = volume.node();
    if (node != null && !node.equals(before.node())) {
      if (before.move() != null && !node.equals(before.move().target())) {
        return "volume " + volume.name() + " is being moved to another node";
      }
      if (draft.findNode(node).isEmpty()) {
        return "node " + node + " does not exist";
      }
    }
    Volume.@Nullable Move move = volume.move();
    if (move == null || move.equals(before.move())) {
      return null;
    }
    if (node == null || node.equals(move.target())) {
      return "volume " + volume.name() + " must be bound to a node other than the move's target";
    }
    return draft.findNode(move.target()).isEmpty()
        ? "node " + move.target() + " does not exist"
        : null;
  }

  /** Returns a volume whose new binding or release has the revision of this commit. */
  Volume withRevisions(Volume volume) {
    long revision = draft.revision().value();
    Volume dated =
        draft.featureLevel() >= FeatureLevel.VOLUME_HISTORY
                && volume.releaseRevision() == 0
                && !volume.releasedNodes().isEmpty()
            ? volume.withReleaseRevision(revision)
            : volume;
    return volume.node() == null || volume.generation() != 0
        ? dated
        : dated
            .withGeneration(revision)
            .withLineage(volume.lineage() == 0 ? revision : volume.lineage());
  }

  /**
   * Binds the unbound volumes among the given ones to the node that a task is being assigned to.
   * Returns the reason to reject the assignment, or null if all volumes are now bound to that node.
   */
  @Nullable String bind(Task task, Node node, List<String> names) {
    for (String name : names) {
      Optional<Volume> existing = find(name);
      Volume volume =
          existing.orElseGet(() ->
              Volume.unbound(Metadata.of(Id.derive(task.id(), "volume " + name), name, Map.of())));
      if (volume.blocksTasks()) {
        return "volume " + name + " is " + volume.activity();
      }
      if (volume.node() == null) {
        store(
            existing,
            withRevisions(withoutRelease(volume, node).withNode(node.id()))
                .withHostname(node.meta().name())
                .withProvisional(!node.description().hasLocalVolume(name)));
      } else if (!node.id().equals(volume.node())) {
        return "volume " + name + " is bound to node " + volume.hostname();
      } else {
        // A request that was admitted while the volume was unused must be admitted again.
        Metadata meta = volume.meta();
        draft.replace(
            volume,
            volume.withMeta(
                meta.committed(draft.revision().value(), meta.createdAt(), meta.updatedAt())));
      }
    }
    // A hold also excludes the writers that do not follow the binding.
    return uses(task)
        .filter(VolumeUse::writable)
        .flatMap(use -> find(use.name()).stream())
        .filter(volume -> volume.hold() != null)
        .map(volume -> "volume " + volume.name() + " is " + volume.activity())
        .findFirst()
        .orElse(null);
  }

  /** A task that runs on a node with a released copy continues with that copy. */
  private Volume withoutRelease(Volume volume, Node node) {
    return draft.featureLevel() >= FeatureLevel.VOLUME_HISTORY
        ? volume.withoutReleaseOf(node.id())
        : volume;
  }

  /**
   * Confirms or drops provisional bindings after a task's status changed. A binding is dropped only
   * if the volume cannot contain data.
   *
   * @param reportedByNode whether the new status comes from the task's node
   */
  void afterReport(Task before, Task after, boolean reportedByNode) {
    boolean hadContainer = hadContainer(before) || hadContainer(after);
    if (!hadContainer && (!after.state().isTerminal() || before.state().isTerminal())) {
      return;
    }
    // A node that stopped a task on its own was disconnected, and could not report that it ran.
    boolean fenced = after.state() == TaskState.SHUTDOWN && after.shouldRun();
    for (Volume volume : provisionalVolumes(after)) {
      if (hadContainer || fenced || !reportedByNode || mayExist(volume)) {
        confirm(volume);
      } else if (!hasOtherUser(volume, after)) {
        drop(volume);
      }
    }
  }

  /** Confirms the bindings of a task that is deleted while its container might be running. */
  void afterDeletion(Task task) {
    if (task.occupiesNode()) {
      provisionalVolumes(task).forEach(this::confirm);
    }
  }

  /** Updates the volumes of which a node has, or had, a copy. */
  void afterInventory(Node before, Node after) {
    @Nullable VolumeInventory inventory = after.description().volumes();
    if (inventory == null || inventory.equals(before.description().volumes())) {
      return;
    }
    List<Volume> volumes =
        draft
            .all(Kind.VOLUME)
            .map(Volume.class::cast)
            .filter(volume ->
                after.id().equals(volume.node())
                    || volume.releasedNodes().contains(after.id())
                    || inventory.stamps().containsKey(volume.name()))
            .sorted(Comparator.comparing(Volume::name))
            .toList();
    for (Volume volume : volumes) {
      Volume updated = withNewerStamp(withoutDeletedRelease(volume, after), after);
      if (after.id().equals(volume.node())) {
        updated = withInstance(updated, before, after);
      }
      // A stack that was removed along with its volumes can be deployed again with new ones.
      if (after.id().equals(volume.node())
          && updated.missing()
          && !volume.isBusy()
          && !volume.hasStandbyRounds()
          && !isMounted(volume.name())
          && !mayBeIntactSlotVolume(volume, after)) {
        drop(volume);
      } else if (draft.featureLevel() >= FeatureLevel.SLOT_VOLUMES
          && updated.isLeftBehind()
          && updated.releasedNodes().isEmpty()) {
        drop(updated);
      } else if (!updated.equals(volume)) {
        store(Optional.of(volume), updated);
      }
    }
  }

  /** A late report can lack the stamp, and the slot would not get a dropped volume back. */
  private boolean mayBeIntactSlotVolume(Volume volume, Node node) {
    return draft.featureLevel() >= FeatureLevel.SLOT_VOLUMES
        && SlotVolumes.isSlotVolume(volume.name())
        && node.description().hasLocalVolume(volume.name());
  }

  /** A release refers to one copy, and not to a later volume on the same node. */
  private static Volume withoutDeletedRelease(Volume volume, Node node) {
    return node.description().lacksLocalVolume(volume.name())
        ? volume.withoutReleaseOf(node.id())
        : volume;
  }

  /**
   * Records a stamp from a generation that a restore of the cluster state has lost. If the bound
   * node has the data of the latest one, for example after a volume restore there, the binding
   * continues with that generation.
   */
  private Volume withNewerStamp(Volume volume, Node node) {
    @Nullable VolumeStamp found = node.description().volumeStamp(volume.name());
    if (volume.node() == null
        || found == null
        || !found.supersedes(volume.stamp())
        // No generation is later than the current revision, so the report is false.
        || found.generation() > draft.revision().value()
        || (volume.newer() != null && volume.newer().supersedes(found))) {
      return volume;
    }
    // The lost history may have replaced the data, so the lineage does not continue.
    return found.bound() && node.id().equals(volume.node())
        ? volume
            .withGeneration(found.generation())
            .withLineage(found.generation())
            .withPosition(0)
            .withFormer(null)
            .withPromotedRound(null)
            .withNewer(null)
            .withRetiredStandby()
        : volume.withNewer(found);
  }

  /** Records whether the bound node has the bound instance. */
  private Volume withInstance(Volume volume, Node before, Node after) {
    String name = volume.name();
    @Nullable VolumeStamp found = after.description().volumeStamp(name);
    if (found != null && found.isSameInstance(volume.stamp())) {
      // The tasks of a finished move have been assigned by now, and keep the node on its networks.
      return volume
          .withStamped(true)
          .withMissing(false)
          .withNetworks(volume.move() == null ? List.of() : volume.networks());
    } else if (found != null && found.supersedes(volume.stamp())) {
      return volume;
    }
    boolean deleted =
        after.description().lacksLocalVolume(name)
            ? volume.stamped()
                || before.description().hasLocalVolume(name)
                || hasMovedOn(volume, after)
            : volume.stamped() && after.description().hasLocalVolume(name);
    return deleted ? volume.withProvisional(false).withMissing(true) : volume;
  }

  /**
   * Returns whether the bound node receives copies of the volume. The data is then elsewhere, even
   * if the cluster state was restored from a time before the node had listed it.
   */
  private boolean hasMovedOn(Volume volume, Node node) {
    return draft.featureLevel() >= FeatureLevel.VOLUME_HISTORY
        && !volume.provisional()
        && Objects.requireNonNull(node.description().volumes())
            .incomplete()
            .containsKey(volume.name());
  }

  /** Returns whether a service mounts a volume, even if it is scaled to zero. */
  private boolean isMounted(String name) {
    return draft
        .all(Kind.SERVICE)
        .map(Service.class::cast)
        .filter(service -> !service.isRemoving())
        .anyMatch(service ->
            VolumeUse.isMountedBy(service.id(), draft.specOf(service.revision()), name)
                || draft
                    .tasksOfService(service.id())
                    .filter(Task::shouldRun)
                    .flatMap(this::uses)
                    .anyMatch(use -> use.name().equals(name)));
  }

  private static boolean hadContainer(Task task) {
    return task.status().container() != null
        || switch (task.state()) {
          case READY, STARTING, RUNNING, COMPLETE, FAILED -> true;
          default -> false;
        };
  }

  /** Returns whether the node has the volume, or may have used it while it was unreachable. */
  private boolean mayExist(Volume volume) {
    return Optional.ofNullable(volume.node())
        .flatMap(draft::findNode)
        .map(node ->
            node.description().hasLocalVolume(volume.name())
                // The inventory of a node that has just reconnected can be outdated.
                || node.status().state() != Node.State.READY
                || node.status().downTimes().stream()
                    .anyMatch(time -> !time.isBefore(volume.meta().updatedAt())))
        .orElse(true);
  }

  private boolean hasOtherUser(Volume volume, Task task) {
    return Stream.ofNullable(task.node())
        .flatMap(draft::tasksOnNode)
        .filter(Task::occupiesNode)
        .flatMap(this::uses)
        .anyMatch(use -> use.name().equals(volume.name()));
  }

  private List<Volume> provisionalVolumes(Task task) {
    return uses(task)
        .flatMap(use -> find(use.name()).stream())
        .filter(volume -> volume.provisional() && task.node() != null)
        .filter(volume -> Objects.equals(volume.node(), task.node()))
        .toList();
  }

  private Stream<VolumeUse> uses(Task task) {
    ServiceSpec spec = draft.specOf(task.revision());
    return spec.task().container().mounts().isEmpty()
        ? Stream.empty()
        : VolumeUse.of(task.service(), spec, spec.mode(), task.slot()).stream();
  }

  private void confirm(Volume volume) {
    store(Optional.of(volume), volume.withProvisional(false));
  }

  private void drop(Volume volume) {
    if (volume.isBusy()) {
      confirm(volume);
    } else if (volume.releasedNodes().isEmpty()
        && volume.diverged().isEmpty()
        && !volume.hasStandbyRounds()) {
      draft.remove(volume);
    } else {
      store(Optional.of(volume), volume.released(List.of()));
    }
  }

  private Optional<Volume> find(String name) {
    return draft
        .idByName(Kind.VOLUME, name)
        .flatMap(id -> draft.find(Kind.VOLUME, id))
        .map(Volume.class::cast);
  }

  /** Stores a volume with a new version, so that concurrent requests for it conflict. */
  private void store(Optional<Volume> existing, Volume volume) {
    Metadata meta =
        volume
            .meta()
            .committed(
                draft.revision().value(),
                existing.map(old -> old.meta().createdAt()).orElse(draft.time()),
                draft.time());
    existing.ifPresentOrElse(
        old -> draft.replace(old, volume.withMeta(meta)),
        () -> draft.insert(volume.withMeta(meta)));
  }
}
