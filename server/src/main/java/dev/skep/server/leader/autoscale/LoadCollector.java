package dev.skep.server.leader.autoscale;

import dev.skep.api.Id;
import dev.skep.api.model.Task;
import dev.skep.api.wire.rest.RequestCountsView;
import dev.skep.api.wire.rest.UsageView;
import dev.skep.controllers.autoscale.ObservedLoad;
import dev.skep.controllers.autoscale.ObservedLoad.RequestRate;
import dev.skep.controllers.autoscale.ObservedLoad.TaskLoad;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Measures the load of autoscaled services. This class is not thread-safe. */
final class LoadCollector {
  private static final Logger LOG = LoggerFactory.getLogger(LoadCollector.class);

  /**
   * Maximum number of samples for a request rate. They span a minute, because a node's counters can
   * be five seconds old, which would distort the rate of a single round.
   */
  private static final int MAX_SAMPLES = 5;

  private final LoadSource source;

  /** The consecutive samples of each proxy's node, oldest first. */
  private final Map<Id, Deque<RequestCountsView>> counters = new HashMap<>();

  LoadCollector(LoadSource source) {
    this.source = source;
  }

  /**
   * Queries only the nodes that run the given tasks or proxies, and blocks until they respond.
   *
   * @param tasks the tasks whose resource usage is needed
   * @param proxies the proxy tasks, or an empty list if no request rate is needed
   */
  ObservedLoad collect(List<Task> tasks, List<Task> proxies) throws InterruptedException {
    Map<Id, CompletableFuture<UsageView.Node>> pendingUsage = send(tasks, source::usage);
    Map<Id, CompletableFuture<RequestCountsView>> pendingCounts = send(proxies, source::requests);
    return new ObservedLoad(
        taskLoads(tasks, await(pendingUsage)), rates(pendingCounts.size(), await(pendingCounts)));
  }

  private static <T> Map<Id, CompletableFuture<T>> send(
      List<Task> tasks, Function<Id, CompletionStage<T>> query) {
    return tasks.stream()
        .map(task -> Objects.requireNonNull(task.node()))
        .distinct()
        .collect(Collectors.toMap(node -> node, node -> query.apply(node).toCompletableFuture()));
  }

  private static <T> Map<Id, T> await(Map<Id, CompletableFuture<T>> pending)
      throws InterruptedException {
    Map<Id, T> responses = new HashMap<>();
    for (Map.Entry<Id, CompletableFuture<T>> entry : pending.entrySet()) {
      try {
        responses.put(entry.getKey(), entry.getValue().get());
      } catch (ExecutionException e) {
        LOG.debug("no measurements from node {}: {}", entry.getKey(), e.getMessage());
      }
    }
    return responses;
  }

  /** Returns the usage of each task. A node can report only for its own tasks. */
  private static Map<Id, TaskLoad> taskLoads(List<Task> tasks, Map<Id, UsageView.Node> nodes) {
    Map<String, Task> byId =
        tasks.stream().collect(Collectors.toMap(task -> task.id().toString(), task -> task));
    Map<Id, TaskLoad> loads = new HashMap<>();
    nodes.forEach((node, usage) -> {
      for (UsageView.Task reported : usage.tasks()) {
        @Nullable Task task = byId.get(reported.task());
        boolean valid = reported.cpu() >= 0 && reported.memoryBytes() >= 0;
        if (task != null && node.equals(task.node()) && valid) {
          loads.put(task.id(), new TaskLoad(reported.cpu(), reported.memoryBytes()));
        }
      }
    });
    return loads;
  }

  private Map<String, RequestRate> rates(int proxies, Map<Id, RequestCountsView> responses) {
    counters.keySet().retainAll(responses.keySet());
    Map<String, Double> totals = new HashMap<>();
    Map<String, Integer> reporters = new HashMap<>();
    responses.forEach((node, latest) -> {
      Deque<RequestCountsView> samples = counters.computeIfAbsent(node, _ -> new ArrayDeque<>());
      RequestCountsView oldest = samples.isEmpty() ? latest : samples.getFirst();
      samples.addLast(latest);
      if (samples.size() == MAX_SAMPLES) {
        samples.removeFirst();
      }
      double seconds = Duration.between(oldest.at(), latest.at()).toMillis() / 1e3;
      latest
          .services()
          .forEach((service, count) -> {
            @Nullable Long before = oldest.services().get(service);
            // A counter decreases when the node's daemon restarts or a route is removed.
            if (before != null && before >= 0 && count >= before && seconds > 0) {
              totals.merge(service, (count - before) / seconds, Double::sum);
              reporters.merge(service, 1, Integer::sum);
            }
          });
    });
    Map<String, RequestRate> rates = new HashMap<>();
    totals.forEach((service, total) ->
        rates.put(service, new RequestRate(total, reporters.getOrDefault(service, 0) == proxies)));
    return rates;
  }
}
