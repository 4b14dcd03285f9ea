package dev.skep.server.dockerapi;

import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.testbed.measurement.MeasurementLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;

/**
 * Measures the latency of listing all services with their task counts through the Docker API, a
 * request that tools send every few seconds. Each request goes over the socket and is timed until
 * the last byte arrives.
 */
public final class ServiceListBenchmark {
  private static final int SERVICES = 1_000;
  private static final int REPLICAS = 3;
  private static final int ROUNDS = 200;
  private static final String LIST = "/services?status=true";
  private static final String NETWORK =
      """
      {"Name":"shared","Driver":"overlay","IPAM":{"Config":[{"Subnet":"10.77.0.0/16"}]}}\
      """;
  private static final String SERVICE =
      """
      {"Name":"service-%d","Labels":{"round":"%d"},"Mode":{"Replicated":{"Replicas":%d}},
       "TaskTemplate":{"ContainerSpec":{"Image":"web:1"},"Networks":[{"Target":"shared"}]}}\
      """;

  private ServiceListBenchmark() {}

  /** Prints the median and 90th percentile latencies. */
  public static void main(String[] arguments) throws IOException {
    Path directory = Files.createTempDirectory("skep-bench");
    try (DockerClient docker = new DockerClient(directory)) {
      docker.manager().init(InitRequest.defaults()).toCompletableFuture().join();
      docker.post("/networks/create", NETWORK);
      for (int service = 0; service < SERVICES; service++) {
        docker.post("/services/create", SERVICE.formatted(service, 0, REPLICAS));
      }
      awaitTasks(docker);
      measure(docker, "nothing has changed", _ -> {});
      measure(docker, "one service has changed", round -> change(docker, round));
    } finally {
      for (String socket : new String[] {"engine.sock", "skep.sock"}) {
        Files.deleteIfExists(directory.resolve(socket));
      }
      Files.delete(directory);
    }
  }

  private static void awaitTasks(DockerClient docker) {
    CompletableFuture<Void> running = new CompletableFuture<>();
    var store = docker.manager().store();
    store.watch(
        store.state().revision(),
        _ -> {
          if (allTasksRunning(store.state())) {
            running.complete(null);
          }
        });
    if (!allTasksRunning(store.state())) {
      running.join();
    }
  }

  private static boolean allTasksRunning(ClusterState state) {
    return state.tasks().map(Task::state).filter(TaskState.RUNNING::equals).count()
        == SERVICES * REPLICAS;
  }

  private static void change(DockerClient docker, int round) {
    String path = "/services/service-" + round;
    String version = docker.get(path).body().at("Version").at("Index").text();
    int status =
        docker
            .post(
                path + "/update?version=" + version, SERVICE.formatted(round, round + 1, REPLICAS))
            .status();
    if (status != 200) {
      throw new IllegalStateException("service update failed with status " + status);
    }
  }

  private interface RoundSetup {
    void prepare(int number);
  }

  private static void measure(DockerClient docker, String scenario, RoundSetup setup) {
    long[] nanos = new long[ROUNDS];
    int bytes = 0;
    for (int round = 0; round < 2 * ROUNDS; round++) {
      setup.prepare(round);
      long begin = System.nanoTime();
      bytes = docker.raw(LIST).body().length();
      nanos[round % ROUNDS] = System.nanoTime() - begin;
    }
    Arrays.sort(nanos);
    MeasurementLog.recordTime("listing: " + scenario, (double) nanos[ROUNDS / 2]);
    System.out.printf(
        "%d services with %d tasks each, %s: median %.1f ms, p90 %.1f ms (%d bytes)%n",
        SERVICES,
        REPLICAS,
        scenario,
        nanos[ROUNDS / 2] / 1e6,
        nanos[ROUNDS - ROUNDS / 10] / 1e6,
        bytes);
  }
}
