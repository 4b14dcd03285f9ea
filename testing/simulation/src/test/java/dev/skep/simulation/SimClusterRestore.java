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
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Stops all managers, and continues from an earlier state on one of their hosts, either with a
 * restore or with a forced new cluster.
 */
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
    loseManagers(world, lost -> restore(world, backup, lost));
  }

  /**
   * Stops the managers now, and forces a new cluster after an outage.
   *
   * @param last the last state that the surviving manager has received
   */
  static void force(SimWorld world, ClusterState last, SimHost survivor) {
    loseManagers(
        world,
        lost -> {
          world.trace().log(survivor.name(), "forces a new cluster");
          lost.forEach(world::removeManager);
          Instant now = world.eventQueue().now().plusMillis(survivor.clockOffset());
          Request request = new Request(world.newId(), now, "force-new-cluster");
          world
              .consensus()
              .restore(
                  survivor.node(),
                  RestoreAdmission.forceNewCluster(last, request, survivor.node()));
          survivor.stopAgent();
          world.boot(survivor);
          world.addManager(survivor);
          promoteOthers(world, lost, survivor);
        });
  }

  private static void loseManagers(SimWorld world, Consumer<List<SimManager>> recovery) {
    world.trace().log("! managers", "all are lost");
    List<SimManager> lost = List.copyOf(world.managers());
    lost.forEach(SimManager::stopPermanently);
    world.eventQueue().schedule(OUTAGE_DURATION, () -> recovery.accept(lost));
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
    promoteOthers(world, lost, host);
  }

  private static void promoteOthers(SimWorld world, List<SimManager> lost, SimHost host) {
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
