package dev.skep.controllers.stack;

import dev.skep.api.Id;
import dev.skep.api.model.Resource;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.Service;
import dev.skep.api.model.Stack;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.Kind;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.health.RolloutProgress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Records whether the latest revision of a stack converged, failed or was rolled back. */
public final class StackRevisionController implements Controller<Id, StackRevisionController.View> {
  /** Tasks become stable without a commit, so a rollout is evaluated periodically. */
  private static final Duration PROGRESSING_INTERVAL = Duration.ofSeconds(1);

  /** Other outcomes rarely change, so they are evaluated less often. */
  private static final Duration SETTLED_INTERVAL = Duration.ofSeconds(5);

  /**
   * A stack and its latest revision.
   *
   * @param state the state from which the health of the revision's services is derived
   */
  public record View(ClusterState state, Stack stack, Stack.Revision latest) {}

  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return state.resources(Kind.STACK).map(Resource::id);
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    return switch (change) {
      case Change.Updated(Service _, Service service) ->
          state
              .idByName(Kind.STACK, ClusterHealth.stackName(service))
              .map(Set::of)
              .orElse(Set.of());
      default -> change.resource() instanceof Stack stack ? Set.of(stack.id()) : Set.of();
    };
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, Id key) {
    return state
        .stack(key)
        .filter(stack -> !stack.isRemoving())
        .flatMap(stack -> stack.current().map(latest -> new View(state, stack, latest)));
  }

  @Override
  public Plan plan(View view, Instant now) {
    Stack.RevisionStatus status =
        RolloutProgress.statusOf(new ClusterHealth(view.state(), now), view.latest());
    if (!status.equals(view.latest().status())) {
      return Plan.of(
          List.of(Precondition.unchanged(view.stack())),
          List.of(new Mutation.Put(view.stack().withCurrentStatus(status))));
    }
    boolean progressing = status.outcome() == RolloutOutcome.PROGRESSING;
    return RolloutProgress.isOpen(status, now)
        ? Plan.requeueAt(now.plus(progressing ? PROGRESSING_INTERVAL : SETTLED_INTERVAL))
        : Plan.empty();
  }
}
