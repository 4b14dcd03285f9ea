package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.countNodes;
import static dev.skep.server.e2e.RealCluster.skep;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Disks;
import dev.skep.testbed.Host;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests volumes with a standby on faulty disks, and on nodes that cannot run their service. One of
 * two workers is the primary, and the other is the standby.
 */
@Tag("scenario")
@TestMethodOrder(OrderAnnotation.class)
class StandbyFaultsIT {
  private static final String STACK =
      """
      services:
        db:
          image: %s
          pull_policy: %s
          stop_grace_period: 2s
          volumes: ["data:/data"]
          deploy: {placement: {constraints: ["node.role == worker"]}}
          x-skep:
            singleton: true
            singleton_lease: 10s
            standby: {every: %s, max_pause: 5s, failover: automatic, max_age: 2h}
      volumes:
        data: {}
      """;

  /** The rows of a new volume. */
  private static final int FIRST_ROWS = 100;

  /** Detects a failure quickly, but tolerates a busy machine. */
  private static final int MISSED_HEARTBEATS = 6;

  private static RealCluster cluster;
  private static Path manifests;
  private static Host manager;
  private static Host worker;

  /** The worker whose engine has an ext4 disk of 1,000 MiB. */
  private static Host smallWorker;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    cluster = RealCluster.uninitialized(TestBed.builder(directory).hosts(3).registry(true).start());
    manifests = directory;
    manager = cluster.host(1);
    worker = cluster.host(2);
    smallWorker = cluster.host(3);
    smallWorker.formatDisk(Disks.Format.EXT4, 1000);
    smallWorker.moveEngineToDisk();
    RealCluster.launchDaemon(worker);
    RealCluster.launchDaemon(smallWorker, "--disk-limit", "90");
    cluster.form(List.of(manager));
    cluster.setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);
    String token = run("swarm", "join-token", "-q", "worker").strip();
    for (Host host : List.of(worker, smallWorker)) {
      cluster.await("skepd on " + host, () -> RealCluster.isResponding(host));
      RealCluster.join(host, "swarm", "join", "--token", token, manager.address() + ":2377");
    }
    awaitReadyNodes();
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @AfterEach
  void restoreCluster() throws IOException {
    cluster.setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);
    run("stack", "ls", "--format", "{{.Name}}")
        .lines()
        .forEach(it -> skep(manager, "stack", "rm", it));
    cluster.bed().hosts().stream().filter(host -> !host.isUp()).forEach(StandbyFaultsIT::boot);
    smallWorker.freeDisk();
    awaitReadyNodes();
    cluster.await("the pressure to end", () -> !run("node", "ls").contains("DiskPressure"));
  }

  @Test
  @Order(1)
  void captureGivesWayToAServiceThatFillsTheDisk() throws IOException {
    StandbyVolume volume = create("import", smallWorker);
    Path directory = smallWorker.volumes().resolve(volume.name());
    smallWorker
        .exec("dd", "if=/dev/zero", "of=" + directory + "/_data/table", "bs=1M", "count=100")
        .orThrow();
    deploy("import", stack("1h"));
    String captured = directory + "/skep-capture-standby/data/table";
    smallWorker.exec("test", "-s", captured).orThrow();
    List<String> task = containers(smallWorker, "import_db");

    // The import of 116 MiB fits only without the capture.
    smallWorker.fillDisk(110);
    ExecResult imported =
        smallWorker.docker(
            "exec",
            task.getFirst(),
            "sh",
            "-ec",
            "for i in $(seq 58); do head -c 2097152 /dev/zero >>/data/import; sleep 0.5; done");

    assertThat(imported.exitCode()).as(imported.stderr()).isZero();
    assertThat(smallWorker.exec("test", "-e", captured).succeeded()).isFalse();
    assertThat(containers(smallWorker, "import_db")).isEqualTo(task);
    assertThat(run("describe", "service", "import_db")).doesNotContain("evicted");
    assertThat(storedRows(worker, volume.name())).isEqualTo(FIRST_ROWS);
  }

  @Test
  @Order(2)
  void localVolumeThatWouldNotTravelPreventsASwitchoverAndAMove() throws IOException {
    worker.docker("volume", "create", "certificates").orThrow();
    StandbyVolume volume = create("signer", worker);
    deploy(
        "signer",
        stack("5s").replace("\"data:/data\"", "\"data:/data\", \"keys:/keys:ro\"")
            + "  keys: {external: true, name: certificates}\n");
    List<String> task = containers(worker, "signer_db");

    for (ExecResult refusal :
        List.of(
            skep(manager, "volume", "switchover", "--timeout=1m", volume.name()),
            skep(manager, "volume", "move", "--timeout=1m", volume.name(), smallWorker.name()))) {
      assertThat(refusal.exitCode()).as(refusal.toString()).isEqualTo(1);
      assertThat(refusal.stderr()).contains("certificates");
    }

    assertThat(volume.primary()).isEqualTo(worker);
    assertThat(containers(worker, "signer_db")).hasSize(1).isEqualTo(task);
    assertThat(smallWorker.docker("volume", "ls", "-q").stdout()).doesNotContain("certificates");
  }

  /** The node is never marked as down, so only its volumes reveal the fault. */
  @Test
  @Order(3)
  void rewoundPrimaryWaitsForAFailoverOrARelease() throws IOException {
    StandbyVolume kept = create("kept", worker);
    StandbyVolume released = create("released", worker);
    List<String> stacks = List.of("kept", "released");
    for (String stack : stacks) {
      deploy(stack, stack("5s"));
      worker.saveVolume(stack + "_data");
      append(worker, stack, 200);
    }
    Instant written = Instant.now();
    kept.awaitRoundAfter(written);
    released.awaitRoundAfter(written);

    worker.killHard();
    stacks.forEach(stack -> worker.rewindVolume(stack + "_data"));
    boot(worker);

    for (String stack : stacks) {
      awaitText("VolumeRewound", () -> run("service", "ps", "-o", "json", stack + "_db"));
      assertThat(containers(worker, stack + "_db")).isEmpty();
    }
    assertThat(kept.inspect().path("copies").valueStream())
        .filteredOn(copy -> copy.path("node").asString().equals(worker.name()))
        .extracting(copy -> copy.path("status").asString())
        .contains("outdated");

    run("volume", "release", "--force", released.name());
    awaitRows(worker, "released", FIRST_ROWS);

    // Meanwhile, the other volume has had time for a round or an automatic failover.
    assertThat(storedRows(smallWorker, kept.name())).isEqualTo(FIRST_ROWS + 200);
    assertThat(events()).doesNotContain("VolumeFailoverStarted");
    assertThat(firstRemedy("kept_db")).isEqualTo("skep volume failover kept_data");
    run("volume", "failover", "--timeout=2m", kept.name());
    awaitRows(smallWorker, "kept", FIRST_ROWS + 200);
  }

  @Test
  @Order(4)
  void standbyWithoutTheImageCostsNoWrites() throws IOException {
    worker.docker("pull", cluster.image("skep/pause:1")).orThrow();
    worker.docker("tag", cluster.image("skep/pause:1"), "unpublished:1").orThrow();
    StandbyVolume volume = create("image", worker);
    deploy("image", STACK.formatted("unpublished:1", "never", "1h"));
    awaitText("cannot get the image", () -> skep(manager, "status", "-o", "json").stdout());
    append(worker, "image", 10);

    cluster.setMissedHeartbeats(MISSED_HEARTBEATS);
    worker.killHard();
    awaitText("VolumeFailoverRefused", () -> volume.inspect().path("moveFailure").toString());
    assertThat(volume.inspect().path("moveError").asString()).contains("image");
    assertThat(volume.primary()).isEqualTo(worker);

    run("volume", "failover", "--force", "--detach", volume.name());
    awaitText(smallWorker.name(), () -> volume.inspect().path("node").asString(""));
    assertThat(storedRows(smallWorker, volume.name())).isEqualTo(FIRST_ROWS);
    boot(worker);

    awaitRows(worker, "image", FIRST_ROWS + 10);
    assertThat(volume.primary()).isEqualTo(worker);
    assertThat(events()).contains("VolumeFailedBack");
  }

  @Test
  @Order(5)
  void readOnlyDiskCausesAFailoverAndItsNodeReturnsAfterTheRepair() throws IOException {
    StandbyVolume volume = create("disk", smallWorker);
    deploy("disk", stack("1h"));
    append(smallWorker, "disk", 10);
    cluster.setMissedHeartbeats(MISSED_HEARTBEATS);

    smallWorker.exec("sync", "--file-system", smallWorker.disk().toString()).orThrow();
    smallWorker.exec("mount", "-o", "remount,abort", smallWorker.disk().toString()).orThrow();
    try {
      awaitText("(Down)", () -> skep(manager, "status").stdout());
      assertThat(skep(manager, "status").stdout()).contains("the disk for volumes rejects writes");
      awaitRows(worker, "disk", FIRST_ROWS);
      append(worker, "disk", 1);
    } finally {
      // The file system is writable again at the next boot.
      smallWorker.losePower();
      boot(smallWorker);
    }

    awaitReadyNodes();
    assertThat(storedRows(smallWorker, volume.awaitDivergedCopy())).isEqualTo(FIRST_ROWS + 10);
  }

  private static String run(String... arguments) {
    return skep(manager, arguments).orThrow().stdout();
  }

  private static String stack(String interval) {
    return STACK.formatted(cluster.image("skep/pause:1"), "missing", interval);
  }

  /** Creates the volume of a stack with its first rows, which makes the host its primary. */
  private static StandbyVolume create(String stack, Host host) {
    String name = stack + "_data";
    host.docker("volume", "create", "--label=com.docker.stack.namespace=" + stack, name).orThrow();
    host.exec("sh", "-c", "seq " + FIRST_ROWS + " >" + ledger(host, name)).orThrow();
    awaitText(name, () -> run("volume", "ls", "--quiet"));
    return new StandbyVolume(cluster, manager, name);
  }

  /** Deploys a stack, and waits for the first round. */
  private static void deploy(String stack, String content) throws IOException {
    Path file = Files.writeString(manifests.resolve(stack + ".yml"), content);
    run("apply", "-f", file.toString(), "-s", stack);
    cluster.await(
        "the task of " + stack,
        () ->
            !containers(worker, stack + "_db").isEmpty()
                || !containers(smallWorker, stack + "_db").isEmpty());
    new StandbyVolume(cluster, manager, stack + "_data").awaitRoundAfter(Instant.MIN);
  }

  private static void append(Host host, String stack, int rows) {
    String container = containers(host, stack + "_db").getFirst();
    host.docker("exec", container, "sh", "-c", "seq " + rows + " >>/data/ledger").orThrow();
  }

  /** Waits until the service runs on a host, and checks the rows that it has. */
  private static void awaitRows(Host host, String stack, int rows) {
    String service = stack + "_db";
    cluster.await(service + " to run on " + host, () -> !containers(host, service).isEmpty());
    ExecResult ledger =
        host.docker("exec", containers(host, service).getFirst(), "cat", "/data/ledger");
    assertThat(ledger.orThrow().stdout().lines()).hasSize(rows);
  }

  private static long storedRows(Host host, String volume) {
    return host.exec("cat", ledger(host, volume)).orThrow().stdout().lines().count();
  }

  private static String ledger(Host host, String volume) {
    return host.volumes().resolve(volume).resolve("_data/ledger").toString();
  }

  private static void boot(Host host) {
    host.boot();
    cluster.startDaemon(host);
  }

  private static void awaitReadyNodes() {
    cluster.await("all nodes to be ready", () -> countNodes(manager, "Ready") == 3);
  }

  private static void awaitText(String text, Supplier<String> output) {
    try {
      cluster.await("'" + text + "'", () -> output.get().contains(text));
    } catch (AssertionError e) {
      throw new AssertionError(
          "'%s' is not in: %s%n%s".formatted(text, output.get(), skep(manager, "status").stdout()),
          e);
    }
  }

  /** Returns the first command that the status advises for an object. */
  private static String firstRemedy(String name) {
    String status = skep(manager, "status").stdout().replaceAll("\\s+", " ");
    Matcher remedy = Pattern.compile(name + ": Degraded.*?'(skep [^']+)'").matcher(status);
    assertThat(remedy.find()).as(status).isTrue();
    return remedy.group(1);
  }

  private static String events() {
    return get("/events");
  }

  /** Returns the body of a resource of the manager's REST API. */
  private static String get(String path) {
    String request = "GET /skep/v1%s HTTP/1.0\r\nHost: localhost\r\n\r\n".formatted(path);
    try (SocketChannel channel =
        SocketChannel.open(UnixDomainSocketAddress.of(RealCluster.socket(manager)))) {
      channel.write(ByteBuffer.wrap(request.getBytes(UTF_8)));
      String response = new String(Channels.newInputStream(channel).readAllBytes(), UTF_8);
      assertThat(response).containsPattern("^HTTP/1.[01] 200");
      return response.substring(response.indexOf("\r\n\r\n"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
