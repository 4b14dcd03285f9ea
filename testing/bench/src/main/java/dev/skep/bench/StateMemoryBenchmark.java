package dev.skep.bench;

import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.codec.StoreCodec;
import dev.skep.testbed.measurement.MeasurementLog;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Measures the memory used per task in the cluster state, as the difference in heap usage after
 * garbage collection divided by the number of tasks. It uses running tasks with container status,
 * both as created by commits and as restored from a snapshot.
 */
public final class StateMemoryBenchmark {
  private static final int NODES = 5_000;
  private static final int REPLICAS = 100;
  private static final int COLLECTIONS = 3;

  private StateMemoryBenchmark() {}

  /**
   * Prints the number of bytes per task.
   *
   * @param arguments a single argument: the number of tasks
   */
  @SuppressWarnings("UnusedVariable") // The assignment lets the state be collected.
  public static void main(String[] arguments) throws IOException {
    int tasks = Integer.parseInt(arguments[0]);
    // Load classes and shared data up front, so that they are not attributed to the first state.
    readSnapshot(writeSnapshot(state(REPLICAS)));
    long heapBefore = usedHeap();
    ClusterState state = state(tasks);
    report(tasks, "as committed", state, heapBefore);
    Path snapshot = writeSnapshot(state);
    state = ClusterState.EMPTY;
    long heapBeforeRestore = usedHeap();
    ClusterState restored = readSnapshot(snapshot);
    report(tasks, "restored from a snapshot", restored, heapBeforeRestore);
  }

  private static ClusterState state(int tasks) {
    SyntheticCluster population = new SyntheticCluster();
    population.nodes(NODES);
    for (int service = 0; service < tasks / REPLICAS; service++) {
      population.service(service, REPLICAS, TaskSpec.Placement.unconstrained());
      population.markRunning(service, REPLICAS, NODES);
    }
    return population.state();
  }

  private static void report(int tasks, String label, ClusterState state, long heapBefore) {
    long heapAfter = usedHeap();
    MeasurementLog.cost(
        "state: bytes per task, " + label, (double) (heapAfter - heapBefore) / tasks);
    // The result also includes each task's share of the nodes and services.
    System.out.printf(
        "%d running tasks on %d nodes, %s: %d bytes each (at revision %s)%n",
        tasks, NODES, label, (heapAfter - heapBefore) / tasks, state.revision());
  }

  private static long usedHeap() {
    for (int i = 0; i < COLLECTIONS; i++) {
      System.gc();
    }
    Runtime runtime = Runtime.getRuntime();
    return runtime.totalMemory() - runtime.freeMemory();
  }

  private static Path writeSnapshot(ClusterState state) throws IOException {
    Path file = Files.createTempFile("skep-bench", ".snapshot");
    try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(file))) {
      StoreCodec.writeSnapshot(state, out);
    }
    return file;
  }

  private static ClusterState readSnapshot(Path snapshot) {
    try (InputStream in = new BufferedInputStream(Files.newInputStream(snapshot))) {
      return StoreCodec.readSnapshot(in);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      snapshot.toFile().delete();
    }
  }
}
