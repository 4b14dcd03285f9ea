package dev.skep.admission.volume;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.volume.DivergedCopies;
import dev.skep.api.volume.Standbys;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Records the decisions and the results of the leader's work on standby copies. */
public final class StandbyAdmission {
  /** The source of the events of a standby. */
  public static final String OPERATION = "standby";

  private StandbyAdmission() {}

  /**
   * Replaces the standbys of volumes. Does nothing if one of the volumes has changed since the
   * caller read it, so a round cannot be recorded after a move or failover has begun. A round that
   * follows another one in the same copy emits no event.
   *
   * @param volumes the volumes with their new standbys, and the versions that the caller has read
   */
  public static AdmittedRequest update(ClusterState state, Request request, List<Volume> volumes) {
    TransactionBuilder tx = new TransactionBuilder(request, OPERATION);
    if (!volumes.stream()
        .allMatch(it ->
            state
                .volumeByName(it.name())
                .filter(stored -> stored.meta().equals(it.meta()))
                .isPresent())) {
      return tx.build();
    }
    for (Volume after : volumes) {
      Volume before = state.volumeByName(after.name()).orElseThrow();
      if (before.equals(after)) {
        tx.requireUnchanged(before);
      } else {
        store(state, tx, before, after);
      }
      recordEvents(tx, Standbys.of(before), after);
    }
    return tx.build();
  }

  /** Records that a retained round has become a volume with another name, or no longer exists. */
  public static AdmittedRequest recordSetAside(
      ClusterState state,
      Request request,
      String name,
      Standby.Round round,
      Optional<String> newName) {
    TransactionBuilder tx = new TransactionBuilder(request, OPERATION);
    @Nullable Volume volume = state.volumeByName(name).orElse(null);
    if (volume == null || !Standbys.of(volume).retained().contains(round)) {
      return tx.build();
    }
    Standby standby = Standbys.of(volume);
    standby =
        standby.withRetained(standby.retained().stream().filter(it -> !it.equals(round)).toList());
    Volume after = volume.withStandby(standby.equals(Standby.NONE) ? null : standby);
    store(state, tx, volume, after);
    newName.ifPresent(it ->
        tx.event(
            volume,
            EventReason.STANDBY_KEPT,
            "the standby copy of its earlier data is now volume %s on node %s"
                .formatted(it, round.copy().hostname())));
    return tx.build();
  }

  /** Updates a volume, or deletes it if only the rounds that it has lost have kept its record. */
  private static void store(
      ClusterState state, TransactionBuilder tx, Volume before, Volume after) {
    if (before.hasStandbyRounds() && !after.hasStandbyRounds() && isObsolete(state, after)) {
      tx.delete(before);
    } else {
      tx.update(before, after);
    }
  }

  /** Rejects a request that would replace a diverged copy or a retained round on a node. */
  static void requireNoEarlierData(ClusterState state, String name, Node node) {
    if (DivergedCopies.awaitsRename(state, node, name)) {
      throw Rejection.failedPrecondition(
          "node %s has the data that volume %s had before a failover"
              .formatted(node.meta().name(), name),
          "Wait until that copy has been renamed. To check it, run 'skep volume ls'.");
    }
    if (state.volumeByName(name).stream()
        .flatMap(volume -> Standbys.of(volume).retained().stream())
        .anyMatch(round -> Standbys.isOn(state, round.copy(), node.id()))) {
      throw Rejection.failedPrecondition(
          "node %s has a standby copy of the earlier data of volume %s, which is being renamed"
              .formatted(node.meta().name(), name),
          "Repeat the command in a moment, or choose another node.");
    }
  }

  private static boolean isObsolete(ClusterState state, Volume volume) {
    return !volume.isBusy()
        && volume.releasedNodes().isEmpty()
        && volume.diverged().isEmpty()
        && (volume.node() == null
            || (volume.hasLostBoundCopy()
                && VolumeLookup.pinnedServices(state, volume.name()).isEmpty()
                && VolumeLookup.followers(state, volume.name()).findAny().isEmpty()));
  }

  private static void recordEvents(TransactionBuilder tx, Standby before, Volume volume) {
    Standby after = Standbys.of(volume);
    Standby.@Nullable Copy target = after.target();
    Standby.@Nullable Round latest = after.latest();
    if (volume.standby() == null && before.copies().findAny().isPresent()) {
      tx.event(volume, EventReason.STANDBY_REMOVED, "no service asks for a standby any longer");
    } else if (target != null && !target.equals(before.target())) {
      tx.event(volume, EventReason.STANDBY_ASSIGNED, "copying to node " + target.hostname());
    } else if (after.problem() != null) {
      // The arguments of a problem, such as a duration, can differ in every round.
      if (after.failure().isPresent()
          && (before.problem() == null
              || !before.problem().code().equals(after.problem().code()))) {
        tx.event(volume, EventReason.STANDBY_ROUND_FAILED, after.problem());
      }
    } else if (latest != null
        && (before.failure().isPresent()
            || before.latest() == null
            || !before.latest().copy().equals(latest.copy()))) {
      tx.event(
          volume,
          EventReason.STANDBY_READY,
          "the copy on node " + latest.copy().hostname() + " is complete");
    }
  }
}
