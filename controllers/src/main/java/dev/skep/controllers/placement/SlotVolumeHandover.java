package dev.skep.controllers.placement;

import dev.skep.api.Id;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.DataMount.Storage;
import dev.skep.api.state.SlotVolumes;
import dev.skep.api.state.TaskData;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.SlotVolumeName;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.VolumeAction;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.volume.VolumeRecovery;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides how the {@linkplain SlotVolumes volumes of a slot} reach the slot's next task. They
 * follow it to any node, whatever has made it leave, and stay behind only if their node is lost.
 */
public final class SlotVolumeHandover {
  /** Time that a node has to return from an announced shutdown before it counts as lost. */
  public static final Duration REBOOT_TIMEOUT = Duration.ofMinutes(5);

  /** Time between a failed move and the next attempt. */
  static final Duration RETRY_DELAY = Duration.ofSeconds(30);

  private final ClusterState state;
  private final Instant now;
  private final Task task;
  private final Optional<Task> predecessor;

  /** The bound volumes, and those that are about to be listed. The latter have version 0. */
  private final List<Volume> volumes;

  /**
   * The outcome for one task and node.
   *
   * @param bound the names of the volumes that the task gets
   * @param changed the volumes that begin to move, or that are released because they stay behind
   * @param pending why the task cannot be assigned yet, or null if it can
   */
  record Outcome(List<String> bound, List<Volume> changed, @Nullable Wait pending) {
    static final Outcome NOTHING = new Outcome(List.of(), List.of(), null);
  }

  /**
   * A wait for a volume.
   *
   * @param until the time at which the wait times out, or null if there is none
   */
  record Wait(Reason reason, @Nullable Instant until) {}

  SlotVolumeHandover(ClusterState state, Instant now, Task task) {
    this.state = state;
    this.now = now;
    this.task = task;
    this.predecessor = SlotVolumes.holder(state, task.service(), task.slotKey());
    this.volumes =
        Stream.concat(
                SlotVolumes.of(state, task).stream(),
                predecessor.stream()
                    .flatMap(it -> SlotVolumes.expected(state, it).stream().map(n -> known(it, n))))
            .toList();
  }

  private Volume known(Task creator, SlotVolumeName name) {
    Id id = Id.derive(task.id(), "volume " + name);
    return Volume.bound(
        Metadata.of(id, name.toString(), Map.of()),
        state.node(Objects.requireNonNull(creator.node())).orElseThrow());
  }

  /** Returns the node on which the task needs no move, or empty if the slot has no volumes. */
  Optional<Id> home() {
    return volumes.stream().findFirst().map(this::destinationOf);
  }

  private @Nullable Id destinationOf(Volume volume) {
    return volume.isRelocating()
        ? state.nodes().map(Node::id).filter(volume::isRelocatingTo).findAny().orElse(null)
        : volume.node();
  }

  /** Returns what must happen before the task runs on a node. */
  Outcome to(Node target) {
    Optional<Wait> early = awaitPredecessor();
    if (early.isPresent()) {
      return new Outcome(List.of(), List.of(), early.get());
    } else if (volumes.isEmpty()) {
      return Outcome.NOTHING;
    }
    List<String> bound = new ArrayList<>();
    List<Volume> released = new ArrayList<>();
    List<Volume> moving = new ArrayList<>();
    for (Volume volume : volumes) {
      Optional<Node> source = Optional.ofNullable(volume.node()).flatMap(state::node);
      Optional<Wait> wait = awaitVolume(volume, source, target);
      if (wait.isPresent()) {
        return new Outcome(List.of(), List.of(), wait.get());
      } else if (target.id().equals(volume.node())) {
        bound.add(volume.name());
      } else if (source.filter(node -> !node.isDown() && mayHave(node, volume)).isPresent()) {
        moving.add(beginMove(volume, source.get(), target));
      } else {
        released.add(source.isPresent() ? volume.leftBehind() : volume.released(List.of()));
      }
    }
    return moving.isEmpty()
        ? new Outcome(bound, released, null)
        : new Outcome(
            List.of(), moving, new Wait(VolumeWaitReasons.moving(moving.getFirst()), null));
  }

  /** Two tasks must not write to one volume, and the earlier one shows which volumes exist. */
  private Optional<Wait> awaitPredecessor() {
    Optional<Node> node = predecessor.map(Task::node).flatMap(state::node);
    if (node.isEmpty()) {
      return Optional.empty();
    }
    Task previous = predecessor.orElseThrow();
    Stream<String> unbound = SlotVolumes.listed(state, previous).stream().map(String::valueOf);
    Stream<String> inUse =
        previous.occupiesNode() && !node.get().isDown()
            ? Stream.concat(volumes.stream().map(Volume::name), mayCreate(previous))
            : Stream.empty();
    return Stream.concat(inUse, unbound)
        .findFirst()
        .map(name -> new Wait(VolumeWaitReasons.inUse(name, node.get()), null))
        .or(() -> awaitReport(previous, node.get()));
  }

  /**
   * Only its node knows whether a task has an image's volume, if the task has not reported a
   * process or has lost its container. A node that is connecting has not listed its volumes yet.
   */
  private Optional<Wait> awaitReport(Task previous, Node node) {
    boolean mayHaveStarted =
        previous.occupiesNode()
            ? TaskState.RUNNING.isAfter(previous.state())
                && Stream.ofNullable(previous.status().container()).noneMatch(it -> it.pid() > 0)
            : previous.status().container() == null && node.status().state() == Node.State.UNKNOWN;
    boolean unknown =
        mayHaveStarted
            && !previous.shouldRun()
            && !node.isDown()
            && SlotVolumes.applyTo(state, task.service());
    return unknown
        ? until(
            previous.status().at().plus(Placement.PREDECESSOR_TIMEOUT),
            ReasonCode.PREDECESSOR_STOPPING.of(node.meta().name()))
        : Optional.empty();
  }

  /** Returns the volumes of a task that has not reported a container yet, but may have one. */
  private Stream<String> mayCreate(Task previous) {
    ServiceSpec spec = state.serviceRevision(previous.revision()).orElseThrow().spec();
    return TaskData.ofTasks(spec, state.tasksInSlot(task.service(), task.slotKey()))
        .kept(Storage.ANONYMOUS_VOLUME)
        .stream()
        .filter(_ -> !previous.shouldRun() && SlotVolumes.applyTo(state, task.service()))
        .map(it ->
            SlotVolumeName.of(
                    spec.name(), task.service(), task.slotKey(), previous.id(), it.target())
                .toString());
  }

  private Optional<Wait> awaitVolume(Volume volume, Optional<Node> source, Node target) {
    String name = volume.name();
    Optional<Reason> busy =
        VolumeRecovery.findAwaitedNode(state, List.of(name), null)
            .map(awaited -> VolumeWaitReasons.unconfirmed(name, awaited))
            .or(() -> VolumeRecovery.findDataProblem(state, volume))
            .or(() -> Optional.of(volume).filter(Volume::isBusy).map(VolumeWaitReasons::held));
    if (busy.isPresent() || source.isEmpty() || source.get().id().equals(target.id())) {
      return busy.map(reason -> new Wait(reason, null));
    }
    Node node = source.get();
    Node.@Nullable Departure departure = node.status().departure();
    if (departure != null && node.isShuttingDown()) {
      Reason reason = ReasonCode.SLOT_VOLUME_NODE_SHUT_DOWN.of(name, node.meta().name());
      // A task whose pinned volumes have failed over must not wait for the lesser data.
      return until(departure.since().plus(REBOOT_TIMEOUT), reason)
          .filter(_ -> VolumeUse.bindings(state, task).isEmpty())
          .or(() -> node.isDown() ? Optional.empty() : Optional.of(new Wait(reason, null)));
    } else if (node.isDown()) {
      return Optional.empty();
    } else if (node.status().state() != Node.State.READY) {
      return Optional.of(new Wait(VolumeWaitReasons.inventoryMissing(name, node), null));
    } else if (!mayHave(node, volume)) {
      return predecessor.flatMap(
          it -> until(SlotVolumes.listingDeadline(it), VolumeWaitReasons.inUse(name, node)));
    } else if (VolumeAction.START_MOVE.isBlocked(state, name)) {
      return Optional.of(new Wait(ReasonCode.VOLUME_RESTORING.of(name), null));
    }
    return Optional.ofNullable(volume.moveFailure())
        .flatMap(failure ->
            until(
                volume.meta().updatedAt().plus(RETRY_DELAY),
                ReasonCode.SLOT_VOLUME_MOVE_FAILED.of(name, node.meta().name()).causedBy(failure)));
  }

  private Optional<Wait> until(Instant deadline, Reason reason) {
    return now.isBefore(deadline) ? Optional.of(new Wait(reason, deadline)) : Optional.empty();
  }

  private static boolean mayHave(Node node, Volume volume) {
    return !node.description().lacksLocalVolume(volume.name());
  }

  /** The name is unique, so a volume that has it on the target is from an earlier move. */
  private Volume beginMove(Volume volume, Node source, Node target) {
    Id attempt = Id.derive(volume.id(), "handover " + state.revision().value());
    return VolumeMoves.begin(
        state, volume, source, new Volume.Move(target.id(), attempt).withReplace(true));
  }
}
