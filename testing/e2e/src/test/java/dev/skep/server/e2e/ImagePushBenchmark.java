package dev.skep.server.e2e;

import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.LatestDockerCli;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.measurement.MeasurementLog;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.ToDoubleFunction;
import java.util.function.UnaryOperator;

/**
 * Measures the deployment of a large image with one changed layer to three nodes, alternately with
 * {@code skep image push} and through a registry. A fourth host is the client. The benchmark
 * creates test beds and therefore requires root.
 */
public final class ImagePushBenchmark {
  private static final int NODES = 3;
  private static final int BASE_LAYERS = 3;
  private static final int MEGABYTE = 1_000_000;
  private static final int CHANGED_BYTES = MEGABYTE;

  /** The first round sends the whole image, and the second one warms up the daemons. */
  private static final int WARM_UP_ROUNDS = 2;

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

  private ImagePushBenchmark(RealCluster cluster) throws IOException {
    this.cluster = cluster;
    nodes = cluster.bed().hosts().subList(0, NODES);
    client = cluster.host(NODES + 1);
    docker = LatestDockerCli.forHost(client, cluster.bed());
    started = Files.createDirectory(client.directory().resolve("started"));
    cluster.form(nodes);
    cluster.setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);
    Host manager = nodes.getFirst();
    environment =
        Map.of(
            "HOME", client.directory().toString(),
            "SKEP_HOST", "https://%s:2377".formatted(manager.address()),
            "SKEP_TOKEN",
                RealCluster.skep(manager, "token", "create", "bench", "--role=admin")
                    .orThrow()
                    .text());
  }

  /**
   * Prints and records the results.
   *
   * @param arguments the number of rounds, and the size of the image in megabytes
   */
  public static void main(String[] arguments) throws IOException {
    int rounds = Integer.parseInt(arguments[0]);
    int megabytes = Integer.parseInt(arguments[1]);
    run("containerd", Engines.LIKE_29, rounds, megabytes);
    run("classic", Engines.NEWEST, rounds, megabytes);
  }

  private static void run(String store, Engines engines, int rounds, int megabytes)
      throws IOException {
    Path directory = Files.createTempDirectory("skep");
    try (RealCluster cluster =
        RealCluster.uninitialized(
            TestBed.builder(directory.resolve("b"))
                .hosts(NODES + 1)
                .engines(engines)
                .registry(true)
                .start())) {
      new ImagePushBenchmark(cluster).compare(store, rounds, megabytes);
    } finally {
      Files.delete(directory);
    }
  }

  private void compare(String store, int rounds, int megabytes) throws IOException {
    // Each method has its own layers, so that it cannot profit from the other one's transfers.
    writeProject("skep", megabytes);
    writeProject("registry", megabytes);
    List<Sample> pushed = new ArrayList<>();
    List<Sample> pulled = new ArrayList<>();
    for (int round = 1; round <= WARM_UP_ROUNDS + rounds; round++) {
      Sample direct = deploy("skep", round, tag -> skep("", "image", "push", tag).text());
      Sample baseline = deploy("registry", round, this::pushToRegistry);
      if (round > WARM_UP_ROUNDS) {
        pushed.add(direct);
        pulled.add(baseline);
      }
    }
    double seconds = median(pushed, Sample::seconds);
    double baseline = median(pulled, Sample::seconds);
    double bytes = median(pushed, Sample::bytes);
    System.out.printf(
        "%s store: skep %.2f s, registry %.2f s, ratio %.2f%n"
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

  private void writeProject(String method, int megabytes) throws IOException {
    Path project = client.directory().resolve(method);
    Files.createDirectories(project.resolve("app"));
    StringBuilder dockerfile = new StringBuilder("FROM " + cluster.image("skep/pause:1") + "\n");
    for (int layer = 0; layer < BASE_LAYERS; layer++) {
      writeRandom(project.resolve("base" + layer), megabytes * MEGABYTE / BASE_LAYERS);
      dockerfile.append("COPY base%d /\n".formatted(layer));
    }
    Files.writeString(project.resolve("Dockerfile"), dockerfile + "COPY app /app\n");
    Files.writeString(project.resolve("stack.yml"), STACK);
  }

  /**
   * Builds a new version, and measures its deployment.
   *
   * @param push uploads the image with the given tag, and returns its name for the service
   */
  private Sample deploy(String method, int round, UnaryOperator<String> push) throws IOException {
    Path project = client.directory().resolve(method);
    String version = method + round;
    writeRandom(project.resolve("app/code"), CHANGED_BYTES);
    Files.writeString(project.resolve("app/version"), version);
    String tag = cluster.image("bench/" + method + ":" + round);
    docker.run(client.dockerSocket(), Map.of(), "build", "-t", tag, project.toString()).orThrow();
    // The hosts share a file system, so a flush would otherwise write the build's data.
    client.exec("sync", "--file-system", project.toString()).orThrow();

    long sentBefore = sentBytes();
    long begin = System.nanoTime();
    String image = push.apply(tag);
    double pushSeconds = (System.nanoTime() - begin) / 1e9;
    skep(image, "apply", "--stack=" + method, "-f", project.resolve("stack.yml").toString());
    cluster.await(
        "all nodes to run " + tag,
        () -> nodes.stream().allMatch(node -> Files.exists(started.resolve(version + "-" + node))));
    Sample sample = new Sample((System.nanoTime() - begin) / 1e9, sentBytes() - sentBefore);

    System.out.printf(
        "round %d, %-8s %6.2f s (push: %5.2f s), %,d bytes%n",
        round, method, sample.seconds(), pushSeconds, sample.bytes());
    RealCluster.skep(nodes.getFirst(), "wait", "stack", method).orThrow();
    return sample;
  }

  private String pushToRegistry(String tag) {
    docker.run(client.dockerSocket(), Map.of(), "push", tag).orThrow();
    return tag;
  }

  /** Runs the distribution's CLI on the client, with the variables of the stack file. */
  private ExecResult skep(String image, String... arguments) {
    Map<String, String> variables = new HashMap<>(environment);
    variables.put("IMAGE", image);
    variables.put("STARTED", started.toString());
    Path program = Path.of(System.getProperty("skep.dist"), "bin/skep").toAbsolutePath();
    return docker.runProgram(program, client.dockerSocket(), variables, arguments).orThrow();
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
    return samples.stream().mapToDouble(field).sorted().toArray()[samples.size() / 2];
  }
}
