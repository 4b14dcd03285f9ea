package dev.skep.server.daemon;

import dev.skep.agent.Agent;
import dev.skep.agent.docker.DockerImageResolver;
import dev.skep.agent.docker.DockerRuntime;
import dev.skep.agent.docker.EngineSerializers;
import dev.skep.agent.fencing.BootClock;
import dev.skep.agent.fencing.LeaseManager;
import dev.skep.agent.logs.LogArchive;
import dev.skep.agent.runtime.ContainerRuntime;
import dev.skep.agent.runtime.ImageResolver;
import dev.skep.agent.runtime.SimulatedRuntime;
import dev.skep.agent.runtime.SpareFiles;
import dev.skep.agent.usage.CgroupUsageSource;
import dev.skep.agent.usage.SimulatedUsageSource;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.value.SkepVersion;
import dev.skep.api.wire.agent.AssignedVolume;
import dev.skep.net.dns.ResolvConf;
import dev.skep.server.cluster.membership.NodeAgent;
import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.leader.tag.RegistryClient;
import dev.skep.server.metrics.AgentMetrics;
import dev.skep.server.ops.images.DigestResolver;
import dev.skep.server.ops.images.ImageLookup;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The components that run containers on this host.
 *
 * @param probe a runtime for querying host information, whether or not the host is a cluster member
 * @param agents creates the agents that use this runtime
 * @param images resolves image tags to digests
 * @param engineAddress the address of this host's container engine, or empty if there is no engine
 * @param evictionPending returns whether the current agent has yet to stop the tasks that fill the
 *     disk of the data directory
 * @param assignedVolumes returns the current agent's instructions for volumes, or none
 * @param setSpareFiles sets the files that the agents that start later delete to free disk space
 */
record HostRuntime(
    ContainerRuntime probe,
    NodeAgent.Factory agents,
    ImageLookup images,
    Optional<EngineAddress> engineAddress,
    BooleanSupplier evictionPending,
    Supplier<List<AssignedVolume>> assignedVolumes,
    Consumer<SpareFiles> setSpareFiles) {
  /** A placeholder node ID for the probe runtime, which never creates containers. */
  private static final Id PROBE_NODE_ID = new Id(0, 0);

  private static final long NANOS_PER_CPU = 1_000_000_000L;

  /** The container engine version that a simulated host reports. */
  private static final String SIMULATED_ENGINE_VERSION = "0.1.0";

  /**
   * The memory, in bytes, that a simulated host advertises regardless of the real host's memory.
   */
  private static final long SIMULATED_MEMORY = 8L << 30;

  /**
   * Returns the runtime that is selected in the settings.
   *
   * @param networks creates the kernel networking for real containers
   * @param metrics the registry in which agents record their metrics
   */
  static HostRuntime of(
      Settings settings, HostNetwork.Factory networks, PrometheusRegistry metrics) {
    return settings.simulated() ? simulated(metrics) : docker(settings, networks, metrics);
  }

  /** Runs containers on a Docker Engine. */
  private static HostRuntime docker(
      Settings settings, HostNetwork.Factory networks, PrometheusRegistry metrics) {
    AtomicReference<BooleanSupplier> evictionPending = new AtomicReference<>(() -> false);
    AtomicReference<Supplier<List<AssignedVolume>>> volumes = new AtomicReference<>(List::of);
    AtomicReference<SpareFiles> spareFiles = new AtomicReference<>(SpareFiles.NONE);
    NodeAgent.Factory agents =
        (node, assignments, dataPath, reportsAvailable) -> {
          HostNetwork network = networks.open(dataPath.address());
          // The archive is part of the membership data, so it is deleted when the node leaves.
          Optional<LogArchive> logs =
              Optional.of(
                  new LogArchive(assignments.resolveSibling("logs"), InstantSource.system()));
          LocalAgent agent =
              new LocalAgent(
                  Agent.Settings.defaults()
                      .withImageGcThreshold(settings.imageLimit())
                      .withDiskLimit(settings.diskLimit()),
                  dockerRuntime(settings, node, network, logs),
                  true,
                  new CgroupUsageSource(),
                  assignments,
                  LeaseManager.withWatchdogIn(watchdogDirectory(settings)),
                  network,
                  dataPath,
                  settings.httpProxy().environment(),
                  new AgentMetrics(metrics),
                  reportsAvailable);
          evictionPending.set(agent::isEvictionPending);
          volumes.set(agent::assignedVolumes);
          agent.setSpareFiles(Objects.requireNonNull(spareFiles.get()));
          WarmUp.schedule(EngineSerializers::prepare);
          return agent;
        };
    return new HostRuntime(
        probeRuntime(settings),
        agents,
        imageLookup(settings),
        Optional.of(EngineAddress.parse(settings.engine())),
        () -> Objects.requireNonNull(evictionPending.get()).getAsBoolean(),
        () -> Objects.requireNonNull(volumes.get()).get(),
        spareFiles::set);
  }

  /** Returns a runtime for the Docker Engine that has a placeholder node ID. */
  static ContainerRuntime probeRuntime(Settings settings) {
    return dockerRuntime(settings, PROBE_NODE_ID, HostNetwork.none(), Optional.empty());
  }

  static Path watchdogDirectory(Settings settings) {
    return settings.dataDir().resolve("watchdog");
  }

  private static ContainerRuntime dockerRuntime(
      Settings settings, Id node, HostNetwork network, Optional<LogArchive> logs) {
    return new DockerRuntime(
        new DockerRuntime.Settings(
            node,
            settings.engine(),
            settings.dataDir(),
            SkepVersion.current(),
            Path.of("/proc"),
            settings.taskSocket()),
        network.bridges(),
        logs,
        servers -> {
          if (network.enabled()) {
            ResolvConf.write(
                HostNetwork.engineNameServers(Daemon.socketMarkers(settings)), servers);
          }
        });
  }

  /** Simulates containers in memory. They disappear when the process exits. */
  private static HostRuntime simulated(PrometheusRegistry metrics) {
    SimulatedRuntime runtime = new SimulatedRuntime(simulatedHost());
    NodeAgent.Factory agents =
        (node, assignments, dataPath, reportsAvailable) ->
            new LocalAgent(
                Agent.Settings.defaults(),
                runtime,
                false,
                new SimulatedUsageSource(),
                assignments,
                LeaseManager.withoutWatchdog(BootClock.system()),
                HostNetwork.simulated(),
                dataPath,
                Map.of(),
                new AgentMetrics(metrics),
                reportsAvailable);
    return new HostRuntime(
        runtime, agents, ImageLookup.none(), Optional.empty(), () -> false, List::of, _ -> {});
  }

  private static ImageLookup imageLookup(Settings settings) {
    ImageResolver engine = new DockerImageResolver(settings.engine(), DigestResolver.QUERY_TIMEOUT);
    InstantSource clock = InstantSource.system();
    return new DigestResolver(
        engine,
        new RegistryClient(engine, settings.httpProxy(), Path.of("/etc/docker/certs.d"), clock),
        clock);
  }

  private static Node.Description simulatedHost() {
    Runtime jvm = Runtime.getRuntime();
    return new Node.Description(
        // Simulated nodes that share a machine need distinct names.
        System.getenv().getOrDefault("SKEPD_SIMULATED_HOSTNAME", hostname()),
        "linux",
        architecture(),
        jvm.availableProcessors() * NANOS_PER_CPU,
        SIMULATED_MEMORY,
        Map.of(),
        SIMULATED_ENGINE_VERSION,
        Map.of(),
        List.of(),
        "simulated",
        SkepVersion.current(),
        "",
        List.of(),
        VolumeInventory.EMPTY,
        null,
        false,
        null,
        FeatureLevel.supported(),
        null,
        jvm.maxMemory(),
        Map.of(),
        null);
  }

  /**
   * Returns the node description to report until the container engine responds for the first time.
   */
  static Node.Description unknownHost() {
    return Node.Description.unknown(hostname())
        .withSkepVersion(SkepVersion.current())
        .withFeatureLevel(FeatureLevel.supported())
        .withHeapBytes(Runtime.getRuntime().maxMemory());
  }

  private static String architecture() {
    String machine = System.getProperty("os.arch", "");
    return machine.equals("amd64") ? "x86_64" : machine;
  }

  private static String hostname() {
    try {
      return Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
    } catch (IOException e) {
      return "localhost";
    }
  }
}
