package dev.skep.server.ops.volumes;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.volume.VolumeLookup;
import dev.skep.api.model.Node;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.volume.BackupTargets;
import dev.skep.api.volume.Standbys;
import dev.skep.controllers.placement.MoveTargets;
import dev.skep.controllers.placement.PlacementCheck;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Chooses the node of a restore. The methods reject the request if there is none. */
public final class RestoreSelection {
  private RestoreSelection() {}

  /**
   * Returns the requested node. Without one, returns the volume's own node if it is ready, and
   * otherwise a node on which its services can run, preferably that of their other volumes.
   */
  public static Node node(ClusterState state, String volume, String requested) {
    List<Node> home = BackupTargets.locate(state, volume);
    MoveTargets rules = MoveTargets.of(state, List.of(volume));
    if (!requested.isEmpty()) {
      Node node = ObjectLookup.node(state, requested);
      if (!home.contains(node)) {
        VolumeImpact.requireEligible(state, volume, node);
        VolumeImpact.requireNoConflict(rules.findConflict(node));
      }
      return node;
    } else if (home.size() == 1 && !home.getFirst().isDown()) {
      return home.getFirst();
    }
    List<Task> followers = VolumeLookup.followers(state, volume).toList();
    Stream<Node> related =
        siblings(state, volume, followers)
            .sorted()
            .flatMap(name -> BackupTargets.locate(state, name).stream());
    return Stream.concat(
            related,
            rules.rank(state.nodesById()).stream()
                .sorted(
                    Comparator.comparing(
                            (Node node) -> Standbys.hasOnlyCopy(state, volume, node.id()))
                        .thenComparing(Node::hasDiskPressure)))
        .filter(node -> isReady(node) && node.availability() == Node.Availability.ACTIVE)
        .filter(node ->
            followers.stream()
                .allMatch(task ->
                    new PlacementCheck(state, task.service()).whyUnsuitable(node).isEmpty()))
        .filter(node -> rules.findConflict(node).isEmpty())
        .min(Comparator.comparing(node -> rules.findConflictOrStrandedFollower(node).isPresent()))
        .orElseThrow(() ->
            Rejection.failedPrecondition(
                "no available node can run the services of volume " + volume,
                "Check 'skep node ls'. If a constraint allows only a lost node, change it first; the tasks keep waiting for their data. To see why a node is rejected, name it with --node."));
  }

  /** Includes services that are scaled to 0, which is usual while several volumes are restored. */
  private static Stream<String> siblings(ClusterState state, String volume, List<Task> followers) {
    Stream<List<VolumeUse>> declared =
        state
            .activeServices()
            .flatMap(service ->
                state
                    .spec(service.id())
                    .map(spec -> VolumeUse.of(service.id(), spec, spec.mode(), 1))
                    .stream());
    return Stream.concat(declared, followers.stream().map(task -> VolumeUse.of(state, task)))
        .map(uses -> uses.stream().map(VolumeUse::name).toList())
        .filter(names -> names.contains(volume))
        .flatMap(List::stream);
  }

  /**
   * Returns a node that can list a repository, preferably one that already uses its credentials.
   */
  public static Node reader(ClusterState state, ScheduledBackup backup) {
    return Stream.concat(
            BackupTargets.of(state, backup.spec()).stream()
                .flatMap(it -> BackupTargets.locate(state, it).stream()),
            state.nodesById().stream().filter(node -> node.role() == Node.Role.MANAGER))
        .filter(RestoreSelection::isReady)
        .findFirst()
        .orElseThrow(
            () -> Rejection.failedPrecondition("no manager is ready; choose a node with --node"));
  }

  private static boolean isReady(Node node) {
    return node.status().state() == Node.State.READY;
  }
}
