package dev.skep.server.ops.volumes;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.volume.VolumeLookup;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.volume.BackupTargets;
import dev.skep.controllers.placement.Constraint;
import dev.skep.controllers.placement.MoveTargets;
import dev.skep.controllers.placement.NodeEligibility;
import dev.skep.controllers.placement.PlacementCheck;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Predicts how a change to a volume affects the tasks that follow its binding. */
public final class VolumeImpact {
  private VolumeImpact() {}

  /**
   * Rejects a move after which a service could not run.
   *
   * @throws dev.skep.admission.decision.RejectedException if the scheduler would reject the target
   */
  public static void requireEligible(ClusterState state, String name, Node target) {
    for (Task task : VolumeLookup.followers(state, name).toList()) {
      if (target.id().equals(task.node())) {
        continue;
      }
      new PlacementCheck(state, task.service())
          .whyUnsuitable(target)
          .ifPresent(cause -> {
            throw Rejection.failedPrecondition(
                "service %s uses volume %s, but cannot run on node %s, which %s"
                    .formatted(
                        VolumeLookup.serviceOf(state, task), name, target.meta().name(), cause),
                "Choose another node, or change the service first. Constraints that exclude the"
                    + " current node need --force, and take effect with the move.");
          });
    }
    if (state.volumeByName(name).filter(it -> target.id().equals(it.node())).isEmpty()) {
      state.activeServices().forEach(service -> requireRestartable(state, service, name, target));
    }
  }

  /**
   * Checks a move against the {@code with} and {@code apart} rules.
   *
   * @param names all volumes of the move
   * @return a warning for each volume that has to follow in a separate move
   * @throws dev.skep.admission.decision.RejectedException if a rule could not be met afterward
   */
  public static List<AdmissionWarning> checkRules(
      ClusterState state, List<String> names, Node target) {
    requireNoConflict(MoveTargets.findRuleAgainstMove(state, names, target));
    return MoveTargets.of(state, names).volumesLeftBehind(target).stream()
        .map(name ->
            new AdmissionWarning(
                ChangeRisk.PINNED_TASKS,
                "volume %1$s keeps a task from following its 'with' rule, so that task could not restart; afterward, run 'skep volume move %1$s %2$s'"
                    .formatted(name, target.meta().name()),
                false))
        .toList();
  }

  static void requireNoConflict(Optional<Reason> conflict) {
    if (conflict.isPresent()) {
      throw Rejection.failedPrecondition(
          "a 'with' or 'apart' rule could not be met: " + conflict.get().message(),
          "Choose another node, move the other service first, or change the rule.");
    }
  }

  /** A stopped service or an idle job needs no capacity yet, but keeps its constraints. */
  private static void requireRestartable(
      ClusterState state, Service service, String name, Node target) {
    state
        .spec(service.id())
        .filter(spec -> !spec.isOneTimeJob() && VolumeUse.pinsVolumes(spec))
        .filter(spec -> VolumeUse.isMountedBy(service.id(), spec, name))
        .filter(_ -> state.tasksOfService(service.id()).noneMatch(Task::shouldRun))
        .filter(spec -> !NodeEligibility.of(spec).matches(target))
        .ifPresent(spec -> {
          throw Rejection.failedPrecondition(
              "service %s uses volume %s, but could not start again on node %s, which does not match its constraints (%s)"
                  .formatted(
                      spec.name(),
                      name,
                      target.meta().name(),
                      Constraint.of(spec).stream()
                          .filter(it -> !it.matches(target))
                          .map(Constraint::text)
                          .collect(Collectors.joining(", "))),
              "Choose another node, or change the service first.");
        });
  }

  /** Returns a warning for each other volume that keeps a service away from a move's target. */
  public static List<String> ofMove(ClusterState state, String name, Node target) {
    return ofMove(state, List.of(name), target);
  }

  /** Returns the warnings for volumes that arrive on a node together. */
  static List<String> ofMove(ClusterState state, List<String> names, Node target) {
    return names.stream()
        .flatMap(name -> VolumeLookup.followers(state, name))
        .flatMap(task ->
            VolumeUse.bindings(state, task).stream()
                .filter(other -> !names.contains(other.name()) && !target.id().equals(other.node()))
                .filter(other -> !other.isRelocatingTo(target.id()))
                .map(other ->
                    "service %s also uses volume %s on node %s, and waits until you %s it to %s"
                        .formatted(
                            VolumeLookup.serviceOf(state, task),
                            other.name(),
                            other.hostname(),
                            BackupTargets.locate(state, other.name()).stream()
                                    .allMatch(Node::isDown)
                                ? "restore"
                                : "move",
                            target.meta().name())))
        .distinct()
        .toList();
  }
}
