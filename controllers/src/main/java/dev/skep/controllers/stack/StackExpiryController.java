package dev.skep.controllers.stack;

import dev.skep.api.Id;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Service;
import dev.skep.api.model.Stack;
import dev.skep.api.model.StackDependency;
import dev.skep.api.model.StackExpiry;
import dev.skep.api.model.VolumeCleanup;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.Kind;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Removes a stack whose time to live has ended, and starts the deletion of its volumes.
 *
 * <p>A deadline that passed long before the leader began to observe the cluster is renewed instead.
 * Either the clock has jumped, or the cluster was unavailable and no one could renew the stack.
 */
public final class StackExpiryController implements Controller<Id, StackExpiryController.View> {
  /** How long before a leader's start a deadline can have passed. It allows for an election. */
  public static final Duration MAX_UNOBSERVED = Duration.ofMinutes(1);

  /**
   * A stack that expires.
   *
   * @param services the stack's services that are not being removed
   * @param needed whether another stack depends on this one
   * @param observedSince the start of the leader's continuous observation
   */
  public record View(
      Stack stack,
      StackExpiry expiry,
      List<Service> services,
      boolean needed,
      Instant observedSince) {}

  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return state
        .resources(Kind.STACK)
        .map(Stack.class::cast)
        .filter(stack -> stack.expiry() != null)
        .map(Stack::id);
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    return change.resource() instanceof Stack stack && stack.expiry() != null
        ? Set.of(stack.id())
        : Set.of();
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, Id key) {
    return state
        .stack(key)
        .filter(stack -> !stack.isRemoving())
        .flatMap(stack ->
            Optional.ofNullable(stack.expiry())
                .map(expiry ->
                    new View(
                        stack,
                        expiry,
                        servicesOf(state, stack),
                        isNeeded(state, stack),
                        observations.since())));
  }

  private static boolean isNeeded(ClusterState state, Stack stack) {
    return state
        .activeSpecs()
        .flatMap(StackDependency::of)
        .anyMatch(it -> it.stack().equals(stack.meta().name()));
  }

  private static List<Service> servicesOf(ClusterState state, Stack stack) {
    return state
        .activeServices()
        .filter(stack::owns)
        .sorted(Comparator.comparing(Service::id))
        .toList();
  }

  @Override
  public Plan plan(View view, Instant now) {
    Stack stack = view.stack();
    StackExpiry expiry = view.expiry();
    if (now.isBefore(expiry.expiresAt())) {
      return Plan.requeueAt(expiry.expiresAt());
    }
    // A concurrent renewal changes the stack, and takes precedence.
    List<Precondition> preconditions = new ArrayList<>(List.of(Precondition.unchanged(stack)));
    if (view.needed() || expiry.expiresAt().plus(MAX_UNOBSERVED).isBefore(view.observedSince())) {
      String cause =
          view.needed()
              ? "another stack depends on it"
              : "its time ended while the cluster was unavailable or its clock jumped";
      String message = "expires in %s, because %s".formatted(expiry.ttlText(), cause);
      return Plan.of(
          preconditions,
          List.of(
              new Mutation.Put(stack.withExpiry(expiry.renewed())),
              event(stack, EventReason.EXPIRY_POSTPONED, message)));
    }
    List<Mutation> mutations = new ArrayList<>();
    for (Service service : view.services()) {
      preconditions.add(Precondition.unchanged(service));
      mutations.add(new Mutation.Put(service.markRemoving()));
    }
    mutations.add(new Mutation.Put(stack.markRemoving()));
    mutations.add(new Mutation.Put(VolumeCleanup.of(stack.meta().name(), expiry)));
    mutations.add(
        event(
            stack,
            EventReason.STACK_EXPIRED,
            "removed with the volumes that it created, because it was not applied for "
                + expiry.ttlText()));
    return Plan.of(preconditions, mutations);
  }
}
