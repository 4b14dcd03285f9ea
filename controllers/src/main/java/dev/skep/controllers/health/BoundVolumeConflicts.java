package dev.skep.controllers.health;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.Affinity;
import dev.skep.api.model.TaskSpec.Placement;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.Kind;
import dev.skep.controllers.placement.Constraint;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Finds the slots whose volume is bound to a node that {@code x-skep.placement} or a dedication
 * excludes. Their tasks can neither move nor start again.
 *
 * @param changed the nodes that replace those of the state, by ID
 */
public record BoundVolumeConflicts(ClusterState state, Map<Id, Node> changed) {
  /** A volume that confines one slot to a node. */
  private record Binding(String volume, Node node) {
    String describe(ServiceSpec spec) {
      return "service %s could not start a task on node %s, which has its volume %s"
          .formatted(spec.name(), node.meta().name(), volume);
    }

    String remedy() {
      return "first run 'skep volume move %s NODE' while the service's rules allow both nodes"
          .formatted(volume);
    }

    String location(Affinity rule) {
      return rule.per().isEmpty()
          ? node.id().toString()
          : Objects.requireNonNullElse(Constraint.label(node, rule.per()), "");
    }
  }

  /** Returns a message for each conflict among the services of one stack, in a new sorted set. */
  public Set<String> find(Map<Id, ServiceSpec> stack) {
    Map<String, List<Binding>> bound = new HashMap<>();
    Map<String, List<Binding>> immovable = new HashMap<>();
    stack.forEach((id, spec) -> {
      List<Binding> bindings = bindings(id, spec);
      bound.put(spec.name(), bindings);
      if (bindings.size() == slots(spec)) {
        immovable.put(spec.name(), bindings);
      }
    });
    Set<String> found = new TreeSet<>();
    for (ServiceSpec spec : stack.values()) {
      Placement placement = spec.task().placement();
      for (Binding own : bound.getOrDefault(spec.name(), List.of())) {
        findUnmetConstraint(spec, own).ifPresent(found::add);
        for (Affinity rule : placement.affinity()) {
          List<Binding> others = immovable.getOrDefault(rule.service(), List.of());
          if (rule.isRule()
              && !others.isEmpty()
              && others.stream().noneMatch(it -> it.location(rule).equals(own.location(rule)))) {
            found.add(
                "%s, because it must run with %s, whose volumes are elsewhere; %s"
                    .formatted(own.describe(spec), rule.describe(), own.remedy()));
          }
        }
        for (Affinity rule : placement.antiAffinity()) {
          bound.getOrDefault(rule.service(), List.of()).stream()
              .filter(it ->
                  rule.isRule() && !it.equals(own) && it.location(rule).equals(own.location(rule)))
              .findFirst()
              .ifPresent(other ->
                  found.add(
                      "%s, because it must run apart from %s, whose volume %s is on %s; %s"
                          .formatted(
                              own.describe(spec),
                              rule.describe(),
                              other.volume,
                              other.node.meta().name(),
                              own.remedy())));
        }
      }
    }
    return found;
  }

  private static Optional<String> findUnmetConstraint(ServiceSpec spec, Binding own) {
    String dedicated = own.node.dedicated();
    return Constraint.of(
            spec.withTask(spec.task().withPlacement(spec.task().placement().extensions())))
        .stream()
        .filter(it -> !it.matches(own.node))
        .findFirst()
        .map(unmet ->
            unmet.isDedication()
                ? "%s, because the node would %s; first apply the service with dedicated: \"*\", which lets it stay or move with 'skep volume move'"
                    .formatted(
                        own.describe(spec),
                        dedicated.isEmpty() ? "not be dedicated" : "be dedicated to " + dedicated)
                : "%s, because it requires %s; %s"
                    .formatted(own.describe(spec), unmet.text(), own.remedy()));
  }

  /** A job needs its volume again for the next run. */
  private static long slots(ServiceSpec spec) {
    return spec.mode() instanceof Mode.ReplicatedJob job
        ? Math.max(1, job.totalCompletions())
        : spec.replicas().orElse(0);
  }

  private List<Binding> bindings(Id service, ServiceSpec spec) {
    if (!VolumeUse.usesVolumes(spec) || slots(spec) == 0) {
      return List.of();
    }
    // Slot numbers can have gaps, and new slots take the lowest free numbers.
    IntStream existing =
        state.tasksOfService(service).filter(Task::shouldRun).mapToInt(Task::slot).sorted();
    return IntStream.concat(existing, IntStream.rangeClosed(1, state.count(Kind.VOLUME)))
        .distinct()
        .limit(slots(spec))
        .boxed()
        .flatMap(slot ->
            VolumeUse.of(service, spec, spec.mode(), slot).stream()
                .filter(VolumeUse::followsBinding)
                .flatMap(use -> binding(use.name()).stream())
                .limit(1))
        .toList();
  }

  private Optional<Binding> binding(String volume) {
    return state
        .volumeByName(volume)
        .map(Volume::node)
        .flatMap(state::node)
        .map(node -> new Binding(volume, changed.getOrDefault(node.id(), node)));
  }
}
