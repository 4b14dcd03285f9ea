package dev.skep.controllers.network;

import dev.skep.api.Id;
import dev.skep.api.engine.Placeholder;
import dev.skep.api.engine.PlaceholderContext;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.NodeNetworkStatus.Attachment;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Collects the services, tasks and nodes of each network from a cluster state. */
final class NetworkCollector {
  private static final int SHORT_ID_LENGTH = 12;

  private final ClusterState state;
  private final LineInterner interner;
  private final Map<String, OverlayPlan> byName = new HashMap<>();
  private final TreeMap<Id, OverlayPlan> byId = new TreeMap<>();
  private final Set<Id> downNodes = new HashSet<>();

  /**
   * Creates a collector.
   *
   * @param interner the interner that reuses unchanged entries from the previous cluster state
   */
  NetworkCollector(ClusterState state, LineInterner interner) {
    this.state = state;
    this.interner = interner;
  }

  /** Returns all networks that have been allocated, sorted by ID. */
  List<OverlayPlan> overlays() {
    addNetworks();
    if (!byId.isEmpty()) {
      addServices();
      addTasks();
      addStandaloneContainers();
    }
    byId.values().forEach(OverlayPlan::complete);
    return List.copyOf(byId.values());
  }

  private void addNetworks() {
    Map<Id, String> hosts = new HashMap<>();
    state
        .nodes()
        .forEach(node -> {
          if (node.isDown()) {
            downNodes.add(node.id());
          }
          if (!node.dataPathAddress().isEmpty()) {
            hosts.put(node.id(), node.dataPathAddress());
          }
        });
    state
        .resources(Kind.NETWORK)
        .map(Network.class::cast)
        .forEach(network -> {
          Network.@Nullable Status status = network.status();
          if (status != null) {
            String name = network.meta().name();
            OverlayPlan overlay =
                new OverlayPlan(
                    network,
                    status,
                    state.networkUsage(name),
                    hosts,
                    state.settings().encryptNetworks(),
                    interner);
            byName.put(name, overlay);
            byId.put(network.id(), overlay);
          }
        });
  }

  /**
   * Adds each service to its networks even if it has no tasks. Services that are being removed are
   * skipped.
   */
  private void addServices() {
    state
        .activeServices()
        .forEach(service -> {
          ServiceSpec spec = spec(service.revision());
          spec.addressedNetworks().stream()
              .flatMap(name -> Optional.ofNullable(byName.get(name)).stream())
              .forEach(overlay -> overlay.service(state, service, spec));
        });
  }

  private void addTasks() {
    Map<Id, List<String>> networks = new HashMap<>();
    state
        .tasks()
        .filter(Task::holdsAddresses)
        .forEach(task -> {
          @Nullable Id node = task.node();
          List<String> names =
              networks.computeIfAbsent(task.revision(), id -> spec(id).addressedNetworks());
          if (node != null) {
            add(task, node, names);
          } else {
            names.forEach(name -> Objects.requireNonNull(byName.get(name)).addPending(task));
          }
        });
  }

  private void add(Task task, Id node, List<String> names) {
    Service service = state.service(task.service()).orElseThrow();
    ServiceSpec currentSpec = spec(service.revision());
    String taskName = task.name(currentSpec.name());
    String hostname = hostname(task, taskName, node, service, currentSpec);
    List<String> checkedNames = interner.checkedNames(task.revision(), spec(task.revision()));
    boolean updated =
        service.hasWatchedUpdate() && spec(task.revision()).hasSameTaskConfig(currentSpec);
    for (int i = 0; i < names.size(); i++) {
      OverlayPlan overlay = Objects.requireNonNull(byName.get(names.get(i)));
      Backend backend =
          new Backend(
              task.id(),
              taskName,
              hostname,
              task.addresses().get(i),
              stateOf(task, node, updated),
              containerId(task),
              checkedNames,
              updated && names.get(i).equals(Network.INGRESS),
              !updated && names.get(i).equals(Network.INGRESS) && isRejected(task, service));
      overlay.add(
          overlay.service(state, service, currentSpec), task, node, interner.intern(backend));
    }
  }

  /** A failed release was either rolled back, or has not replaced the rollback target. */
  private boolean isRejected(Task task, Service service) {
    ServiceRevision own = state.serviceRevision(task.revision()).orElseThrow();
    return service.hasWatchedUpdate()
        && Optional.ofNullable(service.previousRevision())
            .flatMap(state::serviceRevision)
            .filter(previous -> !previous.spec().hasSameTaskConfig(own.spec()))
            .filter(
                previous -> previous.cause().rollback() != null || previous.number() < own.number())
            .isPresent();
  }

  /**
   * Returns the task's hostname with template placeholders expanded the same way as on its node, or
   * an empty string if the spec sets no hostname.
   */
  private String hostname(
      Task task, String taskName, Id node, Service service, ServiceSpec currentSpec) {
    ServiceSpec taskSpec = spec(task.revision());
    String hostname = taskSpec.task().container().hostname();
    if (!hostname.contains(Placeholder.OPEN)) {
      return hostname;
    }
    return state
        .node(node)
        .map(host ->
            new PlaceholderContext(
                service.id(),
                currentSpec.name(),
                taskSpec.labels(),
                node,
                host.description(),
                task.id(),
                taskName,
                task.slot()))
        .flatMap(context -> context.expand(hostname))
        .orElse("");
  }

  private Backend.State stateOf(Task task, Id node, boolean updated) {
    if (downNodes.contains(node)) {
      return Backend.State.UNAVAILABLE;
    }
    if (!isRunning(task)) {
      if (!task.shouldRun()) {
        return hasLostReadiness(task) || runsPreStop(task)
            ? Backend.State.DRAINING
            : Backend.State.UNAVAILABLE;
      } else if (hasLostReadiness(task)) {
        return Backend.State.UNREADY;
      }
      // The slot's hostname stays with the previous task while its hooks run.
      return state.tasksInSlot(task.service(), task.slotKey()).anyMatch(this::runsPreStop)
          ? Backend.State.UNAVAILABLE
          : Backend.State.STARTING;
    }
    if (task.canary()) {
      // The canary of an update that has failed or was replaced gets no more requests.
      return task.shouldRun() && updated ? Backend.State.CANARY : Backend.State.DRAINING;
    }
    return task.shouldRun() ? Backend.State.SERVING : Backend.State.DRAINING;
  }

  private boolean runsPreStop(Task task) {
    return !task.shouldRun()
        && task.holdsAddresses()
        && !downNodes.contains(task.node())
        && !spec(task.revision()).task().container().preStop().isEmpty();
  }

  static boolean hasLostReadiness(Task task) {
    return task.state() == TaskState.RUNNING && task.status().awaitsReadiness();
  }

  private ServiceSpec spec(Id revision) {
    return state.serviceRevision(revision).map(ServiceRevision::spec).orElseThrow();
  }

  private void addStandaloneContainers() {
    for (Node node : state.nodesById()) {
      for (Attachment attachment : node.isDown() ? List.<Attachment>of() : attachments(node)) {
        Optional.ofNullable(byId.get(attachment.network()))
            .ifPresent(overlay -> overlay.add(node.id(), attachment));
      }
    }
  }

  static List<Attachment> attachments(Node node) {
    @Nullable NodeNetworkStatus network = node.description().network();
    return network == null ? List.of() : network.attachments();
  }

  /** Returns the short ID of a task's container, which is also its default hostname. */
  static String containerId(Task task) {
    Task.@Nullable ContainerStatus container = task.status().container();
    String id = container == null ? "" : container.id().toString();
    return id.substring(0, Math.min(id.length(), SHORT_ID_LENGTH));
  }

  /**
   * Returns whether a task is running. As in Swarm, a task with a health check is running only once
   * it is healthy. A paused task receives no requests.
   */
  static boolean isRunning(Task task) {
    return task.isServing();
  }
}
