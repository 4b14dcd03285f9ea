package dev.skep.admission.volume;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.volume.Switchovers;
import dev.skep.api.volume.VolumeOperation.Moving;
import dev.skep.api.volume.VolumeRecovery;
import dev.skep.controllers.health.Switchover;
import java.util.Objects;
import java.util.Optional;

/** Starts the switchovers that users request. {@link MoveAdmission} advances and ends them. */
public final class SwitchoverAdmission {
  private SwitchoverAdmission() {}

  /** Starts a switchover that obeys disruption budgets. */
  public static AdmittedRequest start(ClusterState state, Request request, String name) {
    return start(state, request, name, false);
  }

  /**
   * Starts moving a volume and its companions to the node of their standby. Nothing changes if that
   * is already in progress.
   *
   * @param ignoreBudget whether the switchover, even one in progress, ignores disruption budgets
   * @throws dev.skep.admission.decision.RejectedException if the switchover cannot succeed
   */
  public static AdmittedRequest start(
      ClusterState state, Request request, String name, boolean ignoreBudget) {
    Optional<Volume> stored = state.volumeByName(name);
    if (stored.isEmpty() && VolumeLookup.holders(state, name).isEmpty()) {
      throw VolumeLookup.notFound(state, name);
    }
    Volume volume =
        stored.filter(it -> Switchovers.appliesTo(state, it)).orElseThrow(() -> noStandby(name));
    requirePrimary(state, volume);
    if (Switchovers.isInProgress(volume)) {
      TransactionBuilder tx = new TransactionBuilder(request, MoveAdmission.OPERATION);
      MoveAdmission.adjust(state, tx, Moving.of(volume).orElseThrow().move(), 0, ignoreBudget);
      return tx.build();
    }
    Switchover switchover = Switchover.of(state, volume).orElseThrow(() -> noStandby(name));
    if (switchover.obstacle() != null) {
      throw Rejection.failedPrecondition(
          ReasonCode.SWITCHOVER_UNAVAILABLE.of(name).causedBy(switchover.obstacle()).message(),
          switchover.obstacle().has(ReasonCode.HOST_PATH_NOT_COPIED)
              ? "Then repeat the command."
              : "Fix that and repeat the command, or choose another node with 'skep volume move %s NODE'."
                  .formatted(name));
    }
    String target = Objects.requireNonNull(switchover.target()).id().toString();
    return MoveAdmission.start(state, request, name, target, false, 0, ignoreBudget);
  }

  private static RejectedException noStandby(String name) {
    return Rejection.failedPrecondition(
        "volume " + name + " has no standby",
        "Add 'x-skep: {standby: {}}' to its service, or run 'skep volume move %s NODE'."
            .formatted(name));
  }

  private static void requirePrimary(ClusterState state, Volume volume) {
    Optional<Node> primary = Optional.ofNullable(volume.node()).flatMap(state::node);
    if (primary.filter(node -> !node.isDown()).isEmpty()) {
      throw Rejection.failedPrecondition(
          "a switchover needs the latest writes to volume %s, but node %s is down or has left the cluster"
              .formatted(volume.name(), volume.hostname()),
          "Wait for the node. If it is lost, %s."
              .formatted(VolumeRecovery.options(state, volume.name())));
    }
  }
}
