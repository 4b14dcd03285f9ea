package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.countNodes;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Host;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Takes a volume with a standby through switchovers and a failover on real engines. */
class StandbyIT {
  private static final String SERVICE = "notes_writer";
  private static final String VOLUME = "notes_data";

  private static final String STACK =
      """
      name: notes
      services:
        writer:
          image: %s
          entrypoint: [sh, /shared/write.sh]
          environment: {NODE: "{{.Node.Hostname}}"}
          stop_grace_period: 2s
          volumes: ["data:/data", "%s:/shared"]
          deploy:
            labels: {dev.skep.unpinned-mounts: /shared}
            placement: {constraints: ["node.hostname != node-1"]}
          x-skep:
            singleton: true
            singleton_lease: 10s
            standby: {every: 5s, max_pause: 5s}
      volumes: {data: {}}
      """;

  /** Appends each line to the volume, and then acknowledges it outside the volume. */
  private static final String WRITER =
      """
      trap exit TERM
      echo "started on $NODE"
      while sleep 0.05; do
        read -r token </proc/sys/kernel/random/uuid
        echo "$NODE $token" >>/data/log && echo "$NODE $token" >>/shared/log
      done
      """;

  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.shared();

  private final RealCluster cluster = CLUSTER.get();

  @TempDir Path shared;

  @AfterEach
  void restoreHosts() {
    cluster.bed().healAll();
    cluster.await("all nodes to be ready", () -> countNodes(cluster.host(1), "Ready") == 3);
    for (Host host : cluster.bed().hosts()) {
      skep(cluster.host(1), "node", "update", "--availability=active", host.name());
    }
  }

  @Test
  void switchoversLoseNothingAndAFailoverKeepsTheRestInADivergedCopy() throws IOException {
    StandbyVolume volume = deploy();
    Host first = volume.primary();
    Host second = volume.standby();
    Host manager = volume.manager();

    skep(manager, "node", "drain", first.name()).orThrow();
    assertHas(second, acknowledgedOn(second));
    skep(manager, "node", "update", "--availability=active", first.name()).orThrow();
    awaitStandbyOn(first, volume);
    skep(manager, "volume", "switchover", VOLUME).orThrow();
    assertHas(first, acknowledgedOn(first));

    // The former primary protects the volume before the first round in the new direction.
    first.cutLink();
    List<String> beforeRound =
        acknowledged().stream().filter(line -> line.startsWith(second.name())).toList();
    cluster.await("the node to be down", () -> countNodes(manager, "Down") == 1);
    volume.awaitRoundAfter(Instant.MIN);
    skep(manager, "volume", "failover", VOLUME).orThrow();
    List<String> all = acknowledgedOn(second);
    assertHas(second, beforeRound);

    first.healLink();
    String diverged = volume.awaitDivergedCopy();
    VolumePruneIT.prune(first);
    awaitStandbyOn(first, volume);
    assertThat(read(first, diverged))
        .containsAll(all.stream().filter(line -> line.startsWith(first.name())).toList());
    assertThat(successiveWriters())
        .containsExactly(first.name(), second.name(), first.name(), second.name());

    // Each change of roles has removed a container along with its volume.
    assertThat(skep(manager, "logs", "--grep=started on", SERVICE).orThrow().stdout().lines())
        .hasSizeGreaterThanOrEqualTo(4);

    goBackTo(diverged, first);
    VolumePruneIT.prune(second);
    assertHas(second, all.stream().filter(line -> line.startsWith(second.name())).toList());
    assertRemovalLeavesNothing(diverged);
  }

  private void goBackTo(String diverged, Host host) throws IOException {
    Path stack = shared.resolve("stack.yml");
    Files.writeString(
        stack, Files.readString(stack).replace("{data: {}}", "{data: {name: " + diverged + "}}"));
    skep(cluster.host(1), "apply", "--abandon-volume", VOLUME, "--wait", "-f", stack.toString())
        .orThrow();
    acknowledgedOn(host);
  }

  private StandbyVolume deploy() throws IOException {
    Files.writeString(shared.resolve("write.sh"), WRITER);
    Files.createFile(shared.resolve("log"));
    Path stack =
        Files.writeString(
            shared.resolve("stack.yml"), STACK.formatted(cluster.image("skep/pause:1"), shared));
    skep(cluster.host(1), "apply", "--wait", "-f", stack.toString()).orThrow();
    StandbyVolume volume = new StandbyVolume(cluster, cluster.host(1), VOLUME);
    volume.awaitRoundAfter(Instant.now());
    return volume;
  }

  private static void awaitStandbyOn(Host host, StandbyVolume volume) {
    volume.awaitRoundAfter(Instant.now());
    assertThat(volume.standby()).isEqualTo(host);
  }

  /** Waits until the writer runs on a host, and returns all lines that have been acknowledged. */
  private List<String> acknowledgedOn(Host host) {
    cluster.await("a write on " + host, () -> acknowledged().getLast().startsWith(host.name()));
    return acknowledged();
  }

  private List<String> acknowledged() {
    try {
      String log = Files.readString(shared.resolve("log"));
      // The writer may be in the middle of a line.
      return log.substring(0, log.lastIndexOf('\n') + 1).lines().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the host of each series of writes. Concurrent writers would alternate. */
  private List<String> successiveWriters() {
    List<String> hosts = acknowledged().stream().map(line -> line.split(" ", -1)[0]).toList();
    return IntStream.range(0, hosts.size())
        .filter(i -> i == 0 || !hosts.get(i).equals(hosts.get(i - 1)))
        .mapToObj(hosts::get)
        .toList();
  }

  private static void assertHas(Host host, List<String> lines) {
    assertThat(read(host, VOLUME)).as("the volume on " + host).containsAll(lines);
  }

  static List<String> read(Host host, String volume) {
    String data =
        host.docker("volume", "inspect", "--format={{.Mountpoint}}", volume).orThrow().text();
    return host.exec("cat", data + "/log").orThrow().stdout().lines().toList();
  }

  private void assertRemovalLeavesNothing(String diverged) {
    Host manager = cluster.host(1);
    skep(manager, "volume", "rm", "--force", VOLUME).orThrow();
    skep(manager, "stack", "rm", "notes").orThrow();
    cluster.await(
        "the volume to be removed", () -> skep(manager, "volume", "rm", diverged).succeeded());
    for (Host host : cluster.bed().hosts()) {
      assertThat(containers(host, SERVICE)).isEmpty();
      cluster.await(
          "the copies on %s to be removed".formatted(host),
          () ->
              host.docker(
                      "volume",
                      "ls",
                      "--quiet",
                      "--filter=name=notes_",
                      "--filter=name=skep-incomplete")
                  .orThrow()
                  .text()
                  .isEmpty());
    }
  }
}
