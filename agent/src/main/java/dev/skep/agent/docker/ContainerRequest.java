package dev.skep.agent.docker;

import dev.skep.agent.files.Placeholders;
import dev.skep.agent.files.TaskFiles.TaskFile;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import dev.skep.api.engine.EngineWords;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Node;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.session.AssignedTask;
import dev.skep.api.tree.Mapping;
import dev.skep.api.tree.RecordBuilder;
import dev.skep.api.tree.Tree;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.Ipv4;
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
 * A task as a request to make its container. Everything the task asks for is in it, or it is
 * refused.
 */
final class ContainerRequest {
  private static final String RESOURCE_VARIABLE = "DOCKER_RESOURCE_";

  private final AssignedTask task;
  private final ContainerSpec container;
  private final Attachment attachment;
  private final Endpoints endpoints;
  private final List<TaskFile> files;
  private final Id node;
  private final String engineVersion;
  private final Mapping hostConfig;

  /** The request for a task that is on none of the cluster's networks. */
  ContainerRequest(AssignedTask task, Id node, Node.Description host, List<TaskFile> files)
      throws RuntimeFailure.Refused {
    this(task, node, host, files, Endpoints.none());
  }

  /**
   * The request for a task.
   *
   * @param node the node whose label the container gets
   * @param host fills in placeholders
   * @param files its secrets and configs, written already
   * @param endpoints where it is on the cluster's networks
   * @throws RuntimeFailure.Refused if something cannot be honoured
   */
  ContainerRequest(
      AssignedTask task, Id node, Node.Description host, List<TaskFile> files, Endpoints endpoints)
      throws RuntimeFailure.Refused {
    this.endpoints = endpoints;
    this.task = task;
    this.node = node;
    this.files = files;
    this.container = new Placeholders(task, host).fill(task.spec().container());
    this.attachment = Attachment.of(task);
    this.engineVersion = host.engineVersion();
    this.hostConfig = hostConfig();
  }

  /**
   * The body of the engine's {@code POST /containers/create}.
   *
   * @param networks on how many of its endpoints the container is made; the others are connected
   *     afterwards
   */
  Mapping body(int networks) {
    RecordBuilder body =
        new RecordBuilder()
            .put("Image", Tree.of(ImageName.of(container.image()).complete()))
            .put("Labels", Tree.ofPairs(Labels.of(task, node)))
            .put("Env", Tree.ofTexts(environment()))
            .put("Tty", Tree.of(container.tty()))
            .put("OpenStdin", Tree.of(container.openStdin()))
            .put("StopTimeout", Tree.of(wholeSeconds(container.effectiveStopGracePeriod())))
            .put("ExposedPorts", attachment.exposedPorts())
            .say("Entrypoint", Tree.ofTexts(container.command()))
            .say("Cmd", Tree.ofTexts(container.args()))
            .say("User", Tree.of(container.user()))
            .say("Hostname", Tree.of(container.hostname()))
            .say("WorkingDir", Tree.of(container.workingDir()))
            .say("StopSignal", Tree.of(container.stopSignal()))
            .say("Domainname", Tree.of(container.engine().domainName()))
            .put("HostConfig", hostConfig)
            .put("NetworkingConfig.EndpointsConfig", endpoints.config(networks));
    if (container.healthCheck() != null) {
      body.put("Healthcheck", healthCheck(container.healthCheck()));
    }
    return body.build();
  }

  /** The volumes that are to be as the task describes them, with everything filled in. */
  List<ContainerSpec.Mount> describedVolumes() {
    return container.mounts().stream().filter(ExistingVolume::isDescribed).toList();
  }

  private List<String> environment() {
    List<String> env = new ArrayList<>(container.env());
    Map<String, Long> reserved = task.spec().resources().reservations().generic();
    // Swarm tells a container what it was given of each named resource.
    new TreeMap<>(reserved)
        .forEach((name, amount) ->
            env.add(RESOURCE_VARIABLE + name.toUpperCase(Locale.ROOT) + "=" + amount));
    return env;
  }

  private Mapping hostConfig() throws RuntimeFailure.Refused {
    RecordBuilder host =
        new RecordBuilder()
            .put("NetworkMode", Tree.of(endpoints.first().orElse(attachment.mode())))
            .put("PortBindings", attachment.portBindings())
            .put("Mounts", Tree.of(mounts()))
            .put("Tmpfs", Tree.ofPairs(tmpfs()))
            .put("ReadonlyRootfs", Tree.of(container.readOnly()))
            .put("GroupAdd", Tree.ofTexts(container.groups()))
            .put("Sysctls", Tree.ofPairs(container.sysctls()))
            .put("CapAdd", Tree.ofTexts(capabilities(container.capabilitiesAdd())))
            .put("CapDrop", Tree.ofTexts(capabilities(container.capabilitiesDrop())))
            .put("Ulimits", Tree.of(ulimits()))
            .put("ExtraHosts", Tree.ofTexts(extraHosts()))
            .put("Dns", Tree.ofTexts(nameservers()))
            .put("DnsSearch", Tree.ofTexts(container.dns().search()))
            .put("DnsOptions", Tree.ofTexts(resolverOptions()));
    if (container.init() != null) {
      host.put("Init", Tree.of(container.init()));
    }
    limit(host, task.spec().resources().limits());
    if (container.log() != null) {
      host.say("LogConfig.Type", Tree.of(container.log().name()))
          .put("LogConfig.Config", Tree.ofPairs(container.log().options()));
    }
    EngineSettings.apply(container.engine(), host);
    return host.build();
  }

  /** Names of services are known to this node alone, so it is asked first. */
  private List<String> nameservers() {
    return Stream.concat(
            endpoints.nameserver().map(Ipv4::toString).stream(),
            container.dns().nameservers().stream())
        .toList();
  }

  /**
   * Without an option the container has those of the host, and with {@code ndots} among them the
   * engine keeps names without a dot to itself.
   */
  private List<String> resolverOptions() {
    List<String> asked = container.dns().options();
    return asked.isEmpty() && !endpoints.isEmpty() ? List.of("timeout:5") : asked;
  }

  private static void limit(RecordBuilder host, TaskSpec.Amount limits)
      throws RuntimeFailure.Refused {
    if (!limits.generic().isEmpty()) {
      throw new RuntimeFailure.Refused(
          "resources %s: only cpus, memory and pids can be limited"
              .formatted(String.join(", ", limits.generic().keySet())));
    }
    host.say("NanoCpus", EngineSettings.amount(limits.nanoCpus()))
        .say("Memory", EngineSettings.amount(limits.memoryBytes()))
        .say("PidsLimit", EngineSettings.amount(limits.pids()));
  }

  private List<Mapping> mounts() throws RuntimeFailure.Refused {
    Mounts.checkDistinct(container.mounts());
    List<Mapping> mounts = new ArrayList<>();
    for (ContainerSpec.Mount mount : container.mounts()) {
      Mapping made = Mounts.of(mount, engineVersion);
      if (Mounts.isStructured(mount)) {
        mounts.add(made);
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
        .collect(Collectors.toMap(ContainerSpec.Mount::target, Mounts::tmpfsText));
  }

  private static List<String> capabilities(List<String> names) throws RuntimeFailure.Refused {
    List<String> capabilities = new ArrayList<>();
    for (String name : names) {
      String upper = name.strip().toUpperCase(Locale.ROOT);
      String plain = upper.startsWith("CAP_") ? upper.substring("CAP_".length()) : upper;
      if (EngineWords.capability(name).isPresent()) {
        throw new RuntimeFailure.Refused("capability " + name + " is unknown");
      }
      capabilities.add(plain);
    }
    return capabilities;
  }

  private List<Mapping> ulimits() {
    return container.ulimits().stream()
        .map(limit ->
            new RecordBuilder()
                .put("Name", Tree.of(limit.name()))
                .put("Soft", Tree.of(limit.soft()))
                .put("Hard", Tree.of(limit.hard()))
                .build())
        .toList();
  }

  /** From {@code address name…} as in hosts(5) to the engine's {@code name:address}. */
  private List<String> extraHosts() throws RuntimeFailure.Refused {
    List<String> hosts = new ArrayList<>();
    for (String line : container.extraHosts()) {
      String[] words = line.strip().split("\\s+");
      if (words.length < 2) {
        throw new RuntimeFailure.Refused(
            "extra host \"" + line + "\": an address and a name are needed");
      }
      for (int word = 1; word < words.length; word++) {
        hosts.add(words[word] + ":" + words[0]);
      }
    }
    return hosts;
  }

  private static Mapping healthCheck(ContainerSpec.HealthCheck check) {
    return new RecordBuilder()
        .say("Test", Tree.ofTexts(check.test()))
        .say("Interval", nanos(check.interval()))
        .say("Timeout", nanos(check.timeout()))
        .say("StartPeriod", nanos(check.startPeriod()))
        .say("StartInterval", nanos(check.startInterval()))
        .say("Retries", EngineSettings.amount(check.retries()))
        .build();
  }

  private static Tree nanos(@Nullable Duration duration) {
    return Tree.of(duration == null ? 0 : duration.toNanos());
  }

  private static int wholeSeconds(Duration duration) {
    return Math.toIntExact(Math.min(Integer.MAX_VALUE, duration.plusMillis(999).toSeconds()));
  }
}
