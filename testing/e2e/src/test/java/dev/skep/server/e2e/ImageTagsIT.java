package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Host;
import dev.skep.testbed.HostProcess;
import dev.skep.testbed.Registry;
import dev.skep.testbed.image.Image;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests image tag resolution on one host with a real engine and a real registry whose tags are
 * overwritten. The tests run in order on a shared cluster.
 */
@TestMethodOrder(OrderAnnotation.class)
class ImageTagsIT {
  private static final String APP = "team/app:latest";
  private static final String SERVICE = "s_web";

  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.of(1);

  @TempDir static Path files;

  private static RealCluster cluster() {
    return CLUSTER.get();
  }

  private static Host host() {
    return cluster().host(1);
  }

  private static void push(Image image) {
    cluster().bed().images().publish(List.of(image));
  }

  private static Image app(String version) {
    return Image.of(APP, "skep-pause").env("CONTENT", version);
  }

  private static ExecResult apply(String stack, String image) throws IOException {
    Path file =
        Files.writeString(
            files.resolve(stack + ".yml"),
            """
            services:
              web:
                image: %s
                deploy: {update_config: {monitor: 1s}, rollback_config: {monitor: 1s}}
            """
                .formatted(image));
    return skep(host(), "apply", "-f", file.toString(), "-s", stack).orThrow();
  }

  /**
   * Returns the environment variables of the service's only running container. They identify the
   * image version.
   */
  private static String containerEnvironment(String service) {
    List<String> running = containers(host(), service);
    return running.size() != 1
        ? ""
        : host()
            .docker("inspect", "-f", "{{range .Config.Env}}{{.}} {{end}}", running.getFirst())
            .stdout();
  }

  private static void awaitImageVersion(String service, String version) {
    cluster()
        .await(
            "image version " + version,
            () -> containerEnvironment(service).contains("CONTENT=" + version + " "));
  }

  @Test
  @Order(1)
  void updatesServiceWhenTagMovesAndRollsBackToOldDigest() throws IOException {
    push(app("old"));
    assertThat(apply("s", cluster().image(APP)).stderr()).isEmpty();
    awaitImageVersion(SERVICE, "old");

    push(app("new"));
    apply("s", cluster().image(APP));
    awaitImageVersion(SERVICE, "new");

    skep(host(), "service", "rollback", SERVICE).orThrow();
    awaitImageVersion(SERVICE, "old");
  }

  @Test
  @Order(2)
  void applyBuildsImageAndPlainApplyKeepsIt() throws IOException {
    Path project = Files.createDirectory(files.resolve("built"));
    Files.writeString(
        project.resolve("Dockerfile"),
        "FROM " + cluster().image("skep/pause:1") + "\nENV CONTENT=built\n");
    String file =
        Files.writeString(project.resolve("compose.yml"), "services: {web: {build: .}}").toString();
    Map<String, String> docker =
        Map.of("PATH", System.getenv("PATH"), "DOCKER_HOST", "unix://" + host().dockerSocket());

    skep(host(), docker, "apply", "--build", "-f", file).orThrow();

    awaitImageVersion("built_web", "built");
    assertThat(skep(host(), "apply", "-f", file).orThrow().stdout()).contains("Unchanged");
  }

  @Test
  @Order(2)
  void newTaskPullsMovedTagOfServiceWithoutDigest() {
    for (String version : List.of("one", "two")) {
      push(Image.of("team/moved:1", "skep-pause").env("CONTENT", version));
      if (version.equals("one")) {
        docker(
            "service",
            "create",
            "-d",
            "--no-resolve-image",
            "--name=moved",
            cluster().image("team/moved:1"));
      } else {
        docker("service", "update", "-d", "--no-resolve-image", "--force", "moved");
      }
      awaitImageVersion("moved", version);
    }
    docker("service", "rm", "moved");
  }

  @Test
  @Order(2)
  void taskStaysPendingWhenNoNodeSupportsImagePlatform() throws IOException {
    push(Image.of("team/alien:1", "skep-pause").withArchitecture("s390x"));

    apply("alien", cluster().image("team/alien:1"));

    cluster()
        .await(
            "the pending reason",
            () ->
                skep(host(), "service", "ps", "--no-trunc", "alien_web")
                    .stdout()
                    .contains("unsupported platform on 1 node"));
  }

  /** Neither the engine nor skepd has logged in to the registry. */
  @Test
  @Order(3)
  void privateImageStartsWithoutLeakingPassword() throws IOException {
    push(Image.of("team/private:1", "skep-pause").env("CONTENT", "1"));
    push(Image.of("team/private:2", "skep-pause").env("CONTENT", "2"));
    String image = cluster().bed().registry().orElseThrow().startPrivate() + "/team/private:";
    Path stack =
        Files.writeString(
            files.resolve("private.yml"), "services: {web: {image: '" + image + "1'}}\n");
    Path login = RealCluster.login(host(), image.substring(0, image.indexOf('/')));
    docker("stack", "deploy", "--with-registry-auth", "-c", stack.toString(), "private");
    cluster()
        .await("the private image to run", () -> containers(host(), "private_web").size() == 1);
    Files.delete(login);

    HostProcess daemon = cluster().daemon(host());
    daemon.terminate();
    daemon.waitFor(RealCluster.TIMEOUT);
    // With this limit, disk usage always exceeds the image garbage collection threshold.
    cluster().startDaemon(host(), "--image-limit", "1");
    ExecResult update =
        skep(host(), "service", "update", "-d", "--image", image + "2", "private_web");
    assertThat(update.orThrow().stderr())
        .as("the tag is resolved to a digest without a warning")
        .isEmpty();
    cluster()
        .await(
            "another image to be pulled with the same credentials",
            () ->
                skep(host(), "service", "ps", "private_web")
                    .stdout()
                    .lines()
                    .anyMatch(line -> line.contains("private:2") && line.contains("Running")));

    assertThat(docker("service", "inspect", "private_web"))
        .doesNotContain(Registry.PASSWORD, RealCluster.encodedLogin());
    for (Path directory : List.of(host().directory().resolve("skep"), host().logs())) {
      assertThat(
              filesWith(
                  directory, Registry.PASSWORD, RealCluster.encodedLogin(), registryAuthPrefix()))
          .isEmpty();
    }
    skep(host(), "stack", "rm", "private").orThrow();
  }

  @Test
  @Order(4)
  void removesUnusedImagesWhenDiskUsageExceedsLimit() throws IOException {
    cluster()
        .await(
            "all containers to be removed",
            () ->
                host()
                    .docker("ps", "-aq", "--filter", "label=com.docker.stack.namespace=private")
                    .orThrow()
                    .stdout()
                    .isEmpty());
    assertThat(images()).contains("team/private", "team/app");

    push(Image.of("team/next:1", "skep-pause"));
    apply("next", cluster().image("team/next:1"));

    cluster().await("the unused images to be removed", () -> !images().contains("team/private"));
    assertThat(images())
        .as("images that services use or have used")
        .contains("team/next", "team/app");
  }

  private static String images() {
    return host().docker("images", "--digests").orThrow().stdout();
  }

  /**
   * Returns the start of the encoded credentials that the docker CLI sends. This prefix does not
   * depend on the fields that follow.
   */
  private static String registryAuthPrefix() {
    String json = "{\"username\":\"" + Registry.USER + "\",\"password\":\"" + Registry.PASSWORD;
    String all = Base64.getUrlEncoder().encodeToString(json.getBytes(StandardCharsets.UTF_8));
    return all.substring(0, json.length());
  }

  private static String docker(String... arguments) {
    return host().docker(RealCluster.socket(host()), arguments).orThrow().stdout();
  }

  private static List<Path> filesWith(Path directory, String... secrets) throws IOException {
    List<Path> found = new ArrayList<>();
    try (Stream<Path> all = Files.walk(directory)) {
      for (Path file : all.filter(Files::isRegularFile).toList()) {
        String text = Files.readString(file, StandardCharsets.ISO_8859_1);
        if (Stream.of(secrets).anyMatch(text::contains)) {
          found.add(file);
        }
      }
    }
    return found;
  }

  @Test
  @Order(5)
  void keepsDigestAndStartsLocalImageWhenRegistryIsUnreachable() throws IOException {
    apply("s", cluster().image(APP));
    awaitImageVersion(SERVICE, "new");
    List<String> before = containers(host(), SERVICE);
    assertThat(timedApply("with a registry").stderr()).isEmpty();
    cluster().bed().registry().orElseThrow().host().cutLink();

    for (int i = 1; i <= 2; i++) {
      ExecResult again = timedApply("without a registry");
      assertThat(again.stdout()).doesNotContain("Updating");
      assertThat(again.stderr()).contains(" to a digest (" + registry() + ": ");
    }
    assertThat(containers(host(), SERVICE)).isEqualTo(before);

    skep(host(), "service", "scale", SERVICE + "=2").orThrow();
    assertThat(containers(host(), SERVICE)).hasSize(2);
    assertThat(cluster().daemon(host()).logTail(1_000))
        .as("a locally available image is not pulled")
        .doesNotContain("failed to pull " + registry());
  }

  private static ExecResult timedApply(String scenario) throws IOException {
    long begin = System.nanoTime();
    ExecResult applied = apply("s", cluster().image(APP));
    System.out.printf("apply %s took %d ms%n", scenario, (System.nanoTime() - begin) / 1_000_000);
    return applied;
  }

  @Test
  @Order(6)
  void localImageStartsWithoutRegistryAndIsUpdatedWhenItChanges() throws IOException {
    for (String version : List.of("new", "old")) {
      host().docker("tag", cluster().bed().images().id(app(version)), "mine:1").orThrow();

      assertThat(apply("mine", "mine:1").stderr()).isEmpty();

      awaitImageVersion("mine_web", version);
    }
  }

  private static String registry() {
    return cluster().bed().registry().orElseThrow().address();
  }
}
