package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.countNodes;
import static dev.skep.server.e2e.RealCluster.skep;
import static dev.skep.server.e2e.RealCluster.skepWithInput;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Host;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Destroys the only manager, and restores the cluster on a host with another address. */
@Tag("scenario")
class BackupRestoreIT {
  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.of(3);

  private static final String SERVICE = "app_web";

  private final RealCluster cluster = CLUSTER.get();
  private final Host old = cluster.host(1);
  private final Host worker = cluster.host(2);
  private final Host replacement = cluster.host(3);

  @Test
  void workerKeepsItsContainersAndTheOldHostRejoinsEmpty(@TempDir Path files) throws IOException {
    deploy(files);
    List<String> running = containers(worker, SERVICE);
    String startedAt = startTime(running.getFirst());
    List<String> onOldHost = containers(old, SERVICE);
    String key = files.resolve("key").toString();
    String backup = files.resolve("backup").toString();
    String recipient = skep(old, "backup", "keygen", "-o", key).orThrow().text();
    skep(old, "backup", "create", "-r", recipient, "-o", backup).orThrow();
    String oldToken = skep(old, "swarm", "join-token", "-q", "worker").orThrow().text();
    cluster.daemon(old).kill();
    old.exec("rm", "-r", old.directory().resolve("skep/member").toString()).orThrow();

    assertThat(skep(replacement, "backup", "restore", "-i", key, backup).orThrow().stdout())
        .contains("skep swarm reconnect " + replacement.address());

    // The worker has been absent for as long as the old manager, but it is still awaited.
    cluster.await("the old manager to be down", () -> countNodes(replacement, "Down") == 1);
    assertThat(countNodes(replacement, "skep swarm reconnect")).isOne();
    skep(worker, "swarm", "reconnect", replacement.address()).orThrow();
    cluster.await("the worker", () -> countNodes(replacement, "Ready") == 2);
    cluster.await("a task on the new manager", () -> containers(replacement, SERVICE).size() == 1);
    assertThat(secretOn(replacement, files)).isEqualTo("the password");

    cluster.startDaemon(old);
    String token = skep(replacement, "swarm", "join-token", "-q", "worker").orThrow().text();
    assertThat(token).isNotEqualTo(oldToken);
    skep(old, "swarm", "join", "--token", token, replacement.address()).orThrow();
    cluster.await(
        "the old host to replace its container",
        () -> {
          List<String> now = containers(old, SERVICE);
          return now.size() == 1 && !onOldHost.containsAll(now);
        });
    skep(replacement, "node", "update", "--label-add", "rejoined=yes", old.name()).orThrow();

    assertThat(containers(worker, SERVICE)).isEqualTo(running);
    assertThat(startTime(running.getFirst())).isEqualTo(startedAt);
  }

  private void deploy(Path files) throws IOException {
    skep(replacement, "swarm", "leave", "--force").orThrow();
    cluster.await(
        "the third host to be removed",
        () -> skep(old, "node", "rm", "--force", replacement.name()).succeeded());
    skep(old, "node", "demote", worker.name()).orThrow();
    cluster.await(
        "the demotion", () -> !Files.exists(worker.directory().resolve("skep/member/cluster.key")));
    skepWithInput("the password", old, "secret", "create", "password", "-").orThrow();
    Path stack =
        Files.writeString(
            files.resolve("stack.yml"),
            """
            services:
              web:
                image: %s
                secrets: [password]
                deploy: {mode: global}
            secrets:
              password: {external: true}
            """
                .formatted(cluster.image("skep/pause:1")));
    skep(old, "apply", "-f", stack.toString(), "--stack", "app", "--wait").orThrow();
  }

  private String startTime(String container) {
    return worker.docker("inspect", "-f", "{{.State.StartedAt}}", container).orThrow().text();
  }

  private static String secretOn(Host host, Path files) throws IOException {
    Path copy = files.resolve("secret");
    String container = containers(host, SERVICE).getFirst();
    host.docker("cp", container + ":/run/secrets/password", copy.toString()).orThrow();
    return Files.readString(copy);
  }
}
