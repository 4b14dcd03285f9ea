package dev.skep.agent.proxy;

import dev.skep.api.Id;
import dev.skep.api.model.Route;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.ProxyConfig;
import dev.skep.api.wire.agent.ProxyConfig.ProxyRoute;
import dev.skep.api.wire.rest.NodeSuspensionsView;
import dev.skep.api.wire.rest.RecentRequestsView;
import dev.skep.api.wire.rest.UpdateCountsView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Adds up the counters of all worker processes, each of which starts at zero. Thread-safe. */
final class TrafficMeter {
  /**
   * How long after a change of routed tasks the leader needs current counts to verify a deployment.
   */
  private static final Duration WATCH_PERIOD = Duration.ofSeconds(10);

  /** The latest sample of each worker process, by task and process ID. */
  private final Map<Id, Map<Integer, WorkerProcessStats>> samples = new HashMap<>();

  private final Map<String, RouteCounts> totals = new HashMap<>();
  private final Map<String, Duration> responseTimes = new HashMap<>();
  private final UpdateMeter updates = new UpdateMeter();
  private Map<String, ProxyRoute> routes = Map.of();
  private long reloads;
  private Set<String> suspendedHosts = Set.of();
  private NodeSuspensionsView suspensions = NodeSuspensionsView.UNKNOWN;
  private final RecentRequests recent = new RecentRequests(() -> System.nanoTime() / 1_000_000);
  private Set<Id> servingTasks = Set.of();
  private long watchedUntilNanos = System.nanoTime();

  /** Sets the routes to measure, and discards the counters of all others. */
  synchronized void setRoutes(ProxyConfig config) {
    routes =
        config.hosts().stream()
            .flatMap(host -> host.routes().stream())
            .collect(
                Collectors.toMap(
                    entry -> BackendName.routeKey(entry.route()), entry -> entry, (a, _) -> a));
    totals.keySet().retainAll(routes.keySet());
    responseTimes.keySet().retainAll(routes.keySet());
    Set<String> resumed = new HashSet<>(suspendedHosts);
    suspendedHosts = SuspensionSync.of(config).versions().keySet();
    resumed.removeAll(suspendedHosts);
    // The errors of the allowed clients during maintenance must not degrade a resumed route.
    recent.retain(
        routes.values().stream()
            .map(ProxyRoute::route)
            .filter(route -> !resumed.contains(route.host()))
            .map(Route::name)
            .collect(Collectors.toSet()));
  }

  synchronized void setSuspensions(NodeSuspensionsView enforced) {
    suspensions = enforced;
  }

  /**
   * Sets the services of the ingress network, and returns whether to read the counters frequently.
   */
  synchronized boolean setServices(List<NodeNetworks.Service> services) {
    Set<Id> serving =
        services.stream()
            .filter(service -> !service.routedPorts().isEmpty())
            .flatMap(service -> service.tasks().stream())
            .filter(task -> task.state() == NodeNetworks.Backend.State.SERVING)
            .map(NodeNetworks.Backend::id)
            .collect(Collectors.toSet());
    if (!servingTasks.containsAll(serving)) {
      watchedUntilNanos = System.nanoTime() + WATCH_PERIOD.toNanos();
    }
    servingTasks = serving;
    return updates.setServices(services) || System.nanoTime() - watchedUntilNanos < 0;
  }

  /** Returns whether the updates of a routed service compare error rates. */
  synchronized boolean checksUpdates() {
    return routes.values().stream().anyMatch(ProxyRoute::checksUpdates);
  }

  /** Records a worker process's counters. Samples are ignored until the routes are known. */
  synchronized void record(Id task, MasterSocket.WorkerProcess worker, WorkerProcessStats sample) {
    if (routes.isEmpty()) {
      return;
    }
    WorkerProcessStats previous =
        samples.computeIfAbsent(task, _ -> new HashMap<>()).put(worker.pid(), sample);
    updates.record(previous, sample);
    sample
        .backends()
        .forEach((name, stats) -> {
          ProxyRoute entry = routes.get(name.route());
          if (entry == null) {
            return;
          }
          WorkerProcessStats.BackendStats before =
              previous == null ? null : previous.backends().get(name);
          // A first sample can include requests from long before this agent started.
          if (before != null) {
            RouteCounts added = RouteCounts.ZERO.plusIncrease(before.counts(), stats.counts());
            recent.record(
                entry.route().name(),
                added.responses(),
                added.totalMillis(),
                added.isolatedErrors());
          }
          RouteCounts total = totals.getOrDefault(name.route(), RouteCounts.ZERO);
          totals.put(
              name.route(),
              total.plusIncrease(
                  before == null ? RouteCounts.ZERO : before.counts(), stats.counts()));
          if (!worker.stopping() && !stats.counts().equals(RouteCounts.ZERO)) {
            responseTimes.put(name.route(), Duration.ofMillis(stats.responseMillis()));
          }
        });
  }

  /** Discards the samples of a task's worker processes that have exited. */
  synchronized void retainWorkers(Id task, List<MasterSocket.WorkerProcess> workers) {
    Set<Integer> pids =
        workers.stream().map(MasterSocket.WorkerProcess::pid).collect(Collectors.toSet());
    samples.computeIfPresent(
        task,
        (_, byPid) -> {
          byPid.keySet().retainAll(pids);
          return byPid.isEmpty() ? null : byPid;
        });
  }

  /**
   * Returns the sorted names of the routes whose current backend has had only errors in a worker
   * process, and no success in any other.
   */
  synchronized List<String> invalidRoutes() {
    List<WorkerProcessStats> workers =
        samples.values().stream().flatMap(byPid -> byPid.values().stream()).toList();
    return workers.stream()
        .flatMap(worker -> worker.backends().entrySet().stream())
        .filter(backend -> backend.getValue().hasOnlyErrors())
        .map(Map.Entry::getKey)
        .filter(name ->
            workers.stream()
                .flatMap(worker -> Stream.ofNullable(worker.backends().get(name)))
                .allMatch(stats -> stats.counts().status2xx() == 0))
        .flatMap(name ->
            Stream.ofNullable(routes.get(name.route()))
                .filter(entry -> BackendName.of(entry).equals(name)))
        .map(entry -> entry.route().name())
        .distinct()
        .sorted()
        .toList();
  }

  synchronized void recordReload() {
    reloads++;
  }

  synchronized ProxyTraffic traffic() {
    List<ProxyTraffic.RouteTraffic> all = new ArrayList<>();
    routes.forEach((key, entry) ->
        all.add(
            new ProxyTraffic.RouteTraffic(
                entry.route().name(),
                entry.serviceName(),
                totals.getOrDefault(key, RouteCounts.ZERO),
                responseTimes.getOrDefault(key, Duration.ZERO))));
    if (samples.isEmpty() && totals.isEmpty()) {
      // After a restart, zeros would make the proxy's earlier requests look like a burst.
      all.clear();
    }
    all.sort(Comparator.comparing(ProxyTraffic.RouteTraffic::route));
    return new ProxyTraffic(all, reloads, updateCounts(), recentRequests(), suspensions);
  }

  private RecentRequestsView recentRequests() {
    List<String> unanswered =
        samples.values().stream()
            .flatMap(byPid -> byPid.values().stream())
            .flatMap(worker -> worker.backends().entrySet().stream())
            .filter(backend -> backend.getValue().awaitsFirstResponse())
            .flatMap(backend -> Stream.ofNullable(routes.get(backend.getKey().route())))
            .map(entry -> entry.route().name())
            .distinct()
            .toList();
    RecentRequestsView finished = recent.view();
    return new RecentRequestsView(finished.measuredSeconds(), finished.routes(), unanswered);
  }

  /** A restarted agent reports nothing, instead of no errors, until it has read the counters. */
  private List<UpdateCountsView.Update> updateCounts() {
    return samples.isEmpty() ? List.of() : updates.counts(this::pendingRequests);
  }

  private long pendingRequests(Id task) {
    return samples.values().stream()
        .flatMap(byPid -> byPid.values().stream())
        .flatMap(worker -> worker.backends().values().stream())
        .flatMap(backend -> Stream.ofNullable(backend.servers().get(task)))
        .mapToLong(WorkerProcessStats.ServerStats::pending)
        .sum();
  }
}
