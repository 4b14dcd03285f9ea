package dev.skep.server.docker;

import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import dev.skep.server.node.InitRequest;
import dev.skep.testbed.figures.FigureLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;

/**
 * How long a client of Docker's API waits for the list of all services with their numbers of tasks,
 * as tools ask for it every few seconds: over the socket, to the last byte.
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

  /** Prints the medians, and the slowest tenth. */
  public static void main(String[] arguments) throws IOException {
    Path folder = Files.createTempDirectory("skep-bench");
    try (DockerClient docker = new DockerClient(folder)) {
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
        Files.deleteIfExists(folder.resolve(socket));
      }
      Files.delete(folder);
    }
  }

  private static void awaitTasks(DockerClient docker) {
    CompletableFuture<Void> running = new CompletableFuture<>();
    var store = docker.manager().store();
    store.watch(
        store.state().revision(),
        _ -> {
          if (allRun(store.state())) {
            running.complete(null);
          }
        });
    if (!allRun(store.state())) {
      running.join();
    }
  }

  private static boolean allRun(ClusterState state) {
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
      throw new IllegalStateException("not changed: " + status);
    }
  }

  private interface Before {
    void round(int number);
  }

  private static void measure(DockerClient docker, String what, Before before) {
    long[] nanos = new long[ROUNDS];
    int bytes = 0;
    for (int round = 0; round < 2 * ROUNDS; round++) {
      before.round(round);
      long begin = System.nanoTime();
      bytes = docker.raw(LIST).body().length();
      nanos[round % ROUNDS] = System.nanoTime() - begin;
    }
    Arrays.sort(nanos);
    FigureLog.time("listing: " + what, nanos[ROUNDS / 2]);
    System.out.printf(
        "%d services with %d tasks each, %s: median %.1f ms, slowest tenth %.1f ms (%d bytes)%n",
        SERVICES,
        REPLICAS,
        what,
        nanos[ROUNDS / 2] / 1e6,
        nanos[ROUNDS - ROUNDS / 10] / 1e6,
        bytes);
  }
}
