package dev.skep.simulation;

import dev.skep.admission.decision.Request;
import dev.skep.admission.node.NewNode;
import dev.skep.admission.node.NodeAdmission;
import dev.skep.admission.node.NodeUpdate;
import dev.skep.admission.restore.RestoreAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.state.Backup;
import dev.skep.api.state.ClusterState;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Loses all managers, and restores the cluster from a backup on one of their hosts. */
final class SimClusterRestore {
  /** Time in milliseconds without managers, after which no earlier commit is still in flight. */
  private static final long OUTAGE_DURATION = 10_000;

  private static final Duration RECONNECT_TIMEOUT = Duration.ofHours(1);

  /** Time in milliseconds for the previous managers to reconnect before they are promoted. */
  private static final long PROMOTION_DELAY = 10_000;

  private SimClusterRestore() {}

  /** Returns a backup of the committed state. */
  static Backup backUp(SimWorld world) {
    world.trace().log("anna", "backs up the cluster");
    return new Backup(world.consensus().time(), "simulated", "", world.consensus().state());
  }

  /** Stops the managers now, and restores the backup after an outage. */
  static void start(SimWorld world, Backup backup) {
    world.trace().log("! managers", "all are lost");
    List<SimManager> lost = List.copyOf(world.managers());
    lost.forEach(SimManager::stopPermanently);
    world.eventQueue().schedule(OUTAGE_DURATION, () -> restore(world, backup, lost));
  }

  private static void restore(SimWorld world, Backup backup, List<SimManager> lost) {
    SimHost host = world.faultRandom().pick(lost).host();
    world.trace().log(host.name(), "restores the cluster");
    lost.forEach(world::removeManager);
    host.crash(false);
    Id node = world.newId();
    ClusterState restored =
        RestoreAdmission.restore(
            backup,
            new Request(
                world.newId(), world.eventQueue().now().plusMillis(host.clockOffset()), "restore"),
            new NewNode(
                node,
                Node.Role.MANAGER,
                Node.Availability.ACTIVE,
                host.description().withVolumes(null),
                Optional.of(SimMembershipReconciler.addresses(host))),
            RECONNECT_TIMEOUT);
    world.consensus().restore(node, restored);
    host.join(node);
    host.boot(false);
    world.addManager(host);
    for (SimHost other : world.hosts()) {
      other.stopAgent();
      other.startAgent();
    }
    for (SimManager manager : lost) {
      if (manager.host() != host) {
        world
            .eventQueue()
            .schedule(PROMOTION_DELAY, () -> world.submit(promote(manager.host().node())));
      }
    }
  }

  private static Operation promote(Id node) {
    return Operation.of(
        "promote " + node,
        (state, request) ->
            NodeAdmission.update(
                state, request, node.toString(), NodeUpdate.role(Node.Role.MANAGER)),
        expected -> expected.put(OperationInvariant.role(node), Node.Role.MANAGER.name()));
  }
}
