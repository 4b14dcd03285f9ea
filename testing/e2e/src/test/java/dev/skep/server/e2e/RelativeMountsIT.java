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

/** Tests that the volume of a writable relative directory is filled exactly once. */
class RelativeMountsIT {
  private static final String VOLUME = "notes_data-4342514f";
  private static final int NOBODY = 65_534;

  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.shared();

  private final RealCluster cluster = CLUSTER.get();
  private final Host first = cluster.host(1);
  private final Host second = cluster.host(2);

  @TempDir private Path project;

  private ExecResult cli(String command) {
    return skep(first, command.split(" ")).orThrow();
  }

  private String inTask(Host host, String service, String script) {
    cluster.await(service + " to run", () -> !containers(host, service).isEmpty());
    return host.docker("exec", containers(host, service).getFirst(), "sh", "-ec", script)
        .orThrow()
        .text();
  }

  @Test
  void interruptedFillIsRepeatedButACompleteOneNeverIs() throws IOException {
    Path seed =
        Files.writeString(Files.createDirectory(project.resolve("data")).resolve("seed"), "one");
    Files.setAttribute(seed, "unix:uid", NOBODY);
    Files.setAttribute(project.resolve("data"), "unix:uid", NOBODY);
    Path file =
        Files.writeString(
            project.resolve("compose.yml"),
            """
            name: notes
            x-skep: {relative_mounts: volume}
            services:
              writer:
                image: %1$s
                user: nobody
                volumes: [./data:/data, ./missing:/missing]
                deploy: {placement: {constraints: [node.labels.notes == yes]}}
              reader: {image: "%1$s", volumes: ["./data:/data:ro"], depends_on: [writer]}
            """
                .formatted(cluster.image("skep/pause:1")));
    cli("node update --label-add notes=yes node-1");
    leaveInterruptedFill();

    cli("apply --wait -f " + file);
    assertThat(inTask(first, "notes_writer", "touch /missing/a; echo two >> /data/seed; ls /data"))
        .isEqualTo("seed");
    assertThat(inTask(first, "notes_reader", "cat /data/seed")).isEqualTo("onetwo");

    List<String> before = containers(first, "notes_writer");
    Files.writeString(seed, "changed");
    assertThat(cli("apply --wait -f " + file).stderr())
        .containsOnlyOnce("./data do not reach volume " + VOLUME);
    assertThat(containers(first, "notes_writer")).isEqualTo(before);
    cli("diff -f " + file);

    inTask(first, "notes_writer", "rm /data/seed");
    cli("service update --force notes_writer");
    assertThat(inTask(first, "notes_writer", "ls /data")).as("after a restart").isEmpty();

    cli("node update --label-add notes=yes node-2");
    cli("volume move " + VOLUME + " node-2");
    assertThat(inTask(second, "notes_writer", "touch /data/new; ls /data"))
        .as("after a move")
        .isEqualTo("new");
    assertThat(inTask(second, "notes_reader", "ls /data")).isEqualTo("new");
    cli("stack rm --purge notes");
    cli("node update --label-rm notes node-1");
    cli("node update --label-rm notes node-2");
  }

  /** Creates what a crash during the extraction leaves behind, which the node must not report. */
  private void leaveInterruptedFill() {
    first.docker("volume", "create", "--label=dev.skep.volume-fill=" + VOLUME, VOLUME).orThrow();
    String data =
        first.docker("volume", "inspect", "--format={{.Mountpoint}}", VOLUME).orThrow().text();
    first.exec("mkdir", "-p", data + "/../skep-fill/partial").orThrow();
    first.docker("volume", "create", "later").orThrow();
    cluster.await("a new list of volumes", () -> cli("volume ls -q").stdout().contains("later"));
    assertThat(cli("volume ls -q").stdout()).doesNotContain(VOLUME);
  }
}
