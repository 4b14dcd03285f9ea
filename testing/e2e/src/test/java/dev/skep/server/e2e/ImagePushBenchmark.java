package dev.skep.server.e2e;

import static dev.skep.server.e2e.Benchmarks.MEGABYTE;
import static dev.skep.server.e2e.Benchmarks.NODES;

import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.LatestDockerCli;
import dev.skep.testbed.measurement.MeasurementLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.ToDoubleFunction;

/**
 * Measures the deployment of a large image to three nodes, alternately with {@code skep image push}
 * and through a registry. A fourth host is the client. All layers are new in the part {@code push},
 * and only a small one in the part {@code layer}.
 */
public final class ImagePushBenchmark {
  private static final int BASE_LAYERS = 3;
  private static final int CHANGED_BYTES = MEGABYTE;

  private static final String SKEP = "skep";
  private static final String REGISTRY = "registry";

  /** Each container reports the version that it finds in its image. */
  private static final String STACK =
      """
      services:
        app:
          image: ${IMAGE}
          command: [sh, -c, "touch /started/$$(cat /app/version)-$$NODE && exec skep-pause"]
          environment: {NODE: "{{.Node.Hostname}}"}
          volumes: ["${STARTED}:/started"]
          deploy:
            mode: global
            update_config: {parallelism: 0, monitor: 1s}
      """;

  /**
   * One deployment.
   *
   * @param bytes the bytes that the client's network interface sent
   */
  private record Sample(double seconds, long bytes) {}

  private final RealCluster cluster;
  private final List<Host> nodes;
  private final Host client;
  private final LatestDockerCli docker;
  private final Path started;
  private final Map<String, String> environment;
  private int versions;

  ImagePushBenchmark(RealCluster cluster) throws IOException {
    this.cluster = cluster;
    nodes = cluster.bed().hosts().subList(0, NODES);
    client = cluster.host(NODES + 1);
    docker = LatestDockerCli.forHost(client, cluster.bed());
    started = Files.createDirectory(client.directory().resolve("started"));
    Host manager = nodes.getFirst();
    // skep exports the image with the CLI that has built it, which has Buildx.
    environment =
        docker.environment(
            client.dockerSocket(),
            Map.of(
                "STARTED",
                started.toString(),
                "SKEP_HOST",
                "https://%s:2377".formatted(manager.address()),
                "SKEP_TOKEN",
                RealCluster.skep(manager, "token", "create", "bench", "--role=admin")
                    .orThrow()
                    .text()));
  }

  /**
   * Prints and records the results.
   *
   * @param arguments the parts separated by commas, the number of rounds, the size of the image in
   *     megabytes, and the engines' image store, which is {@code classic} or {@code containerd}
   */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    List<String> parts = List.of(arguments[0].split(","));
    int rounds = Integer.parseInt(arguments[1]);
    int megabytes = Integer.parseInt(arguments[2]);
    String store = arguments[3];
    Engines engines =
        switch (store) {
          case "classic" -> Engines.NEWEST;
          case "containerd" -> Engines.LIKE_29;
          default ->
              throw new IllegalArgumentException(
                  "unknown image store '%s': use classic or containerd".formatted(store));
        };
    Benchmarks.onCluster(
        engines,
        NODES,
        1,
        cluster -> {
          ImagePushBenchmark benchmark = new ImagePushBenchmark(cluster);
          if (parts.contains("push")) {
            benchmark.compareNewImages(store, rounds, megabytes);
          } else {
            benchmark.deployNewImage(SKEP, megabytes);
            benchmark.deployNewImage(REGISTRY, megabytes);
          }
          if (parts.contains("layer")) {
            benchmark.compareChangedLayers(store, rounds, megabytes);
          }
        });
  }

  /** Deploys a new image with {@code skep image push}. */
  void pushNewImage(int megabytes) throws IOException {
    deployNewImage(SKEP, megabytes);
  }

  private void compareNewImages(String store, int rounds, int megabytes) throws IOException {
    List<Sample> pushed = new ArrayList<>();
    List<Sample> pulled = new ArrayList<>();
    for (int round = 0; round < rounds; round++) {
      pushed.add(deployNewImage(SKEP, megabytes));
      pulled.add(deployNewImage(REGISTRY, megabytes));
    }
    double seconds = median(pushed, Sample::seconds);
    double baseline = median(pulled, Sample::seconds);
    System.out.printf(
        "%s store, first push: skep %.2f s, registry %.2f s, ratio %.2f%n",
        store, seconds, baseline, seconds / baseline);
    MeasurementLog.cost(
        "transfer: %d MB image, %s store, first push / through a registry"
            .formatted(megabytes, store),
        seconds / baseline);
  }

  private void compareChangedLayers(String store, int rounds, int megabytes) throws IOException {
    // The first change warms up the daemons.
    deploy(SKEP);
    deploy(REGISTRY);
    List<Sample> pushed = new ArrayList<>();
    List<Sample> pulled = new ArrayList<>();
    for (int round = 0; round < rounds; round++) {
      pushed.add(deploy(SKEP));
      pulled.add(deploy(REGISTRY));
    }
    double seconds = median(pushed, Sample::seconds);
    double baseline = median(pulled, Sample::seconds);
    double bytes = median(pushed, Sample::bytes);
    System.out.printf(
        "%s store, changed layer: skep %.2f s, registry %.2f s, ratio %.2f%n"
            + "%1$s store: skep uploaded %,.0f bytes, docker push %,.0f, for a change of %,d%n",
        store,
        seconds,
        baseline,
        seconds / baseline,
        bytes,
        median(pulled, Sample::bytes),
        CHANGED_BYTES);
    String name = "transfer: %d MB image, %s store, ".formatted(megabytes, store);
    MeasurementLog.cost(name + "deployment / through a registry", seconds / baseline);
    MeasurementLog.cost(name + "uploaded bytes / changed bytes", bytes / CHANGED_BYTES);
  }

  /** Each method has its own layers, so that it cannot profit from the other one's transfers. */
  private Sample deployNewImage(String method, int megabytes) throws IOException {
    Path project = client.directory().resolve(method);
    Files.createDirectories(project.resolve("app"));
    StringBuilder dockerfile = new StringBuilder("FROM " + cluster.image("skep/pause:1") + "\n");
    for (int layer = 0; layer < BASE_LAYERS; layer++) {
      writeRandom(project.resolve("base" + layer), megabytes * MEGABYTE / BASE_LAYERS);
      dockerfile.append("COPY base%d /\n".formatted(layer));
    }
    Files.writeString(project.resolve("Dockerfile"), dockerfile + "COPY app /app\n");
    Files.writeString(project.resolve("stack.yml"), STACK);
    return deploy(method);
  }

  /** Builds a new version of the last layer, and measures the image's deployment. */
  private Sample deploy(String method) throws IOException {
    Path project = client.directory().resolve(method);
    versions++;
    String version = method + versions;
    writeRandom(project.resolve("app/code"), CHANGED_BYTES);
    Files.writeString(project.resolve("app/version"), version);
    String tag = cluster.image("bench/" + method + ":" + versions);
    docker.run(client.dockerSocket(), Map.of(), "build", "-t", tag, project.toString()).orThrow();
    // A flush would otherwise write the build's data.
    Benchmarks.sync(client);

    long sentBefore = sentBytes();
    OperationTrace trace =
        new OperationTrace(cluster, "version %d, %s".formatted(versions, method));
    Map<String, String> variables = new HashMap<>(environment);
    variables.put(
        "IMAGE",
        method.equals(SKEP)
            ? trace.skep(client, environment, "image", "push", tag)
            : pushToRegistry(tag));
    trace.mark("pushed");
    trace.skep(
        client,
        variables,
        "apply",
        "--stack=" + method,
        "-f",
        project.resolve("stack.yml").toString());
    List<Host> waiting = new ArrayList<>(nodes);
    cluster.await(
        "all nodes to run " + tag,
        Benchmarks.TIMEOUT,
        () -> {
          for (Host node : nodes) {
            if (Files.exists(started.resolve(version + "-" + node)) && waiting.remove(node)) {
              trace.mark("running on " + node);
            }
          }
          return waiting.isEmpty();
        });
    Sample sample = new Sample(trace.finish().seconds(), sentBytes() - sentBefore);

    System.out.printf("  uploaded %,d bytes%n", sample.bytes());
    RealCluster.skep(nodes.getFirst(), "wait", "stack", method).orThrow();
    return sample;
  }

  private String pushToRegistry(String tag) {
    docker.run(client.dockerSocket(), Map.of(), "push", tag).orThrow();
    return tag;
  }

  private long sentBytes() {
    return Long.parseLong(
        client.exec("awk", "$1 == \"eth0:\" { print $10 }", "/proc/net/dev").orThrow().text());
  }

  private static void writeRandom(Path file, int bytes) throws IOException {
    byte[] content = new byte[bytes];
    new SplittableRandom().nextBytes(content);
    Files.write(file, content);
  }

  private static double median(List<Sample> samples, ToDoubleFunction<Sample> field) {
    return Benchmarks.median(samples.stream().map(field::applyAsDouble).toList());
  }
}
