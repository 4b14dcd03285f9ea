package dev.skep.server.daemon;

import dev.skep.agent.Agent;
import dev.skep.agent.docker.DockerImageResolver;
import dev.skep.agent.docker.DockerRuntime;
import dev.skep.agent.fencing.BootClock;
import dev.skep.agent.fencing.LeaseManager;
import dev.skep.agent.runtime.ContainerRuntime;
import dev.skep.agent.runtime.SimulatedRuntime;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.server.cluster.membership.NodeAgent;
import dev.skep.server.engineproxy.EngineAddress;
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
import java.util.Optional;

/** Creates the components that run containers on this host. */
sealed interface RuntimeFactory {
  /**
   * Returns a runtime for querying host information, whether or not the host is a cluster member.
   */
  ContainerRuntime probe();

  /** Returns a factory for agents that use this runtime. */
  NodeAgent.Factory agents();

  /** Returns the lookup that resolves image tags to digests. */
  ImageLookup images();

  /** Returns the address of this host's container engine, or empty if there is no engine. */
  Optional<EngineAddress> engineAddress();

  /**
   * Returns the factory for the runtime selected in the settings.
   *
   * @param networks creates the kernel networking for real containers
   * @param metrics the registry in which agents record their metrics
   */
  static RuntimeFactory of(
      Settings settings, HostNetwork.Factory networks, PrometheusRegistry metrics) {
    return settings.simulated()
        ? new Simulated(new SimulatedRuntime(simulatedHost()), metrics)
        : new Docker(
            settings.engine(), settings.dataDir(), settings.imageLimit(), networks, metrics);
  }

  /** Runs containers on a Docker Engine. */
  record Docker(
      String engine,
      Path directory,
      int imageLimit,
      HostNetwork.Factory networks,
      PrometheusRegistry metrics)
      implements RuntimeFactory {
    /** A placeholder node ID for the probe runtime, which never creates containers. */
    private static final Id PROBE_NODE_ID = new Id(0, 0);

    @Override
    public ContainerRuntime probe() {
      return runtime(PROBE_NODE_ID, HostNetwork.none());
    }

    @Override
    public NodeAgent.Factory agents() {
      return (node, assignments, dataPath, reportsAvailable) -> {
        HostNetwork network = networks.open(dataPath.address());
        return new LocalAgent(
            Agent.Settings.defaults().withImageGcThreshold(imageLimit),
            runtime(node, network),
            true,
            assignments,
            LeaseManager.withWatchdogIn(directory.resolve("watchdog")),
            network,
            dataPath,
            new AgentMetrics(metrics),
            reportsAvailable);
      };
    }

    @Override
    public ImageLookup images() {
      return new DigestResolver(
          new DockerImageResolver(engine, DigestResolver.QUERY_TIMEOUT), InstantSource.system());
    }

    @Override
    public Optional<EngineAddress> engineAddress() {
      return Optional.of(EngineAddress.parse(engine));
    }

    private ContainerRuntime runtime(Id node, HostNetwork network) {
      return new DockerRuntime(
          new DockerRuntime.Settings(node, engine, directory, Skepd.VERSION), network.mtu());
    }
  }

  /** Simulates containers in memory. They disappear when the process exits. */
  record Simulated(SimulatedRuntime runtime, PrometheusRegistry metrics) implements RuntimeFactory {
    @Override
    public ContainerRuntime probe() {
      return runtime;
    }

    @Override
    public NodeAgent.Factory agents() {
      return (node, assignments, dataPath, reportsAvailable) ->
          new LocalAgent(
              Agent.Settings.defaults(),
              runtime,
              false,
              assignments,
              LeaseManager.withoutWatchdog(BootClock.system()),
              HostNetwork.simulated(),
              dataPath,
              new AgentMetrics(metrics),
              reportsAvailable);
    }

    @Override
    public ImageLookup images() {
      return ImageLookup.none();
    }

    @Override
    public Optional<EngineAddress> engineAddress() {
      return Optional.empty();
    }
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
        Skepd.VERSION,
        "",
        List.of());
  }

  long NANOS_PER_CPU = 1_000_000_000L;

  /** The container engine version that a simulated host reports. */
  String SIMULATED_ENGINE_VERSION = "0.1.0";

  /**
   * The memory, in bytes, that a simulated host advertises regardless of the real host's memory.
   */
  long SIMULATED_MEMORY = 8L << 30;

  /**
   * Returns the node description to report until the container engine responds for the first time.
   */
  static Node.Description unknownHost() {
    return Node.Description.unknown(hostname());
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
