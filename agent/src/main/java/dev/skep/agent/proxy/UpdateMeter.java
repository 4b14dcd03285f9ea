package dev.skep.agent.proxy;

import dev.skep.agent.proxy.WorkerProcessStats.ServerStats;
import dev.skep.api.Id;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.rest.UpdateCountsView;
import dev.skep.api.wire.rest.UpdateCountsView.Responses;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Counts the responses of the new and old tasks of each routed service. The counts of an update are
 * kept here, so that they outlast its tasks, reloads and changes of the leader. Not thread-safe.
 */
final class UpdateMeter {
  /** The number of requests before an update at which the older half is discarded. */
  private static final long MAX_EARLIER_REQUESTS = 10_000;

  private final Map<Id, ServiceCounts> services = new HashMap<>();

  private static final class ServiceCounts {
    /** The watched rollout, or 0 if there is none. */
    private long rollout;

    private Map<Id, Backend> tasks = Map.of();

    /** The latest responses of each task, so that those of a removed release do not remain. */
    private final Map<Id, Responses> recent = new HashMap<>();

    private boolean hasServed;
    private Responses updated = Responses.NONE;
    private Responses concurrent = Responses.NONE;
    private Responses earlier = Responses.NONE;
    private long refused;

    void reset(long next) {
      earlier =
          recent.entrySet().stream()
              .filter(entry -> isBaseline(tasks.get(entry.getKey())))
              .map(Map.Entry::getValue)
              .reduce(Responses.NONE, Responses::plus);
      rollout = next;
      hasServed = false;
      updated = Responses.NONE;
      concurrent = Responses.NONE;
      refused = 0;
    }

    private static boolean isBaseline(@Nullable Backend task) {
      return task != null && !task.updated() && !task.rejected();
    }

    void add(Id id, Responses responses, long retries, boolean firstSample) {
      @Nullable Backend task = tasks.get(id);
      if (task == null) {
        return;
      }
      recent.merge(id, responses, (sum, added) -> limit(sum.plus(added)));
      if (task.updated()) {
        updated = updated.plus(responses);
        refused += retries;
      } else if (isBaseline(task) && hasServed && !firstSample) {
        concurrent = concurrent.plus(responses);
      } else if (isBaseline(task)) {
        earlier = limit(earlier.plus(responses));
      }
    }

    private static Responses limit(Responses all) {
      if (all.requests() <= MAX_EARLIER_REQUESTS) {
        return all;
      }
      Map<String, Long> broken = new HashMap<>(all.brokenRequests());
      broken.replaceAll((_, count) -> count / 2);
      broken.values().removeIf(count -> count == 0);
      return limit(new Responses(all.requests() / 2, all.errors() / 2, broken));
    }
  }

  /** Sets the services of the ingress network, and returns whether one has a watched update. */
  boolean setServices(List<NodeNetworks.Service> all) {
    List<NodeNetworks.Service> routed =
        all.stream().filter(it -> !it.routedPorts().isEmpty()).toList();
    services
        .keySet()
        .retainAll(routed.stream().map(NodeNetworks.Service::id).collect(Collectors.toSet()));
    for (NodeNetworks.Service service : routed) {
      ServiceCounts counts = services.computeIfAbsent(service.id(), _ -> new ServiceCounts());
      long rollout = service.update() == null ? 0 : service.update().rollout();
      counts.tasks = service.tasks().stream().collect(Collectors.toMap(Backend::id, task -> task));
      counts.recent.keySet().retainAll(counts.tasks.keySet());
      if (rollout != counts.rollout) {
        counts.reset(rollout);
      }
      counts.hasServed |= service.tasks().stream().anyMatch(UpdateMeter::isNewAndServing);
    }
    return routed.stream().anyMatch(service -> service.update() != null);
  }

  private static boolean isNewAndServing(Backend task) {
    return task.updated()
        && (task.state() == Backend.State.SERVING || task.state() == Backend.State.CANARY);
  }

  /**
   * Adds the increase between two samples of a worker process.
   *
   * @param before null for the first sample, which restores the counts after a restart of the
   *     agent. Its responses of old tasks can be from long ago, so they do not count as concurrent.
   */
  void record(@Nullable WorkerProcessStats before, WorkerProcessStats after) {
    boolean first = before == null;
    WorkerProcessStats known = before == null ? new WorkerProcessStats(Map.of()) : before;
    for (Id task : after.broken().byTask().keySet()) {
      Responses broken = new Responses(0, 0, after.broken().since(known.broken(), task));
      services.values().forEach(counts -> counts.add(task, broken, 0, first));
    }
    after
        .backends()
        .forEach((name, stats) -> {
          WorkerProcessStats.BackendStats previous = known.backends().get(name);
          recordServers(
              name.service(),
              previous == null ? Map.of() : previous.servers(),
              stats.servers(),
              first);
        });
  }

  private void recordServers(
      Id service, Map<Id, ServerStats> before, Map<Id, ServerStats> after, boolean firstSample) {
    @Nullable ServiceCounts counts = services.get(service);
    if (counts == null) {
      return;
    }
    after.forEach((task, server) -> {
      ServerStats previous = before.getOrDefault(task, new ServerStats(false, 0));
      long requests = server.responses().requests() - previous.responses().requests();
      long errors = server.responses().errors() - previous.responses().errors();
      long failures = server.failures() - previous.failures();
      // The counters of a server that was deleted and added again have restarted.
      if (errors >= 0 && requests >= errors && failures >= 0) {
        long ended =
            server.attempts() - server.requests() - (previous.attempts() - previous.requests());
        // Each failure is counted once or twice, and ends an attempt without a response.
        long failed = Math.clamp(ended - requests, Math.ceilDiv(failures, 2), failures);
        counts.add(
            task,
            new Responses(requests + failed, errors + failed),
            Math.max(0, server.retries() - previous.retries()),
            firstSample);
      }
    });
  }

  /**
   * Returns the counts of the watched updates.
   *
   * @param pending returns the number of a task's requests that have no response yet
   */
  List<UpdateCountsView.Update> counts(ToLongFunction<Id> pending) {
    List<UpdateCountsView.Update> all = new ArrayList<>();
    services.forEach((id, it) -> {
      if (it.rollout != 0) {
        all.add(
            new UpdateCountsView.Update(
                id.toString(),
                it.rollout,
                it.updated,
                it.concurrent,
                it.earlier,
                it.refused,
                it.tasks.values().stream()
                    .filter(Backend::updated)
                    .map(Backend::id)
                    .mapToLong(pending)
                    .sum()));
      }
    });
    return all;
  }
}
