package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.countNodes;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Host;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a replica keeps the data of its anonymous volumes and of its image's volumes. */
class SlotVolumesIT {
  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.of(2);

  /** Writes to the image's volume and to the anonymous one, and changes their directories. */
  private static final String WRITE =
      "for d in /image /extra; do echo row in $d >$d/f; chown 70:71 $d; chmod 710 $d; done";

  private static final String READ = "cat /image/f /extra/f; stat -c '%u:%g %a' /image /extra";
  private static final String WRITTEN = "row in /image\nrow in /extra\n70:71 710\n70:71 710";

  @TempDir private static Path project;
  private static String image = "";

  private final RealCluster cluster = CLUSTER.get();
  private final Host manager = cluster.host(1);
  private final Host worker = cluster.host(2);

  private record Container(Host host, String id) {
    String run(String script) {
      return host.docker("exec", id, "sh", "-ec", script).orThrow().text();
    }
  }

  @BeforeAll
  static void prepare() throws IOException {
    RealCluster cluster = CLUSTER.get();
    Host manager = cluster.host(1);
    cluster.setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);
    skep(manager, "node", "demote", cluster.host(2).name()).orThrow();
    cluster.await("the demotion", () -> countNodes(manager, "eachable") == 0);
    manager.docker("create", "--name=base", cluster.image("skep/pause:1")).orThrow();
    manager.docker("commit", "--change=VOLUME /image", "base", "db:1").orThrow();
    Map<String, String> engine = Map.of("DOCKER_HOST", "unix://" + manager.dockerSocket());
    image = skep(manager, engine, "image", "push", "db:1").orThrow().text();
  }

  private ExecResult cli(String command) {
    return skep(manager, command.split(" "));
  }

  /** Applies a stack with the service {@code db}, which has the given settings. */
  private void apply(String stack, String settings) throws IOException {
    String service = "services:\n  db:\n    image: %s\n    stop_signal: SIGKILL\n".formatted(image);
    Path file = Files.writeString(project.resolve(stack + ".yml"), service + settings.indent(4));
    cli("apply --stack " + stack + " -f " + file).orThrow();
  }

  private Optional<Container> find(String stack, List<Container> earlier) {
    return cluster.bed().hosts().stream()
        .filter(Host::isUp)
        .flatMap(
            host -> containers(host, stack + "_db").stream().map(id -> new Container(host, id)))
        .filter(container -> !earlier.contains(container))
        .findFirst();
  }

  /** Waits until a container other than the given ones runs. */
  private Container awaitTask(String stack, Container... earlier) {
    cluster.await("a new task of " + stack, () -> find(stack, List.of(earlier)).isPresent());
    cluster.await("its report", () -> cli("stack services " + stack).stdout().contains("1/1"));
    return find(stack, List.of(earlier)).orElseThrow();
  }

  private Container awaitData(String event, Container previous) {
    Container next = awaitTask("kept", previous);
    assertThat(next.run(READ)).as("after %s", event).isEqualTo(WRITTEN);
    return next;
  }

  private static List<String> volumes(Host host, String filter) {
    return host.docker("volume", "ls", "--quiet", "--filter=" + filter)
        .orThrow()
        .stdout()
        .lines()
        .toList();
  }

  @Test
  void dataSurvivesCrashUpdatesPruneAndDrain() throws IOException {
    apply("kept", "volumes: [/extra]");
    Container task = awaitTask("kept");
    task.run(WRITE);

    task.host().docker("kill", task.id()).orThrow();
    task = awaitData("a crash", task);

    apply("kept", "volumes: [/extra]\nenvironment: {V: '2'}");
    task = awaitData("an update", task);

    apply("kept", "volumes: [/extra]\ndeploy: {update_config: {order: start-first}}");
    Container old = task;
    task = awaitData("a start-first update", old);
    assertThat(containers(old.host(), "kept_db")).doesNotContain(old.id());

    Host home = task.host();
    cli("service scale kept_db=0").orThrow();
    cluster.await("the task to stop", () -> containers(home, "kept_db").isEmpty());
    home.docker("system", "prune", "--force", "--volumes").orThrow();
    // From Docker Engine 23, the first command keeps named volumes. Older engines lack this filter.
    home.docker("volume", "prune", "--force", "--filter=all=true");
    cli("service scale kept_db=1").orThrow();
    task = awaitData("a prune", task);

    Host drained = task.host();
    cli("node update --availability drain " + drained.name()).orThrow();
    assertThat(awaitData("a drain", task).host()).isNotEqualTo(drained);
    cli("node update --availability active " + drained.name()).orThrow();
    assertThat(cli("status").stdout()).doesNotContain("has continued without");
    cli("stack rm kept").orThrow();
  }

  @Test
  void disposablePathStartsEmptyAndLeavesNoVolume() throws IOException {
    String settings = "volumes: [/extra]\nx-skep: {data: {/image: disposable}}\n";
    apply("cache", settings);
    Container first = awaitTask("cache");
    first.run(WRITE);
    String format = "{{range .Mounts}}{{if eq .Destination \"/image\"}}{{.Name}}{{end}}{{end}}";
    String disposable = first.host().docker("inspect", "-f", format, first.id()).orThrow().text();
    assertThat(volumes(first.host(), "name=" + disposable)).containsExactly(disposable);

    apply("cache", settings + "environment: {V: '2'}");

    assertThat(awaitTask("cache", first).run("ls /image; cat /extra/f")).isEqualTo("row in /extra");
    cli("stack rm cache").orThrow();
    cluster.await(
        "the volume to be deleted", () -> volumes(first.host(), "name=" + disposable).isEmpty());
    assertThat(volumes(first.host(), "name=cache_db")).singleElement().asString().contains("extra");
  }

  @Test
  void declarationOfUnknownPathIsRejectedWithTheChoices() throws IOException {
    apply("typo", "volumes: [/extra]\nx-skep: {data: {/imgae: disposable}}");

    cluster.await(
        "the rejection", () -> cli("service ps --no-trunc typo_db").stdout().contains("/imgae"));
    assertThat(cli("service ps --no-trunc typo_db").stdout())
        .contains("neither a mount nor a VOLUME", "use one of /extra, /image");
    assertThat(find("typo", List.of())).isEmpty();
    cli("stack rm typo").orThrow();
  }

  @Test
  void statusNamesTheVolumeOfALostNodeWhoseDataCanBeMounted() throws IOException {
    cli("node update --force --availability pause " + manager.name()).orThrow();
    apply("lost", "volumes: [/extra]");
    Container first = awaitTask("lost");
    cli("node update --availability active " + manager.name()).orThrow();
    assertThat(first.host()).isEqualTo(worker);
    first.run(WRITE);
    String old = volumes(worker, "name=lost_db.1.image").getFirst();
    cluster.await("the volume to be listed", () -> cli("volume ls").stdout().contains(old));

    cluster.setMissedHeartbeats(RealCluster.DEFAULT_MISSED_HEARTBEATS);
    worker.killHard();
    Container replacement = awaitTask("lost", first);
    cluster.setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);

    assertThat(replacement.run("ls /image; ls /extra")).isEmpty();
    assertThat(cli("status").stdout().replaceAll("\\s+", " "))
        .contains("without its data in volume %s on node %s".formatted(old, worker.name()));

    worker.boot();
    cluster.startDaemon(worker);
    cluster.await("the worker to return", () -> countNodes(manager, "Ready") == 2);
    Path file =
        Files.writeString(
            project.resolve("external.yml"),
            """
            services:
              db: {image: '%s', stop_signal: SIGKILL, volumes: ['data:/image', /extra]}
            volumes:
              data: {external: true, name: %s}
            """
                .formatted(image, old));
    cli("apply --stack lost -f " + file).orThrow();
    assertThat(awaitTask("lost", replacement).run("cat /image/f")).isEqualTo("row in /image");
    cli("stack rm lost").orThrow();
  }
}
