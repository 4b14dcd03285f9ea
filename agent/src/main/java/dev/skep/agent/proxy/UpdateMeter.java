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

    /** Whether each task of the watched rollout has the new spec. */
    private Map<Id, Boolean> isUpdated = Map.of();

    private boolean hasServed;
    private Responses updated = Responses.NONE;
    private Responses concurrent = Responses.NONE;
    private Responses earlier = Responses.NONE;
    private long refused;

    /** After an update, it is unknown which of its releases remains. */
    void reset(long next) {
      earlier = next == 0 ? Responses.NONE : earlier.plus(concurrent);
      rollout = next;
      hasServed = false;
      updated = Responses.NONE;
      concurrent = Responses.NONE;
      refused = 0;
    }

    void add(Id task, Responses responses, long retries) {
      @Nullable Boolean isNew = rollout == 0 ? Boolean.FALSE : isUpdated.get(task);
      if (isNew == null) {
        return;
      }
      if (isNew) {
        updated = updated.plus(responses);
        refused += retries;
      } else if (hasServed) {
        concurrent = concurrent.plus(responses);
      } else {
        earlier = earlier.plus(responses);
        while (earlier.requests() > MAX_EARLIER_REQUESTS) {
          earlier = new Responses(earlier.requests() / 2, earlier.errors() / 2);
        }
      }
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
      if (rollout != counts.rollout) {
        counts.reset(rollout);
      }
      counts.isUpdated =
          rollout == 0
              ? Map.of()
              : service.tasks().stream().collect(Collectors.toMap(Backend::id, Backend::updated));
      counts.hasServed |= service.tasks().stream().anyMatch(UpdateMeter::isNewAndServing);
    }
    return routed.stream().anyMatch(service -> service.update() != null);
  }

  private static boolean isNewAndServing(Backend task) {
    return task.updated()
        && (task.state() == Backend.State.SERVING || task.state() == Backend.State.CANARY);
  }

  /** Adds the increase between two samples of the servers of one backend. */
  void record(Id service, Map<Id, ServerStats> before, Map<Id, ServerStats> after) {
    @Nullable ServiceCounts counts = services.get(service);
    if (counts == null) {
      return;
    }
    after.forEach((task, server) -> {
      ServerStats previous = before.getOrDefault(task, new ServerStats(false, 0));
      long requests = server.responses().requests() - previous.responses().requests();
      long errors = server.responses().errors() - previous.responses().errors();
      // The counters of a server that was deleted and added again have restarted.
      if (errors >= 0 && requests >= errors) {
        counts.add(
            task,
            new Responses(requests, errors),
            Math.max(0, server.retries() - previous.retries()));
      }
    });
  }

  /** Returns the counts of the watched updates. */
  List<UpdateCountsView.Update> counts() {
    List<UpdateCountsView.Update> all = new ArrayList<>();
    services.forEach((id, it) -> {
      if (it.rollout != 0) {
        all.add(
            new UpdateCountsView.Update(
                id.toString(), it.rollout, it.updated, it.concurrent, it.earlier, it.refused));
      }
    });
    return all;
  }
}
