package dev.skep.server.ops.view;

import dev.skep.api.Id;
import dev.skep.api.model.HostPathUse;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.HostPathPins;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.state.index.NodeReservations;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.Strings;
import dev.skep.api.wire.rest.PlacementView;
import dev.skep.api.wire.rest.ReasonView;
import dev.skep.controllers.placement.Constraint;
import dev.skep.controllers.placement.PlacementModel;
import dev.skep.controllers.placement.PlacementModel.Verdict;
import dev.skep.controllers.placement.RuleViolations;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Explains the scheduler's rejection or rank of each node. The views contain only names, labels and
 * counts, which every role can read.
 */
public final class PlacementViews {
  private PlacementViews() {}

  /** Returns the view for a slot that waits or violates a rule, or else for the first slot. */
  public static PlacementView of(ClusterState state, Service service) {
    RuleViolations violations = new RuleViolations(new PlacementModel(state));
    List<Task> tasks = state.tasksOfService(service.id()).filter(Task::shouldRun).toList();
    SlotKey slot =
        tasks.stream()
            .filter(task -> task.node() == null)
            .findFirst()
            .or(() -> tasks.stream().filter(task -> !violations.suitsCurrentSpec(task)).findFirst())
            .or(() -> tasks.stream().findFirst())
            .map(Task::slotKey)
            .orElse(SlotKey.numbered(1));
    return of(state, service.id(), slot);
  }

  /** Returns the view for the slot of a task. */
  public static PlacementView of(ClusterState state, Task task) {
    return of(state, task.service(), task.slotKey());
  }

  private static PlacementView of(ClusterState state, Id service, SlotKey slot) {
    ServiceSpec spec = state.spec(service).orElseThrow();
    PlacementModel model = new PlacementModel(state);
    boolean global =
        spec.mode() instanceof ServiceSpec.Mode.Global
            || spec.mode() instanceof ServiceSpec.Mode.GlobalJob;
    List<Verdict> verdicts =
        global
            ? state.nodesById().stream()
                .map(node ->
                    new Verdict(
                        node,
                        model.whyUnsuitable(service, SlotKey.forNode(node.id()), node),
                        0,
                        0,
                        0,
                        false))
                .sorted(Comparator.comparing(it -> it.rejection().isPresent()))
                .toList()
            : model.rank(service, slot);
    List<Task> tasks = state.tasksInSlot(service, slot).filter(Task::shouldRun).toList();
    Optional<Volume> volume =
        tasks.stream().flatMap(task -> VolumeUse.bindings(state, task).stream()).findFirst();
    Optional<HostPathUse> hostPath = HostPathPins.of(state, service, spec).stream().findFirst();
    Optional<Id> home =
        volume
            .map(Volume::node)
            .or(() -> hostPath.map(HostPathUse::node))
            .or(() -> tasks.stream().flatMap(task -> Stream.ofNullable(task.node())).findFirst());
    long suitable = verdicts.stream().filter(it -> it.rejection().isEmpty()).count();
    List<PlacementView.Candidate> nodes = new ArrayList<>();
    for (int i = 0; i < verdicts.size(); i++) {
      Verdict verdict = verdicts.get(i);
      boolean atHome = home.equals(Optional.of(verdict.node().id()));
      boolean rejected = verdict.rejection().isPresent();
      if (atHome || (rejected ? i - suitable : i) < PlacementView.MAX_NODES) {
        nodes.add(
            new PlacementView.Candidate(
                verdict.node().meta().name(),
                atHome && !global,
                rejected ? 0 : global ? 1 : i + 1,
                verdict.score(),
                verdict.tasks(),
                rejected || global ? List.of() : notes(state, spec, verdict, verdicts),
                verdict.rejection().map(ReasonView::of).orElse(null)));
      }
    }
    return new PlacementView(
        global ? spec.name() : spec.name() + "." + slot,
        volume.map(Volume::name).orElse(""),
        hostPath.map(HostPathUse::path).orElse(""),
        nodes,
        verdicts.size() - nodes.size());
  }

  /** Returns the notes in the order of the ranking criteria. */
  private static List<String> notes(
      ClusterState state, ServiceSpec spec, Verdict verdict, List<Verdict> all) {
    Node node = verdict.node();
    List<String> notes = new ArrayList<>();
    if (node.hasDiskPressure()) {
      notes.add("disk pressure");
    }
    if (verdict.hasFollowers()) {
      notes.add("needed for the 'with' rule of another service");
    }
    List<Verdict> branch = all;
    for (String label : spec.task().placement().spread()) {
      String value = Objects.requireNonNullElse(Constraint.label(node, label), "");
      branch =
          branch.stream().filter(it -> value.equals(Constraint.label(it.node(), label))).toList();
      notes.add(
          Strings.pluralize(branch.stream().mapToInt(Verdict::tasks).sum(), "other replica")
              + (value.isEmpty() ? " without " + label : " in " + label + " == " + value));
    }
    if (verdict.failures() > 0) {
      notes.add("recent failures");
    }
    spec.task().placement().prefer().stream()
        .filter(it -> Constraint.parseExpression(it.expression()).matches(node))
        .forEach(it -> notes.add("+" + it.weight() + " for " + it.expression()));
    NodeReservations load = state.reservations(node.id());
    long reserved =
        Math.max(
            percent(load.nanoCpus(), node.description().nanoCpus()),
            percent(load.memoryBytes(), node.description().memoryBytes()));
    if (reserved > 0) {
      notes.add(reserved + "% reserved");
    }
    notes.add(Strings.pluralize(load.activeTasks(), "task") + " in total");
    return notes;
  }

  private static long percent(long part, long total) {
    return total <= 0 ? 0 : Math.round(100.0 * part / total);
  }
}
