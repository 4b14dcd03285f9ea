package dev.skep.controllers.gc;

import dev.skep.api.Id;
import dev.skep.api.model.ApplySet;
import dev.skep.api.model.ApplySet.Member;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Resource;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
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
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Deletes the members of an apply set that are marked for deletion, as soon as they are unused (see
 * {@link ResourceReferences#blockingGc}). The set is deleted with its last member.
 */
public final class ApplySetGcController implements Controller<Id, ApplySetGcController.View> {
  /**
   * An apply set that has members marked for deletion.
   *
   * @param set the apply set
   * @param unused the marked members that still exist and are no longer in use
   * @param stale the marked members that no longer exist or now belong to another set
   */
  public record View(ApplySet set, List<Resource> unused, List<Member> stale) {}

  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return pendingDeletion(state);
  }

  private static Stream<Id> pendingDeletion(ClusterState state) {
    return state
        .resources(Kind.SET)
        .map(ApplySet.class::cast)
        .filter(set -> set.members().stream().anyMatch(Member::pendingDeletion))
        .map(ApplySet::id);
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    return switch (change) {
      case Change.Created(ApplySet set) -> Set.of(set.id());
      case Change.Updated(ApplySet ignored, ApplySet set) -> Set.of(set.id());
      case Change.Updated(ScheduledBackup before, ScheduledBackup after)
          when !before.spec().equals(after.spec()) ->
          setsWithPendingDeletions(state);
      case Change.Deleted(Service _),
          Change.Deleted(ScheduledBackup _),
          Change.Deleted(Ingress _),
          Change.Deleted(FloatingAddress _),
          Change.Updated(FloatingAddress _, FloatingAddress _),
          Change.Updated(Ingress _, Ingress _),
          Change.Updated(Service _, Service _),
          Change.Deleted(ServiceRevision _) ->
          setsWithPendingDeletions(state);
      case Change.Updated(Task before, Task after)
          when after.state().isTerminal() && !before.state().isTerminal() ->
          affectedBy(after, state);
      case Change.Deleted(Task task) when !task.state().isTerminal() -> affectedBy(task, state);
      default -> Set.of();
    };
  }

  /**
   * Returns the apply sets that may be affected when a task terminates. Tasks terminate often, so
   * only tasks that use a network, secret or config are considered.
   */
  private static Set<Id> affectedBy(Task task, ClusterState state) {
    return state
        .serviceRevision(task.revision())
        .filter(revision ->
            !revision.spec().task().networks().isEmpty()
                || PayloadReference.of(revision).findAny().isPresent())
        .map(revision -> setsWithPendingDeletions(state))
        .orElse(Set.of());
  }

  private static Set<Id> setsWithPendingDeletions(ClusterState state) {
    return pendingDeletion(state).collect(Collectors.toSet());
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, Id key) {
    return state
        .applySet(key)
        .map(set -> view(state, set))
        .filter(view -> !view.unused().isEmpty() || !view.stale().isEmpty());
  }

  private static View view(ClusterState state, ApplySet set) {
    List<Resource> pendingDeletion = new ArrayList<>();
    List<Member> stale = new ArrayList<>();
    for (Member member : set.members()) {
      if (member.pendingDeletion()) {
        Optional<Resource> resource = state.resource(member.kind(), member.object());
        if (resource.isEmpty() || belongsToAnother(state, set, member)) {
          stale.add(member);
        } else {
          pendingDeletion.add(resource.get());
        }
      }
    }
    return new View(set, ResourceReferences.in(state).unreferenced(pendingDeletion), stale);
  }

  private static boolean belongsToAnother(ClusterState state, ApplySet set, Member member) {
    return state
        .resources(Kind.SET)
        .filter(other -> !other.id().equals(set.id()))
        .flatMap(other -> ((ApplySet) other).member(member.kind(), member.object()).stream())
        .anyMatch(other -> !other.pendingDeletion());
  }

  @Override
  public Plan plan(View view, Instant now) {
    ApplySet set = view.set();
    List<Mutation> mutations = new ArrayList<>();
    // A concurrent apply of this or another set might claim the objects again.
    List<Precondition> preconditions = new ArrayList<>(List.of(Precondition.unchanged(set)));
    List<Member> remaining = new ArrayList<>(set.members());
    remaining.removeAll(view.stale());
    for (Resource resource : view.unused()) {
      preconditions.add(Precondition.unchanged(resource));
      mutations.add(new Mutation.Delete(resource.kind(), resource.id()));
      remaining.removeIf(
          member -> member.kind() == resource.kind() && member.object().equals(resource.id()));
    }
    if (remaining.isEmpty()) {
      mutations.add(new Mutation.Delete(Kind.SET, set.id()));
      mutations.add(
          event(set, EventReason.SET_DELETED, "deleted after its last member was removed"));
    } else {
      mutations.add(new Mutation.Put(set.withMembers(remaining)));
    }
    return Plan.of(preconditions, mutations);
  }
}
