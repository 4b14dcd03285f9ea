package dev.skep.controllers.gc;

import dev.skep.api.Id;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.Stack;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.ResourceReferences;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.Kind;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Deletes a removed stack after its last service has been deleted, together with the networks,
 * secrets and configs that have its label. Objects that other services or backups use are kept.
 */
public final class StackGcController implements Controller<Id, StackGcController.View> {
  private static final List<Kind> OWNED_KINDS = List.of(Kind.NETWORK, Kind.SECRET, Kind.CONFIG);

  /**
   * A stack that is being removed and has no services left.
   *
   * @param stack the stack
   * @param unused the stack's objects that are no longer in use
   */
  public record View(Stack stack, List<Resource> unused) {}

  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return state
        .resources(Kind.STACK)
        .map(Stack.class::cast)
        .filter(Stack::isRemoving)
        .map(Stack::id);
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    return switch (change) {
      case Change.Updated(Stack ignored, Stack stack) -> Set.of(stack.id());
      case Change.Deleted(Service service) ->
          Optional.ofNullable(service.meta().labels().get(Stack.NAMESPACE_LABEL))
              .flatMap(name -> state.idByName(Kind.STACK, name))
              .map(Set::of)
              .orElse(Set.of());
      default -> Set.of();
    };
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, Id key) {
    return state
        .stack(key)
        .filter(Stack::isRemoving)
        .filter(stack -> state.services().noneMatch(stack::owns))
        .map(stack -> new View(stack, unused(state, stack)));
  }

  private static List<Resource> unused(ClusterState state, Stack stack) {
    ResourceReferences usage = ResourceReferences.in(state);
    return OWNED_KINDS.stream()
        .flatMap(state::resources)
        .filter(stack::owns)
        .filter(resource -> usage.checkDeletion(resource).isEmpty())
        .toList();
  }

  @Override
  public Plan plan(View view, Instant now) {
    Stack stack = view.stack();
    List<Mutation> mutations = new ArrayList<>();
    for (Resource resource : view.unused()) {
      mutations.add(new Mutation.Delete(resource.kind(), resource.id()));
    }
    mutations.add(new Mutation.Delete(Kind.STACK, stack.id()));
    mutations.add(
        event(
            stack,
            EventReason.STACK_DELETED,
            ("deleted after its last service was removed; networks, secrets and configs"
                    + " deleted: %s")
                .formatted(view.unused().size())));
    // Keep the stack if it was applied again in the meantime.
    return Plan.of(List.of(Precondition.unchanged(stack)), mutations);
  }
}
