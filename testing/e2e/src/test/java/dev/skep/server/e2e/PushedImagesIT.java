package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.value.PushedImage;
import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.LatestDockerCli;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Deploys without a registry to nodes with both image stores. The tests run in order. */
@Tag("scenario")
@TestMethodOrder(OrderAnnotation.class)
class PushedImagesIT {
  @RegisterExtension
  static final RealClusterExtension CLUSTER = RealClusterExtension.of(3, Engines.MIXED_29);

  @TempDir static Path files;

  private static Host host(int number) {
    return CLUSTER.get().host(number);
  }

  /** Runs the CLI against a host's daemon and engine. */
  private static ExecResult skep(int host, String... arguments) {
    Map<String, String> environment = new HashMap<>(host(host).dockerCliEnvironment());
    environment.put("PATH", System.getenv("PATH"));
    environment.put("DOCKER_HOST", "unix://" + host(host).dockerSocket());
    return RealCluster.skep(host(host), environment, arguments);
  }

  private static ExecResult apply(String... options) {
    return skep(
        1,
        Stream.concat(Stream.of("apply", "-f", files + "/compose.yml"), Stream.of(options))
            .toArray(String[]::new));
  }

  private static List<String> pushedImages(int host) {
    return host(host)
        .docker("images", "--format", "{{.Repository}}:{{.Tag}}")
        .orThrow()
        .stdout()
        .lines()
        .filter(PushedImage::matches)
        .toList();
  }

  /** Returns the file of an image's configuration on a host, or an empty string. */
  private static String configFile(int host, String image) {
    String digest = PushedImage.parse(image).orElseThrow().digest();
    return host(host).exec("find", layerStore(host), "-name", digest + ".*").stdout().strip();
  }

  private static String layerStore(int host) {
    return host(host).directory().resolve("skep/images").toString();
  }

  private static void awaitVersion(String service, String version, int... hosts) {
    for (int host : hosts) {
      CLUSTER
          .get()
          .await(
              "version " + version + " on host " + host,
              () ->
                  containers(host(host), service).stream()
                      .anyMatch(id ->
                          host(host)
                              .docker("exec", id, "cat", "/version")
                              .stdout()
                              .equals(version)));
    }
  }

  /** Builds an image with BuildKit in the containerd image store, and pushes it. */
  private static String push(String version) throws IOException {
    Files.writeString(files.resolve("version"), version);
    LatestDockerCli.forHost(host(2), CLUSTER.get().bed())
        .run(host(2).dockerSocket(), Map.of(), "build", "-t", "tool:1", files.toString())
        .orThrow();
    return skep(2, "image", "push", "tool:1").orThrow().stdout().strip();
  }

  private static void createService(String name, String image, int host) {
    skep(
            host,
            "service",
            "create",
            "-d",
            "--name",
            name,
            "--constraint",
            "node.hostname==" + host(host).name(),
            image)
        .orThrow();
  }

  @BeforeAll
  static void writeProject() throws IOException {
    // Only a large layer is copied over a data connection.
    byte[] base = new byte[3 << 20];
    new Random(1).nextBytes(base);
    Files.write(files.resolve("base"), base);
    Files.writeString(
        files.resolve("Dockerfile"),
        "FROM " + CLUSTER.get().image("skep/pause:1") + "\nCOPY base /\nCOPY version /version\n");
    Files.writeString(
        files.resolve("compose.yml"),
        """
        name: app
        services:
          web:
            build: .
            deploy:
              mode: global
              update_config: {monitor: 1s, parallelism: 0}
              rollback_config: {monitor: 1s, parallelism: 0}
        """);
  }

  @Test
  @Order(1)
  void failedBuildAndDryRunChangeNothing() throws IOException {
    assertThat(apply().stderr()).contains("build it with 'skep apply --build'");
    assertThat(apply("--build").stderr()).contains("cannot build service app_web");
    Files.writeString(files.resolve("version"), "one");
    apply("--build", "--dry-run").orThrow();

    assertThat(skep(1, "service", "ls", "-q").orThrow().stdout()).isEmpty();
    assertThat(List.of(1, 2, 3)).allMatch(host -> pushedImages(host).isEmpty());
  }

  @Test
  @Order(2)
  void rebuiltImageRollsOutAndRollbackFindsTheOldOne() throws IOException {
    Files.writeString(files.resolve("version"), "one");
    assertThat(apply("--build", "--wait").orThrow().stderr()).doesNotContain("warning");
    awaitVersion("app_web", "one", 1, 2, 3);
    ExecResult again = apply("--build").orThrow();
    assertThat(again.stdout()).contains("Unchanged");
    assertThat(again.stderr()).contains("already in the cluster");
    skep(1, "diff", "-f", files + "/compose.yml").orThrow();

    Files.writeString(files.resolve("version"), "two");
    assertThat(skep(1, "diff", "--build", "-f", files + "/compose.yml").exitCode()).isOne();
    apply("--build", "--wait").orThrow();
    awaitVersion("app_web", "two", 1, 2, 3);

    pruneAllButTheRunningImage();
    skep(1, "service", "rollback", "app_web").orThrow();
    awaitVersion("app_web", "one", 1, 2, 3);

    StringBuilder logs = new StringBuilder();
    for (int host : List.of(1, 2, 3)) {
      logs.append(Files.readString(CLUSTER.get().daemon(host(host)).log()));
    }
    assertThat(logs).doesNotContain("loading all layers", "cannot copy");
    for (int host : List.of(1, 2, 3)) {
      assertThat(logs).containsPattern("on node " + host(host).name() + ", which had [1-9]");
    }
  }

  private static void pruneAllButTheRunningImage() {
    for (int host : List.of(1, 2, 3)) {
      CLUSTER
          .get()
          .await(
              "a prune to remove the unused images",
              () -> {
                host(host).docker("container", "prune", "-f").orThrow();
                host(host).docker("image", "prune", "-af").orThrow();
                return pushedImages(host).size() == 1;
              });
    }
  }

  @Test
  @Order(3)
  void taskReportsCorruptImageAndRecoversAfterPush() throws IOException {
    String image = push("lost");
    for (int host : List.of(1, 2, 3)) {
      if (!configFile(host, image).isEmpty()) {
        host(host).exec("truncate", "-s", "10", configFile(host, image)).orThrow();
      }
    }
    createService("lost", image, 3);

    awaitError("no reachable node has the image");
    assertThat(pushedImages(3)).doesNotContain(image);
    CLUSTER
        .get()
        .await(
            "the status to report the image",
            () -> skep(2, "status").stdout().contains("(ImageLost)"));

    assertThat(push("lost")).isEqualTo(image);
    awaitVersion("lost", "lost", 3);
  }

  private static void awaitError(String error) {
    CLUSTER
        .get()
        .await(
            error, () -> skep(1, "service", "ps", "--no-trunc", "lost").stdout().contains(error));
  }

  @Test
  @Order(4)
  void workerThatJoinsLaterFetchesTheImage() {
    String name = host(3).name();
    skep(1, "node", "demote", name).orThrow();
    CLUSTER.get().await("the node to leave", () -> skep(3, "swarm", "leave").succeeded());
    skep(1, "node", "rm", "--force", name).orThrow();
    host(3).docker("system", "prune", "-af").orThrow();
    assertThat(pushedImages(3)).isEmpty();

    String token = skep(1, "swarm", "join-token", "-q", "worker").orThrow().stdout().strip();
    skep(3, "swarm", "join", "--token", token, host(1).address()).orThrow();

    awaitVersion("app_web", "one", 3);
    skep(1, "node", "promote", name).orThrow();
    CLUSTER.get().await("three managers", () -> RealCluster.countNodes(host(3), "Reachable") == 2);
  }

  @Test
  @Order(5)
  void imageBuiltInTheContainerdStoreRollsOut() throws IOException {
    Files.writeString(files.resolve("version"), "three");
    skep(2, "apply", "-f", files + "/compose.yml", "--build", "--wait").orThrow();
    awaitVersion("app_web", "three", 1, 2, 3);

    assertThat(skep(2, "apply", "-f", files + "/compose.yml", "--build").orThrow().stdout())
        .contains("Unchanged");
  }

  @Test
  @Order(6)
  void containerdStoreLosesOnlyUnusedImagesThatSkepPulled() {
    RealCluster cluster = CLUSTER.get();
    cluster.daemon(host(2)).kill();
    cluster.startDaemon(host(2), "--image-limit=1");
    createService("first", cluster.image("skep/web:1"), 2);
    cluster.await("the first task", () -> !containers(host(2), "first").isEmpty());
    String image =
        host(2)
            .docker("inspect", "-f", "{{.Image}}", containers(host(2), "first").getFirst())
            .orThrow()
            .text();
    skep(1, "service", "rm", "first").orThrow();
    cluster.await(
        "the container to be removed",
        () -> host(2).docker("ps", "-aq", "--filter=name=first").orThrow().text().isEmpty());

    // Each pull starts a collection.
    createService("second", cluster.image("skep/web:2"), 2);

    cluster.await(
        "the image to be removed", () -> !host(2).docker("image", "inspect", image).succeeded());
    cluster.await("the second task", () -> !containers(host(2), "second").isEmpty());
    host(2).docker("image", "inspect", "tool:1").orThrow();
  }

  @Test
  @Order(7)
  void imageSurvivesAPruneOfAllNodesAndTheLossOfOne() throws IOException {
    String image = push("spare");
    List<Integer> holders =
        Stream.of(1, 2, 3).filter(host -> !configFile(host, image).isEmpty()).toList();
    assertThat(holders).hasSize(2);
    int other =
        Stream.of(1, 2, 3).filter(host -> !holders.contains(host)).findFirst().orElseThrow();
    skep(other, "service", "create", "-d", "--name", "idle", "--replicas", "0", image).orThrow();
    CLUSTER.get().setMissedHeartbeats(RealCluster.DEFAULT_MISSED_HEARTBEATS);

    for (int host : List.of(1, 2, 3)) {
      host(host).docker("system", "prune", "-af").orThrow();
      assertThat(pushedImages(host)).doesNotContain(image);
    }
    host(holders.getFirst()).killHard();

    CLUSTER.get().await("a new copy", () -> !configFile(other, image).isEmpty());
    createService("survivor", image, other);
    awaitVersion("survivor", "spare", other);
  }
}
