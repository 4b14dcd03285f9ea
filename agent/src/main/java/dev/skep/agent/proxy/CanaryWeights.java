package dev.skep.agent.proxy;

import dev.skep.api.Id;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** Computes the server weights that give the canary tasks of a service their share of requests. */
final class CanaryWeights {
  /** The largest weight that HAProxy accepts. */
  private static final int MAX_WEIGHT = 256;

  private CanaryWeights() {}

  /**
   * Returns the weights of a service's tasks, or an empty map if all have the default weight of 1.
   * If no other task is serving, the canary receives all requests.
   */
  static Map<Id, Integer> of(NodeNetworks.Service service) {
    if (service.update() == null) {
      return Map.of();
    }
    List<Id> canaries = tasks(service, Backend.State.CANARY);
    List<Id> replicas = tasks(service, Backend.State.SERVING);
    if (canaries.isEmpty() || replicas.isEmpty()) {
      return Map.of();
    }
    int percent = Math.clamp(service.update().canaryPercent(), 1, 99);
    double ratio = (double) percent * replicas.size() / ((100.0 - percent) * canaries.size());
    // The smallest pair of weights whose quotient is closest to the ratio.
    int replica =
        IntStream.rangeClosed(1, MAX_WEIGHT)
            .boxed()
            .min(
                Comparator.comparingDouble(
                    it -> Math.abs((double) canaryWeight(ratio, it) / it - ratio)))
            .orElseThrow();
    Map<Id, Integer> weights = new HashMap<>();
    replicas.forEach(task -> weights.put(task, replica));
    canaries.forEach(task -> weights.put(task, canaryWeight(ratio, replica)));
    return weights;
  }

  private static int canaryWeight(double ratio, int replicaWeight) {
    return Math.clamp(Math.round(ratio * replicaWeight), 1, MAX_WEIGHT);
  }

  /** Returns the tasks of a service that are in the given state. */
  static List<Id> tasks(NodeNetworks.Service service, Backend.State state) {
    return service.tasks().stream().filter(task -> task.state() == state).map(Backend::id).toList();
  }
}
