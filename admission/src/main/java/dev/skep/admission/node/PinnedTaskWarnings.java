package dev.skep.admission.node;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.volume.HostPathRisks;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.SlotVolumes;
import dev.skep.api.state.Transaction;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.volume.Switchovers;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.wire.compose.ComposeValues;
import dev.skep.controllers.disruption.StopCause;
import dev.skep.controllers.disruption.StopDecision;
import dev.skep.controllers.disruption.StopRules;
import dev.skep.controllers.health.BudgetForecast;
import dev.skep.controllers.health.Switchover;
import dev.skep.controllers.slots.DisruptionBudget;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Warns about the tasks that cannot leave a node that is drained. */
public final class PinnedTaskWarnings {
  private PinnedTaskWarnings() {}

  /**
   * Adds a warning for each pinned task and each unfinished job on a node that an update drains.
   */
  public static void checkUpdate(
      ClusterState state, TransactionBuilder tx, Node before, Node after) {
    if (after.availability() == Node.Availability.DRAIN
        && before.availability() != Node.Availability.DRAIN) {
      // Only a manifest gets this far. It declares a desired state, so its drain waits.
      new BudgetForecast(state, tx.request().receivedAt())
          .findDrainObstacle(after, false)
          .map(reason ->
              "the drain of node %s cannot finish: %s"
                  .formatted(after.meta().name(), reason.message()))
          .ifPresent(
              message -> tx.warn(new AdmissionWarning(ChangeRisk.BUDGET_EXCEEDED, message, false)));
      warn(
          tx,
          state
              .tasksOnNode(before.id())
              .filter(Task::shouldRun)
              .filter(task ->
                  !Switchovers.isDraining(after)
                      || Switchover.of(state, task).filter(Switchover::followsDrain).isEmpty())
              .flatMap(task ->
                  VolumeUse.bindings(state, task).stream()
                      .limit(1)
                      .map(volume -> drainWarning(state, task, volume))));
      warn(tx, HostPathRisks.ofDrain(state, before));
      warn(
          tx,
          state
              .tasksOnNode(before.id())
              .flatMap(task ->
                  StopRules.decide(state, new StopCause.Drain(after), task)
                          instanceof StopDecision.AfterCompletion(Duration timeout)
                      ? Stream.of(unfinishedWarning(state, task, timeout))
                      : Stream.empty()));
    }
  }

  /**
   * Returns the safe alternative for each node whose drain stops a service that is pinned to it.
   *
   * @param stopped the names of the services that the transaction leaves without a node
   */
  public static Stream<AdmissionWarning> adviseMoves(
      ClusterState state, Transaction transaction, Set<String> stopped) {
    return drainedNodes(transaction)
        .filter(node ->
            state
                .tasksOnNode(node.id())
                .filter(task -> task.shouldRun() && !VolumeUse.bindings(state, task).isEmpty())
                .flatMap(task -> state.spec(task.service()).stream())
                .anyMatch(spec -> stopped.contains(spec.name())))
        .flatMap(node ->
            Stream.concat(
                Switchover.from(state, node).stream()
                    .flatMap(it ->
                        Stream.ofNullable(it.drainObstacle())
                            .map(
                                ReasonCode.SWITCHOVER_UNAVAILABLE.of(it.volumes().getFirst().name())
                                    ::causedBy))
                    .map(Reason::message),
                Stream.of(
                    "node %s has pinned volumes; %s"
                        .formatted(
                            node.meta().name(),
                            adviseMove(
                                state,
                                node.meta().name(),
                                state
                                    .volumes()
                                    .filter(it ->
                                        node.id().equals(it.node())
                                            && !SlotVolumes.isSlotVolume(it.name()))
                                    .toList(),
                                "to move them with their tasks")))))
        .map(message -> new AdmissionWarning(ChangeRisk.PINNED_TASKS, message, true));
  }

  /**
   * Returns the names of the services whose budget lets a transaction's drains leave them stopped.
   */
  public static Set<String> stoppedWithinBudget(ClusterState state, Transaction transaction) {
    BudgetForecast budgets = new BudgetForecast(state, state.time());
    return drainedNodes(transaction)
        .flatMap(node -> DisruptionBudget.tasksOn(state, node.id()).stream())
        .filter(budgets::mayStayStopped)
        .map(task -> state.spec(task.service()).orElseThrow().name())
        .collect(Collectors.toSet());
  }

  private static Stream<Node> drainedNodes(Transaction transaction) {
    return transaction.mutations().stream()
        .flatMap(mutation ->
            mutation instanceof Mutation.Put(Node node) ? Stream.of(node) : Stream.empty())
        .filter(node -> node.availability() == Node.Availability.DRAIN && !node.isDown());
  }

  private static String unfinishedWarning(ClusterState state, Task task, Duration timeout) {
    return "task %s has not finished; it keeps running for up to %s (the cluster's drainTimeout), and is then stopped"
        .formatted(
            task.shortName(state.spec(task.service()).orElseThrow().name()),
            ComposeValues.duration(timeout));
  }

  private static String drainWarning(ClusterState state, Task task, Volume volume) {
    String service = state.spec(task.service()).map(ServiceSpec::name).orElse("");
    return "task %s stops and is not rescheduled, because volume %s is on node %s; %s, or activate the node again"
        .formatted(
            task.shortName(service),
            volume.name(),
            volume.hostname(),
            adviseMove(state, volume.hostname(), List.of(volume), "to move it"));
  }

  /** Returns the command that moves volumes off a node, after what would make it fail. */
  private static String adviseMove(
      ClusterState state, String node, List<Volume> volumes, String purpose) {
    return VolumeMoves.findHostData(state, volumes).map(it -> it.message() + "; then, ").orElse("")
        + "%s, run 'skep node drain --move-volumes %s'".formatted(purpose, node);
  }

  private static void warn(TransactionBuilder tx, Stream<String> messages) {
    messages
        .sorted()
        .forEach(message -> tx.warn(new AdmissionWarning(ChangeRisk.PINNED_TASKS, message, false)));
  }
}
