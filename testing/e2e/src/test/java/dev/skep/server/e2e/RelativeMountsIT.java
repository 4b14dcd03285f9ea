package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.value.FileArchive;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests the volumes of writable relative directories and files. */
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

  @Test
  void changedFileIsDeployedAndNoWriteIsDropped() throws IOException {
    Path settings = Files.writeString(project.resolve("app.ini"), "one");
    Path shared = Files.writeString(project.resolve("web.conf"), "first");
    Path file =
        Files.writeString(
            project.resolve("compose.yml"),
            """
            name: files
            services:
              app:
                image: %1$s
                user: nobody
                volumes: [./app.ini:/etc/app.ini]
                deploy: {placement: {constraints: [node.labels.files == yes]}}
              web:
                image: %1$s
                volumes: [./web.conf:/web.conf]
                deploy: {replicas: 2, placement: {max_replicas_per_node: 1, constraints: [node.hostname != node-3]}}
              agent: {image: "%1$s", volumes: [./web.conf:/web.conf], deploy: {mode: global}}
            """
                .formatted(cluster.image("skep/pause:1")));
    cli("node update --label-add files=yes node-1");
    cli("apply --wait -f " + file);

    inTask(first, "files_app", "printf ' written' >> /etc/app.ini");
    cli("service update --force files_app");
    assertThat(inTask(first, "files_app", "cat /etc/app.ini")).isEqualTo("one written");
    cli("node update --label-add files=yes node-2");
    cli("volume move files_app:/etc/app.ini node-2");
    assertThat(inTask(second, "files_app", "printf ' twice' >> /etc/app.ini; cat /etc/app.ini"))
        .isEqualTo("one written twice");

    Files.writeString(settings, "two");
    Files.writeString(shared, "second");
    assertThat(cli("apply --wait -f " + file).stderr()).contains("/.skep/etc/app.ini");
    assertThat(inTask(second, "files_app", "cat /etc/app.ini")).isEqualTo("two");
    assertThat(inTask(second, "files_app", "cat /.skep/etc/app.ini/*"))
        .contains("one written twice");
    for (Host host : List.of(first, second)) {
      assertThat(inTask(host, "files_web", "cat /web.conf")).isEqualTo("second");
      assertThat(inTask(host, "files_agent", "cat /web.conf")).isEqualTo("second");
    }

    cli("service rollback files_app");
    assertThat(inTask(second, "files_app", "cat /etc/app.ini")).isEqualTo("one written twice");
    cli("stack rm --purge files");
    cli("node update --label-rm files node-1");
    cli("node update --label-rm files node-2");
  }

  @Test
  void adviceForALargeDirectoryBringsItsData() throws IOException {
    Path data = Files.createDirectory(project.resolve("data"));
    Files.write(data.resolve("table"), new byte[FileArchive.MAX_BYTES + 1]);
    String image = cluster.image("skep/pause:1");
    String text =
        "name: large\nservices: {db: {image: '%s', volumes: [./data:/data]}}\n".formatted(image);
    Path file = Files.writeString(project.resolve("compose.yml"), text);
    String error = skep(first, "apply", "-f", file.toString()).stderr();
    Matcher advice = Pattern.compile("(docker run .* /to)' .*'volumes': (.*true})").matcher(error);
    assertThat(advice.find()).as(error).isTrue();

    String copy = advice.group(1).replace("busybox", "--entrypoint= " + image).replace("\"", "");
    second.docker(copy.substring("docker ".length()).split(" ")).orThrow();
    cluster.await("the volume", () -> cli("volume ls -q").stdout().contains("large_data"));
    Files.writeString(file, text + "volumes:\n  " + advice.group(2));

    cli("apply --wait -f " + file);
    assertThat(inTask(second, "large_db", "ls /data")).isEqualTo("table");
    cli("diff -f " + file);
    cli("stack rm --purge large");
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
