package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Host;
import dev.skep.testbed.Registry;
import dev.skep.testbed.image.Image;
import dev.skep.testbed.process.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the tags of a real registry. The shortest interval is a minute, so the stacks of all
 * cases run at the same time.
 */
@Tag("scenario")
class ImageUpdatesIT {
  private static final int TAGS = 10;
  private static final int SERVICES = 200;
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  private static final String STACK =
      """
      x-skep: {depends_on: [%s]}
      services:
        web:
          image: %s
          pull_policy: every_1m
          ports: ["%d:80"]
          healthcheck: {test: [CMD, nc, 127.0.0.1, "80", -e, "true"], interval: 2s, timeout: 20s}
          deploy:
            update_config: {order: start-first, monitor: 1s}
            rollback_config: {order: start-first, monitor: 1s}
      """;

  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.of(1);

  @TempDir private Path files;
  private final RealCluster cluster = CLUSTER.get();
  private final Host host = cluster.host(1);

  private void push(String name, String command, int version) {
    cluster
        .bed()
        .images()
        .publish(List.of(Image.of(name, command).env("VERSION", String.valueOf(version))));
  }

  private void apply(String stack, String text) throws IOException {
    Path file = Files.writeString(files.resolve(stack + ".yml"), text);
    skep(host, "apply", "-f", file.toString(), "-s", stack, "--wait").orThrow();
  }

  private String get(int port) {
    return Command.of("curl", "-fsS", "-m", "20", "http://" + host.address() + ":" + port)
        .run()
        .text();
  }

  /** Sends requests to both stacks until a condition holds, and fails if one request does. */
  private void serveUntil(String description, BooleanSupplier condition) {
    cluster.await(
        description,
        TIMEOUT,
        () -> {
          assertThat(List.of(get(8081), get(8082))).allMatch(body -> body.startsWith("web:"));
          return condition.getAsBoolean();
        });
  }

  @Test
  void goodImagesRollOutABadOneIsRolledBackOnceAndChecksAreShared() throws IOException {
    Registry registry = cluster.bed().registry().orElseThrow();
    String secured = registry.startPrivate();
    RealCluster.skepWithInput(
            Registry.PASSWORD,
            host,
            "registry",
            "login",
            "-u",
            Registry.USER,
            "--password-stdin",
            secured)
        .orThrow();
    push("team/good:latest", "skep-web", 1);
    push("team/risky:latest", "skep-web", 1);
    StringBuilder idle = new StringBuilder("services:\n");
    for (int i = 0; i < SERVICES; i++) {
      String image = "idle/app:" + i % TAGS;
      if (i < TAGS) {
        push(image, "skep-pause", i);
      }
      idle.append(
          "  s%d: {image: '%s', pull_policy: every_1m, network_mode: none, scale: 0}\n"
              .formatted(i, cluster.image(image)));
    }
    Instant start = Instant.now();
    apply("idle", idle.toString());
    apply("risky", STACK.formatted("", cluster.image("team/risky"), 8082));
    apply("good", STACK.formatted("risky", secured + "/team/good", 8081));

    push("team/good:latest", "skep-web", 2);
    push("team/risky:latest", "false", 2);
    serveUntil("the rollback", () -> describe().contains("Degraded (RolledBack)"));
    assertThat(get(8081)).as("the stack that depends on the failed release").startsWith("web:1");
    push("team/risky:latest", "skep-web", 3);
    serveUntil("the next update", () -> get(8082).startsWith("web:3"));
    serveUntil("the dependent update", () -> get(8081).startsWith("web:2"));

    assertThat(describe()).containsOnlyOnce("UpdateRolledBack");
    List<String> checks =
        registry.requests().stream()
            .filter(it -> it.contains("/v2/idle/") && it.endsWith("\"skep\""))
            .toList();
    long intervals = Duration.between(start, Instant.now()).toMinutes() + 1;
    assertThat(checks)
        .allMatch(line -> line.contains("\"HEAD /v2/idle/app/manifests/"))
        .hasSizeBetween(TAGS, (int) (TAGS * intervals));
  }

  @Test
  void databaseKeepsItsImageUntilItIsNamed() throws IOException {
    String stack =
        """
        x-fast: &fast {update_config: {monitor: 1s}}
        services:
          web: {image: '%s', deploy: *fast, environment: {TITLE: first}}
          db: {image: '%s', deploy: *fast, ports: ['8083:80'], volumes: ['data:/data']}
        volumes: {data: {}}
        """
            .formatted(cluster.image("notes/web"), cluster.image("notes/db"));
    push("notes/web:latest", "skep-pause", 1);
    push("notes/db:latest", "skep-web", 1);
    apply("notes", stack);

    push("notes/db:latest", "skep-web", 2);
    apply("notes", stack.replace("first", "second"));
    cluster.await("the first version", TIMEOUT, () -> get(8083).startsWith("web:1"));

    skep(host, "image", "update", "notes_db").orThrow();
    cluster.await("the second version", TIMEOUT, () -> get(8083).startsWith("web:2"));
  }

  private String describe() {
    return skep(host, "describe", "service", "risky_web").stdout();
  }
}
