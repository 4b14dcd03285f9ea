package dev.skep.api.model;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonSubTypes.Type;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.value.HostIp;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.NameRules;
import dev.skep.api.value.Protocol;
import dev.skep.api.value.TaskState;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The desired state of a service.
 *
 * @param name the service name; see {@link NameRules}
 * @param labels the labels of the service itself, not of its containers
 * @param task the task template
 * @param mode the service mode, which determines the number and distribution of tasks
 * @param update the policy for rolling updates
 * @param rollback the policy for rollbacks
 * @param endpoint the resolution mode and published ports
 * @param dependencies the services that this service's tasks wait for before they start; changing
 *     them does not restart tasks
 * @param routes the HTTP routes. Changing them restarts tasks only if the service joins or leaves
 *     the ingress network as a result.
 * @param job the triggers and limits of a job that runs on a schedule or on request; otherwise null
 * @param swarmSyntax the optional forms of Swarm's JSON that the client used. They affect only the
 *     Docker API's responses.
 * @param autoscale the autoscaling settings, or null if only users change the number of replicas.
 *     Changing them does not restart tasks.
 * @param backup the preparation for backups of its volumes, or null. Changing it does not restart
 *     tasks.
 * @param standby the request for a standby copy of its pinned volumes, or null. Changing it does
 *     not restart tasks.
 * @param rollout the checks of updates against real traffic, or null. Changing them does not
 *     restart tasks.
 * @param disruption the disruption budget, or null for the default. Changing it does not restart
 *     tasks.
 * @param stackDependencies the {@linkplain StackDependency other stacks and their services} that
 *     the tasks also wait for. Changing them does not restart tasks.
 * @param imageUpdate how the service follows its image tag, or null if it does not. Changing it
 *     does not restart tasks.
 * @param sharesVolumes whether several tasks use one copy of each kept named volume, as in Compose,
 *     instead of one copy on each node, as in Swarm. Changing it does not restart tasks.
 * @param releaseDefaults the release settings that skep has chosen, or null if the service follows
 *     Swarm's rules. Changing them does not restart tasks.
 */
@Withers
public record ServiceSpec(
    String name,
    Map<String, String> labels,
    TaskSpec task,
    Mode mode,
    UpdatePolicy update,
    UpdatePolicy rollback,
    Endpoint endpoint,
    List<Dependency> dependencies,
    List<Route> routes,
    @Nullable JobSpec job,
    List<SwarmSyntax> swarmSyntax,
    @Nullable Autoscale autoscale,
    @Nullable BackupHook backup,
    @Nullable StandbySpec standby,
    @Nullable RolloutSpec rollout,
    @SinceLevel(2) @Nullable DisruptionSpec disruption,
    @SinceLevel(2) List<String> stackDependencies,
    @SinceLevel(2) @Nullable ImageUpdateSpec imageUpdate,
    @SinceLevel(3) boolean sharesVolumes,
    @SinceLevel(3) @Nullable ReleaseDefaults releaseDefaults)
    implements ServiceSpecBuilder.With {
  public ServiceSpec {
    labels = Immutable.map(labels);
    dependencies = Immutable.list(dependencies);
    routes = Immutable.list(routes);
    swarmSyntax = Immutable.list(swarmSyntax);
    stackDependencies = Immutable.list(stackDependencies);
  }

  /** Creates a spec without routes that the Docker API returns in its standard form. */
  public ServiceSpec(
      String name,
      Map<String, String> labels,
      TaskSpec task,
      Mode mode,
      UpdatePolicy update,
      UpdatePolicy rollback,
      Endpoint endpoint,
      List<Dependency> dependencies) {
    this(
        name,
        labels,
        task,
        mode,
        update,
        rollback,
        endpoint,
        dependencies,
        List.of(),
        null,
        List.of(),
        null,
        null,
        null,
        null,
        null,
        List.of(),
        null,
        false,
        null);
  }

  /** Returns the release settings that skep has chosen, which can be none. */
  public ReleaseDefaults defaulted() {
    return releaseDefaults == null ? ReleaseDefaults.NONE : releaseDefaults;
  }

  /** Returns whether the tasks wait for any service, in this stack or another. */
  public boolean hasDependencies() {
    return !dependencies.isEmpty() || !stackDependencies.isEmpty();
  }

  /** Returns the image reference of the tasks. */
  public ImageName image() {
    return ImageName.of(task.container().image());
  }

  /** Returns a copy whose image is pinned to a digest. */
  public ServiceSpec withImageDigest(String digest) {
    return withTask(
        task.withContainer(task.container().withImage(image().withDigest(digest).toString())));
  }

  /** Returns whether the leader checks the image's tag for new digests. */
  public boolean followsTag() {
    return imageUpdate != null && image().hasTag();
  }

  /** Returns the canary that precedes the service's updates, or empty if there is none. */
  public Optional<RolloutSpec.Canary> canary() {
    return Optional.ofNullable(rollout).map(RolloutSpec::canary);
  }

  /**
   * Returns the rollback policy during a rollback, and the update policy otherwise.
   *
   * @param status the service's update status, or null if there is none
   */
  public UpdatePolicy policyFor(@Nullable UpdateStatus status) {
    return status != null && status.isRollback() && !status.isCompleted() ? rollback : update;
  }

  /** Returns the desired number of replicas, or empty if the service is not in replicated mode. */
  public OptionalLong replicas() {
    return mode instanceof Mode.Replicated replicated
        ? OptionalLong.of(replicated.replicas())
        : OptionalLong.empty();
  }

  /**
   * Returns this spec with the number of replicas that it gets when it replaces the given spec. An
   * autoscaled service keeps its current number, limited to the new bounds, and stays suspended if
   * it was scaled to 0. Any other spec is returned unchanged.
   */
  public ServiceSpec keepAutoscaledReplicas(ServiceSpec current) {
    if (autoscale == null || current.replicas().isEmpty()) {
      return this;
    }
    long replicas = current.replicas().getAsLong();
    boolean suspended = replicas == 0 && (current.autoscale != null || mode.equals(current.mode));
    return withMode(new Mode.Replicated(suspended ? 0 : autoscale.clamp(replicas)));
  }

  /** Returns whether the service is a job, whose tasks run to completion. */
  public boolean isJob() {
    return switch (mode) {
      case Mode.Replicated _, Mode.Global _ -> false;
      case Mode.ReplicatedJob _, Mode.GlobalJob _ -> true;
    };
  }

  /** Returns whether the service is a job that runs only on a schedule or on request. */
  public boolean isTriggeredJob() {
    return job != null;
  }

  /** Returns whether the service is a job that runs once for each revision, without a trigger. */
  public boolean isOneTimeJob() {
    return isJob() && !isTriggeredJob();
  }

  /** Returns the state that tasks must reach: complete for a job, and running otherwise. */
  public TaskState targetState() {
    return isJob() ? TaskState.COMPLETE : TaskState.RUNNING;
  }

  /**
   * Returns the effective restart policy. A job's tasks are not restarted after they complete
   * successfully.
   */
  public RestartPolicy restart() {
    RestartPolicy policy = task.restart();
    return isJob() && policy.condition() == RestartPolicy.Condition.ANY
        ? new RestartPolicy(
            RestartPolicy.Condition.ON_FAILURE,
            policy.delay(),
            policy.maxAttempts(),
            policy.window())
        : policy;
  }

  /**
   * Returns whether a task created from the other spec also satisfies this spec. This method alone
   * determines whether a change starts a rollout.
   *
   * <p>The specs must have the same task template and host ports, and either both or neither must
   * use the ingress network. All other settings change in place: replicas, labels, update settings,
   * and the specific routing mesh ports and routes. The constraints of a job also change in place,
   * so that the job does not run again.
   */
  public boolean hasSameTaskConfig(ServiceSpec other) {
    return hasSameTaskConfigExceptConstraints(other) && (isJob() || hasSameConstraints(other));
  }

  /** Returns a copy with the force-update counter of another spec, to compare the two. */
  public ServiceSpec withForceUpdateOf(ServiceSpec other) {
    return withTask(task.withForceUpdate(other.task.forceUpdate()));
  }

  /**
   * Returns whether both specs have the same placement constraints. In the comparison of specs,
   * these include all settings of {@code x-skep.placement}.
   */
  public boolean hasSameConstraints(ServiceSpec other) {
    return task.placement().hasSameConstraints(other.task.placement());
  }

  /**
   * Returns whether the specs meet the conditions of {@link #hasSameTaskConfig} if their placement
   * constraints are ignored. As in Swarm, a rolling update between such specs keeps the running
   * tasks whose nodes satisfy the new constraints.
   */
  @SuppressWarnings("ReferenceEquality") // Identity is a fast path.
  public boolean hasSameTaskConfigExceptConstraints(ServiceSpec other) {
    return this == other
        || (task.container().equals(other.task.container())
            && task.withoutConstraints().equals(other.task.withoutConstraints())
            && (endpoint.equals(other.endpoint)
                || endpoint.hostPorts().equals(other.endpoint.hostPorts()))
            && usesIngressNetwork() == other.usesIngressNetwork());
  }

  /** Returns whether the proxy forwards requests to the service's tasks. */
  public boolean isProxied() {
    for (Route route : routes) {
      if (route.forwards()) {
        return true;
      }
    }
    return false;
  }

  /** Returns whether the routing mesh or the proxy connects to the service's tasks. */
  public boolean usesIngressNetwork() {
    return endpoint.usesRoutingMesh() || isProxied();
  }

  /** Returns the secrets that the tasks mount, followed by those that the routes use. */
  public List<FileReference> secrets() {
    List<FileReference> mounted = task.container().secrets();
    return routes.isEmpty()
        ? mounted
        : Stream.concat(mounted.stream(), routes.stream().flatMap(Route::secrets)).toList();
  }

  /** Returns the configs that the tasks mount, followed by the pages of the routes. */
  public List<FileReference> configs() {
    List<FileReference> mounted = task.container().configs();
    return routes.isEmpty() ? mounted : Stream.concat(mounted.stream(), pages()).toList();
  }

  /** Returns the maintenance pages of the routes. */
  public Stream<FileReference> pages() {
    return routes.stream().flatMap(route -> Stream.ofNullable(route.maintenancePage()));
  }

  /** Returns the references to secrets and configs, including those of the routes. */
  public Stream<FileReference> files() {
    return Stream.concat(secrets().stream(), configs().stream());
  }

  /** Returns a copy in which each reference to a secret or config is replaced. */
  public ServiceSpec mapFiles(UnaryOperator<FileReference> mapper) {
    ContainerSpec container = task.container();
    return withTask(
            task.withContainer(
                container
                    .withSecrets(container.secrets().stream().map(mapper).toList())
                    .withConfigs(container.configs().stream().map(mapper).toList())))
        .mapRouteSecrets(mapper)
        .mapPages(mapper);
  }

  /** Returns a copy in which each reference of a route to its maintenance page is replaced. */
  public ServiceSpec mapPages(UnaryOperator<FileReference> mapper) {
    return withRoutes(
        routes.stream()
            .map(route ->
                route.maintenancePage() == null
                    ? route
                    : route.withMaintenancePage(mapper.apply(route.maintenancePage())))
            .toList());
  }

  /** Returns a copy in which each reference of a route to a secret is replaced. */
  public ServiceSpec mapRouteSecrets(UnaryOperator<FileReference> mapper) {
    return withRoutes(routes.stream().map(route -> route.mapSecrets(mapper)).toList());
  }

  /**
   * Returns the networks on which each task has its own address. These are the attached cluster
   * networks, plus the ingress network if the service has routing mesh ports or is proxied.
   */
  public List<String> addressedNetworks() {
    boolean ingress = usesIngressNetwork();
    if (task.networks().isEmpty()) {
      return ingress ? List.of(Network.INGRESS) : List.of();
    }
    Set<String> names = new LinkedHashSet<>();
    task.networks().forEach(attachment -> names.add(attachment.network()));
    names.removeAll(Network.PREDEFINED);
    if (ingress) {
      names.add(Network.INGRESS);
    }
    return List.copyOf(names);
  }

  /**
   * Returns the user-specified virtual IP address on a network, or empty if the address is
   * allocated automatically.
   */
  public Optional<Ipv4> staticVip(String network) {
    return task.networks().stream()
        .filter(attachment -> attachment.network().equals(network))
        .flatMap(attachment -> Stream.ofNullable(attachment.address()))
        .findFirst();
  }

  /** Returns the networks on which the service has a virtual IP address. */
  public List<String> vipNetworks() {
    if (endpoint.mode() != Endpoint.ResolutionMode.VIP) {
      return List.of();
    }
    // The proxy connects directly to the tasks.
    return isProxied() && !endpoint.usesRoutingMesh()
        ? addressedNetworks().stream().filter(name -> !name.equals(Network.INGRESS)).toList()
        : addressedNetworks();
  }

  /** Returns a copy with the given published ports. */
  public ServiceSpec withPorts(List<PublishedPort> newPorts) {
    Endpoint published = new Endpoint(endpoint.mode(), newPorts);
    return withEndpoint(published);
  }

  /** A form of Swarm's JSON that has no effect, but that clients expect to get back. */
  public enum SwarmSyntax {
    /** The networks are at the top level of the spec, which is deprecated. */
    TOP_LEVEL_NETWORKS,
    /** The restart policy has an explicit window of zero. */
    ZERO_RESTART_WINDOW
  }

  /** The service mode, which determines the number and distribution of tasks. */
  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "mode")
  @JsonSubTypes({
    @Type(value = Mode.Replicated.class, name = "replicated"),
    @Type(value = Mode.Global.class, name = "global"),
    @Type(value = Mode.ReplicatedJob.class, name = "replicated-job"),
    @Type(value = Mode.GlobalJob.class, name = "global-job")
  })
  public sealed interface Mode {
    /** Runs a fixed number of identical tasks. */
    record Replicated(long replicas) implements Mode {}

    /** Runs one task on each eligible node. */
    record Global() implements Mode {}

    /**
     * Runs tasks until a fixed number of them have completed.
     *
     * @param maxConcurrent the maximum number of concurrent tasks; 0 is valid only if no
     *     completions are required
     * @param totalCompletions the required number of completed tasks
     */
    record ReplicatedJob(long maxConcurrent, long totalCompletions) implements Mode {
      /**
       * Creates a replicated job mode from the values in an API request. As in the docker CLI, a
       * concurrency of 0 means no limit.
       */
      public static ReplicatedJob fromRequest(long maxConcurrent, long totalCompletions) {
        return new ReplicatedJob(
            maxConcurrent == 0 ? totalCompletions : maxConcurrent, totalCompletions);
      }
    }

    /** Runs one task to completion on each eligible node. */
    record GlobalJob() implements Mode {}
  }

  /**
   * The settings for a rolling update or rollback.
   *
   * @param parallelism the number of slots updated concurrently; 0 means all
   * @param delay the delay between slot updates
   * @param onFailure the action to take when the update fails
   * @param monitor how long a new task is monitored for failure after it starts running
   * @param maxFailureRatio the tolerated fraction of failed tasks, from 0 to 1
   * @param order whether the old task stops before or after the new task starts
   */
  public record UpdatePolicy(
      int parallelism,
      Duration delay,
      FailureAction onFailure,
      Duration monitor,
      double maxFailureRatio,
      Order order) {
    /**
     * Returns Swarm's defaults: update one slot at a time, pause on failure, monitor for 5 seconds,
     * and stop the old task first.
     */
    public static UpdatePolicy defaults() {
      return new UpdatePolicy(
          1, Duration.ZERO, FailureAction.PAUSE, Duration.ofSeconds(5), 0, Order.STOP_FIRST);
    }

    /** Returns a copy with another order. */
    public UpdatePolicy withOrder(Order next) {
      return new UpdatePolicy(parallelism, delay, onFailure, monitor, maxFailureRatio, next);
    }

    /** Returns a copy with another failure action. */
    public UpdatePolicy withOnFailure(FailureAction next) {
      return new UpdatePolicy(parallelism, delay, next, monitor, maxFailureRatio, order);
    }

    /** The action to take when an update fails. */
    public enum FailureAction {
      PAUSE,
      CONTINUE,
      ROLLBACK
    }

    /** The order in which a slot's old task is stopped and its new task is started. */
    public enum Order {
      STOP_FIRST,
      START_FIRST
    }
  }

  /**
   * A dependency on another service, which must be satisfied before this service's tasks start.
   *
   * @param service the other service's full name in the cluster
   * @param condition the condition that the other service must meet
   * @param required whether tasks keep waiting if the other service does not exist or has failed
   *     permanently
   * @param restart whether an apply that replaces the other service's tasks also replaces this
   *     service's tasks
   */
  public record Dependency(String service, Condition condition, boolean required, boolean restart) {
    /** The condition that a dependency must meet. */
    public enum Condition {
      SERVICE_STARTED,
      SERVICE_HEALTHY,
      SERVICE_COMPLETED_SUCCESSFULLY
    }
  }

  /**
   * Specifies how clients reach a service.
   *
   * @param mode whether the service name resolves to a virtual IP address or to the task addresses
   * @param ports the published ports
   */
  public record Endpoint(ResolutionMode mode, List<PublishedPort> ports) {
    public Endpoint {
      ports = Immutable.list(ports);
    }

    /**
     * Returns the ports that are published in host mode, sorted. They are part of each task's
     * container configuration.
     */
    List<PublishedPort> hostPorts() {
      return ports.stream()
          .filter(port -> port.mode() == PublishedPort.PublishMode.HOST)
          .sorted(
              Comparator.comparing(PublishedPort::protocol)
                  .thenComparingInt(PublishedPort::target)
                  .thenComparingInt(PublishedPort::published)
                  .thenComparing(PublishedPort::hostIp))
          .toList();
    }

    /** Returns whether any port is published through the routing mesh. */
    public boolean usesRoutingMesh() {
      for (PublishedPort port : ports) {
        if (port.mode() == PublishedPort.PublishMode.INGRESS) {
          return true;
        }
      }
      return false;
    }

    /**
     * Returns the routing mesh ports that need an automatically allocated port number, in spec
     * order and without their options.
     */
    public List<PublishedPort> dynamicPorts() {
      return ports.stream()
          .filter(PublishedPort::isDynamic)
          .map(PublishedPort::allocationKey)
          .toList();
    }

    /**
     * Returns whether the given port allocations match this endpoint's dynamic ports exactly and do
     * not conflict with any user-specified port.
     */
    boolean isSatisfiedBy(List<PublishedPort> allocated) {
      return allocated.stream().map(PublishedPort::allocationKey).toList().equals(dynamicPorts())
          && allocated.stream().map(PublishedPort::nodePort).noneMatch(explicitPorts()::contains);
    }

    /** Returns the port numbers that the user specified, in either ingress or host mode. */
    public Set<Node.Port> explicitPorts() {
      return ports.stream()
          .filter(port -> port.published() != 0)
          .map(PublishedPort::nodePort)
          .collect(Collectors.toSet());
    }

    /**
     * Returns whether the user explicitly published the given port number, in either ingress or
     * host mode.
     */
    public boolean publishesExplicitly(Protocol protocol, int published) {
      return ports.stream()
          .anyMatch(port -> port.protocol() == protocol && port.published() == published);
    }

    /**
     * Returns all ports, with the allocated numbers filled in for the ports that do not specify
     * one.
     */
    public List<PublishedPort> resolvePorts(List<PublishedPort> allocated) {
      Map<PublishedPort, Queue<Integer>> remaining = new HashMap<>();
      for (PublishedPort port : allocated) {
        remaining
            .computeIfAbsent(port.allocationKey(), _ -> new ArrayDeque<>())
            .add(port.published());
      }
      return ports.stream()
          .map(port -> {
            Queue<Integer> numbers = port.isDynamic() ? remaining.get(port.allocationKey()) : null;
            return numbers == null || numbers.isEmpty()
                ? port
                : port.withPublished(numbers.remove());
          })
          .toList();
    }

    /** Returns an endpoint in VIP mode with no published ports. */
    public static Endpoint none() {
      return new Endpoint(ResolutionMode.VIP, List.of());
    }

    /**
     * Determines whether the service name resolves to a virtual IP address or to the task addresses
     * (DNS round-robin).
     */
    public enum ResolutionMode {
      VIP,
      DNSRR
    }
  }

  /**
   * A published port.
   *
   * @param protocol the transport protocol
   * @param target the port inside the container
   * @param published the externally reachable port, or 0 to allocate one automatically
   * @param mode whether the port is published on every node through the routing mesh, or only on
   *     the task's host
   * @param preserveClientIp whether each node forwards external clients of a routing mesh port only
   *     to its own tasks, which then see the client's address
   * @param hostIp the loopback address on which nodes publish the port, in the canonical form of
   *     {@link HostIp}, or an empty string for all addresses
   */
  @Withers
  public record PublishedPort(
      Protocol protocol,
      int target,
      int published,
      PublishMode mode,
      boolean preserveClientIp,
      String hostIp)
      implements ServiceSpecPublishedPortBuilder.With {
    /**
     * First port of the dynamic range, which is the same as in Swarm. Users can also publish ports
     * in this range explicitly.
     */
    public static final int FIRST_DYNAMIC_PORT = 30_000;

    /** Last port of the dynamic range. */
    public static final int LAST_DYNAMIC_PORT = 32_767;

    /** Creates a port on all addresses that does not preserve the client's address. */
    public PublishedPort(Protocol protocol, int target, int published, PublishMode mode) {
      this(protocol, target, published, mode, false, HostIp.ALL);
    }

    /** Returns the protocol and the published number. */
    public Node.Port nodePort() {
      return new Node.Port(protocol, published);
    }

    /** Returns a copy with only the settings that Swarm supports. */
    public PublishedPort withoutOptions() {
      return new PublishedPort(protocol, target, published, mode);
    }

    /** Returns whether both ports are the same mapping on two different loopback addresses. */
    public boolean differsOnlyInLoopbackAddress(PublishedPort other) {
      return !hostIp.isEmpty()
          && !other.hostIp.isEmpty()
          && !hostIp.equals(other.hostIp)
          && withHostIp(other.hostIp).equals(other);
    }

    /**
     * Returns whether this is a routing mesh port that needs an automatically allocated port
     * number.
     */
    public boolean isDynamic() {
      return published == 0 && mode == PublishMode.INGRESS;
    }

    /** Returns whether this port takes a number from the dynamic range. */
    public boolean usesDynamicRange() {
      return isDynamic() || (published >= FIRST_DYNAMIC_PORT && published <= LAST_DYNAMIC_PORT);
    }

    /**
     * Returns the fields that identify a dynamic port, so that changing an option keeps its number.
     */
    PublishedPort allocationKey() {
      return new PublishedPort(protocol, target, 0, mode);
    }

    /** Determines whether a port is published on every node or only on the task's host. */
    public enum PublishMode {
      INGRESS,
      HOST
    }
  }
}
