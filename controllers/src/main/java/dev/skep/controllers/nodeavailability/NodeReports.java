package dev.skep.controllers.nodeavailability;

import dev.skep.api.Id;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.FloatingAddressStatus;
import dev.skep.api.model.FloatingAddressStatus.Readiness;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.controllers.Observations.HostProbe;
import dev.skep.controllers.Observations.NodeObservation;
import dev.skep.controllers.placement.AddressCandidates;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Selects the parts of a node's reports that the leader accepts and stores. */
final class NodeReports {
  private NodeReports() {}

  /** Returns an observation without what the cluster cannot store or must not trust. */
  static NodeObservation accept(
      ClusterState state, Id node, NodeObservation seen, Optional<HostProbe> probe) {
    NodeObservation storable = withoutEarlyVolumeStacks(forFeatureLevel(seen, state), state);
    NodeObservation own =
        withoutForeignKey(withoutForeignAddresses(storable, state, node), state, node);
    return endLeaseIfUnreachable(own, probe, state.settings().lease());
  }

  private static NodeObservation forFeatureLevel(NodeObservation observation, ClusterState state) {
    if (state.featureLevel() >= FeatureLevel.HOST_PATHS) {
      return observation;
    }
    @Nullable NodeNetworkStatus network = observation.description().network();
    Node.Description description = observation.description().withHostPaths(null);
    if (network != null) {
      description =
          description.withNetwork(
              network.withClosedPorts(
                  network.closedPorts().stream().map(it -> it.withTasks(List.of())).toList()));
    }
    return observation.withDescription(
        state.featureLevel() >= FeatureLevel.NAMED_RESOURCES
            ? description
            : description.withNamedResources(Map.of()));
  }

  private static NodeObservation withoutEarlyVolumeStacks(
      NodeObservation observation, ClusterState state) {
    @Nullable VolumeInventory volumes = observation.description().volumes();
    return volumes == null || state.featureLevel() >= FeatureLevel.VOLUME_STACKS
        ? observation
        : observation.withDescription(
            observation.description().withVolumes(volumes.withStacks(Map.of())));
  }

  /** Ignores reports about floating addresses that the node was never assigned. */
  private static NodeObservation withoutForeignAddresses(
      NodeObservation observation, ClusterState state, Id id) {
    @Nullable NodeNetworkStatus status = observation.description().network();
    @Nullable Node node = state.node(id).orElse(null);
    if (node == null || status == null || status.floatingAddresses().isEmpty()) {
      return observation;
    }
    List<Id> assigned =
        state
            .floatingAddresses()
            .filter(it ->
                node.floatingAddress(it.id()).isPresent()
                    || AddressCandidates.of(state, it).matches(node))
            .map(FloatingAddress::id)
            .toList();
    List<FloatingAddressStatus> accepted =
        status.floatingAddresses().stream().filter(it -> assigned.contains(it.id())).toList();
    return observation.withDescription(
        observation.description().withNetwork(status.withFloatingAddresses(accepted)));
  }

  /**
   * Removes the extra time that a closed session gets for a restart of skepd if the host has since
   * stopped replying to pings, as it does during a shutdown.
   */
  private static NodeObservation endLeaseIfUnreachable(
      NodeObservation observation, Optional<HostProbe> probe, Duration lease) {
    return probe
        .filter(latest -> !latest.reachable())
        .map(latest -> latest.silentSince().plus(lease))
        .filter(expiry -> expiry.isBefore(observation.leaseExpiry()))
        .map(observation::withLeaseExpiry)
        .orElse(observation);
  }

  /**
   * Ignores a new WireGuard key that another live node already has, as a cloned virtual machine
   * does. Otherwise the peers could send that node's traffic to this one.
   */
  private static NodeObservation withoutForeignKey(
      NodeObservation observation, ClusterState state, Id id) {
    @Nullable NodeNetworkStatus status = observation.description().network();
    if (status == null || status.publicKey().isEmpty()) {
      return observation;
    }
    Predicate<Node> hasKey =
        node ->
            Optional.ofNullable(node.description().network())
                .filter(stored -> stored.publicKey().equals(status.publicKey()))
                .isPresent();
    return state.node(id).filter(hasKey).isEmpty()
            && state.nodes().filter(node -> !node.isDown()).anyMatch(hasKey)
        ? observation.withDescription(
            observation.description().withNetwork(status.withPublicKey("")))
        : observation;
  }

  /**
   * Keeps the stored volumes and network status until the agent has reported them again. The
   * hostname is always kept, because it selects volumes, and a worker could claim that of another
   * node.
   */
  static Node.Description withLastKnownReports(Node.Description observed, Node node) {
    Node.Description stored = node.description();
    return observed
        .withHostname(stored.hostname())
        .withVolumes(observed.volumes() == null ? stored.volumes() : observed.volumes())
        .withHostPaths(observed.hostPaths() == null ? stored.hostPaths() : observed.hostPaths())
        .withNetwork(
            observed.network() == null
                ? lastKnownNetwork(node)
                : observed.network().withChecksPorts(false).withCheckedTasks(List.of()));
  }

  /** A node that returns neither holds a floating address nor is ready until it reports that. */
  private static @Nullable NodeNetworkStatus lastKnownNetwork(Node node) {
    @Nullable NodeNetworkStatus stored = node.description().network();
    if (stored == null || !(node.isDown() || node.isShuttingDown() || node.isAwaited())) {
      return stored;
    }
    return stored.withFloatingAddresses(
        stored.floatingAddresses().stream()
            .map(it ->
                it.readiness() == Readiness.UNABLE
                    ? it
                    : FloatingAddressStatus.ready(it.id(), it.version())
                        .withHardwareAddresses(it.hardwareAddresses())
                        .withReadiness(Readiness.DEGRADED)
                        .withProblem(ReasonCode.ADDRESS_PROBING.of()))
            .toList());
  }
}
