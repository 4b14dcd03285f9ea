package dev.skep.controllers.gc;

import dev.skep.api.Id;
import dev.skep.api.model.Payload;
import dev.skep.api.model.Resource;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.Stack;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Deletes unused versions of secrets and configs. The current version is kept, as is any version
 * that a stored service or stack revision refers to. Service revisions are kept as long as a task,
 * a rollback or a stack refers to them.
 */
public final class PayloadVersionGcController
    implements Controller<Id, PayloadVersionGcController.View> {
  /**
   * A secret or config that has unused versions.
   *
   * @param payload the secret or config
   * @param retained the versions to keep, with the current one last
   */
  public record View(Payload payload, List<PayloadVersion> retained) {}

  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return Stream.of(Kind.SECRET, Kind.CONFIG)
        .flatMap(state::resources)
        .filter(payload -> ((Payload) payload).versions().size() > 1)
        .map(Resource::id);
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    return switch (change) {
      case Change.Updated(Payload _, Payload payload) -> Set.of(payload.id());
      case Change.Deleted(ServiceRevision revision) -> objectIds(PayloadReference.of(revision));
      case Change.Updated(Stack before, Stack ignored) -> objectIds(PayloadReference.of(before));
      case Change.Deleted(Stack stack) -> objectIds(PayloadReference.of(stack));
      default -> Set.of();
    };
  }

  private static Set<Id> objectIds(Stream<PayloadReference> uses) {
    return uses.map(PayloadReference::object).collect(Collectors.toSet());
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, Id key) {
    return state
        .payload(Kind.SECRET, key)
        .or(() -> state.payload(Kind.CONFIG, key))
        .filter(payload -> payload.versions().size() > 1)
        .map(payload -> new View(payload, retained(state, payload)))
        .filter(view -> view.retained().size() < view.payload().versions().size());
  }

  private static List<PayloadVersion> retained(ClusterState state, Payload payload) {
    Stream<PayloadReference> services =
        state
            .resources(Kind.SERVICE_REVISION)
            .flatMap(revision -> PayloadReference.of((ServiceRevision) revision));
    Stream<PayloadReference> stacks =
        state.resources(Kind.STACK).flatMap(stack -> PayloadReference.of((Stack) stack));
    Set<String> referencedDigests =
        Stream.concat(services, stacks)
            .filter(use -> use.object().equals(payload.id()))
            .map(PayloadReference::digest)
            .collect(Collectors.toSet());
    PayloadVersion current = payload.versions().getLast();
    return payload.versions().stream()
        .filter(version -> version.equals(current) || referencedDigests.contains(version.digest()))
        .toList();
  }

  @Override
  public Plan plan(View view, Instant now) {
    return Plan.of(
        List.of(Precondition.unchanged(view.payload())),
        List.of(new Mutation.Put(view.payload().replaceVersions(view.retained()))));
  }
}
