package dev.skep.admission.service;

import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The specs of one service in the revisions of its stack, compared with a requested spec.
 *
 * @param entries one entry for each revision, oldest first
 */
record WorkHistory(ServiceSpec spec, List<Entry> entries) {
  /**
   * The service in one revision.
   *
   * @param spec its spec, or empty if the revision does not have the service
   * @param converged whether the revision has converged, and the service did not fail in it
   */
  record Entry(Optional<ServiceSpec> spec, boolean converged) {
    boolean runs(ServiceSpec work) {
      return spec.filter(it -> hasTasks(it) && isSameWork(it, work)).isPresent();
    }
  }

  static WorkHistory of(ClusterState state, ServiceSpec spec) {
    return new WorkHistory(
        spec,
        state.stackByName(Stack.nameIn(spec.labels())).stream()
            .flatMap(stack -> stack.revisions().stream())
            .map(applied ->
                new Entry(
                    Optional.ofNullable(applied.services().get(spec.name()))
                        .flatMap(state::serviceRevision)
                        .map(ServiceRevision::spec),
                    applied.hasConverged() && !applied.alreadyDegraded().contains(spec.name())))
            .toList());
  }

  /** Returns whether a revision has converged with the spec's work. */
  boolean hasCompleted() {
    return entries.stream().anyMatch(it -> it.converged() && it.runs(spec));
  }

  /** Returns whether the spec's work was first requested before another one. */
  boolean precedes(ServiceSpec other) {
    return entries.stream().takeWhile(it -> !it.runs(other)).anyMatch(it -> it.runs(spec));
  }

  /** Returns whether another image, command or config has replaced the spec's work. */
  boolean hasLaterRelease() {
    ContainerSpec own = spec.task().container();
    return lastBefore(
            it -> {
              ContainerSpec other = it.task().container();
              return !(own.image().equals(other.image())
                  && own.command().equals(other.command())
                  && own.args().equals(other.args())
                  && own.configs().equals(other.configs()));
            })
        .isPresent();
  }

  /** Returns the last spec that ran this work, if a removal or a matching spec has followed it. */
  Optional<ServiceSpec> lastBefore(Predicate<ServiceSpec> successor) {
    boolean replaced = false;
    for (Entry entry : entries.reversed()) {
      if (entry.runs(spec)) {
        return replaced ? entry.spec() : Optional.empty();
      }
      replaced |= entry.spec().map(it -> hasTasks(it) && successor.test(it)).orElse(true);
    }
    return Optional.empty();
  }

  /** Returns false if a spec is scaled to zero. */
  static boolean hasTasks(ServiceSpec spec) {
    return switch (spec.mode()) {
      case Mode.Replicated replicated -> replicated.replicas() > 0;
      case Mode.ReplicatedJob job -> job.totalCompletions() > 0;
      case Mode.Global _, Mode.GlobalJob _ -> true;
    };
  }

  private static boolean isSameWork(ServiceSpec first, ServiceSpec second) {
    return first.withForceUpdateOf(second).hasSameTaskConfig(second);
  }
}
