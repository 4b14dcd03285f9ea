package dev.skep.controllers.network;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.Secret;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.wire.agent.AssignedAddress;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.controllers.placement.AddressCandidates;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The cluster-wide network configuration for one cluster state, from which each node's
 * configuration is derived. It does not retain a reference to the state.
 *
 * <p>Building it takes one pass over the tasks. Deriving a node's configuration takes one pass over
 * the addresses on that node's networks; all other data is shared between nodes. With 5,000 tasks
 * on one network across 100 nodes, building takes about 20 ms, and deriving all node configurations
 * takes about as long.
 */
public final class ClusterNetworks {
  private final long revision;
  private final int port;
  private final int encryptionPort;
  private final MemberList members;
  private final List<OverlayPlan> overlays;
  private final Map<Id, List<AssignedAddress>> addresses;
  private final LineInterner interner;

  private ClusterNetworks(ClusterState state, LineInterner interner) {
    this.revision = state.revision().value();
    Cluster.Spec settings = state.cluster().map(Cluster::spec).orElseGet(Cluster.Spec::defaults);
    this.port = settings.dataPathPort();
    this.encryptionPort = settings.encryptionPort();
    this.members = MemberList.of(state, interner);
    this.overlays = new NetworkCollector(state, interner).overlays();
    this.addresses = AddressAssignments.of(state);
    this.interner = interner;
  }

  /** Computes the network configuration of a state. */
  public static ClusterNetworks of(ClusterState state) {
    return new ClusterNetworks(state, LineInterner.empty());
  }

  /**
   * Computes the configuration of a later state. The result equals {@code of(later)} but shares
   * unchanged objects with this one, which makes differences cheap to find.
   */
  public ClusterNetworks next(ClusterState later) {
    return new ClusterNetworks(later, interner.next());
  }

  /** Returns the revision of the state that this configuration was computed from. */
  public long revision() {
    return revision;
  }

  /** Returns whether these networks treat a node as down, so that its tasks are unavailable. */
  public boolean isDown(Id node) {
    return members.isDown(node);
  }

  /** Returns the network configuration of one node. */
  public NodeNetworks forNode(Id node) {
    List<Overlay> needed =
        overlays.stream().flatMap(overlay -> overlay.forNode(node).stream()).toList();
    return new NodeNetworks(
        revision,
        port,
        encryptionPort,
        members.forNode(node),
        needed,
        addresses.getOrDefault(node, List.of()));
  }

  /** Returns whether the changes that led to a state can affect the configuration of any node. */
  public static boolean isAffectedBy(List<Change> changes, ClusterState state) {
    boolean hasAddresses = state.count(Kind.FLOATINGADDRESS) > 0;
    return changes.stream()
        .anyMatch(change ->
            isAffectedBy(change)
                || change.resource() instanceof FloatingAddress
                || (hasAddresses
                    && (change.resource() instanceof Secret
                        || AddressCandidates.isAffectedBy(change))));
  }

  /** Returns whether a state change can affect the members or the overlays of any node. */
  public static boolean isAffectedBy(Change change) {
    return switch (change) {
      case Change.Created(Task task) -> task.holdsAddresses();
      case Change.Updated(Task before, Task after) -> isAffectedBy(before, after);
      case Change.Deleted(Task task) -> task.holdsAddresses();
      case Change.Created(Service ignored) -> true;
      case Change.Updated(Service before, Service after) -> isAffectedBy(before, after);
      case Change.Deleted(Service _), Change.Created(Node _) -> true;
      case Change.Updated(Node before, Node after) ->
          MemberList.isAffectedBy(before, after)
              || !NetworkCollector.attachments(before).equals(NetworkCollector.attachments(after))
              || !before.description().hostname().equals(after.description().hostname());
      case Change.Updated(Cluster before, Cluster after) ->
          before.spec().encryptNetworks() != after.spec().encryptNetworks();
      case Change.Deleted(Node _),
          Change.Created(Network _),
          Change.Updated(Network _, Network _),
          Change.Deleted(Network _) ->
          true;
      default -> VolumeMoves.affectsNetworks(change);
    };
  }

  private static boolean isAffectedBy(Task before, Task after) {
    return before.holdsAddresses() != after.holdsAddresses()
        || after.holdsAddresses()
            && (!Objects.equals(before.node(), after.node())
                || NetworkCollector.isRunning(before) != NetworkCollector.isRunning(after)
                || NetworkCollector.hasLostReadiness(before)
                    != NetworkCollector.hasLostReadiness(after)
                || before.shouldRun() != after.shouldRun()
                || !NetworkCollector.containerId(before)
                    .equals(NetworkCollector.containerId(after)));
  }

  private static boolean isAffectedBy(Service before, Service after) {
    return !before.revision().equals(after.revision())
        || before.isRemoving() != after.isRemoving()
        || before.hasWatchedUpdate() != after.hasWatchedUpdate()
        || !before.allocatedEndpoint().equals(after.allocatedEndpoint());
  }
}
