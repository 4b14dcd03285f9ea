package dev.skep.agent.docker;

import dev.skep.agent.files.PlaceholderExpander;
import dev.skep.agent.files.TaskFiles.TaskFile;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Node;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.validation.engine.EngineOptionValidator;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds the container create request for a task. Every setting in the task spec is either included
 * in the request or rejected.
 */
final class ContainerRequest {
  private static final String RESOURCE_ENV_PREFIX = "DOCKER_RESOURCE_";

  private final AssignedTask task;
  private final ContainerSpec container;
  private final HostNetworkConfig attachment;
  private final Endpoints endpoints;
  private final List<TaskFile> files;
  private final Id node;
  private final String engineVersion;
  private final Mapping hostConfig;

  /** Creates the request for a task that is not attached to any cluster network. */
  ContainerRequest(AssignedTask task, Id node, Node.Description host, List<TaskFile> files)
      throws RuntimeFailure.Rejected {
    this(task, node, host, files, Endpoints.none());
  }

  /**
   * Creates the request for a task.
   *
   * @param node the ID of the node, which is stored in a container label
   * @param host the node description used to expand template placeholders
   * @param files the task's secret and config files, which must already exist
   * @param endpoints the container's endpoints on cluster networks
   * @throws RuntimeFailure.Rejected if a setting cannot be applied
   */
  ContainerRequest(
      AssignedTask task, Id node, Node.Description host, List<TaskFile> files, Endpoints endpoints)
      throws RuntimeFailure.Rejected {
    this.endpoints = endpoints;
    this.task = task;
    this.node = node;
    this.files = files;
    this.container = new PlaceholderExpander(task, host).expand(task.spec().container());
    this.attachment = HostNetworkConfig.of(task);
    this.engineVersion = host.engineVersion();
    this.hostConfig = hostConfig();
  }

  /**
   * Returns the request body for {@code POST /containers/create}.
   *
   * @param networkCount the number of endpoints to include; the remaining ones are connected after
   *     creation
   */
  Mapping body(int networkCount) {
    JsonObjectBuilder body =
        new JsonObjectBuilder()
            .put("Image", Tree.of(ImageName.of(container.image()).withDefaultTag()))
            .put("Labels", Tree.ofStringMap(Labels.of(task, node)))
            .put("Env", Tree.ofStrings(environment()))
            .put("Tty", Tree.of(container.tty()))
            .put("OpenStdin", Tree.of(container.openStdin()))
            .put("StopTimeout", Tree.of(wholeSeconds(container.effectiveStopGracePeriod())))
            .put("ExposedPorts", attachment.exposedPorts())
            .putIfNotEmpty("Entrypoint", Tree.ofStrings(container.command()))
            .putIfNotEmpty("Cmd", Tree.ofStrings(container.args()))
            .putIfNotEmpty("User", Tree.of(container.user()))
            .putIfNotEmpty("Hostname", Tree.of(container.hostname()))
            .putIfNotEmpty("WorkingDir", Tree.of(container.workingDir()))
            .putIfNotEmpty("StopSignal", Tree.of(container.stopSignal()))
            .putIfNotEmpty("Domainname", Tree.of(container.engine().domainName()))
            .put("HostConfig", hostConfig)
            .put("NetworkingConfig.EndpointsConfig", endpoints.config(networkCount));
    if (container.healthCheck() != null) {
      body.put("Healthcheck", healthCheck(container.healthCheck()));
    }
    return body.build();
  }

  /** Returns the volume mounts that declare a volume configuration, with placeholders expanded. */
  List<ContainerSpec.Mount> declaredVolumes() {
    return container.mounts().stream().filter(ExistingVolume::isDeclared).toList();
  }

  private List<String> environment() {
    List<String> env = new ArrayList<>(container.env());
    Map<String, Long> reserved = task.spec().resources().reservations().generic();
    // As in Swarm, each reserved generic resource is exposed to the container as an environment
    // variable.
    new TreeMap<>(reserved)
        .forEach((name, amount) ->
            env.add(RESOURCE_ENV_PREFIX + name.toUpperCase(Locale.ROOT) + "=" + amount));
    return env;
  }

  private Mapping hostConfig() throws RuntimeFailure.Rejected {
    JsonObjectBuilder host =
        new JsonObjectBuilder()
            .put("NetworkMode", Tree.of(endpoints.first().orElse(attachment.mode())))
            .put("PortBindings", attachment.portBindings())
            .put("Mounts", Tree.of(mounts()))
            .put("Tmpfs", Tree.ofStringMap(tmpfs()))
            .put("ReadonlyRootfs", Tree.of(container.readOnly()))
            .put("GroupAdd", Tree.ofStrings(container.groups()))
            .put("Sysctls", Tree.ofStringMap(container.sysctls()))
            .put("CapAdd", Tree.ofStrings(capabilities(container.capabilitiesAdd())))
            .put("CapDrop", Tree.ofStrings(capabilities(container.capabilitiesDrop())))
            .put("Ulimits", Tree.of(ulimits()))
            .put("ExtraHosts", Tree.ofStrings(extraHosts()))
            .put("Dns", Tree.ofStrings(nameservers()))
            .put("DnsSearch", Tree.ofStrings(container.dns().search()))
            .put("DnsOptions", Tree.ofStrings(resolverOptions()));
    if (container.init() != null) {
      host.put("Init", Tree.of(container.init()));
    }
    limit(host, task.spec().resources().limits());
    if (container.log() != null) {
      host.putIfNotEmpty("LogConfig.Type", Tree.of(container.log().name()))
          .put("LogConfig.Config", Tree.ofStringMap(container.log().options()));
    }
    EngineOptionsMapper.apply(container.engine(), host);
    return host.build();
  }

  /**
   * Returns the container's DNS servers. The node's embedded DNS server comes first, because it is
   * the only one that resolves service names.
   */
  private List<String> nameservers() {
    return Stream.concat(
            endpoints.nameserver().map(Ipv4::toString).stream(),
            container.dns().nameservers().stream())
        .toList();
  }

  /**
   * Returns the resolver options, with a default for containers on cluster networks. A container
   * without options inherits the host's, and if those include {@code ndots}, the engine does not
   * forward single-label names.
   */
  private List<String> resolverOptions() {
    List<String> configured = container.dns().options();
    return configured.isEmpty() && !endpoints.isEmpty() ? List.of("timeout:5") : configured;
  }

  private static void limit(JsonObjectBuilder host, TaskSpec.Amount limits)
      throws RuntimeFailure.Rejected {
    if (!limits.generic().isEmpty()) {
      throw new RuntimeFailure.Rejected(
          "cannot limit resources %s: only cpus, memory and pids support limits"
              .formatted(String.join(", ", limits.generic().keySet())));
    }
    host.putIfNotEmpty("NanoCpus", EngineOptionsMapper.nonNegative(limits.nanoCpus()))
        .putIfNotEmpty("Memory", EngineOptionsMapper.nonNegative(limits.memoryBytes()))
        .putIfNotEmpty("PidsLimit", EngineOptionsMapper.nonNegative(limits.pids()));
  }

  private List<Mapping> mounts() throws RuntimeFailure.Rejected {
    Mounts.checkDistinct(container.mounts());
    List<Mapping> mounts = new ArrayList<>();
    for (ContainerSpec.Mount mount : container.mounts()) {
      Mapping mountSpec = Mounts.of(mount, engineVersion);
      if (Mounts.isStructured(mount)) {
        mounts.add(mountSpec);
      }
    }
    for (TaskFile file : files) {
      mounts.add(Mounts.of(file));
    }
    return mounts;
  }

  private Map<String, String> tmpfs() {
    return container.mounts().stream()
        .filter(mount -> !Mounts.isStructured(mount))
        .collect(Collectors.toMap(ContainerSpec.Mount::target, Mounts::tmpfsOptions));
  }

  private static List<String> capabilities(List<String> names) throws RuntimeFailure.Rejected {
    List<String> capabilities = new ArrayList<>();
    for (String name : names) {
      String upper = name.strip().toUpperCase(Locale.ROOT);
      String unprefixed = upper.startsWith("CAP_") ? upper.substring("CAP_".length()) : upper;
      if (EngineOptionValidator.validateCapability(name).isPresent()) {
        throw new RuntimeFailure.Rejected("unknown capability " + name);
      }
      capabilities.add(unprefixed);
    }
    return capabilities;
  }

  private List<Mapping> ulimits() {
    return container.ulimits().stream()
        .map(limit ->
            new JsonObjectBuilder()
                .put("Name", Tree.of(limit.name()))
                .put("Soft", Tree.of(limit.soft()))
                .put("Hard", Tree.of(limit.hard()))
                .build())
        .toList();
  }

  /**
   * Converts entries from the hosts(5) format {@code address name…} to the engine's {@code
   * name:address} format.
   */
  private List<String> extraHosts() throws RuntimeFailure.Rejected {
    List<String> hosts = new ArrayList<>();
    for (String line : container.extraHosts()) {
      String[] fields = line.strip().split("\\s+");
      if (fields.length < 2) {
        throw new RuntimeFailure.Rejected(
            "invalid extra host \"" + line + "\": expected an address and a hostname");
      }
      for (int index = 1; index < fields.length; index++) {
        hosts.add(fields[index] + ":" + fields[0]);
      }
    }
    return hosts;
  }

  private static Mapping healthCheck(ContainerSpec.HealthCheck check) {
    return new JsonObjectBuilder()
        .putIfNotEmpty("Test", Tree.ofStrings(check.test()))
        .putIfNotEmpty("Interval", nanos(check.interval()))
        .putIfNotEmpty("Timeout", nanos(check.timeout()))
        .putIfNotEmpty("StartPeriod", nanos(check.startPeriod()))
        .putIfNotEmpty("StartInterval", nanos(check.startInterval()))
        .putIfNotEmpty("Retries", EngineOptionsMapper.nonNegative(check.retries()))
        .build();
  }

  private static Tree nanos(@Nullable Duration duration) {
    return Tree.of(duration == null ? 0 : duration.toNanos());
  }

  private static int wholeSeconds(Duration duration) {
    return Math.toIntExact(Math.min(Integer.MAX_VALUE, duration.plusMillis(999).toSeconds()));
  }
}
