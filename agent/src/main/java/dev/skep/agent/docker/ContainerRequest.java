package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.positive;
import static dev.skep.agent.docker.EngineModel.positiveInt;

import com.github.dockerjava.api.model.Capability;
import com.github.dockerjava.api.model.HealthCheck;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.Mount;
import com.github.dockerjava.api.model.Ulimit;
import dev.skep.agent.docker.EngineModel.CreateContainer;
import dev.skep.agent.docker.EngineModel.NamedLogConfig;
import dev.skep.agent.files.PlaceholderExpander;
import dev.skep.agent.files.TaskFiles.TaskFile;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import dev.skep.api.engine.EngineOptionValidator;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.AssignedTask;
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
  private final HostConfig hostConfig;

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
    this.container = new PlaceholderExpander(task, host).expandAndValidate(task.spec());
    this.attachment = HostNetworkConfig.of(task);
    this.hostConfig = hostConfig();
  }

  /**
   * Returns the command that creates the container.
   *
   * @param networkCount the number of endpoints to include; the remaining ones are connected after
   *     creation
   */
  CreateContainer command(int networkCount) {
    var command = new CreateContainer(ImageName.of(container.image()).withDefaultTag());
    command
        .withName(task.name())
        .withLabels(Labels.of(task, node))
        .withEnv(environment())
        .withTty(container.tty())
        .withStdinOpen(container.openStdin())
        .withStopTimeout(wholeSeconds(container.effectiveStopGracePeriod()))
        .withExposedPorts(List.copyOf(attachment.portBindings().getBindings().keySet()))
        .withEntrypoint(container.command())
        .withCmd(container.args())
        .withUser(container.user())
        .withHostName(container.hostname())
        .withWorkingDir(container.workingDir())
        .withStopSignal(container.stopSignal())
        .withDomainName(container.engine().domainName())
        .withHostConfig(hostConfig);
    if (container.openStdin() && "True".equals(container.labels().get(Service.ONE_OFF_LABEL))) {
      // The command must see the end of its input.
      command.withStdInOnce(true);
    }
    if (container.healthCheck() != null) {
      command.withHealthcheck(healthCheck(container.healthCheck()));
    }
    command.endpoints.putAll(endpoints.config(networkCount));
    return command;
  }

  /** Returns the mounts of named volumes, with placeholders expanded. */
  List<ContainerSpec.Mount> namedVolumes() {
    return container.mounts().stream()
        .filter(
            mount -> mount.type() == ContainerSpec.Mount.Type.VOLUME && !mount.source().isEmpty())
        .toList();
  }

  private List<String> environment() {
    List<String> env = new ArrayList<>(container.env());
    Map<String, Long> reserved = task.spec().resources().reservations().generic();
    // As in Swarm, the container gets the names of each kind of resource, or else the amount.
    new TreeMap<>(reserved)
        .forEach((kind, amount) -> {
          List<String> values =
              task.namedResources().getOrDefault(kind, List.of(amount.toString()));
          env.add(
              RESOURCE_ENV_PREFIX + kind.toUpperCase(Locale.ROOT) + "=" + String.join(",", values));
        });
    return env;
  }

  private HostConfig hostConfig() throws RuntimeFailure.Rejected {
    HostConfig host =
        new HostConfig()
            .withNetworkMode(endpoints.first().orElse(attachment.mode()))
            .withPortBindings(attachment.portBindings())
            .withMounts(mounts())
            .withTmpFs(tmpfs())
            .withReadonlyRootfs(container.readOnly())
            .withGroupAdd(container.groups())
            .withSysctls(container.sysctls())
            .withCapAdd(capabilities(container.capabilitiesAdd()))
            .withCapDrop(capabilities(container.capabilitiesDrop()))
            .withUlimits(ulimits())
            .withExtraHosts(extraHosts().toArray(String[]::new))
            .withDns(nameservers())
            .withDnsSearch(container.dns().search())
            .withDnsOptions(resolverOptions())
            .withInit(container.init());
    limit(host, task.spec().resources().limits());
    if (container.log() != null) {
      host.withLogConfig(new NamedLogConfig(container.log().name(), container.log().options()));
    }
    EngineOptionsMapper.apply(container.engine(), host);
    return host;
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

  private static void limit(HostConfig host, TaskSpec.Amount limits)
      throws RuntimeFailure.Rejected {
    if (!limits.generic().isEmpty()) {
      throw new RuntimeFailure.Rejected(
          "cannot limit resources %s: only cpus, memory and pids support limits"
              .formatted(String.join(", ", limits.generic().keySet())));
    }
    host.withNanoCPUs(positive(limits.nanoCpus()))
        .withMemory(positive(limits.memoryBytes()))
        .withPidsLimit(positive(limits.pids()));
  }

  private List<Mount> mounts() throws RuntimeFailure.Rejected {
    Mounts.checkDistinct(container.mounts());
    List<Mount> mounts = new ArrayList<>();
    for (ContainerSpec.Mount mount : container.mounts()) {
      // If a prune has just deleted the filled volume, the engine must not create an empty one.
      Mount mountSpec =
          Mounts.of(
              VolumeFiller.fills(container, mount)
                  ? mount.withVolumeOptions(Mounts.MUST_EXIST)
                  : mount);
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

  private static Capability[] capabilities(List<String> names) throws RuntimeFailure.Rejected {
    List<Capability> capabilities = new ArrayList<>();
    for (String name : names) {
      if (EngineOptionValidator.validateCapability(name).isPresent()) {
        throw new RuntimeFailure.Rejected("unknown capability " + name);
      }
      capabilities.add(Capability.fromValue(name.strip().toUpperCase(Locale.ROOT)));
    }
    return capabilities.toArray(Capability[]::new);
  }

  private List<Ulimit> ulimits() {
    return container.ulimits().stream()
        .map(limit -> new Ulimit(limit.name(), limit.soft(), limit.hard()))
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
    // The engine lists a container's own addresses in a random order, but after the extra hosts.
    // A member that advertises the address of its hostname must get the same one each time.
    String ownEntry = container.hostname() + ":";
    if (task.pinned()
        && endpoints.count() > 1
        && !container.hostname().isEmpty()
        && hosts.stream().noneMatch(it -> it.startsWith(ownEntry))) {
      hosts.add(ownEntry + endpoints.all().getFirst().address());
    }
    return hosts;
  }

  private static HealthCheck healthCheck(ContainerSpec.HealthCheck check) {
    return new HealthCheck()
        .withTest(check.test())
        .withInterval(nanos(check.interval()))
        .withTimeout(nanos(check.timeout()))
        .withStartPeriod(nanos(check.startPeriod()))
        .withStartInterval(nanos(check.startInterval()))
        .withRetries(positiveInt(check.retries()));
  }

  private static @Nullable Long nanos(@Nullable Duration duration) {
    return duration == null ? null : duration.toNanos();
  }

  private static int wholeSeconds(Duration duration) {
    return Math.toIntExact(Math.min(Integer.MAX_VALUE, duration.plusMillis(999).toSeconds()));
  }
}
