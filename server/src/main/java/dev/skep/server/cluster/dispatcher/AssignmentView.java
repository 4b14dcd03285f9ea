package dev.skep.server.cluster.dispatcher;

import dev.skep.api.Id;
import dev.skep.api.model.Access;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.model.UpdateStatus.ImagePull;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.OneTimeWork;
import dev.skep.api.state.RetainedImages;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.PushedImage;
import dev.skep.api.value.RegistryLogin;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.OwnedVolumes;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.AssignedTask.NetworkAddress;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Pure functions that derive a node's assignments from the cluster state. */
final class AssignmentView {
  private AssignmentView() {}

  /**
   * Returns the assignment for a task, or empty if the task is not currently assigned to the node.
   */
  static Optional<AssignedTask> assigned(ClusterState state, Id node, Id task) {
    return state
        .task(task)
        .filter(found -> node.equals(found.node()))
        .flatMap(found -> assigned(state, node, found));
  }

  /**
   * Returns all tasks assigned to a node. Terminated tasks are included because their containers
   * are kept until the task is deleted.
   */
  static List<AssignedTask> all(ClusterState state, Id node) {
    return state
        .tasksOnNode(node)
        .flatMap(task -> assigned(state, node, task).stream())
        .sorted(Comparator.comparing(AssignedTask::id))
        .toList();
  }

  private static Optional<AssignedTask> assigned(ClusterState state, Id node, Task task) {
    return state
        .serviceRevision(task.revision())
        .map(revision -> {
          List<PublishedPort> hostPorts =
              revision.spec().endpoint().ports().stream()
                  .filter(port -> port.mode() == PublishMode.HOST)
                  .toList();
          return new AssignedTask(
              task.id(),
              task.service(),
              revision.spec().name(),
              revision.spec().labels(),
              task.slot(),
              node,
              desiredState(task),
              UnpinnedImages.keepLocal(
                  state,
                  task.service(),
                  revision.spec(),
                  withoutLateHooks(state, task, OwnedVolumes.labeled(state, revision.spec()))),
              hostPorts,
              addresses(state, task, revision.spec()),
              loginReferences(state, task.service(), revision.spec().task()),
              OneTimeWork.isPerformedBy(state, task.service()),
              VolumeUse.isPinned(state, task),
              task.state() == TaskState.RUNNING,
              state.settings().effectiveLogLimitBytes(),
              stackGroup(revision),
              state.node(node).map(it -> it.description().hostname()).orElse(""),
              task.namedResources(),
              AssignedTask.SlotStorage.of(state, task, revision.spec()));
        });
  }

  /**
   * Removes the {@code pre_stop} hooks of a task that must stop immediately, because it was
   * orphaned or superseded, or its volume has failed over.
   */
  private static TaskSpec withoutLateHooks(ClusterState state, Task task, TaskSpec spec) {
    boolean late =
        !spec.container().preStop().isEmpty()
            && (task.state().isTerminal()
                || isSuperseded(state, task)
                || VolumeUse.of(state, task).stream()
                    .filter(VolumeUse::followsBinding)
                    .flatMap(use -> state.volumeByName(use.name()).stream())
                    .anyMatch(
                        volume -> volume.node() != null && !volume.node().equals(task.node())));
    return late ? spec.withContainer(spec.container().withPreStop(List.of())) : spec;
  }

  /**
   * Returns whether a {@code stop-first} replacement no longer waits for a task, which happens if
   * the task's node was down.
   */
  private static boolean isSuperseded(ClusterState state, Task task) {
    return task.desired() == TaskState.SHUTDOWN
        && state
            .tasksInSlot(task.service(), task.slotKey())
            .filter(next -> next.meta().version() > task.meta().version())
            .filter(next -> next.desired() == TaskState.RUNNING && next.moveTarget() == null)
            .anyMatch(next -> stopsFirst(state, task) && stopsFirst(state, next));
  }

  private static boolean stopsFirst(ClusterState state, Task task) {
    return Stream.concat(
            state.serviceRevision(task.revision()).map(ServiceRevision::spec).stream(),
            state.spec(task.service()).stream())
        .allMatch(spec ->
            VolumeUse.hasExclusiveVolumes(spec)
                || (spec.update().order() != Order.START_FIRST
                    && spec.rollback().order() != Order.START_FIRST));
  }

  /** Names a deployer's stacks by its first pattern, which bounds the size of an assignment. */
  private static String stackGroup(ServiceRevision revision) {
    List<String> patterns =
        Optional.ofNullable(revision.deployer()).map(Access::stacks).orElse(List.of());
    return patterns.size() > 1
        ? "%s and %d more".formatted(patterns.getFirst(), patterns.size() - 1)
        : String.join("", patterns);
  }

  /**
   * Returns whether an update of a task requires its assignment to be sent again. That includes its
   * start, because the agent process that reported it may have been replaced since.
   */
  static boolean changesAssignment(Task before, Task after) {
    return before.desired() != after.desired()
        || !Objects.equals(before.node(), after.node())
        || (before.state() != TaskState.RUNNING && after.state() == TaskState.RUNNING);
  }

  /** Returns the active tasks that a change to another object can make pinned or one-time. */
  static Stream<Task> reclassifiedBy(Change change, ClusterState state) {
    Stream<Task> candidates =
        switch (change) {
          case Change.Created(Service service) -> awaitedTasks(state, service);
          case Change.Updated(Service before, Service after)
              when !before.revision().equals(after.revision()) ->
              Stream.concat(
                  awaitedTasks(state, after),
                  state.spec(after.id()).filter(VolumeUse::usesVolumes).stream()
                      .flatMap(_ -> state.tasksOfService(after.id())));
          case Change.Created(Volume volume) when volume.node() != null ->
              VolumeUse.usersOn(state, volume.node(), volume.name()).stream();
          default -> Stream.empty();
        };
    return candidates.filter(Task::occupiesNode);
  }

  private static Stream<Task> awaitedTasks(ClusterState state, Service dependent) {
    return state.spec(dependent.id()).stream()
        .flatMap(spec -> spec.dependencies().stream())
        .flatMap(dependency -> state.serviceByName(dependency.service()).stream())
        .filter(service -> OneTimeWork.isPerformedBy(state, service.id()))
        .flatMap(service -> state.tasksOfService(service.id()));
  }

  /** Returns the image pull that a service's update requests, if there is one. */
  static Optional<ImagePull> pull(Service service) {
    return Optional.ofNullable(service.update())
        .map(UpdateStatus::pull)
        .filter(_ -> !service.isRemoving());
  }

  /**
   * Returns a task template for each image that a node must pull for an update, a volume move or a
   * standby.
   */
  static List<AssignedTask> requestedPulls(ClusterState state, Id node) {
    return Stream.concat(
            state
                .services()
                .flatMap(service ->
                    pull(service)
                        .filter(pull -> pull.nodes().contains(node))
                        .map(pull -> template(state, node, pull.id(), service))
                        .stream()),
            VolumeMoves.allPulls(state, node).stream()
                .map(pull -> template(state, node, pull.id(), pull.service())))
        .toList();
  }

  private static AssignedTask template(ClusterState state, Id node, Id request, Service service) {
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    return new AssignedTask(
        request,
        service.id(),
        spec.name(),
        spec.labels(),
        0,
        node,
        TaskState.READY,
        UnpinnedImages.keepLocal(state, service.id(), spec, spec.task()),
        List.of(),
        List.of(),
        loginReferences(state, service.id(), spec.task()),
        false,
        false,
        false,
        0,
        stackGroup(state.serviceRevision(service.revision()).orElseThrow()),
        state.node(node).map(it -> it.description().hostname()).orElse(""),
        Map.of(),
        null);
  }

  /** Returns the registry logins to try for pulling the image of a service's task. */
  static List<RegistryLogin> logins(ClusterState state, Id service, TaskSpec task) {
    return state
        .service(service)
        .map(found ->
            RegistryLogin.candidates(
                task.container().image(),
                found.logins(),
                state.cluster().map(Cluster::logins).orElse(List.of())))
        .orElse(List.of());
  }

  private static List<AssignedTask.Login> loginReferences(
      ClusterState state, Id service, TaskSpec task) {
    return logins(state, service, task).stream()
        .map(login -> new AssignedTask.Login(login.credentials().digest(), login.describe()))
        .toList();
  }

  /** Returns the task's network addresses, or an empty list if they have been released. */
  private static List<NetworkAddress> addresses(ClusterState state, Task task, ServiceSpec spec) {
    if (!task.holdsAddresses()) {
      return List.of();
    }
    List<String> networks = spec.addressedNetworks();
    return IntStream.range(0, networks.size())
        .mapToObj(i -> {
          Id network = state.idByName(Kind.NETWORK, networks.get(i)).orElseThrow();
          return new NetworkAddress(network, networks.get(i), task.addresses().get(i));
        })
        .toList();
  }

  /**
   * Returns the desired state to send to the node. A terminated task must never run again, even if
   * the node has lost both its local state and the container.
   */
  private static TaskState desiredState(Task task) {
    boolean terminated = task.state().isTerminal() && TaskState.SHUTDOWN.isAfter(task.desired());
    return terminated ? TaskState.SHUTDOWN : task.desired();
  }

  /**
   * Returns the given images that are not referenced by any service, rollback target or earlier
   * stack revision. A pushed image counts only while it is a service's current image, because the
   * layer store keeps it for rollbacks.
   */
  static List<String> unusedImages(ClusterState state, List<String> images) {
    Set<String> needed =
        Stream.of(
                RetainedImages.of(state).filter(image -> !PushedImage.matches(image)),
                RetainedImages.ofHooks(state),
                state
                    .activeServices()
                    .flatMap(service -> state.spec(service.id()).stream())
                    .map(spec -> spec.task().container().image()))
            .flatMap(names -> names)
            .map(AssignmentView::digestOf)
            .collect(Collectors.toSet());
    return images.stream().filter(image -> !needed.contains(digestOf(image))).toList();
  }

  private static String digestOf(String image) {
    return ImageName.of(image).normalized();
  }

  /** Returns whether a task may still need its secrets, configs and registry credentials. */
  static boolean needsPayloads(ClusterState state, AssignedTask task) {
    return !task.desired().isAfter(TaskState.COMPLETE)
        && state.task(task.id()).filter(found -> !found.state().isTerminal()).isPresent();
  }

  /**
   * Returns the secret and config versions that a task references, plus its registry credentials,
   * keyed by digest.
   */
  static Map<String, PayloadVersion> payloads(ClusterState state, AssignedTask task) {
    ContainerSpec container = task.spec().container();
    Map<String, PayloadVersion> found = new LinkedHashMap<>();
    Stream.concat(
            versions(state, Kind.SECRET, container.secrets()),
            versions(state, Kind.CONFIG, container.configs()))
        .forEach(version -> found.put(version.digest(), version));
    if (!task.logins().isEmpty()) {
      logins(state, task.service(), task.spec())
          .forEach(login -> found.put(login.credentials().digest(), login.credentials()));
    }
    return found;
  }

  private static Stream<PayloadVersion> versions(
      ClusterState state, Kind kind, List<ContainerSpec.FileReference> files) {
    return files.stream()
        .flatMap(file ->
            Optional.ofNullable(file.object())
                .flatMap(object -> state.payload(kind, object))
                .flatMap(payload -> payload.version(file.digest()))
                .stream());
  }

  /**
   * Returns the {@linkplain AssignedTask#queueOwner owner} of a task, an update or a hook for which
   * a node needs an image, or empty if there is none.
   */
  static Optional<String> findImageOwner(ClusterState state, Id node, String image) {
    if (HookAssignments.needsImage(state, node, image)) {
      return Optional.of("");
    }
    return Stream.concat(
            all(state, node).stream().filter(task -> needsPayloads(state, task)),
            requestedPulls(state, node).stream())
        .filter(task -> task.spec().container().image().equals(image))
        .map(AssignedTask::queueOwner)
        .findFirst();
  }
}
