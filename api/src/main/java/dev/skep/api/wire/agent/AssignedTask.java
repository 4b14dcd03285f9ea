package dev.skep.api.wire.agent;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.api.engine.PlaceholderContext;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.HostPathFindings;
import dev.skep.api.state.SlotVolumes;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Strings;
import dev.skep.api.value.TaskState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A task assignment, with everything that a node needs to run the task.
 *
 * @param id the task ID
 * @param service the ID of the task's service
 * @param serviceName the service name, used in the container's name and labels
 * @param serviceLabels the service's labels, used to expand placeholders
 * @param slot the slot number, starting at 1; 0 for global services
 * @param node the ID of the assigned node
 * @param desired the desired state
 * @param spec the task spec
 * @param hostPorts the ports to publish on this host
 * @param addresses the task's addresses on cluster networks, in attachment order
 * @param logins the registry logins to try for pulling the image, in order
 * @param oneTime whether the task performs {@linkplain dev.skep.api.state.OneTimeWork one-time
 *     work}, so that its node must never start it twice
 * @param pinned whether the task uses a pinned volume, so that its node must not start it without a
 *     manager
 * @param started whether the managers count the task as running. They ignore reports of earlier
 *     states, so a node that has no running container for it must end the task.
 * @param logLimitBytes the size limit of the container's log if neither the spec nor the engine
 *     sets one, or 0 for no limit
 * @param stackGroup names the stacks of the deployer that wrote the spec, such as {@code team-*},
 *     or is empty if an administrator wrote it
 * @param nodeName the node's hostname for templates, or empty if the leader runs skep 0.1
 * @param namedResources the names of the task's generic resources, by kind
 * @param slotStorage the volumes of the task's slot, or null if its anonymous volumes end with it
 */
@Withers
public record AssignedTask(
    Id id,
    Id service,
    String serviceName,
    Map<String, String> serviceLabels,
    int slot,
    Id node,
    TaskState desired,
    TaskSpec spec,
    List<ServiceSpec.PublishedPort> hostPorts,
    List<NetworkAddress> addresses,
    List<Login> logins,
    boolean oneTime,
    boolean pinned,
    boolean started,
    long logLimitBytes,
    String stackGroup,
    String nodeName,
    Map<String, List<String>> namedResources,
    @Nullable SlotStorage slotStorage)
    implements AssignedTaskBuilder.With {
  public AssignedTask {
    serviceLabels = Map.copyOf(serviceLabels);
    hostPorts = List.copyOf(hostPorts);
    addresses = List.copyOf(addresses);
    logins = Immutable.list(logins);
    stackGroup = Objects.requireNonNullElse(stackGroup, "");
    namedResources = Immutable.map(namedResources);
    nodeName = Immutable.string(nodeName);
  }

  /** Creates an assignment without a default log limit, a stack group, and a node name. */
  public AssignedTask(
      Id id,
      Id service,
      String serviceName,
      Map<String, String> serviceLabels,
      int slot,
      Id node,
      TaskState desired,
      TaskSpec spec,
      List<ServiceSpec.PublishedPort> hostPorts,
      List<NetworkAddress> addresses,
      List<Login> logins,
      boolean oneTime,
      boolean pinned,
      boolean started) {
    this(
        id,
        service,
        serviceName,
        serviceLabels,
        slot,
        node,
        desired,
        spec,
        hostPorts,
        addresses,
        logins,
        oneTime,
        pinned,
        started,
        0,
        "",
        "",
        Map.of(),
        null);
  }

  /**
   * The {@linkplain dev.skep.api.state.SlotVolumes volumes of a slot}.
   *
   * @param volumes the names of the existing volumes
   * @param labels the labels of the volumes that the task creates
   */
  public record SlotStorage(List<String> volumes, Map<String, String> labels) {
    /** The label with which a prune treats an unused volume as an anonymous one. */
    private static final String ANONYMOUS_LABEL = "com.docker.volume.anonymous";

    public SlotStorage {
      volumes = Immutable.list(volumes);
      labels = Immutable.map(labels);
    }

    /** Returns the storage of an assigned task, or null if it has none. */
    public static @Nullable SlotStorage of(ClusterState state, Task task, ServiceSpec spec) {
      Map<String, String> labels = new HashMap<>(Map.of(ANONYMOUS_LABEL, ""));
      state
          .stackByName(Stack.nameIn(spec.labels()))
          .map(Stack::expiry)
          .ifPresent(expiry -> labels.put(Volume.OWNER_LABEL, expiry.owner().toString()));
      return SlotVolumes.applyTo(state, task.service())
          ? new SlotStorage(SlotVolumes.mountedBy(state, task), labels)
          : null;
    }
  }

  /**
   * A reference to registry credentials.
   *
   * @param digest the digest of the payload that holds the credentials
   * @param description names the login in error messages
   */
  public record Login(String digest, String description) {}

  /**
   * A task's address on a cluster network.
   *
   * @param network the network ID
   * @param name the network name
   * @param address the task's address
   */
  public record NetworkAddress(Id network, String name, Ipv4 address) {}

  /** Returns a copy with the given container spec. */
  public AssignedTask withContainer(ContainerSpec container) {
    return withSpec(spec.withContainer(container));
  }

  /**
   * Returns a copy that is attached only to the engine's predefined networks, for nodes that do not
   * support cluster networks.
   */
  public AssignedTask withoutNetworks() {
    List<TaskSpec.NetworkAttachment> predefined =
        spec.networks().stream()
            .filter(attachment -> Network.PREDEFINED.contains(attachment.network()))
            .toList();
    return withSpec(spec.withNetworks(predefined)).withAddresses(List.of());
  }

  /**
   * Returns whose share of the node's queues the task uses: that of its stack group, or else that
   * of its stack. A deployer thus gains nothing by creating more stacks.
   */
  public String queueOwner() {
    return stackGroup.isEmpty() ? Stack.nameIn(serviceLabels) : stackGroup;
  }

  /**
   * Returns whether this task can write to a named volume that another task on its node mounts, or
   * to the source of one of that task's writable bind mounts.
   */
  public boolean writesToVolumeOf(AssignedTask other) {
    List<String> mounted = other.volumeNames(_ -> true).toList();
    return volumeNames(mount -> !mount.readOnly()).anyMatch(mounted::contains)
        || writtenPaths().anyMatch(other.writtenPaths().toList()::contains)
        || (other.inheritsVolumes() && service.equals(other.service) && slot == other.slot);
  }

  /** Returns whether the task gets volumes to which an earlier task of its slot has written. */
  public boolean inheritsVolumes() {
    return slotStorage != null && !slotStorage.volumes().isEmpty();
  }

  private Stream<String> writtenPaths() {
    return spec.container().mounts().stream()
        .filter(mount -> mount.type() == ContainerSpec.Mount.Type.BIND && !mount.readOnly())
        .map(mount -> Strings.normalizePath(mount.source()))
        .filter(path -> !HostPathFindings.isSystemPath(path));
  }

  /** Returns the values of the task's templates. They do not change with the host's own name. */
  public PlaceholderContext placeholders(Node.Description host) {
    return new PlaceholderContext(
        service,
        serviceName,
        serviceLabels,
        node,
        nodeName.isEmpty() ? host : host.withHostname(nodeName),
        id,
        name(),
        slot);
  }

  /** Both tasks have the same host, so its description does not affect a comparison. */
  private Stream<String> volumeNames(Predicate<ContainerSpec.Mount> filter) {
    PlaceholderContext context = withNodeName("").placeholders(Node.Description.unknown("host"));
    return spec.container().mounts().stream()
        .filter(mount -> mount.type() == ContainerSpec.Mount.Type.VOLUME && filter.test(mount))
        .flatMap(mount -> context.expand(mount.source()).stream())
        .filter(name -> !name.isEmpty());
  }

  /** Returns the Swarm task name, which is also the container name. */
  public String name() {
    return serviceName + "." + (slot == 0 ? node.toString() : String.valueOf(slot)) + "." + id;
  }
}
