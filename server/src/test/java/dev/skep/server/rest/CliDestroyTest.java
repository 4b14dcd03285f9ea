package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Node;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code skep cluster destroy} with the nodes node-1 and node-2. */
class CliDestroyTest {
  private static final String DESTROY = "cluster destroy --confirm prod";

  @TempDir private Path directory;
  private CliFixture cli;
  private FakeSshHosts hosts;

  @BeforeEach
  void start() throws IOException {
    cli = new CliFixture(directory);
    hosts = new FakeSshHosts(directory, cli.manager());
  }

  @AfterEach
  void stop() {
    cli.close();
  }

  private void assertUnchanged() throws IOException {
    assertThat(hosts.changes()).isEmpty();
    assertThat(hosts.contexts().current()).isEqualTo("prod");
  }

  @Test
  void namesVolumesAndStopsAllDaemonsBeforeItPurgesAHost() throws IOException {
    hosts.run(0, "service create --name db --mount src=rows,dst=/data db:1");

    assertThat(hosts.runWithInput("prod\n", 0, "cluster destroy"))
        .doesNotContain("skep-incomplete")
        .containsPattern("(?s)data-of-node-2 +node-2 .*rows +node-1 .*type 'prod'");

    assertThat(hosts.changes())
        .map(change -> change.split(" ", -1)[1])
        .containsExactly("stop", "stop", "purge", "purge");
    assertThat(hosts.contexts().names()).containsExactly("default");
  }

  @Test
  void namesStandbyCopies() throws IOException {
    cli.write(
        "s.yml",
        """
        name: app
        services: {db: {image: db, volumes: ["rows:/data"], x-skep: {standby: {every: 1m}}}}
        volumes: {rows: {}}
        """);
    cli.runOk("apply", "-f", "s.yml", "--wait");
    ClusterState state = cli.manager().store().state();
    Volume volume = state.volumeByName("app_rows").orElseThrow();
    Node other = state.nodes().filter(it -> !it.id().equals(volume.node())).findAny().orElseThrow();
    Standby.Copy copy = new Standby.Copy(other.id(), other.meta().name(), "copy");
    Standby.Round round =
        new Standby.Round(copy, volume.id(), cli.manager().clock().instant(), Duration.ZERO, 1);
    cli.manager().commit(new Mutation.Put(volume.withStandby(new Standby(copy, round, null, 0))));

    assertThat(hosts.run(0, "cluster destroy --dry-run"))
        .containsPattern("app_rows +" + other.meta().name() + " +standby");
  }

  @Test
  void requiresTheNameOfTheSelectedContext() throws IOException {
    assertThat(hosts.run(1, "cluster destroy --confirm staging")).contains("'prod'", "--context");
    hosts.runWithInput("yes\n", 1, "cluster destroy");
    hosts.run(1, "cluster destroy");
    hosts.run(0, DESTROY + " --dry-run");
    assertThat(hosts.run(2, DESTROY + " --context default")).contains("apt-get purge skep");
    assertUnchanged();
  }

  @Test
  void rejectsContextWhoseHostNowServesAnotherCluster() throws IOException {
    hosts.contexts().save(hosts.contexts().get("prod").withCluster("previous"));

    assertThat(hosts.run(1, DESTROY)).contains("was saved for cluster previous");
    assertUnchanged();
  }

  @Test
  void changesNoHostUnlessAllAreVerifiedOrSkipped() throws IOException {
    assertThat(hosts.run(1, DESTROY + " --ssh node-2=node-1")).contains("is another host");
    Files.writeString(hosts.file("node-2", "cluster"), "other");
    assertThat(hosts.run(1, DESTROY)).contains("belongs to another cluster");
    Files.createFile(hosts.file("node-2", "unreachable"));
    assertThat(hosts.run(1, DESTROY)).contains("No route to host", "--skip node-2");
    assertUnchanged();

    assertThat(hosts.run(0, DESTROY + " --skip node-2")).contains("apt-get purge skep");
    assertThat(hosts.changes()).containsExactly("node-1 stop", "node-1 purge");
  }

  @Test
  void continuesWithoutAManager() throws IOException {
    Files.createFile(hosts.file("node-2", "fails-to-purge"));
    assertThat(hosts.run(1, DESTROY)).contains("skep remains on some hosts");
    Files.delete(hosts.file("node-2", "fails-to-purge"));
    Files.delete(directory.resolve("skep.sock"));

    assertThat(hosts.run(0, DESTROY)).contains("no manager responds", "data-of-node-2");

    assertThat(hosts.changes()).contains("node-2 purge");
    assertThat(hosts.contexts().names()).containsExactly("default");
  }
}
