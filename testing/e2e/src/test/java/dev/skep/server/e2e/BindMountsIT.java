package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Host;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a single replica stays with the files of its writable bind mount. */
class BindMountsIT {
  private static final String SERVICE = "ledger_db";
  private static final String DIRECTORY = "/run/ledger";

  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.shared();

  private final RealCluster cluster = CLUSTER.get();
  private final Host manager = cluster.host(1);
  private final List<Host> hosts = List.of(manager, cluster.host(2), cluster.host(3));

  @TempDir private Path project;

  private ExecResult cli(String command) {
    return skep(manager, command.split(" "));
  }

  private Host awaitHost() {
    cluster.await(
        "the task to run", () -> hosts.stream().anyMatch(it -> !containers(it, SERVICE).isEmpty()));
    return hosts.stream().filter(it -> !containers(it, SERVICE).isEmpty()).findAny().orElseThrow();
  }

  private String inTask(String script) {
    Host host = awaitHost();
    return host.docker("exec", containers(host, SERVICE).getFirst(), "sh", "-ec", script)
        .orThrow()
        .text();
  }

  private void awaitReason(String text) {
    cluster.await(text, () -> cli("describe service " + SERVICE).stdout().contains(text));
  }

  private void removeStack() {
    cli("stack rm --purge ledger").orThrow();
    cluster.await(
        "the task to stop", () -> hosts.stream().allMatch(it -> containers(it, SERVICE).isEmpty()));
  }

  @Test
  void databaseNeverContinuesWithTheFilesOfAnotherNode() throws IOException {
    hosts.forEach(host -> host.exec("mkdir", "-p", DIRECTORY).orThrow());
    Path file =
        Files.writeString(
            project.resolve("compose.yml"),
            """
            name: ledger
            services:
              db:
                image: %s
                stop_grace_period: 1s
                volumes: ['%s:/data']
                deploy: {placement: {constraints: [node.hostname != node-1]}}
            """
                .formatted(cluster.image("skep/pause:1"), DIRECTORY));
    cli("apply --wait -f " + file).orThrow();
    inTask("echo row > /data/f");
    Host home = awaitHost();
    Host other = cluster.otherThan(manager, home);

    assertThat(cli("node update --availability drain " + home.name()).stderr())
        .contains(DIRECTORY + " on node " + home.name(), "--force");
    cli("node update --force --availability drain " + home.name()).orThrow();
    awaitReason("waiting for the files in " + DIRECTORY);
    assertThat(containers(other, SERVICE)).isEmpty();
    cli("node update --availability active " + home.name()).orThrow();
    assertThat(inTask("cat /data/f")).isEqualTo("row");

    removeStack();
    cli("apply --wait -f " + file).orThrow();
    assertThat(inTask("cat /data/f")).as("after a new deployment").isEqualTo("row");

    removeStack();
    other.exec("sh", "-c", "echo copy > " + DIRECTORY + "/f").orThrow();
    cli("apply -f " + file).orThrow();
    awaitReason("each have their own files in " + DIRECTORY);
    cli("service update --constraint-add node.hostname==" + other.name() + " " + SERVICE).orThrow();
    assertThat(inTask("cat /data/f")).isEqualTo("copy");

    removeStack();
    hosts.forEach(host -> host.exec("rm", "-r", DIRECTORY).orThrow());
  }
}
