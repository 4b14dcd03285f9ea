package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Host;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests the Docker and Compose features that depend on the behavior of real engines. */
@Tag("scenario")
class DockerCompatibilityIT {
  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.shared();

  private static String docker(Host host, String... arguments) {
    return host.docker(RealCluster.socket(host), arguments).orThrow().stdout();
  }

  @Test
  void pruneKeepsNetworkWithStandaloneContainerOnAnotherHost() {
    RealCluster cluster = CLUSTER.get();
    Host first = cluster.host(1);
    Host third = cluster.host(3);
    for (String name : new String[] {"used", "unused"}) {
      skep(first, "network", "create", "--attachable", name).orThrow();
    }
    first.docker("network", "create", "local").orThrow();
    cluster.await(
        "the network to be created", () -> third.docker("network", "inspect", "used").succeeded());
    third
        .docker("run", "-d", "--name=plain", "--network=used", cluster.image("skep/web:1"))
        .orThrow();
    try {
      assertThat(docker(third, "network", "inspect", "used")).contains("\"Name\": \"plain\"");
      assertThat(docker(first, "network", "prune", "-f").strip().lines())
          .containsExactly("Deleted Networks:", "unused", "local");
    } finally {
      third.docker("rm", "-f", "plain").orThrow();
    }
  }

  @Test
  void serviceStartsAfterItsPreStartSteps(@TempDir Path directory) throws IOException {
    Host first = CLUSTER.get().host(1);
    Path file =
        Files.writeString(
            directory.resolve("stack.yml"),
            """
            services:
              web:
                image: %s
                volumes: ["data:/data"]
                stop_grace_period: 1s
                pre_start:
                  - command: [sh, -c, "echo first >> /data/steps"]
                  - command: [sh, -c, "echo second >> /data/steps"]
                deploy:
                  placement: {constraints: [node.hostname == node-1]}
                  update_config: {monitor: 1s}
            volumes: {data: {}}
            """
                .formatted(CLUSTER.get().image("skep/web:1")));

    skep(first, "apply", "-f", file.toString(), "--stack", "steps", "--wait").orThrow();

    String container = containers(first, "steps_web").getFirst();
    assertThat(first.docker("exec", container, "cat", "/data/steps").stdout())
        .isEqualTo("first\nsecond\n");
  }
}
