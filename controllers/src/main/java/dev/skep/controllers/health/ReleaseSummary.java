package dev.skep.controllers.health;

import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.TaskData;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.disruption.EffectivePolicy;
import dev.skep.controllers.placement.Constraint;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Describes how an update replaces the tasks of a service. */
public final class ReleaseSummary {
  private ReleaseSummary() {}

  /** Returns whether an update starts the replacement of a task before it stops the task. */
  public static boolean startsFirst(ClusterState state, Service service) {
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    return EffectivePolicy.of(state, service.id(), spec, service.update()).order()
        == Order.START_FIRST;
  }

  /** Returns the settings as phrases, or none for a service with Swarm's defaults. */
  public static List<String> of(ClusterState state, Service service) {
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    if (spec.releaseDefaults() == null) {
      return List.of();
    }
    List<String> parts = new ArrayList<>();
    parts.add(startsFirst(state, service) ? "start-first" : "stop-first");
    if (spec.rollout() != null) {
      BigDecimal percent = BigDecimal.valueOf(spec.rollout().maxErrorRate()).movePointRight(2);
      parts.add("error rate of at most " + percent.stripTrailingZeros().toPlainString() + "%");
    }
    parts.add("on failure: " + spec.update().onFailure().name().toLowerCase(Locale.ROOT));
    if (spec.defaulted().failureAction() && TaskData.of(state, service.id(), spec).isKept()) {
      parts.add("no automatic rollback after a new image has run on the data");
    }
    return parts;
  }

  /** Returns whether a spec changes only constraints, which the nodes of all tasks satisfy. */
  public static boolean keepsTasks(ClusterState state, Service service, ServiceSpec spec) {
    List<Constraint> constraints = Constraint.of(spec);
    return !spec.isJob()
        && state.spec(service.id()).filter(spec::hasSameTaskConfigExceptConstraints).isPresent()
        && spec.task().placement().affinity().isEmpty()
        && spec.task().placement().antiAffinity().isEmpty()
        && state.tasksOfService(service.id()).anyMatch(Task::shouldRun)
        && state
            .tasksOfService(service.id())
            .filter(Task::shouldRun)
            .allMatch(task ->
                task.state() == TaskState.RUNNING
                    && Optional.ofNullable(task.node())
                        .flatMap(state::node)
                        .filter(node -> constraints.stream().allMatch(it -> it.matches(node)))
                        .isPresent());
  }
}
