package dev.skep.server.dockerapi;

import dev.skep.api.Id;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import io.vertx.core.http.HttpMethod;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** Adds the containers, nodes and services on a cluster network to its inspect response. */
final class NetworkMembers {
  /** Length of a peer's name, as in Swarm. */
  private static final int PEER_NAME_LENGTH = 12;

  private NetworkMembers() {}

  /**
   * Returns the response with the network's members. As in Swarm, {@code Containers} is null and
   * {@code Peers} is absent unless this is the ingress network or it has a container on this node.
   *
   * @param network the response, with the cluster's network ID
   * @param state the cluster state, or empty on a worker
   */
  static CompletionStage<Mapping> addTo(
      Mapping network, DockerRequest request, Optional<ClusterState> state, NetworkIdMap ids) {
    String name = network.text("Name");
    Optional<Id> self = request.status().node();
    boolean verbose = request.isSet("verbose");
    return localContainers(request, ids.engineIds().getOrDefault(network.text("Id"), ""))
        .thenApply(containers -> {
          Mapping result = network;
          if (containers.isPresent() || name.equals(Network.INGRESS)) {
            result = result.with("Containers", containers);
            if (state.isPresent()) {
              result = result.with("Peers", peers(state.get(), name, self));
            }
          }
          Optional<Mapping> services =
              state.filter(_ -> verbose).map(it -> services(it, name)).filter(Mapping::isPresent);
          return services.isPresent() ? result.with("Services", services.get()) : result;
        });
  }

  private static CompletionStage<Mapping> localContainers(DockerRequest request, String engineId) {
    Mapping none = Tree.of(Map.of());
    return engineId.isEmpty()
        ? CompletableFuture.completedStage(none)
        : request
            .relay()
            .call(HttpMethod.GET, "/networks/" + engineId)
            // The agent may have removed the engine's network in the meantime.
            .thenApply(reply ->
                reply.isOk()
                    ? Tree.of(DockerResponse.json(reply).at("Containers").fields())
                    : none);
  }

  /** Returns this node and the ready nodes that have a task on the network or route its ports. */
  private static Tree peers(ClusterState state, String network, Optional<Id> self) {
    Set<Id> used = new HashSet<>();
    self.ifPresent(used::add);
    state
        .tasks()
        .filter(task -> address(state, task, network).isPresent())
        .flatMap(task -> Stream.ofNullable(task.node()))
        .forEach(used::add);
    return Tree.of(
        state.nodesById().stream()
            .filter(node -> node.status().state() == Node.State.READY)
            .filter(node -> network.equals(Network.INGRESS) || used.contains(node.id()))
            .map(node ->
                new JsonObjectBuilder()
                    .put("Name", Tree.of(node.id().toString().substring(0, PEER_NAME_LENGTH)))
                    .put("IP", Tree.of(node.dataPathAddress()))
                    .build())
            .toList());
  }

  /** Returns the services that have running tasks on the network, by name. */
  private static Mapping services(ClusterState state, String network) {
    Map<String, Tree> services = new TreeMap<>();
    for (Service service : state.activeServices().toList()) {
      List<Mapping> tasks =
          state
              .tasksOfService(service.id())
              .filter(task -> task.state() == TaskState.RUNNING)
              .sorted(Comparator.comparing(Task::id))
              .flatMap(task ->
                  address(state, task, network)
                      .map(address -> task(state, service, task, address))
                      .stream())
              .toList();
      if (!tasks.isEmpty()) {
        services.put(
            service.meta().name(),
            new JsonObjectBuilder()
                .put(
                    "VIP",
                    Tree.of(
                        service
                            .allocatedEndpoint()
                            .findAddress(network)
                            .map(Ipv4::toString)
                            .orElse("")))
                .put(
                    "Ports",
                    Tree.ofStrings(
                        network.equals(Network.INGRESS) ? ports(state, service) : List.of()))
                .put("LocalLBIndex", Tree.of(0))
                .put("Tasks", Tree.of(tasks))
                .build());
      }
    }
    return Tree.of(services);
  }

  private static List<String> ports(ClusterState state, Service service) {
    return state.spec(service.id()).stream()
        .flatMap(spec -> spec.endpoint().resolvePorts(service.allocatedEndpoint().ports()).stream())
        .filter(port -> port.mode() == PublishMode.INGRESS)
        .map(port -> "Target: " + port.target() + ", Publish: " + port.published())
        .toList();
  }

  private static Mapping task(ClusterState state, Service service, Task task, Ipv4 address) {
    String host =
        Optional.ofNullable(task.node()).flatMap(state::node).map(Node::dataPathAddress).orElse("");
    return new JsonObjectBuilder()
        .put("Name", Tree.of(task.name(service.meta().name())))
        .put("EndpointID", Tree.of(task.id().toString()))
        .put("EndpointIP", Tree.of(address.toString()))
        .put("Info.Host IP", Tree.of(host))
        .build();
  }

  private static Optional<Ipv4> address(ClusterState state, Task task, String network) {
    return state
        .serviceRevision(task.revision())
        .map(revision -> revision.spec().addressedNetworks().indexOf(network))
        .filter(index -> index >= 0 && task.holdsAddresses())
        .map(task.addresses()::get);
  }
}
