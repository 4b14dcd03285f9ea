package dev.skep.server.ops.volumes;

import dev.skep.agent.runtime.VolumeStore;
import dev.skep.agent.runtime.VolumeStore.VolumeSize;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.server.leader.volume.NodeVolumes;
import dev.skep.server.leader.volume.VolumeException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * The volumes that the nodes' engines have just measured.
 *
 * @param measured the volumes of each node that responded
 * @param errors the reason for each node that did not respond
 */
public record VolumeSizes(Map<Id, List<VolumeSize>> measured, Map<Id, String> errors) {
  /** The result if no node is queried. */
  public static final VolumeSizes NONE = new VolumeSizes(Map.of(), Map.of());

  /** Maximum number of nodes to query concurrently, which limits the number of open tunnels. */
  private static final int MAX_PARALLEL_NODES = 32;

  /** Timeout for all nodes together. It is shorter than the CLI's request timeout. */
  private static final Duration TIMEOUT = Duration.ofSeconds(40);

  /** Queries the given nodes, and blocks until each has responded or failed. */
  public static VolumeSizes measure(NodeVolumes.Connector connector, List<Node> nodes)
      throws InterruptedException {
    List<Callable<List<VolumeSize>>> queries =
        nodes.stream()
            .<Callable<List<VolumeSize>>>map(node -> () -> query(connector, node))
            .toList();
    List<Future<List<VolumeSize>>> results;
    try (ExecutorService pool =
        Executors.newFixedThreadPool(MAX_PARALLEL_NODES, Thread.ofVirtual().factory())) {
      results = pool.invokeAll(queries, TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }
    Map<Id, List<VolumeSize>> measured = new HashMap<>();
    Map<Id, String> errors = new HashMap<>();
    for (int i = 0; i < nodes.size(); i++) {
      Node node = nodes.get(i);
      Future<List<VolumeSize>> result = results.get(i);
      if (result.state() == Future.State.SUCCESS) {
        measured.put(node.id(), result.resultNow());
      } else if (result.isCancelled()) {
        errors.put(node.id(), "node " + node.meta().name() + " did not respond in time");
      } else if (result.exceptionNow() instanceof VolumeException e) {
        errors.put(node.id(), String.valueOf(e.getMessage()));
      } else {
        throw new IllegalStateException("cannot measure volumes", result.exceptionNow());
      }
    }
    return new VolumeSizes(measured, errors);
  }

  private static List<VolumeSize> query(NodeVolumes.Connector connector, Node node) {
    try (NodeVolumes volumes = new NodeVolumes(connector, node)) {
      return volumes.get(VolumeStore::measure);
    }
  }
}
