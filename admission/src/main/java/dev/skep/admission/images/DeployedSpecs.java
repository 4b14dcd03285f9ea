package dev.skep.admission.images;

import dev.skep.api.model.RemovedStack;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Finds the specs that last had a stack's data. Volumes outlive their services and their stack. */
final class DeployedSpecs {
  private DeployedSpecs() {}

  /**
   * Returns the last known spec of each service of a stack, by name. The spec of a removed service
   * comes from the retained copy of the stack or from its history, whichever is newer.
   *
   * @param requested the services to look up in the history
   */
  static Map<String, ServiceSpec> of(ClusterState state, String stack, Set<String> requested) {
    List<Stack.Revision> history = state.stackByName(stack).map(Stack::revisions).orElse(List.of());
    Map<String, ServiceSpec> specs = new TreeMap<>();
    for (Stack.Revision applied : history) {
      for (String name : requested) {
        Optional.ofNullable(applied.services().get(name))
            .flatMap(state::serviceRevision)
            .ifPresent(revision -> specs.put(name, revision.spec()));
      }
    }
    state
        .idByName(Kind.REMOVED_STACK, stack)
        .flatMap(id -> state.resource(Kind.REMOVED_STACK, id))
        .map(RemovedStack.class::cast)
        .filter(copy ->
            history.isEmpty() || !copy.meta().createdAt().isBefore(history.getLast().appliedAt()))
        .ifPresent(copy -> {
          if (copy.ttl() == null) {
            copy.services().forEach(spec -> specs.put(spec.name(), spec));
          } else {
            // The volumes of an expiring stack are deleted with it.
            specs.clear();
          }
        });
    state
        .activeSpecs()
        .filter(spec -> Stack.nameIn(spec.labels()).equals(stack))
        .forEach(spec -> specs.put(spec.name(), spec));
    return specs;
  }
}
