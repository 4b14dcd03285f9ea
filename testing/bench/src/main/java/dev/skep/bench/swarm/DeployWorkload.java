package dev.skep.bench.swarm;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Tree;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.image.Image;
import dev.skep.testbed.image.Layer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Measures how long users wait for deployments of an application that is ready after one second and
 * has a health check with an interval of ten seconds. A task counts as serving while its desired
 * state and its observed state are both {@code running}, because both orchestrators send traffic to
 * exactly those tasks.
 */
final class DeployWorkload {
  private static final String SERVICE = "deploy";
  private static final int REPLICAS = 6;
  private static final int LARGE_IMAGE_BYTES = 100_000_000;
  private static final String REGISTRY_RATE = "100mbit";

  private final TestBed bed;
  private final List<EngineSocket> engines;
  private final String image;
  private int largeImages;

  /** Pulls the application's image on all hosts, so that only one measurement includes a pull. */
  DeployWorkload(TestBed bed, List<EngineSocket> engines) {
    this.bed = bed;
    this.engines = engines;
    this.image = bed.images().reference("skep/web:1");
    bed.hosts().forEach(host -> host.docker("pull", "--quiet", image).orThrow());
    String limit = "tc qdisc replace dev eth0 root tbf rate %s burst 256k latency 100ms";
    bed.registry().orElseThrow().host().exec(limit.formatted(REGISTRY_RATE).split(" ")).orThrow();
  }

  /** Runs all measurements on a cluster and removes the service again. */
  void run(Cluster cluster, Cost.Sink sink) throws IOException {
    sink.accept("deploy 6, health check", timed(cluster, REPLICAS, createCommand()));
    sink.accept(
        "update 6 by 2, start-first", timed(cluster, REPLICAS, "update --env-add A=1 " + SERVICE));

    cluster.docker("service", "scale", "-d", SERVICE + "=1");
    awaitUpdate(cluster);
    sink.accept(
        "replace 1, stop-first",
        timed(cluster, 1, "update --update-order stop-first --env-add A=2 " + SERVICE));
    awaitUpdate(cluster);
    sink.accept("outage, 100 MB image", outageWithLargeImage(cluster));
    remove(cluster);
  }

  /** Measures only the creation of the service, and removes it again. */
  Cost deploy(Cluster cluster) throws IOException {
    Cost cost = timed(cluster, REPLICAS, createCommand());
    remove(cluster);
    return cost;
  }

  private void remove(Cluster cluster) throws IOException {
    cluster.docker("service", "rm", SERVICE);
    try (ContainerEventCounter counter = new ContainerEventCounter(engines, SERVICE)) {
      Cluster.await("the containers to be removed", () -> counter.countListed() == 0);
    }
  }

  private String createCommand() {
    return ("create --name %s --replicas %d --env START_DELAY=1 --health-interval 10s"
            + " --health-cmd wget\t-qO-\thttp://127.0.0.1/healthz"
            + " --update-parallelism 2 --update-order start-first %s")
        .formatted(SERVICE, REPLICAS, image);
  }

  /**
   * Returns the time from the start of a command until only the given number of new tasks serve.
   */
  private Cost timed(Cluster cluster, int replicas, String command) {
    Set<String> before = command.startsWith("create") ? Set.of() : servingTasks(cluster);
    Cost.Stopwatch stopwatch = Cost.start();
    send(cluster, command);
    Cluster.await(
        "the new tasks to serve",
        () -> {
          Set<String> serving = servingTasks(cluster);
          return serving.size() == replicas && Collections.disjoint(serving, before);
        });
    return stopwatch.stop();
  }

  /** Returns the time without a serving task during an update to an image that no host has. */
  private Cost outageWithLargeImage(Cluster cluster) {
    Image large = Image.of("skep/large:" + ++largeImages, "skep-web");
    bed.images().with(Layer.random(LARGE_IMAGE_BYTES)).publish(List.of(large));
    send(cluster, "update --image " + bed.images().reference(large.name()) + " " + SERVICE);
    Cluster.await("the old task to stop serving", () -> servingTasks(cluster).isEmpty());
    Cost.Stopwatch stopwatch = Cost.start();
    Cluster.await("the new task to serve", () -> !servingTasks(cluster).isEmpty());
    return stopwatch.stop();
  }

  /** Runs a {@code docker service} command without waiting. Spaces separate its arguments. */
  private static void send(Cluster cluster, String command) {
    cluster.docker(("service " + command.replaceFirst(" ", " -d ")).split(" "));
  }

  /** Waits until the last update is complete and one task serves. */
  private static void awaitUpdate(Cluster cluster) {
    Cluster.await(
        "the update to complete",
        () ->
            !get(cluster, "/services/" + SERVICE)
                    .at("UpdateStatus")
                    .at("State")
                    .text()
                    .equals("updating")
                && servingTasks(cluster).size() == 1);
  }

  private static Set<String> servingTasks(Cluster cluster) {
    String filters = "{\"service\":[\"%s\"],\"desired-state\":[\"running\"]}".formatted(SERVICE);
    return get(cluster, "/tasks?filters=" + EngineSocket.encode(filters)).items().stream()
        .filter(task -> task.at("Status").at("State").text().equals("running"))
        .map(task -> task.at("ID").text())
        .collect(Collectors.toSet());
  }

  private static Tree get(Cluster cluster, String path) {
    try {
      return JsonReader.read(new EngineSocket(cluster.socket()).call("GET", path, ""));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
