package dev.skep.admission.volume;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.api.Id;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.OneTimeWork;
import dev.skep.api.state.SlotVolumes;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.SlotVolumeName;
import dev.skep.api.volume.BackupTargets;
import dev.skep.api.volume.DivergedCopies;
import dev.skep.api.volume.Failovers;
import dev.skep.api.volume.HistoryPosition;
import dev.skep.api.volume.HistoryPosition.Order;
import dev.skep.api.volume.LastBackup;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.VolumeBinding;
import dev.skep.api.volume.VolumeCopy;
import dev.skep.api.volume.VolumeCopy.Role;
import dev.skep.api.volume.VolumeHistory;
import dev.skep.api.volume.VolumeRecovery;
import dev.skep.controllers.health.Switchover;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Describes the requests that discard the data of a volume or risk two writers, and therefore
 * require force. Each message states the situation, then the safe way, and then what is lost.
 */
public final class DataLossWarnings {
  private DataLossWarnings() {}

  /**
   * Returns the warning for a release.
   *
   * @param volume the volume before the release
   * @param released the nodes whose copies are ignored after the release
   */
  static Optional<AdmissionWarning> ofRelease(
      ClusterState state, Volume volume, List<Id> released) {
    String name = volume.name();
    String loss =
        "After a release, its data is lost to its services: %s."
            .formatted(describeNextTask(state, name, released));
    Optional<Node> node = Optional.ofNullable(volume.node()).flatMap(state::node);
    if (volume.node() == null) {
      return harm(unboundAndUnavailable(name), ifLost(state, name), loss);
    } else if (SlotVolumes.isHeldOnlyBySlot(state, volume)) {
      return harm(
          "volume %s on node %s has the data of an anonymous volume."
              .formatted(name, volume.hostname()),
          "After a release, the next task starts without that data, which remains on the node.");
    } else if (VolumeBinding.of(volume) instanceof VolumeBinding.Outdated(_, VolumeStamp newer)) {
      return harm(outdated(volume, newer), loss);
    } else if (node.filter(it -> !it.isDown()).isEmpty()) {
      return harm(unavailable(state, volume), ifLost(state, name), loss, writers(state, volume));
    }
    boolean isOutdated = VolumeHistory.on(state, name, node.get()).role() == Role.OUTDATED;
    return !VolumeRecovery.releaseLosesData(state, name)
        ? Optional.empty()
        : harm(
            "volume %s %s on node %s."
                .formatted(
                    name,
                    isOutdated ? "is outdated" : VolumeRecovery.describeLoss(state, volume),
                    volume.hostname()),
            recovery(state, name, "To get its data back"),
            loss);
  }

  /**
   * Describes which data the next task of an unbound volume gets.
   *
   * @param released the nodes whose copies are ignored
   */
  public static String describeNextTask(ClusterState state, String name, List<Id> released) {
    List<Node> others =
        VolumeLookup.holders(state, name).stream()
            .filter(node -> !released.contains(node.id()))
            .filter(node -> !DivergedCopies.awaitsRename(state, node, name))
            .toList();
    List<Node> available =
        VolumeLookup.holders(state, name).stream()
            .filter(node -> released.contains(node.id()) && !node.isDown())
            .filter(node -> !DivergedCopies.awaitsRename(state, node, name))
            .toList();
    return switch (others.size()) {
      case 0 ->
          "the next task that uses volume %s starts with an empty volume%s"
              .formatted(
                  name,
                  available.isEmpty()
                      ? ""
                      : ", or with a released copy if it runs on node "
                          + VolumeLookup.hostnames(available));
      case 1 ->
          "the next task that uses volume %s starts with the copy on node %s, which may be outdated"
              .formatted(name, VolumeLookup.hostnames(others));
      default ->
          "nodes %s have copies of volume %s; choose one with 'skep volume move %s NODE'"
              .formatted(VolumeLookup.hostnames(others), name, name);
    };
  }

  /**
   * Returns the warning for a restore that ignores a newer copy, or leaves a node on which skep
   * cannot stop the tasks.
   */
  static Optional<AdmissionWarning> ofRestore(
      ClusterState state, String name, Node target, String snapshot) {
    String time =
        LastBackup.of(state, name)
            .map(LastBackup::snapshot)
            .filter(last -> last.id().equals(snapshot))
            .map(last -> " of " + last.takenAt().truncatedTo(ChronoUnit.SECONDS))
            .orElse("");
    String loss =
        "After a restore on node %s, the writes since snapshot %s%s are lost to its services."
            .formatted(target.meta().name(), snapshot, time);
    @Nullable Volume volume = state.volumeByName(name).orElse(null);
    if (volume == null || volume.node() == null) {
      List<Node> copies = BackupTargets.locate(state, name);
      return copies.isEmpty() || !copies.stream().allMatch(Node::isDown)
          ? Optional.empty()
          : harm(unboundAndUnavailable(name), loss);
    } else if (VolumeBinding.of(volume) instanceof VolumeBinding.Outdated(_, VolumeStamp newer)) {
      return harm(outdated(volume, newer), loss);
    }
    String standby =
        VolumeRecovery.findFailoverInsteadOf(state, name, snapshot).map(Reason::message).orElse("");
    List<String> later = VolumeRecovery.findNodesWithLaterWrites(state, volume, snapshot);
    String others =
        later.isEmpty()
            ? ""
            : "The copies on %s may have later writes; check them with 'skep describe volume %s'."
                .formatted(String.join(", ", later), name);
    if (target.id().equals(volume.node()) || isOnReadyNode(state, volume)) {
      return standby.isEmpty()
          ? later.isEmpty()
              ? Optional.empty()
              : harm(
                  "a restore of volume %s may not use its newest data.".formatted(name),
                  others,
                  loss)
          : harm(
              "a restore of volume %s does not use its standby copy. To use it, %s."
                  .formatted(name, standby),
              others,
              loss);
    }
    Reason first = VolumeRecovery.options(state, name);
    String newer =
        first.is(ReasonCode.VOLUME_DIVERGED_COPY_AVAILABLE)
            ? first.causedBy(List.of()).message()
            : standby;
    return harm(
        unavailable(state, volume) + (newer.isEmpty() ? "" : " If it cannot, " + newer + "."),
        others,
        loss,
        writers(state, volume));
  }

  /**
   * Returns the warning for deleting a node's copy of a volume. There is none if the copy is older
   * than an available primary, as it is after a move. If no service pins the volume, there is one
   * only for writes that the user may not know about.
   */
  static Optional<AdmissionWarning> ofDeletion(ClusterState state, String name, Node node) {
    VolumeCopy.Local copy = VolumeHistory.on(state, name, node);
    if (copy.role() == Role.DIVERGED || copy.role() == Role.PRE_RESTORE) {
      return harm(
          "volume %s on node %s has the writes that a failover, release or restore has left behind."
              .formatted(name, node.meta().name()),
          "Recover them first, because they are lost when it is deleted.");
    }
    for (DivergedCopies.Replaced replaced : DivergedCopies.replaced(state)) {
      if (replaced.name().equals(name) && replaced.node().id().equals(node.id())) {
        return harm(
            "volume %s on node %s has writes that volume %s lacks."
                .formatted(name, node.meta().name(), replaced.other()),
            "Recover them first, because they are lost when it is deleted.");
      }
    }
    List<String> services = VolumeLookup.pinnedServices(state, name);
    if (services.isEmpty() && Standbys.hasOnlyCopy(state, name, node.id())) {
      return harm(
          "the standby copy on node %s may be the only copy of volume %s."
              .formatted(node.meta().name(), name),
          keepStandbyCopy(state, name),
          "Its data is lost when it is deleted.");
    }
    Optional<Volume> volume = state.volumeByName(name);
    String host = node.meta().name();
    Order order = copy.position().compareWith(new HistoryPosition.Primary());
    boolean hasPrimary =
        volume
            .filter(it -> !node.id().equals(it.node()))
            .filter(it -> isOnReadyNode(state, it) && !it.isMissingOrOutdated())
            .isPresent();
    @Nullable VolumeStamp stamp = node.description().volumeStamp(name);
    boolean isForeign =
        stamp != null && volume.filter(it -> it.id().equals(stamp.volume())).isEmpty();
    if (isForeign) {
      return ofOrder(Order.UNKNOWN, name, host);
    } else if (services.isEmpty() && order != Order.NEWER && copy.role() != Role.RELEASED) {
      return Optional.empty();
    } else if (hasPrimary || order == Order.NEWER || order == Order.DIVERGED) {
      return ofOrder(order, name, host);
    }
    Optional<AdmissionWarning> standby = volume.flatMap(it -> ofOnlyGoodCopy(state, it, node));
    if (standby.isPresent()) {
      return standby;
    }
    return harm(
        "service %s mounts volume %s, and node %s may have its only current copy."
            .formatted(services.getFirst(), name, host),
        "Keep the volume until you remove the service.",
        lossWithoutCopy(state, name));
  }

  /** Returns a warning if a node has the latest round of a volume whose bound copy is unusable. */
  private static Optional<AdmissionWarning> ofOnlyGoodCopy(
      ClusterState state, Volume volume, Node node) {
    return Standbys.of(volume)
        .current()
        .filter(round -> round.copy().node().equals(node.id()))
        .filter(_ -> !isOnReadyNode(state, volume) || volume.isMissingOrOutdated())
        .flatMap(round ->
            harm(
                "node %s has the standby copy of volume %s from %s, which may be its only good copy, because %s."
                    .formatted(
                        node.meta().name(),
                        volume.name(),
                        round.capturedAt().truncatedTo(ChronoUnit.SECONDS),
                        (isReconnecting(state, volume)
                                ? "node %s is not connected"
                                : "the data on node %s is unavailable")
                            .formatted(volume.hostname())),
                isReconnecting(state, volume)
                    ? "Wait until that node is ready, and repeat the command."
                    : keepStandbyCopy(state, volume.name()),
                "Without it, no failover is possible, and its data is lost."));
  }

  private static String keepStandbyCopy(ClusterState state, String name) {
    return VolumeRecovery.failover(state, name).map(it -> "To use it, " + it + ".").orElse("");
  }

  /** Returns the warning for a move that replaces a copy that is not known to be older. */
  static Optional<AdmissionWarning> ofReplacement(ClusterState state, Volume volume, Node target) {
    String host = target.meta().name();
    if (!target.description().hasLocalVolume(volume.name())) {
      return Optional.empty();
    }
    Order order = HistoryPosition.of(volume, target).compareWith(new HistoryPosition.Primary());
    if (order != Order.DIVERGED && SlotVolumes.findLatestCopy(state, volume.name()).isPresent()) {
      // The slot used this copy before it moved to the node that is now the source.
      return Optional.empty();
    }
    return volume.node() != null || order == Order.DIVERGED
        ? ofOrder(order, volume.name(), host)
        : harm(
            "volume %s is not bound, so the copy on node %s may be the current one."
                .formatted(volume.name(), host),
            "To use that copy, run 'skep volume move %s %s'.".formatted(volume.name(), host),
            "With --replace, its data is lost.");
  }

  /** Returns the warning for deleting a copy that has the given order relative to the primary. */
  private static Optional<AdmissionWarning> ofOrder(Order order, String name, String host) {
    return switch (order) {
      case OLDER -> Optional.empty();
      case NEWER ->
          harm(
              "the copy of volume %s on node %s is newer than the bound one.".formatted(name, host),
              "Recover its writes first, because they are lost when it is deleted.");
      case DIVERGED ->
          harm(
              "the copy of volume %s on node %s may have writes that no other copy has."
                  .formatted(name, host),
              "Recover them on that node first, because they are lost when the copy is deleted.");
      case UNKNOWN ->
          harm(
              "volume %s on node %s is not known to be an earlier copy of a bound volume."
                  .formatted(name, host),
              "Check its files on that node first, because they are lost when it is deleted.");
    };
  }

  /** Returns a warning for each running job that uses a volume, which ends with the consequence. */
  static List<AdmissionWarning> ofRunningJobs(ClusterState state, String name, String consequence) {
    return BackupTargets.locate(state, name).stream()
        .flatMap(node -> VolumeUse.usersOn(state, node.id(), name).stream())
        .filter(task -> task.shouldRun() && OneTimeWork.isPerformedBy(state, task.service()))
        .flatMap(task -> state.spec(task.service()).stream())
        .map(spec ->
            new AdmissionWarning(
                ChangeRisk.JOB_AFFECTED,
                "job %s is using volume %s, and %s".formatted(spec.name(), name, consequence),
                false))
        .distinct()
        .toList();
  }

  /**
   * Returns a warning for each volume that is bound to a node that is being removed. It requires
   * force unless the node is down and no service mounts the volume. A standby copy on the node
   * requires force if it is the only good copy.
   */
  public static List<AdmissionWarning> ofNodeRemoval(ClusterState state, Node node) {
    return ofNodeRemoval(state, node, List.of());
  }

  /** Returns the warnings that remain after a drain has switched over the node's volumes. */
  public static List<AdmissionWarning> ofNodeRemovalAfterDrain(ClusterState state, Node node) {
    return ofNodeRemoval(
        state,
        node,
        Switchover.from(state, node).stream()
            .filter(it -> it.followsDrain() && node.status().state() == Node.State.READY)
            .flatMap(it -> it.volumes().stream())
            .toList());
  }

  private static List<AdmissionWarning> ofNodeRemoval(
      ClusterState state, Node node, List<Volume> ignored) {
    Stream<AdmissionWarning> copies =
        state
            .volumes()
            .filter(volume -> !ignored.contains(volume))
            .sorted(Comparator.comparing(Volume::name))
            .flatMap(volume ->
                (node.id().equals(volume.node())
                        ? ofNodeRemoval(state, node, volume)
                        : ofOnlyGoodCopy(state, volume, node).or(() -> ofLostStandby(volume, node)))
                    .map(it -> it.requiresForce() ? it.abandoning(volume.name()) : it).stream());
    Stream<AdmissionWarning> diverged =
        Stream.ofNullable(node.description().volumes())
            .flatMap(inventory -> inventory.local().stream())
            .filter(name -> DivergedCopies.isOn(state, node, name))
            .map(name ->
                new AdmissionWarning(
                    ChangeRisk.VOLUME_ABANDONED,
                    "volume %s on node %s has the writes that a failover has left behind, and stays on that host"
                        .formatted(name, node.meta().name()),
                    false));
    return Stream.of(copies, diverged, HostPathRisks.ofRemoval(state, node))
        .flatMap(it -> it)
        .toList();
  }

  private static Optional<AdmissionWarning> ofLostStandby(Volume volume, Node node) {
    return Standbys.of(volume)
        .current()
        .filter(round -> round.copy().node().equals(node.id()))
        .map(_ ->
            new AdmissionWarning(
                ChangeRisk.FAILOVER_UNAVAILABLE,
                "volume %s loses its standby copy on node %s, and cannot fail over until another node has received one"
                    .formatted(volume.name(), node.meta().name()),
                false));
  }

  private static Optional<AdmissionWarning> ofNodeRemoval(
      ClusterState state, Node node, Volume volume) {
    String name = volume.name();
    if (SlotVolumes.isSlotVolume(name) && !VolumeUse.isMounted(state, name)) {
      return ofSlotVolume(state, node, volume);
    }
    String loss =
        "After the removal, its tasks wait, and its data is lost unless the host joins again.";
    if (node.status().state() == Node.State.READY) {
      return harm(
          "volume %s is bound to node %s.".formatted(name, volume.hostname()),
          (volume.standby() == null
                  ? "To keep it, first run 'skep volume move %s NODE'."
                  : "To keep it, first run 'skep volume switchover %s'.")
              .formatted(name),
          loss);
    } else if (!node.isDown()) {
      return harm(unavailable(state, volume), loss);
    } else if (!VolumeLookup.pinnedServices(state, name).isEmpty()) {
      return harm(unavailable(state, volume), ifLost(state, name), loss);
    }
    return Optional.of(
        new AdmissionWarning(
            ChangeRisk.VOLUME_ABANDONED,
            "volume %s stays bound to node %s, so a service that mounts it later waits for that host"
                .formatted(name, volume.hostname()),
            false));
  }

  /** A task does not wait for a removed node, so only a drain takes its anonymous volumes along. */
  private static Optional<AdmissionWarning> ofSlotVolume(
      ClusterState state, Node node, Volume volume) {
    SlotVolumeName name = SlotVolumes.nameOf(volume);
    return SlotVolumes.serviceOf(state, name)
        .flatMap(service ->
            name.slotKey()
                .filter(slot -> !slot.isNode())
                .map(slot ->
                    !node.isDown()
                        && state.tasksInSlot(service.id(), slot).anyMatch(Task::shouldRun)))
        .flatMap(inUse ->
            inUse
                ? harm(
                    "task %s.%s has data in volume %s on node %s."
                        .formatted(name.service(), name.slot(), name, volume.hostname()),
                    "To keep it, first run 'skep node drain %s'.".formatted(volume.hostname()),
                    "After the removal, the task continues without that data.")
                : Optional.of(
                    new AdmissionWarning(
                        ChangeRisk.VOLUME_ABANDONED,
                        "volume %s stays on host %s".formatted(name, volume.hostname()),
                        false)));
  }

  /** After an election, a node is neither ready nor down for some seconds, and has lost no data. */
  private static boolean isReconnecting(ClusterState state, Volume volume) {
    return !volume.isMissingOrOutdated()
        && !isOnReadyNode(state, volume)
        && !Failovers.isPrimaryLost(state, List.of(volume));
  }

  private static boolean isOnReadyNode(ClusterState state, Volume volume) {
    return Optional.ofNullable(volume.node())
        .flatMap(state::node)
        .filter(node -> node.status().state() == Node.State.READY)
        .isPresent();
  }

  /** Describes a bound volume whose node is not ready, and the way that loses nothing. */
  private static String unavailable(ClusterState state, Volume volume) {
    String situation =
        Optional.ofNullable(volume.node())
            .flatMap(state::node)
            .map(node ->
                node.isShuttingDown()
                    ? "is rebooting or was shut down. Wait for the node"
                    : "is %s. If the node can return, wait for it"
                        .formatted(node.isDown() ? "down" : "not connected"))
            .orElse("has left the cluster. If the host can return, join it again");
    return "volume %s is on node %s, which %s, and the volume's tasks continue with all of its data."
        .formatted(volume.name(), volume.hostname(), situation);
  }

  private static String unboundAndUnavailable(String name) {
    return "volume " + name + " is on a node that is down. If the node can return, wait for it.";
  }

  private static String outdated(Volume volume, VolumeStamp newer) {
    return "node %2$s has a newer copy of volume %1$s. To continue with it, run 'skep volume move %1$s %2$s'."
        .formatted(volume.name(), newer.hostname());
  }

  private static String ifLost(ClusterState state, String name) {
    return recovery(state, name, "If it cannot");
  }

  private static String recovery(ClusterState state, String name, String condition) {
    Reason options = VolumeRecovery.options(state, name);
    if (options.is(ReasonCode.VOLUME_SNAPSHOT_UNKNOWN)) {
      // The full advice ends with a release, which may be the request that is being refused.
      return "%s, run 'skep backup snapshots %s' to look for a snapshot to restore."
          .formatted(condition, options.argument("backup"));
    } else if (options.is(ReasonCode.VOLUME_DIVERGED_COPY_AVAILABLE)) {
      return condition + ", " + options.causedBy(List.of()).message() + ".";
    }
    return options.is(ReasonCode.VOLUME_WITHOUT_BACKUP)
        ? "No backup covers the volume."
        : condition + ", " + options.message() + ".";
  }

  private static String lossWithoutCopy(ClusterState state, String name) {
    return LastBackup.of(state, name)
        .map(last ->
            "If it is deleted, the writes since the snapshot of %s are lost."
                .formatted(last.snapshot().takenAt().truncatedTo(ChronoUnit.SECONDS)))
        .orElse("If it is deleted, all of its data is lost, because no snapshot of it is known.");
  }

  /**
   * Describes the risk of two writers. It is ruled out if the node has reported that the volume's
   * tasks have stopped, or if they are singletons, whose replacements wait for their leases.
   */
  private static String writers(ClusterState state, Volume volume) {
    boolean ruledOut =
        Optional.ofNullable(volume.node())
            .flatMap(state::node)
            .filter(node ->
                VolumeUse.usersOn(state, node.id(), volume.name()).stream()
                    .flatMap(task -> state.serviceRevision(task.revision()).stream())
                    .allMatch(revision -> revision.spec().task().isolation().lease() != null))
            .isPresent();
    return ruledOut
        ? ""
        : ("Two writers cannot be ruled out: if node %s is only disconnected, its task keeps"
                + " accepting writes until it reconnects, and those are lost too. Power off that"
                + " host first.")
            .formatted(volume.hostname());
  }

  private static Optional<AdmissionWarning> harm(String... sentences) {
    String message =
        Stream.of(sentences).filter(it -> !it.isEmpty()).collect(Collectors.joining(" "));
    return Optional.of(new AdmissionWarning(ChangeRisk.DATA_LOSS, message, true));
  }
}
