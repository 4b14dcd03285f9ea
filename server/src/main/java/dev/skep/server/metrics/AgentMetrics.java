package dev.skep.server.metrics;

import dev.skep.agent.Agent;
import dev.skep.agent.proxy.ProxyTraffic;
import dev.skep.agent.usage.UsageMeter;
import dev.skep.api.model.Task;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.SessionMessage.Assignments;
import dev.skep.api.wire.agent.SessionMessage.Reports;
import dev.skep.api.wire.rest.NetworkProbeView;
import dev.skep.net.DataPlane;
import dev.skep.net.ServiceConnectionCount;
import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import java.util.Collection;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.function.Supplier;

/** Metrics about a node's agent: its tasks and the repairs to its network configuration. */
public final class AgentMetrics implements AutoCloseable {
  /**
   * Histogram buckets in seconds, ranging from a small container on a fast disk to a large image
   * from a remote registry.
   */
  private static final double[] START_DURATION_BUCKETS = {
    0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 120, 300, 600
  };

  /**
   * Maximum number of services that have a failure counter. Most nodes run fewer services than
   * this. The least recently seen service is evicted first.
   */
  private static final int MAX_SERVICES = 500;

  private static final List<TaskState> STATES =
      List.of(
          TaskState.PREPARING,
          TaskState.READY,
          TaskState.STARTING,
          TaskState.RUNNING,
          TaskState.COMPLETE,
          TaskState.SHUTDOWN,
          TaskState.FAILED,
          TaskState.REJECTED);

  private final MetricGroup group;
  private final Histogram startDuration;
  private final Counter failures;
  private final Counter oomKills;
  private final Counter repairs;
  private final TaskStartupTracker startupTracker =
      new TaskStartupTracker(this::recordStart, this::recordFailure);

  /** Names of the services with a failure counter, least recently seen first. */
  private final SequencedSet<String> services = new LinkedHashSet<>();

  /** Registers the agent metrics. Call {@link #attach} to attach the agent. */
  public AgentMetrics(PrometheusRegistry registry) {
    this.group = new MetricGroup(registry);
    this.startDuration =
        group.histogram(
            "skep_task_start_duration_seconds",
            "Time to start a task's container after it was requested," + " including image pulls.",
            START_DURATION_BUCKETS);
    this.failures =
        group.counter(
            "skep_task_failures_total",
            "Number of tasks that failed or were rejected on this node.",
            "service");
    this.oomKills =
        group.counter(
            "skep_task_oom_kills_total",
            "Number of times that the kernel killed a process of a task for lack of memory.",
            "service");
    this.repairs =
        group.counter(
            "skep_network_repairs_total",
            "Number of network objects on this node that were restored after an external"
                + " change.",
            "part");
  }

  /**
   * Attaches the agent and the usage meter of its tasks.
   *
   * @param connections supplies the connection counts per service; called on every scrape
   */
  public void attach(
      Agent agent, UsageMeter usage, Supplier<List<ServiceConnectionCount>> connections) {
    group.addCallback(() ->
        List.of(taskCounts(agent.statuses().values()), readiness(agent.problem().orElse(""))));
    agent.setOomListener(task -> {
      trackService(task.serviceName());
      oomKills.labelValues(task.serviceName()).inc();
    });
    group.addCallback(() -> ContainerMetrics.of(usage.count(), agent.assigned()));
    group.addCallback(() -> ConnectionMetrics.of(connections.get()));
  }

  /**
   * Attaches the probes of the paths to other nodes.
   *
   * @param status supplies the latest probe results; called on every scrape
   */
  public void attachProbes(Supplier<NetworkProbeView> status) {
    group.addCallback(() -> List.of(unreachablePeers(status.get())));
  }

  /**
   * Attaches the node's proxy.
   *
   * @param traffic supplies the counters, or empty if there is no proxy; called on every scrape
   */
  public void attachProxy(Supplier<Optional<ProxyTraffic>> traffic) {
    group.addCallback(() -> traffic.get().map(RouteMetrics::of).orElse(List.of()));
  }

  /**
   * Exports which floating addresses the node holds. The nodes know that even without a leader.
   *
   * @param holdings supplies whether each address is held, by name; called on every scrape
   */
  public void attachFloatingAddresses(Supplier<Map<String, Boolean>> holdings) {
    group.addCallback(() -> {
      GaugeBuilder gauge =
          new GaugeBuilder(
              "skep_floatingaddress_held",
              "Whether this node holds the floating address (1) or not (0).",
              "name");
      holdings.get().forEach((name, held) -> gauge.addSeries(held ? 1 : 0, name));
      return List.of(gauge.snapshot());
    });
  }

  private static GaugeSnapshot unreachablePeers(NetworkProbeView status) {
    GaugeBuilder peers =
        new GaugeBuilder(
            "skep_network_peers_unreachable",
            "Number of other nodes that do not reply to full-size probes from this node.",
            "path");
    for (NetworkProbeView.Tunnel tunnel : status.tunnels()) {
      peers.addSeries(tunnel.failures().size(), tunnel.encrypted() ? "wireguard" : "vxlan");
    }
    return peers.snapshot();
  }

  private static GaugeSnapshot taskCounts(Collection<Task.Status> statuses) {
    Map<TaskState, Integer> counts = new EnumMap<>(TaskState.class);
    statuses.forEach(status -> counts.merge(status.state(), 1, Integer::sum));
    GaugeBuilder tasks =
        new GaugeBuilder("skep_agent_tasks", "Number of tasks on this node, by state.", "state");
    STATES.forEach(state -> tasks.addSeries(counts.getOrDefault(state, 0), state.wireName()));
    return tasks.snapshot();
  }

  private static GaugeSnapshot readiness(String problem) {
    return GaugeBuilder.single(
        "skep_agent_ready",
        "Whether the agent can run tasks (1) or not (0). The value is 0 if, for"
            + " example, the Docker Engine is unavailable.",
        problem.isEmpty() ? 1 : 0);
  }

  /** Records assignments received from a manager. */
  public void onAssignments(Assignments assignments) {
    assignments.put().stream()
        .map(AssignedTask::serviceName)
        .distinct()
        .forEach(this::trackService);
    startupTracker.onAssignments(assignments, System.nanoTime());
  }

  /** Records status reports sent by the agent. */
  public void onReports(Reports reports) {
    startupTracker.onReports(reports.tasks(), System.nanoTime());
  }

  private void recordStart(long nanos) {
    startDuration.observe(nanos / 1e9);
  }

  private void recordFailure(String service) {
    trackService(service);
    failures.labelValues(service).inc();
  }

  /**
   * Initializes a service's counters to 0, so that Prometheus sees its first failure as an
   * increase.
   */
  private synchronized void trackService(String service) {
    services.addLast(service);
    failures.initLabelValues(service);
    oomKills.initLabelValues(service);
    if (services.size() > MAX_SERVICES) {
      String evicted = services.removeFirst();
      failures.remove(evicted);
      oomKills.remove(evicted);
    }
  }

  /** Wraps a data plane so that its repairs are counted. */
  public DataPlane instrument(DataPlane dataPlane) {
    return new InstrumentedDataPlane(dataPlane, repairs);
  }

  @Override
  public void close() {
    group.close();
  }
}
