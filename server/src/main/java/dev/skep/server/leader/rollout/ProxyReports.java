package dev.skep.server.leader.rollout;

import dev.skep.api.Id;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Queries the proxies of several nodes concurrently. */
final class ProxyReports {
  private static final Logger LOG = LoggerFactory.getLogger(ProxyReports.class);

  private ProxyReports() {}

  /** Waits for all queries, and returns the reports of the nodes that have responded. */
  static <T> Map<Id, T> query(List<Id> nodes, Function<Id, CompletionStage<T>> source)
      throws InterruptedException {
    Map<Id, CompletableFuture<T>> pending = new HashMap<>();
    nodes.forEach(node -> pending.put(node, source.apply(node).toCompletableFuture()));
    Map<Id, T> reports = new HashMap<>();
    for (Map.Entry<Id, CompletableFuture<T>> entry : pending.entrySet()) {
      try {
        reports.put(entry.getKey(), entry.getValue().get());
      } catch (ExecutionException e) {
        LOG.debug("no response counts from node {}: {}", entry.getKey(), e.getMessage());
      }
    }
    return reports;
  }
}
