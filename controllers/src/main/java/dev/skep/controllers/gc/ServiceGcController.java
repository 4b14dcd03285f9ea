package dev.skep.controllers.gc;

import dev.skep.api.Id;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.Kind;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Deletes a removed service after its last task has been deleted, and deletes unused service
 * revisions.
 */
public final class ServiceGcController implements Controller<Id, ServiceGcController.View> {
  /**
   * A service and its revisions.
   *
   * @param service the service, or empty if it was deleted and only revisions remain
   * @param hasTasks whether the service still has tasks
   * @param revisions the IDs of all stored revisions
   * @param referenced the IDs of the revisions that a task or a stack refers to
   */
  public record View(
      Optional<Service> service, boolean hasTasks, List<Id> revisions, Set<Id> referenced) {

    private boolean isDeletable() {
      return service.isPresent() && service.get().isRemoving() && !hasTasks;
    }
  }

  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return state
        .resources(Kind.SERVICE_REVISION)
        .map(resource -> ((ServiceRevision) resource).service())
        .distinct();
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    return switch (change) {
      case Change.Deleted(Task task) -> Set.of(task.service());
      case Change.Updated(Task before, Task after)
          when !before.revision().equals(after.revision()) ->
          Set.of(after.service());
      case Change.Updated(Service ignored, Service service) -> Set.of(service.id());
      case Change.Deleted(Stack stack) -> servicesOf(stack, state);
      case Change.Updated(Stack before, Stack ignored) -> servicesOf(before, state);
      default -> Set.of();
    };
  }

  /** Returns the services in the stack's revision history, including deleted ones. */
  private static Set<Id> servicesOf(Stack stack, ClusterState state) {
    return referencedRevisions(stack)
        .flatMap(id -> state.serviceRevision(id).stream())
        .map(ServiceRevision::service)
        .collect(Collectors.toSet());
  }

  private static Stream<Id> referencedRevisions(Stack stack) {
    return stack.revisions().stream().flatMap(revision -> revision.services().values().stream());
  }

  /**
   * Returns the service's revisions that are referenced by its stack's history, without scanning
   * the other services.
   */
  private static Stream<Id> referencedRevisions(Stack stack, List<ServiceRevision> revisions) {
    Set<String> names = revisions.stream().map(r -> r.spec().name()).collect(Collectors.toSet());
    return stack.revisions().stream()
        .flatMap(stackRevision ->
            names.stream().flatMap(name -> Stream.ofNullable(stackRevision.services().get(name))));
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, Id key) {
    Optional<Service> service = state.service(key);
    List<ServiceRevision> revisions = state.revisionsOf(key).toList();
    if (service.isEmpty() && revisions.isEmpty()) {
      return Optional.empty();
    }
    Set<Id> referenced = new HashSet<>();
    state.tasksOfService(key).map(Task::revision).forEach(referenced::add);
    boolean hasTasks = !referenced.isEmpty();
    stackOf(state, revisions).stream()
        .flatMap(stack -> referencedRevisions(stack, revisions))
        .forEach(referenced::add);
    return Optional.of(
        new View(
            service, hasTasks, revisions.stream().map(ServiceRevision::id).toList(), referenced));
  }

  /**
   * Finds the owning stack from the stack label on the given service revisions. A stack references
   * only revisions of its own services, all of which have this label.
   */
  private static Optional<Stack> stackOf(ClusterState state, List<ServiceRevision> revisions) {
    return revisions.stream()
        .flatMap(r -> Stream.ofNullable(r.spec().labels().get(Stack.NAMESPACE_LABEL)))
        .findFirst()
        .flatMap(name -> state.idByName(Kind.STACK, name))
        .flatMap(state::stack);
  }

  @Override
  public Plan plan(View view, Instant now) {
    List<Mutation> mutations = new ArrayList<>();
    Set<Id> inUse = new HashSet<>(view.referenced());
    if (view.isDeletable()) {
      Service service = view.service().orElseThrow();
      mutations.add(new Mutation.Delete(Kind.SERVICE, service.id()));
      mutations.add(
          event(service, EventReason.SERVICE_DELETED, "deleted after its last task was removed"));
    } else {
      view.service().map(Service::revision).ifPresent(inUse::add);
      view.service().map(Service::previousRevision).ifPresent(inUse::add);
    }
    view.revisions().stream()
        .filter(revision -> !inUse.contains(revision))
        .forEach(id -> mutations.add(new Mutation.Delete(Kind.SERVICE_REVISION, id)));
    return Plan.of(mutations);
  }
}
