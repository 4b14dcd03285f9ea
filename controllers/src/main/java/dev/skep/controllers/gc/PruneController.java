package dev.skep.controllers.gc;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Resource;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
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
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Deletes the networks, secrets and configs that were pruned from an existing stack, as soon as
 * they are unused (see {@link ResourceReferences#blockingGc}). A secret or config is also kept as
 * long as a stack revision refers to it.
 */
public final class PruneController implements Controller<Id, PruneController.View> {
  /**
   * A stack that has pruned objects.
   *
   * @param stack the stack
   * @param unused the pruned objects that are no longer in use
   */
  public record View(Stack stack, List<Resource> unused) {}

  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return state
        .resources(Kind.STACK)
        .map(Stack.class::cast)
        .filter(stack -> !stack.pruned().isEmpty())
        .map(Stack::id);
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    return switch (change) {
      case Change.Updated(Stack ignored, Stack stack) -> Set.of(stack.id());
      case Change.Updated(Service before, Service _) ->
          Stream.of(before.revision(), before.previousRevision())
              .flatMap(id -> Stream.ofNullable(id).flatMap(r -> state.serviceRevision(r).stream()))
              .flatMap(revision -> affectedStacks(revision, state))
              .collect(Collectors.toSet());
      case Change.Deleted(ScheduledBackup backup) -> affectedStacks(backup, state);
      case Change.Updated(ScheduledBackup before, ScheduledBackup after)
          when !before.spec().equals(after.spec()) ->
          affectedStacks(before, state);
      case Change.Deleted(Ingress ingress) -> stacksOf(ingress.spec().acme().secrets(), state);
      case Change.Updated(Ingress before, Ingress _) ->
          stacksOf(before.spec().acme().secrets(), state);
      case Change.Updated(Cluster before, Cluster _) ->
          stacksOf(before.spec().effectiveDashboard().secrets(), state);
      case Change.Deleted(Service service) -> stackOf(service, state).collect(Collectors.toSet());
      case Change.Deleted(ServiceRevision revision) ->
          affectedStacks(revision, state).collect(Collectors.toSet());
      case Change.Updated(Task before, Task after)
          when after.state().isTerminal() && !before.state().isTerminal() ->
          affectedStacks(after, state);
      case Change.Deleted(Task task) when !task.state().isTerminal() -> affectedStacks(task, state);
      default -> Set.of();
    };
  }

  private static Set<Id> affectedStacks(ScheduledBackup backup, ClusterState state) {
    return stacksOf(backup.spec().repository().secrets().values(), state);
  }

  private static Set<Id> stacksOf(Collection<String> secrets, ClusterState state) {
    return secrets.stream()
        .flatMap(name -> state.idByName(Kind.SECRET, name).stream())
        .flatMap(id -> state.resource(Kind.SECRET, id).stream())
        .flatMap(secret -> stackOf(secret, state))
        .collect(Collectors.toSet());
  }

  private static Set<Id> affectedStacks(Task task, ClusterState state) {
    return state
        .serviceRevision(task.revision())
        .map(revision -> affectedStacks(revision, state).collect(Collectors.toSet()))
        .orElse(Set.of());
  }

  /** Returns the stacks that own the objects referenced by a service revision. */
  private static Stream<Id> affectedStacks(ServiceRevision revision, ClusterState state) {
    Stream<Resource> networks =
        revision.spec().task().networks().stream()
            .flatMap(attachment -> state.idByName(Kind.NETWORK, attachment.network()).stream())
            .flatMap(id -> state.network(id).stream());
    Stream<Resource> payloads =
        PayloadReference.of(revision)
            .map(PayloadReference::object)
            .flatMap(id ->
                Stream.of(Kind.SECRET, Kind.CONFIG)
                    .flatMap(kind -> state.resource(kind, id).stream()));
    return Stream.concat(networks, payloads).flatMap(resource -> stackOf(resource, state));
  }

  private static Stream<Id> stackOf(Resource resource, ClusterState state) {
    return Stream.ofNullable(resource.meta().labels().get(Stack.NAMESPACE_LABEL))
        .flatMap(name -> state.idByName(Kind.STACK, name).stream());
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, Id key) {
    return state
        .stack(key)
        .filter(stack -> !stack.isRemoving())
        .map(stack -> new View(stack, unused(state, stack)))
        .filter(view -> !view.unused().isEmpty());
  }

  private static List<Resource> unused(ClusterState state, Stack stack) {
    List<Resource> pruned =
        stack.pruned().stream()
            .flatMap(part -> state.resource(part.kind(), part.id()).stream())
            .filter(stack::owns)
            .toList();
    if (pruned.isEmpty()) {
      return List.of();
    }
    return ResourceReferences.in(state)
        .unreferenced(
            pruned.stream().filter(resource -> !isReferencedByStack(resource, stack)).toList());
  }

  /**
   * Returns whether the stack uses the object again or, for a secret or config, can be rolled back
   * to a revision that uses it.
   */
  private static boolean isReferencedByStack(Resource resource, Stack stack) {
    return resource.kind() == Kind.NETWORK
        ? stack.current().stream()
            .flatMap(revision -> revision.networks().stream())
            .anyMatch(part -> part.name().equals(resource.meta().name()))
        : PayloadReference.of(stack).anyMatch(use -> use.object().equals(resource.id()));
  }

  @Override
  public Plan plan(View view, Instant now) {
    Stack stack = view.stack();
    List<Mutation> mutations = new ArrayList<>();
    for (Resource resource : view.unused()) {
      mutations.add(new Mutation.Delete(resource.kind(), resource.id()));
    }
    String names =
        view.unused().stream()
            .map(resource -> resource.kind().displayName() + " " + resource.meta().name())
            .collect(Collectors.joining(", "));
    mutations.add(event(stack, EventReason.STACK_PRUNED, "deleted unused objects: " + names));
    // A concurrent apply might add the objects back to the stack.
    return Plan.of(List.of(Precondition.unchanged(stack)), mutations);
  }
}
