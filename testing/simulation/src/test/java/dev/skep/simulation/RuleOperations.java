package dev.skep.simulation;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.node.NodeAdmission;
import dev.skep.admission.node.NodeUpdate;
import dev.skep.admission.service.BudgetOverrides;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.controllers.runtime.Speculation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * An administrator who changes what placement rules and budgets depend on, and overrides budgets.
 */
final class RuleOperations {
  private final SimWorld world;
  private final SimRandom random;
  private final RuleGenerator rules;
  private final ServiceOperations services;
  private final List<WeightedOperation> operations = new ArrayList<>();

  RuleOperations(SimWorld world, RuleGenerator rules) {
    this.world = world;
    this.rules = rules;
    random = world.random();
    services = new ServiceOperations(world, world.generator());
    add(5, () -> Optional.of(label(anyNode())));
    add(2, () -> Optional.of(dedicate(anyNode(), random.pick(List.of("", RuleGenerator.GPU)))));
    add(3, () -> anyService().map(this::changeRules));
    add(
        2,
        () ->
            Optional.of(
                Operation.of(
                    "rebalance all services", RebalanceSimulationTest::rebalanceAll, _ -> {})));
    add(1, () -> Optional.of(drainIgnoringBudgets(anyNode())));
    add(1, () -> anyService().map(this::updateIgnoringBudget));
    add(
        4,
        () ->
            state().nodesById().stream()
                .filter(Node::isDrained)
                .findFirst()
                .map(node -> NodeOperations.availability(node, Node.Availability.ACTIVE)));
  }

  /** Adds a kind of operation. See {@link WeightedOperation}. */
  void add(int weight, Supplier<Optional<Operation>> factory) {
    operations.add(new WeightedOperation(weight, factory));
  }

  /**
   * Gives the hosts of a world that has not started devices and zones, and submits operations until
   * the faults stop.
   *
   * @param delay the time before the first of those operations, in milliseconds
   * @param maxInterval the maximum time between two operations, in milliseconds
   */
  void start(long delay, long maxInterval) {
    world.hosts().forEach(host -> host.installDevices(random.below(5)));
    state().nodesById().forEach(node -> world.submit(label(node)));
    world.eventQueue().schedule(delay, () -> scheduleNext(maxInterval));
  }

  /** Some operations are simultaneous, so that they compete for a budget or a node. */
  private void scheduleNext(long maxInterval) {
    world
        .eventQueue()
        .schedule(
            random.withProbability(0.3) ? 0 : random.between(0, maxInterval),
            () -> {
              if (!world.isFaultFree()) {
                random
                    .weighted(operations, WeightedOperation::weight)
                    .factory()
                    .get()
                    .ifPresent(world::submit);
                scheduleNext(maxInterval);
              }
            });
  }

  private Operation label(Node node) {
    return NodeOperations.label(
        node, random.withProbability(0.15) ? "" : random.pick(RuleGenerator.ZONES));
  }

  static Operation dedicate(Node node, String name) {
    NodeUpdate update =
        new NodeUpdate(Optional.empty(), Optional.empty(), Map.of(), List.of(), Optional.of(name));
    return Operation.of(
        "dedicate " + node.meta().name() + " to '" + name + "'",
        (state, request) -> NodeAdmission.update(state, request, node.id().toString(), update),
        _ -> {});
  }

  private static Operation drainIgnoringBudgets(Node node) {
    NodeUpdate update = NodeUpdate.availability(Node.Availability.DRAIN);
    return Operation.stateDependent(
        "drain " + node.meta().name() + " and ignore budgets",
        (state, request) ->
            NodeAdmission.update(state, request, node.id().toString(), update, true),
        NodeOperations.availability(node, Node.Availability.DRAIN).effect());
  }

  private Operation updateIgnoringBudget(ServiceSpec spec) {
    Operation update = services.update(spec.name(), world.generator().imageEdit());
    return Operation.stateDependent(
        update.description() + " and ignore its budget",
        (state, request) -> {
          AdmittedRequest admitted = update.admission().apply(state, request);
          ClusterState after =
              Speculation.apply(state, admitted.transaction().mutations(), state.time()).state();
          return BudgetOverrides.addTo(state, after, request, admitted);
        },
        update.effect());
  }

  private Operation changeRules(ServiceSpec spec) {
    List<ServiceSpec> stack =
        specs()
            .filter(it ->
                Objects.equals(
                    it.labels().get(Stack.NAMESPACE_LABEL),
                    spec.labels().get(Stack.NAMESPACE_LABEL)))
            .toList();
    TaskSpec.Placement placement = rules.placement(spec, stack);
    return services.update(
        spec.name(), current -> current.withTask(current.task().withPlacement(placement)));
  }

  Node anyNode() {
    return random.pick(state().nodesById());
  }

  Optional<ServiceSpec> anyService() {
    return random.shuffled(specs().toList()).stream().findFirst();
  }

  private Stream<ServiceSpec> specs() {
    return state()
        .activeServices()
        .flatMap(it -> state().spec(it.id()).stream())
        .sorted(Comparator.comparing(ServiceSpec::name));
  }

  private ClusterState state() {
    return world.consensus().state();
  }
}
