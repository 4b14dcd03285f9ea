package dev.skep.server.dockerapi;

import dev.skep.api.Id;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.Resource;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.docker.NetworkResponse;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.ops.view.ObjectViews;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Provides the networks that Swarm clients expect in every cluster, even if they have not been
 * created yet.
 */
final class PredefinedNetworks {
  private static final String OVERLAY = "overlay";
  private static final Map<String, String> PREDEFINED_LABELS =
      Map.of("com.docker.swarm.predefined", "true");

  private PredefinedNetworks() {}

  /**
   * Returns the cluster's networks. The ingress network is created only when the first port is
   * published, so a placeholder is included until then.
   */
  static Stream<Network> of(ClusterState state) {
    Stream<Network> existing = state.resources(Kind.NETWORK).map(Network.class::cast);
    return state.idByName(Kind.NETWORK, Network.INGRESS).isPresent()
        ? existing
        : Stream.concat(
            existing, Stream.of(placeholder(state, Network.INGRESS, OVERLAY, Map.of())));
  }

  /**
   * Returns the cluster networks to list on a node that does not have the cluster state, in
   * Docker's JSON format. As in Swarm, these are the ingress network and the networks of the node's
   * own tasks.
   *
   * @param managedNetworks the engine networks that implement cluster networks on this host
   */
  static Stream<Mapping> onWorker(Id cluster, List<Mapping> managedNetworks) {
    Stream<Mapping> localNetworks =
        managedNetworks.stream()
            .map(network ->
                network
                    .with("Id", Tree.of(NetworkIdMap.clusterId(network)))
                    .with("Scope", Tree.of("swarm"))
                    .with("Driver", Tree.of(OVERLAY))
                    .with("Ingress", Tree.of(network.text("Name").equals(Network.INGRESS)))
                    .with("Labels", Scalar.NULL_VALUE));
    return managedNetworks.stream()
            .anyMatch(network -> network.text("Name").equals(Network.INGRESS))
        ? localNetworks
        : Stream.concat(
            localNetworks,
            Stream.of(
                NetworkResponse.of(
                    ObjectViews.of(
                        ClusterState.EMPTY,
                        placeholder(cluster, Instant.EPOCH, Network.INGRESS, OVERLAY, Map.of())))));
  }

  /** Finds a network in a list by name or ID prefix. */
  static Optional<Mapping> find(Stream<Mapping> networks, String ref) {
    return networks
        .filter(network -> network.text("Name").equals(ref) || network.text("Id").startsWith(ref))
        .findFirst();
  }

  /**
   * Returns one of the engine's predefined networks, presented as a cluster network so that
   * services can use it.
   */
  static Mapping predefined(ClusterState state, String name) {
    Network network = placeholder(state, name, name, PREDEFINED_LABELS);
    return NetworkResponse.of(ObjectViews.of(state, network))
        .with(
            "IPAM",
            new JsonObjectBuilder()
                .put("Driver", Tree.of(""))
                .put("Options", Scalar.NULL_VALUE)
                .put("Config", Tree.of(List.of()))
                .build())
        .with("Options", Scalar.NULL_VALUE)
        // Use the name as the ID, because clients send the ID back as the network target when they
        // create a service.
        .with("Id", Tree.of(name));
  }

  private static Network placeholder(
      ClusterState state, String name, String driver, Map<String, String> labels) {
    Id cluster = state.cluster().map(Resource::id).orElse(new Id(0, 0));
    Instant createdAt = state.cluster().map(it -> it.meta().createdAt()).orElse(Instant.EPOCH);
    return placeholder(cluster, createdAt, name, driver, labels);
  }

  /**
   * Creates a placeholder for a network that does not exist yet, with the ID that the network will
   * have.
   */
  private static Network placeholder(
      Id cluster, Instant createdAt, String name, String driver, Map<String, String> labels) {
    return new Network(
        Metadata.of(Id.derive(cluster, name), name, labels).committed(0, createdAt, createdAt),
        new Network.Spec(driver, false, false, false, Map.of(), List.of()));
  }
}
