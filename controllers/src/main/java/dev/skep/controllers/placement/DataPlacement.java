package dev.skep.controllers.placement;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.HostPathPins;
import dev.skep.api.state.VolumeUse;
import dev.skep.controllers.placement.Placement.Obstacle;
import dev.skep.controllers.placement.VolumeRequirement.AnyNode;
import dev.skep.controllers.placement.VolumeRequirement.Blocked;
import dev.skep.controllers.placement.VolumeRequirement.OnNode;
import dev.skep.controllers.placement.VolumeRequirement.WithFiles;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Chooses the node of a task whose volumes or bind mounts have data, or will have it. */
record DataPlacement(
    ClusterState state,
    Instant now,
    PlacementModel model,
    VolumePlacement volumes,
    HostPathPlacement hostPaths) {

  sealed interface Choice {}

  /** The task runs on a node, to which the named volumes are bound. */
  record Assign(CandidateNode node, List<String> volumes) implements Choice {}

  /** The task stays pending. */
  record Hold(Reason reason, Obstacle obstacle) implements Choice {}

  /** No data favors a node. */
  record Unconfined() implements Choice {}

  /** Returns where a task runs. New data is placed on one of the given nodes. */
  Choice choose(Task task, TaskRequirements requirements, List<CandidateNode> nodes) {
    VolumeRequirement bound =
        volumes.requirementOf(VolumeUse.of(state, task), requirements.constraints());
    Optional<Reason> inUse = hostPaths.findPathInUse(task);
    if (inUse.isPresent() && !(bound instanceof Blocked)) {
      return new Hold(inUse.get(), Obstacle.VOLUME_IN_USE);
    }
    return switch (hostPaths.narrow(bound, task.service(), requirements.spec())) {
      case WithFiles files -> withFiles(task, files, requirements);
      case Blocked(Reason reason) -> new Hold(reason, Obstacle.VOLUME_UNAVAILABLE);
      case OnNode required -> onVolumeNode(task, required, requirements);
      case AnyNode any
          when !any.volumes().isEmpty() || !HostPathPins.keptPaths(state, task).isEmpty() ->
          bind(task, any, nodes, requirements);
      case AnyNode _ ->
          previousNode(task, requirements)
              .<Choice>map(node -> new Assign(node, List.of()))
              .orElseGet(Unconfined::new);
    };
  }

  private Choice onVolumeNode(Task task, OnNode required, TaskRequirements requirements) {
    CandidateNode node = model.candidate(required.node());
    Optional<Reason> unsuitable =
        UnschedulableReason.forVolume(state, required, model::candidate, requirements);
    return findWriter(task, node, required.volumes())
        .filter(_ -> node.node().acceptsTasks())
        .or(() -> unsuitable.map(reason -> new Hold(reason, Obstacle.VOLUME_UNAVAILABLE)))
        .orElseGet(() -> new Assign(node, required.volumes()));
  }

  private Optional<Choice> findWriter(Task task, CandidateNode node, List<String> names) {
    return volumes
        .findVolumeInUse(task, node.node(), names)
        .map(name -> new Hold(VolumeWaitReasons.inUse(name, node.node()), Obstacle.VOLUME_IN_USE));
  }

  private Choice withFiles(Task task, WithFiles files, TaskRequirements requirements) {
    Optional<Reason> unsuitable =
        UnschedulableReason.forFiles(files, model::candidate, requirements);
    if (unsuitable.isPresent()) {
      return new Hold(unsuitable.get(), Obstacle.VOLUME_UNAVAILABLE);
    }
    List<CandidateNode> nodes = files.nodes().stream().map(model::candidate).toList();
    List<CandidateNode> preferred =
        previousNode(task, requirements).filter(nodes::contains).map(List::of).orElse(nodes);
    return bind(task, new AnyNode(files.volumes(), List.of()), preferred, requirements);
  }

  /** Selects the node for new volumes, preferably one that suits all services that share them. */
  private Choice bind(
      Task task, AnyNode any, List<CandidateNode> nodes, TaskRequirements requirements) {
    List<CandidateNode> feasible = new ArrayList<>();
    List<Reason> occupied = new ArrayList<>();
    for (CandidateNode node :
        hostPaths.preferStack(
            task, requirements.spec(), CandidateNode.feasible(nodes, requirements))) {
      VolumeCopies.findIncompleteCopy(node.node(), any.volumes())
          .ifPresentOrElse(occupied::add, () -> feasible.add(node));
    }
    if (feasible.isEmpty() && !occupied.isEmpty()) {
      return new Hold(occupied.getFirst(), Obstacle.VOLUME_UNAVAILABLE);
    }
    List<CandidateNode> shared =
        feasible.stream()
            .filter(node -> any.sharedConstraints().stream().allMatch(c -> c.matches(node.node())))
            .toList();
    List<CandidateNode> suitable =
        CandidateNode.avoidingDiskPressure(shared.isEmpty() ? feasible : shared);
    List<CandidateNode> first = CandidateNode.leavingRoom(suitable, requirements);
    @Nullable CandidateNode chosen =
        model.spreadTree(first.isEmpty() ? suitable : first, requirements).peek();
    if (chosen == null
        || (chosen.node().hasDiskPressure() && expectsOtherNode(task, requirements))) {
      Reason reason = UnschedulableReason.of(model.candidates(), requirements);
      return new Hold(reason, Obstacle.NO_SUITABLE_NODE);
    }
    // After a release, the previous task can still be stopping on the node that has returned.
    return findWriter(task, chosen, any.volumes()).orElse(new Assign(chosen, any.volumes()));
  }

  private Optional<CandidateNode> previousNode(Task task, TaskRequirements requirements) {
    return PreviousNode.of(task.service(), task.slotKey(), state)
        .filter(_ -> new SlotVolumeHandover(state, now, task).home().isEmpty())
        .flatMap(model::findCandidate)
        .filter(node -> node.countedFailures() == 0)
        .filter(node -> node.firstFailedFilter(requirements) == null);
  }

  /**
   * Returns whether a node without disk pressure may soon be able to run a task, because it is
   * connecting to a new leader or because a stopping task of the service still holds its capacity.
   */
  boolean expectsOtherNode(Task task, TaskRequirements requirements) {
    Set<Id> releasing =
        state
            .tasksOfService(task.service())
            .filter(other -> other.occupiesNode() && !other.shouldRun())
            .map(Task::node)
            .collect(Collectors.toSet());
    for (CandidateNode candidate : model.candidates()) {
      Node node = candidate.node();
      @Nullable NodeFilter failed = candidate.firstFailedFilter(requirements);
      boolean connecting =
          node.status().state() == Node.State.UNKNOWN
              && node.availability() == Node.Availability.ACTIVE
              && UnschedulableReason.mayAcceptTaskSoon(candidate, requirements);
      boolean occupied = failed == NodeFilter.RESOURCES || failed == NodeFilter.HOST_PORTS;
      if (!node.hasDiskPressure() && (connecting || (occupied && releasing.contains(node.id())))) {
        return true;
      }
    }
    return false;
  }
}
