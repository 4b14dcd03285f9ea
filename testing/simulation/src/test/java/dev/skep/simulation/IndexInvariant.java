package dev.skep.simulation;

import static java.util.stream.Collectors.toSet;

import dev.skep.api.Id;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Snapshot;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.Kind;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Checks that the state's indexes match its resources, and that service names and ingress ports are
 * unique.
 */
final class IndexInvariant implements Invariant {
  private static final int REBUILD_INTERVAL = 397;

  /**
   * An empty snapshot header, which is sufficient because the indexes are derived only from the
   * resources.
   */
  private static final Snapshot.Header EMPTY_HEADER = Snapshot.header(ClusterState.EMPTY);

  private int commits;

  @Override
  public void check(Commit commit) {
    boolean touchesServices = false;
    for (Change change : commit.committed().changes()) {
      touchesServices |= change.resource() instanceof Service;
    }
    if (touchesServices) {
      checkUnique(commit.after());
    }
    if (++commits % REBUILD_INTERVAL == 0) {
      checkState(commit.after());
    }
  }

  private static void checkUnique(ClusterState state) {
    Set<String> taken = new HashSet<>();
    state
        .services()
        .filter(service -> !service.isRemoving())
        .forEach(service -> {
          claim(taken, "name " + service.meta().name(), service);
          for (PublishedPort port : state.spec(service.id()).orElseThrow().endpoint().ports()) {
            if (port.mode() == PublishMode.INGRESS && port.published() != 0) {
              claim(taken, port.protocol().wireName() + " port " + port.published(), service);
            }
          }
        });
  }

  private static void claim(Set<String> taken, String key, Service service) {
    if (!taken.add(key)) {
      throw new InvariantViolation("names and ports are unique", key + " of " + service);
    }
  }

  @Override
  public void checkState(ClusterState state) {
    List<Resource> resources = Snapshot.resources(state).toList();
    ClusterState rebuilt = Snapshot.restore(EMPTY_HEADER, resources);
    checkEqual("unassigned tasks", ids(state.unassignedTasks()), ids(rebuilt.unassignedTasks()));
    checkEqual(
        "address blocks",
        state.addressBlocks().collect(toSet()),
        rebuilt.addressBlocks().collect(toSet()));
    checkEqual(
        "services that need allocation",
        ids(state.servicesNeedingAllocation()),
        ids(rebuilt.servicesNeedingAllocation()));
    checkEqual(
        "networks that need load balancer changes",
        ids(state.networksNeedingLoadBalancerChanges()),
        ids(rebuilt.networksNeedingLoadBalancerChanges()));
    checkEqual(
        "networks without addresses",
        ids(state.networksWithoutAddresses()),
        ids(rebuilt.networksWithoutAddresses()));
    state
        .volumes()
        .map(Volume::name)
        .forEach(name ->
            checkEqual(
                "services that mount " + name,
                ids(state.servicesMounting(name)),
                ids(
                    state
                        .services()
                        .filter(service -> !service.isRemoving())
                        .filter(it ->
                            VolumeUse.isMountedBy(
                                it.id(), state.spec(it.id()).orElseThrow(), name)))));
    checkEqual("new tasks", newTasks(state), newTasks(rebuilt));
    for (Resource resource : resources) {
      Id id = resource.id();
      switch (resource) {
        case Node ignored -> {
          checkEqual("tasks on node", ids(state.tasksOnNode(id)), ids(rebuilt.tasksOnNode(id)));
          checkEqual("node reservations", state.reservations(id), rebuilt.reservations(id));
        }
        case Network network -> {
          String name = network.meta().name();
          checkEqual("network usage", state.networkUsage(name), rebuilt.networkUsage(name));
        }
        case Service service -> {
          checkEqual("tasks", ids(state.tasksOfService(id)), ids(rebuilt.tasksOfService(id)));
          checkEqual("revisions", ids(state.revisionsOf(id)), ids(rebuilt.revisionsOf(id)));
          String name = service.meta().name();
          checkEqual(
              "names", state.idByName(Kind.SERVICE, name), rebuilt.idByName(Kind.SERVICE, name));
          checkEqual("dependents", ids(state.dependents(name)), ids(rebuilt.dependents(name)));
          for (PublishedPort port : state.spec(id).orElseThrow().endpoint().ports()) {
            checkEqual(
                "ports",
                state.ingressPortOwner(port.protocol(), port.published()),
                rebuilt.ingressPortOwner(port.protocol(), port.published()));
          }
        }
        default -> {}
      }
    }
  }

  private static Set<Id> newTasks(ClusterState state) {
    return ids(state.servicesWithNewTasks().flatMap(state::newTasks));
  }

  private static Set<Id> ids(Stream<? extends Resource> resources) {
    return resources.map(Resource::id).collect(toSet());
  }

  private static void checkEqual(String index, Object actual, Object rebuilt) {
    if (!Objects.equals(actual, rebuilt)) {
      throw new InvariantViolation(
          "indexes match the resources", index + ": " + actual + ", rebuilt: " + rebuilt);
    }
  }
}
