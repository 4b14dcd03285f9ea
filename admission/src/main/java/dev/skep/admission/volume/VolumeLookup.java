package dev.skep.admission.volume;

import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.Kind;
import dev.skep.api.volume.VolumeAction;
import dev.skep.api.volume.VolumeOperation;
import dev.skep.api.volume.VolumeRecovery;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds the copies and the users of a volume in the cluster state. */
public final class VolumeLookup {
  /** Maximum number of nodes that an error message lists. */
  private static final int MAX_LISTED_NODES = 10;

  private VolumeLookup() {}

  /** Returns the nodes that last reported a local volume with this name, sorted by hostname. */
  public static List<Node> holders(ClusterState state, String name) {
    return state
        .nodes()
        .filter(node -> node.description().hasLocalVolume(name))
        .sorted(Comparator.comparing(node -> node.meta().name()))
        .toList();
  }

  /** Returns the tasks, assigned or not, that should run and that follow a volume's binding. */
  public static Stream<Task> followers(ClusterState state, String name) {
    return state
        .tasks()
        .filter(task -> task.shouldRun() && !task.state().isTerminal())
        .filter(task -> VolumeUse.follows(state, task, name));
  }

  /**
   * Returns the names of the services that mount a volume and pin volumes, sorted. This includes
   * services that are scaled to 0, and slots that a scale-down has removed.
   */
  static List<String> pinnedServices(ClusterState state, String name) {
    return state
        .servicesMounting(name)
        .flatMap(service -> state.spec(service.id()).stream())
        .filter(VolumeUse::pinsVolumes)
        .map(ServiceSpec::name)
        .sorted()
        .toList();
  }

  /** Returns the name of a task's service, or its ID if the service no longer exists. */
  public static String serviceOf(ClusterState state, Task task) {
    return state.spec(task.service()).map(ServiceSpec::name).orElse(task.service().toString());
  }

  /** Returns the stored volume, or an unbound one that is not stored yet. */
  static Volume storedOrNew(ClusterState state, TransactionBuilder tx, String name) {
    return state
        .volumeByName(name)
        .orElseGet(() -> Volume.unbound(tx.newMetadata(Kind.VOLUME, name, Map.of())));
  }

  /** Creates or replaces a volume. */
  static void store(ClusterState state, TransactionBuilder tx, Volume volume) {
    state
        .volumeByName(volume.name())
        .ifPresentOrElse(before -> tx.update(before, volume), () -> tx.create(volume));
  }

  /** Rejects a request while an operation excludes its action, and names the way to end that. */
  static void requireNoConflict(ClusterState state, String name, VolumeAction action) {
    action
        .findConflict(state, name)
        .ifPresent(operation -> {
          throw conflict(state, name, operation);
        });
  }

  /** Returns the rejection of a request that an operation excludes. */
  static RejectedException conflict(ClusterState state, String name, VolumeOperation operation) {
    return switch (operation) {
      case VolumeOperation.Restoring _ ->
          Rejection.failedPrecondition(
              "volume " + name + " is being restored",
              "Wait until the restore has ended, or run 'skep volume restore --cancel %s'."
                  .formatted(name));
      case VolumeOperation.BackingUp _ ->
          Rejection.failedPrecondition(
              "volume %s is %s".formatted(name, state.volumeByName(name).orElseThrow().activity()),
              "Wait until that has finished. To follow it, run 'skep backup ls'.");
      case VolumeOperation.Moving(Volume.Move move) ->
          moving(name, "being moved", hostname(state, move.target()));
      case VolumeOperation.FailingOver(Volume.Move move, _) ->
          moving(name, "failing over", hostname(state, move.target()));
    };
  }

  private static RejectedException moving(String name, String activity, String target) {
    return Rejection.failedPrecondition(
        "volume %s is %s to node %s".formatted(name, activity, target),
        "Wait until the move has ended, or run 'skep volume move --cancel %s'.".formatted(name));
  }

  /** Rejects a request for a volume whose node is neither ready nor marked down yet. */
  static void requireConnected(Node node, String name) {
    if (node.status().state() != Node.State.READY && !node.isDown()) {
      throw Rejection.failedPrecondition(
          "volume %s is on node %s, which is %s; its data is intact, and its tasks may still be running"
              .formatted(
                  name,
                  node.meta().name(),
                  node.isShuttingDown() ? "shutting down" : "only disconnected"),
          "Wait for the node. If it is lost, repeat the command when 'skep node ls' shows it as Down.");
    }
  }

  static void requireUnused(ClusterState state, Node node, String name) {
    List<Task> users = VolumeUse.usersOn(state, node.id(), name);
    if (!users.isEmpty()) {
      throw Rejection.failedPrecondition(
          "volume %s on node %s is in use by service %s"
              .formatted(name, node.meta().name(), serviceOf(state, users.getFirst())),
          "Remove the service or scale it to 0, and wait until its tasks have stopped.");
    }
  }

  /** Returns a node's hostname, or its ID if the node has left the cluster. */
  public static String hostname(ClusterState state, Id node) {
    return state.node(node).map(found -> found.meta().name()).orElse(node.toString());
  }

  static String hostnames(List<Node> nodes) {
    return nodes.stream()
            .limit(MAX_LISTED_NODES)
            .map(node -> node.meta().name())
            .collect(Collectors.joining(", "))
        + (nodes.size() > MAX_LISTED_NODES ? ", ..." : "");
  }

  static boolean isDown(Node node) {
    return node.status().state() == Node.State.DOWN;
  }

  /** Returns the rejection for a volume that no node has. */
  public static RejectedException notFound(ClusterState state, String name) {
    return new RejectedException(
        new Rejection.NotFound(
            "volume " + name + " not found on any node", VolumeReference.suggestion(state, name)));
  }

  /** Returns the rejection for a volume whose node is down or has left the cluster. */
  static RejectedException unreachable(ClusterState state, String name, String hostname) {
    return Rejection.failedPrecondition(
        "volume %s is on node %s, which is down or has left the cluster".formatted(name, hostname),
        "Wait for the node, or bring it back. If it is lost, %s."
            .formatted(VolumeRecovery.options(state, name)));
  }
}
