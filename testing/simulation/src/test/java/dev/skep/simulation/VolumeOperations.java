package dev.skep.simulation;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.node.NodeAdmission;
import dev.skep.admission.node.NodeUpdate;
import dev.skep.admission.volume.MoveAdmission;
import dev.skep.admission.volume.VolumeAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Node.Availability;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;

/** Generates the operations that simulated operators perform on volumes. */
final class VolumeOperations {
  private final SimWorld world;

  VolumeOperations(SimWorld world) {
    this.world = world;
  }

  List<WeightedOperation> weightedOperations() {
    return List.of(
        new WeightedOperation(5, () -> anyOf(volume -> volume.move() == null).map(this::startMove)),
        new WeightedOperation(10, () -> anyOf(volume -> volume.move() != null).map(this::endMove)),
        new WeightedOperation(
            3, () -> anyOf(volume -> volume.node() != null).map(volume -> release(volume.name()))));
  }

  private Optional<Volume> anyOf(Predicate<Volume> condition) {
    List<Volume> volumes =
        world
            .consensus()
            .state()
            .volumes()
            .filter(condition)
            .sorted(Comparator.comparing(Volume::name))
            .toList();
    return volumes.isEmpty() ? Optional.empty() : Optional.of(world.random().pick(volumes));
  }

  private Operation startMove(Volume volume) {
    return startMove(volume.name(), world.random().pick(world.hosts()).name(), true);
  }

  static Operation startMove(String name, String target, boolean replace) {
    return Operation.of(
        "move volume " + name + " to " + target,
        (state, request) -> MoveAdmission.start(state, request, name, target, replace),
        expected -> {});
  }

  static Operation cancelMove(String name) {
    return Operation.of(
        "cancel the move of volume " + name,
        (state, request) -> MoveAdmission.cancel(state, request, name),
        expected -> {});
  }

  /** Advances or cancels a move immediately. {@link VolumeSimulationTest} simulates its steps. */
  private Operation endMove(Volume volume) {
    Volume.Move move = Objects.requireNonNull(volume.move());
    if (world.random().withProbability(0.2)) {
      return cancelMove(volume.name());
    }
    return Operation.of(
        "advance the move of volume " + volume.name(),
        (state, request) -> advance(state, request, volume, move),
        expected -> {});
  }

  private AdmittedRequest advance(
      ClusterState state, Request request, Volume volume, Volume.Move move) {
    if (!move.stopsTasks()) {
      return MoveAdmission.stop(state, request, move.attempt());
    } else if (!VolumeUse.usersOn(state, Objects.requireNonNull(volume.node()), volume.name())
        .isEmpty()) {
      return new TransactionBuilder(request, MoveAdmission.OPERATION).build();
    }
    if (world
        .hostOf(volume.node())
        .filter(host -> !host.engine().hasVolume(volume.name()))
        .isPresent()) {
      return MoveAdmission.abort(
          state,
          request,
          move.attempt(),
          ReasonCode.VOLUME_NOT_ON_NODE.of(volume.name(), volume.hostname()));
    }
    if (move.phase() == Volume.Move.Phase.STOPPING) {
      return MoveAdmission.recordVerified(
          state, request, move.attempt(), Map.of(volume.name(), "copy"));
    }
    world.hostOf(move.target()).ifPresent(host -> host.engine().createVolume(volume.name()));
    return MoveAdmission.complete(state, request, move.attempt());
  }

  static Operation setAvailability(Id node, Availability availability) {
    return Operation.of(
        "set node " + node + " to " + availability,
        (state, request) ->
            NodeAdmission.update(
                state, request, node.toString(), NodeUpdate.availability(availability)),
        expected -> expected.put(OperationInvariant.availability(node), availability.name()));
  }

  static Operation release(String name) {
    return Operation.of(
        "release volume " + name,
        (state, request) -> VolumeAdmission.release(state, request, name),
        expected -> {});
  }
}
