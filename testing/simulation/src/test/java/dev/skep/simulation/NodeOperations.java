package dev.skep.simulation;

import dev.skep.admission.node.NewNode;
import dev.skep.admission.node.NodeAdmission;
import dev.skep.admission.node.NodeUpdate;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Availability;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** Generates the operations that simulated operators perform on nodes. */
final class NodeOperations {
  private static final long MAX_LEAVE_DELAY = 20_000;

  private final SimWorld world;

  NodeOperations(SimWorld world) {
    this.world = world;
  }

  List<WeightedOperation> weightedOperations() {
    return List.of(
        new WeightedOperation(22, () -> anyNode().map(this::availability)),
        new WeightedOperation(10, () -> anyNode().map(this::label)),
        new WeightedOperation(3, () -> anyNode().map(node -> role(node, Node.Role.MANAGER))),
        new WeightedOperation(3, () -> anyNode().map(node -> role(node, Node.Role.WORKER))),
        new WeightedOperation(5, () -> anyNode().map(this::remove)),
        new WeightedOperation(4, this::add));
  }

  private Optional<Node> anyNode() {
    List<Node> nodes =
        world.consensus().state().nodes().sorted(Comparator.comparing(Node::id)).toList();
    return Optional.of(world.random().pick(nodes));
  }

  private static Operation update(
      Node node, String description, NodeUpdate update, Consumer<Map<String, String>> effect) {
    return Operation.of(
        description,
        (state, request) -> NodeAdmission.update(state, request, node.id().toString(), update),
        effect);
  }

  Operation availability(Node node) {
    Availability desired =
        world.random().withProbability(0.5)
            ? Availability.ACTIVE
            : world.random().pick(List.of(Availability.DRAIN, Availability.PAUSE));
    return availability(node, desired);
  }

  static Operation availability(Node node, Availability desired) {
    return update(
        node,
        desired.name().toLowerCase(Locale.ROOT) + " " + node.meta().name(),
        NodeUpdate.availability(desired),
        expected -> expected.put(OperationInvariant.availability(node.id()), desired.name()));
  }

  private Operation label(Node node) {
    boolean remove = world.random().withProbability(0.3);
    return label(node, remove ? "" : world.random().pick(List.of("east", "west")));
  }

  /** Returns an operation that sets a node's zone, or removes it if the argument is empty. */
  static Operation label(Node node, String zone) {
    boolean remove = zone.isEmpty();
    NodeUpdate update =
        new NodeUpdate(
            Optional.empty(),
            Optional.empty(),
            remove ? Map.of() : Map.of("zone", zone),
            remove ? List.of("zone") : List.of());
    return update(
        node,
        "label " + node.meta().name() + " zone=" + zone,
        update,
        expected -> {
          if (remove) {
            expected.remove(OperationInvariant.label(node.id(), "zone"));
          } else {
            expected.put(OperationInvariant.label(node.id(), "zone"), zone);
          }
        });
  }

  /**
   * Returns an operation that changes a node's role. {@link SimMembershipReconciler} then starts or
   * stops the manager.
   */
  private Operation role(Node node, Node.Role desired) {
    return update(
        node,
        (desired == Node.Role.MANAGER ? "promote " : "demote ") + node.meta().name(),
        NodeUpdate.role(desired),
        expected -> expected.put(OperationInvariant.role(node.id()), desired.name()));
  }

  private Operation remove(Node node) {
    return remove(node, world.random().withProbability(0.5))
        .then(() -> world.hostOf(node.id()).ifPresent(this::scheduleLeave));
  }

  static Operation remove(Node node, boolean force) {
    return Operation.of(
        "remove " + node.meta().name(),
        (state, request) -> NodeAdmission.remove(state, request, node.id().toString(), force),
        expected -> expected.keySet().removeIf(key -> key.startsWith("node " + node.id() + " ")));
  }

  private void scheduleLeave(SimHost host) {
    world.eventQueue().schedule(world.random().between(0, MAX_LEAVE_DELAY), host::leave);
  }

  private Optional<Operation> add() {
    return world.hosts().stream().filter(host -> !host.isMember()).findFirst().map(this::add);
  }

  Operation add(SimHost host) {
    Id id = world.newId();
    NewNode node =
        new NewNode(
            id, Node.Role.WORKER, Availability.ACTIVE, host.description(), Optional.empty());
    return Operation.of(
            "add " + host.name(),
            (state, request) -> NodeAdmission.admit(state, request, node),
            expected -> expect(expected, id, Node.Role.WORKER))
        .then(() -> {
          // Another operator may have added the same host concurrently.
          if (!host.isMember()) {
            host.join(id);
          }
        });
  }

  /** Records the expected values for a node that has just joined. */
  static void expect(Map<String, String> expected, Id node, Node.Role role) {
    expected.put(OperationInvariant.availability(node), Availability.ACTIVE.name());
    expected.put(OperationInvariant.role(node), role.name());
  }
}
