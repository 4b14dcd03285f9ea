package dev.skep.admission.decision;

import dev.skep.api.model.ApplySet;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;

/** Checks whether a network, secret or config is owned by a stack or an apply set. */
public final class Ownership {
  private Ownership() {}

  /**
   * Rejects the removal of an object that a stack or an apply set owns, because the next apply
   * would create it again. Objects left over from a stack that has no services can be removed, and
   * so can those that only have a stack's label and appear in none of its revisions.
   */
  public static void checkNotOwned(ClusterState state, Resource resource) {
    String stack = resource.meta().labels().get(Stack.NAMESPACE_LABEL);
    if (stack != null
        && state.stackByName(stack).filter(it -> declares(it, resource)).isPresent()
        && hasServices(state, stack)) {
      throw ownedBy(resource, "stack " + stack, "remove it from the stack's files instead");
    }
    state
        .resources(Kind.SET)
        .map(ApplySet.class::cast)
        .filter(set -> set.member(resource.kind(), resource.id()).isPresent())
        .findFirst()
        .ifPresent(set -> {
          throw ownedBy(
              resource,
              "set " + set.meta().name(),
              "remove it from the set's manifests and apply them with --prune instead");
        });
  }

  private static boolean declares(Stack stack, Resource resource) {
    return stack.revisions().stream()
        .anyMatch(revision ->
            resource.kind() == Kind.NETWORK
                ? revision.networks().stream()
                    .anyMatch(it -> it.name().equals(resource.meta().name()))
                : revision.payloads().anyMatch(it -> it.object().equals(resource.id())));
  }

  private static boolean hasServices(ClusterState state, String stack) {
    return state
        .activeServices()
        .anyMatch(service -> stack.equals(service.meta().labels().get(Stack.NAMESPACE_LABEL)));
  }

  private static RejectedException ownedBy(Resource resource, String owner, String hint) {
    return Rejection.failedPrecondition(
        "%s %s belongs to %s; %s"
            .formatted(resource.kind().displayName(), resource.meta().name(), owner, hint));
  }
}
