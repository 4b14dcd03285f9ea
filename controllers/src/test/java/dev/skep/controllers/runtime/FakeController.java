package dev.skep.controllers.runtime;

import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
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
 * A test controller that has a fixed list of string keys and records when each key is reconciled.
 */
final class FakeController implements Controller<String, FakeController.View> {
  private final List<String> keys;
  private final Planner planner;
  private final List<Reconciliation> reconciliations = new ArrayList<>();

  /** The input to the planner: the key, the whole cluster state and the node observations. */
  record View(String key, ClusterState state, Observations observations) {}

  /** A record of one call to the planner. */
  record Reconciliation(String key, Instant at) {}

  /** Test-specific planning logic for the fake controller. */
  @FunctionalInterface
  interface Planner {
    Plan plan(View view, Instant now);
  }

  FakeController(Planner planner, String... keys) {
    this.planner = planner;
    this.keys = List.of(keys);
  }

  /** Creates a controller that emits one event for each key. */
  static FakeController emittingOneEventPerKey(String... keys) {
    return new FakeController((view, now) -> emitOnce(view), keys);
  }

  /** Plans an event named after the key, unless that event has already been emitted. */
  static Plan emitOnce(View view) {
    return eventNames(view.state()).contains(view.key())
        ? Plan.empty()
        : Plan.of(List.of(event(view.key())));
  }

  static Mutation event(String name) {
    return new Mutation.EmitEvent(
        Event.of(
                "keys",
                Kind.CLUSTER,
                Samples.id("cluster"),
                name,
                EventReason.SCALED_UP,
                "happened")
            .withReason("Once"));
  }

  /** Returns the names of all events, oldest first. */
  static List<String> eventNames(ClusterState state) {
    return state.events().map(Event::name).toList();
  }

  List<Reconciliation> reconciliations() {
    return reconciliations;
  }

  /** Returns the times at which the key was reconciled. */
  List<Instant> reconciliationTimes(String key) {
    return reconciliations.stream()
        .filter(reconciliation -> reconciliation.key().equals(key))
        .map(Reconciliation::at)
        .toList();
  }

  @Override
  public String name() {
    return "keys";
  }

  @Override
  public Stream<String> allKeys(ClusterState state, Observations observations) {
    return keys.stream();
  }

  /** Uses the changed resource's name as the affected key. */
  @Override
  public Set<String> affectedKeys(Change change, ClusterState state) {
    return change.resource() == null ? Set.of() : Set.of(change.resource().meta().name());
  }

  /** Returns the key that is the name of the observed node. */
  @Override
  public Set<String> affectedByObservation(Id node) {
    return keys.stream().filter(key -> Samples.id(key).equals(node)).collect(Collectors.toSet());
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, String key) {
    return Optional.of(new View(key, state, observations));
  }

  @Override
  public Plan plan(View view, Instant now) {
    reconciliations.add(new Reconciliation(view.key(), now));
    return planner.plan(view, now);
  }
}
