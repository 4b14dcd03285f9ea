package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;

import dev.skep.agent.docker.EngineModel.SystemInfo;
import dev.skep.agent.files.PlaceholderExpander;
import dev.skep.agent.runtime.IdMapping;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.engine.PluginNames;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.Dns;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.wire.agent.AssignedTask;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The settings of an engine that affect tasks. skep either follows a setting, or reports it as a
 * problem. See docs/reference/engine-settings.md.
 *
 * @param ids the mapping of the containers that do not use the host's user namespace
 * @param plugins the usable drivers, as {@code Type/name}
 * @param problems the unsupported settings
 */
record EngineSettings(
    EngineConfig config,
    Path dataRoot,
    IdMapping ids,
    List<String> plugins,
    List<Problem> problems) {
  private static final String HOST_BINDING = "bridge=com.docker.network.bridge.host_binding_ipv4=";

  /**
   * A setting that skep cannot follow.
   *
   * @param affected selects the affected tasks, or is null if the setting affects the whole node
   */
  record Problem(String message, @Nullable Predicate<AssignedTask> affected) {}

  /**
   * Reads the current settings.
   *
   * @param previous the last result, or null. Files are read once for each engine process, because
   *     an edit takes effect only with a restart.
   */
  static EngineSettings read(
      DockerEngine engine, SystemInfo info, Path procRoot, @Nullable EngineSettings previous)
      throws RuntimeFailure {
    Path dataRoot = Path.of(orEmpty(info.getDockerRootDir()));
    EngineConfig config;
    IdMapping ids;
    if (previous != null && previous.config.error().isEmpty() && !previous.config.hasExited()) {
      config = previous.config;
      ids = previous.ids;
    } else {
      config = EngineConfig.read(procRoot, dataRoot);
      ids = UserRemapping.of(info).map(it -> it.read(config.root())).orElse(IdMapping.IDENTITY);
    }
    List<String> plugins = EnginePlugins.list(engine, info, config.root());
    return new EngineSettings(
        config,
        dataRoot,
        ids,
        plugins,
        Stream.concat(networkProblems(config).stream(), runtimeProblems(info, plugins).stream())
            .toList());
  }

  /** Returns the addresses in the {@code dns} setting. */
  List<String> nameServers() {
    return config.values("dns", "--dns").stream().flatMap(it -> Stream.of(it.split(","))).toList();
  }

  /** Rejects a task for which the engine would replace a hidden volume with an empty one. */
  void checkVolumes(AssignedTask task, Node.Description host) throws RuntimeFailure {
    ContainerSpec container = new PlaceholderExpander(task, host).expandAndValidate(task.spec());
    for (ContainerSpec.Mount mount : container.mounts()) {
      Optional<Path> hidden =
          mount.type() == ContainerSpec.Mount.Type.VOLUME
              ? UserRemapping.findHiddenVolume(dataRoot, mount.source())
              : Optional.empty();
      if (hidden.isPresent()) {
        throw new RuntimeFailure.Rejected(
            "a change of the engine's userns-remap setting hides volume %s; undo that change or, to start without the data, rename %s on the node"
                .formatted(mount.source(), hidden.get()));
      }
    }
  }

  /** Returns the mapping of a task's container. */
  IdMapping idsOf(AssignedTask task) {
    return task.spec().container().engine().namespaces().user().equals("host")
        ? IdMapping.IDENTITY
        : ids;
  }

  /**
   * Returns the task with the engine's search domains and resolver options where it has none. The
   * engine cannot add them, because skep sets an option or supplies the whole file.
   */
  AssignedTask withDnsDefaults(AssignedTask task) {
    ContainerSpec container = task.spec().container();
    Dns own = container.dns();
    Dns merged =
        new Dns(
            own.nameservers(),
            own.search().isEmpty() ? config.values("dns-search", "--dns-search") : own.search(),
            own.options().isEmpty() ? config.values("dns-opts", "--dns-opt") : own.options());
    return task.addresses().isEmpty() ? task : task.withContainer(container.withDns(merged));
  }

  /** Returns the messages of the problems that affect a node with the given tasks. */
  List<String> problemsFor(Supplier<Collection<AssignedTask>> tasks) {
    return problems.stream()
        .filter(problem ->
            problem.affected() == null
                || tasks.get().stream()
                    .filter(task -> !task.desired().isTerminal())
                    .anyMatch(problem.affected()))
        .map(Problem::message)
        .toList();
  }

  private static List<Problem> networkProblems(EngineConfig config) {
    List<Problem> found = new ArrayList<>();
    if (!config.error().isEmpty()) {
      found.add(
          problem(
              "dns",
              "and others cannot be read, because %s; correct that, and reload the engine"
                  .formatted(config.error()),
              null));
    }
    if (config.values("bridge", "--bridge", "-b").contains("none")) {
      found.add(
          problem(
              "bridge",
              "is 'none', so a task on the default bridge has no network; attach its service to an overlay network, or to the network 'none'",
              EngineSettings::usesDefaultBridge));
    }
    String exposed =
        "does not limit the ports of the routing mesh to one address; remove the setting, and put the address in each service's 'ports'";
    if (isSpecificAddress(config.value("ip"))) {
      found.add(problem("ip", exposed, null));
    }
    if (config.values("default-network-opts", "--default-network-opt").stream()
        .filter(option -> option.startsWith(HOST_BINDING))
        .anyMatch(option -> isSpecificAddress(option.substring(HOST_BINDING.length())))) {
      found.add(problem("default-network-opts", "has host_binding_ipv4, which " + exposed, null));
    }
    if (isFalse(config.value("iptables")) && isFalse(config.value("userland-proxy"))) {
      found.add(
          problem(
              "iptables",
              "is false, and so is 'userland-proxy', so host-mode ports are unreachable; enable one of them",
              task -> !task.hostPorts().isEmpty()));
    }
    if (config.value("firewall-backend").equals("nftables") && !isFalse(config.value("iptables"))) {
      found.add(
          problem(
              "firewall-backend",
              "is 'nftables', whose rules can drop connections to routes and published ports; set it to 'iptables'",
              null));
    }
    return found;
  }

  private static List<Problem> runtimeProblems(SystemInfo info, List<String> plugins) {
    List<Problem> found = new ArrayList<>();
    String log = orEmpty(info.getLoggingDriver());
    if (!List.of("", "none").contains(log)
        && !PluginNames.includes(plugins, PluginNames.LOG + log)) {
      found.add(
          problem(
              "log-driver",
              "names a plugin that is disabled or missing, so new tasks fail; run 'docker plugin enable %s' on the node"
                  .formatted(log),
              null));
    }
    if (EngineInfo.hasSecurityOption(info, "selinux")) {
      found.add(
          problem(
              "selinux-enabled",
              "can keep tasks from reading secrets, configs, and the proxy's files, which skep does not label; disable the setting",
              null));
    }
    if (EngineInfo.hasSecurityOption(info, "rootless")) {
      found.add(
          problem(
              "rootless",
              "keeps tasks from using cluster networks, secrets, and configs; use an engine that runs as root, with 'userns-remap' if you need it",
              null));
    }
    if (orEmpty(info.defaultRuntime).matches(".*(runsc|gvisor|kata).*")) {
      found.add(
          problem(
              "default-runtime",
              "selects a sandbox with its own kernel, in which service names and the proxy can fail; set it to 'runc', and set 'runtime' on the services that need the sandbox",
              null));
    }
    return found;
  }

  private static Problem problem(
      String key, String effect, @Nullable Predicate<AssignedTask> affected) {
    return new Problem("the Docker Engine's setting '%s' %s".formatted(key, effect), affected);
  }

  private static boolean usesDefaultBridge(AssignedTask task) {
    return task.spec().networks().isEmpty()
        ? task.addresses().isEmpty()
        : task.spec().networks().stream().anyMatch(it -> it.network().equals(Network.BRIDGE));
  }

  private static boolean isSpecificAddress(String address) {
    return !List.of("", "0.0.0.0", "::").contains(address);
  }

  /** Flags accept the spellings of Go's {@code strconv.ParseBool}. */
  private static boolean isFalse(String value) {
    return value.matches("(?i)0|f|false");
  }
}
