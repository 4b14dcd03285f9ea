package dev.skep.server.e2e;

import static dev.skep.server.e2e.GuestCluster.FAST;
import static dev.skep.server.e2e.GuestCluster.SLOW;
import static dev.skep.server.e2e.GuestCluster.log;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Comparators;
import dev.skep.server.e2e.GuestCluster.Container;
import dev.skep.testbed.GuestHost;
import dev.skep.testbed.Host;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Cuts the power of a guest with Debian's kernel while it is the leader and has the primary of a
 * volume. The steps form one test, because each needs the previous one and takes minutes.
 */
@Tag("scenario")
class GuestManagerIT {
  private static final List<String> NODES = List.of(GuestHost.NAME, "node-1", "node-2");
  private static final String WIREGUARD = "nsenter --net=/run/skep/networks/wireguard ";
  private static final String WRITER = "notes_writer";
  private static final String VOLUME = "notes_data";
  private static final int MAX_TERMS = 4;
  private static final int WEB_PORT = 8080;
  private static final int WRITER_PORT = 8081;
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);

  /**
   * The limit during the power loss. It must apply before that, because it also determines how long
   * the other nodes wait for a leader that does not respond.
   */
  private static final int FAILOVER_MISSED_HEARTBEATS = 60;

  private static final String APP =
      """
      name: app
      services:
        web:
          image: ${PROBE_IMAGE}
          hostname: "v%d-{{.Node.Hostname}}"
          ports: ["8080:80"]
          networks: [secure]
          deploy: {mode: global, update_config: {parallelism: 0, monitor: 1s}}
      networks:
        secure: {driver_opts: {encrypted: ""}}
      """;

  /** For each request, the writer appends a unique line without a flush, and then returns it. */
  private static final String NOTES =
      """
      name: notes
      services:
        writer:
          image: ${PROBE_IMAGE}
          hostname: "{{.Node.Hostname}}"
          command:
            - python3
            - -ISc
            - |
              import _socket, posix
              log = open("/data/log", "ab", buffering=0)
              server = _socket.socket()
              server.bind(("", 80))
              server.listen()
              while True:
                  client = _socket.socket(fileno=server._accept()[0])
                  line = f"{_socket.gethostname()} {posix.urandom(8).hex()}\\n".encode()
                  try:
                      client.recv(1024)
                      log.write(line)
                      client.sendall(line)
                  except ConnectionError:
                      pass
                  client.close()
          ports: ["8081:80"]
          volumes: ["data:/data"]
          deploy: {placement: {constraints: ["node.hostname != node-1"]}}
          x-skep:
            singleton: true
            singleton_lease: 90s
            standby: {every: 20s, max_pause: 20s, failover: automatic, max_age: 30m}
      volumes: {data: {}}
      """;

  /** Avoids full garbage collections, which exceed the election timeout in an emulator. */
  private static final String ENLARGE_HEAP =
      """
      mkdir /etc/systemd/system/skepd.service.d
      cat > /etc/systemd/system/skepd.service.d/heap.conf <<UNIT
      [Service]
      Environment="SKEPD_JAVA_OPTS=-Xms256m -Xmn16m"
      UNIT
      """;

  /**
   * Waits for the daemon's Raft threads, and raises their priority. With an equal share of an
   * emulated processor, they cannot respond within the election timeout.
   */
  private static final String PRIORITIZE_RAFT =
      """
      cd /proc/$(systemctl show --value --property MainPID skepd)/task
      until grep -qs ^raft-server */comm; do sleep 10; done
      renice -n -15 -p $(grep -lsE '^(raft-|peer-transport|store)' */comm | cut -d/ -f1)
      """;

  /**
   * Waits until the cgroup v2 freezer has stopped a process in the child of a container's cgroup.
   */
  private static final String AWAIT_PAUSE =
      """
      until grep -qsz 'populated 1.frozen 1' %s/skep-pause/cgroup.events; do sleep 0.1; done
      """;

  /** Prints the service of each container that the engine has started since its own start. */
  private static final String STARTED_SINCE_BOOT =
      """
      docker events --since 1 --until 0s --filter event=start \
        --format '{{index .Actor.Attributes "com.docker.swarm.service.name"}}'
      """;

  private static GuestCluster cluster;

  /** The time at which this machine received each line from the writer. */
  private final Map<String, Instant> acknowledged = new ConcurrentHashMap<>();

  private int version = 1;
  private Instant lastRound = Instant.MAX;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    cluster = GuestCluster.start(directory, ENLARGE_HEAP);
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @Test
  void powerLossOfLeaderWithPrimaryLosesOnlyAnnouncedWrites() throws IOException {
    deploy();
    cluster.skep("node", "promote", GuestHost.NAME);
    awaitManager();
    leadUntilPowerLoss();
    assertFailover();
    assertReturn();
  }

  /** The first tasks are the slowest, so they start while the guest is still a worker. */
  private void deploy() {
    cluster.apply(APP.formatted(version));
    cluster.skep("node", "update", "--availability=pause", "node-2");
    cluster.apply(NOTES);
    cluster.eventually(SLOW, () -> assertThat(write()).startsWith(GuestHost.NAME));
    cluster.skep("node", "update", "--availability=active", "node-2");
    awaitRound();
    log("the volume has a standby copy");
  }

  private static void awaitManager() {
    cluster.root(PRIORITIZE_RAFT);
    cluster.eventually(SLOW, () -> assertThat(guestStatus()).isEqualTo("Ready Reachable"));
    // Some threads start only when the manager has joined.
    cluster.root(PRIORITIZE_RAFT);
    log("the guest is a manager");
  }

  private void leadUntilPowerLoss() {
    ProbeClient.during(
        List.of(this::write),
        () -> {
          for (int attempt = 1; !leadForOneTerm(); attempt++) {
            assertThat(attempt).as("the terms that ended early").isLessThan(MAX_TERMS);
          }
          cluster.guest().losePower();
        });
    log("the guest has lost its power");
  }

  /**
   * Makes the guest lead an update and a round. Returns false if there was an election in that
   * time, which any stall of the emulator can cause.
   */
  private boolean leadForOneTerm() {
    electGuest();
    String term = term();
    log("the guest is the leader: " + term);

    version++;
    cluster.eventually(SLOW, () -> cluster.apply(APP.formatted(version)));
    assertNetworks();
    cluster.eventually(
        SLOW, () -> cluster.managers().setMissedHeartbeats(FAILOVER_MISSED_HEARTBEATS));
    cluster.eventually(SLOW, () -> assertThat(write()).startsWith(GuestHost.NAME));
    cluster.root(AWAIT_PAUSE.formatted(cluster.container(WRITER).cgroup()));
    lastRound = awaitRound();

    return guestStatus().equals("Ready Leader") && term().equals(term);
  }

  /** Leaves the guest and a manager with an outdated Raft log, which cannot win an election. */
  private static void electGuest() {
    RealCluster managers = cluster.managers();
    if (guestStatus().endsWith("Leader")) {
      return;
    }
    Host leader = managers.leader(cluster.manager());
    Host follower = managers.otherThan(leader);
    managers.daemon(follower).kill();
    String label = "--label-add=elected=" + Instant.now();
    cluster.eventually(SLOW, () -> skep(leader, "node", "update", label, GuestHost.NAME).orThrow());
    managers.daemon(leader).kill();
    RealCluster.launchDaemon(follower);
    cluster.eventually(
        SLOW,
        () -> assertThat(skep(follower, "node", "ls").stdout()).containsPattern("guest.*Leader"));
    managers.startDaemon(leader);
    cluster.eventually(SLOW, GuestManagerIT::term);
  }

  private void assertNetworks() {
    ProbeClient outside = new ProbeClient(cluster.guest().address(), WEB_PORT, REQUEST_TIMEOUT);
    awaitAllNodes(() -> Stream.generate(outside::tcp).limit(NODES.size()).toList());
    assertThat(cluster.root("journalctl --boot --unit skepd --grep 'load balancer'"))
        .contains("service load balancer: IPVS");

    Container web = cluster.container("app_web");
    Supplier<List<String>> encrypted =
        () -> cluster.probe(web, "tcp %d 80 web".formatted(NODES.size()));
    awaitAllNodes(encrypted);
    List<String> transferred = cluster.root(WIREGUARD + "wg show all transfer").lines().toList();
    awaitAllNodes(encrypted);
    assertThat(cluster.root(WIREGUARD + "wg show all transfer").lines())
        .hasSize(NODES.size() - 1)
        .doesNotContainAnyElementsOf(transferred);
    assertThat(cluster.root(WIREGUARD + "ip link show type wireguard")).isNotEmpty();
    log("the networks work");
  }

  /** Waits until the latest version of the task on each node responds. */
  private void awaitAllNodes(Supplier<List<String>> requests) {
    cluster.eventually(
        SLOW,
        () ->
            assertThat(requests.get())
                .map(response -> response.replaceFirst("^v%d-(\\S+) .*".formatted(version), "$1"))
                .containsExactlyInAnyOrderElementsOf(NODES));
  }

  private void assertFailover() {
    RealCluster managers = cluster.managers();
    managers.await(
        "another leader",
        () ->
            skep(cluster.manager(), "node", "ls").stdout().matches("(?s).*node-\\d[^\n]*Leader.*"));
    managers.await("a write on the standby's node", SLOW, () -> write().startsWith("node-2 "));

    // The status has only whole seconds, but it can name a later round.
    Instant announced = Comparators.max(lastRound, volume().awaitPromotedTime());
    List<String> promised =
        acknowledged.entrySet().stream()
            .filter(write -> write.getValue().isBefore(announced))
            .map(Map.Entry::getKey)
            .toList();
    assertThat(promised).isNotEmpty();
    assertThat(StandbyIT.read(managers.host(2), VOLUME)).containsAll(promised);
    log("the volume has all %d writes before %s".formatted(promised.size(), announced));
  }

  private void assertReturn() throws IOException {
    cluster.managers().setMissedHeartbeats(GuestCluster.MISSED_HEARTBEATS);
    cluster.guest().powerOn();
    cluster.guest().awaitBoot();
    awaitManager();

    // The former primary becomes the standby only after it has set its data aside.
    awaitRound();
    assertThat(volume().inspect().at("/standby/node").asString()).isEqualTo(GuestHost.NAME);
    assertThat(cluster.root("docker volume ls --quiet").lines())
        .contains(volume().awaitDivergedCopy());
    assertNetworks();
    assertThat(cluster.root(STARTED_SINCE_BOOT).lines()).contains("app_web").doesNotContain(WRITER);
    cluster.eventually(FAST, () -> assertThat(write()).startsWith("node-2 "));
  }

  /** Waits until the standby has all earlier writes, and returns the time of that round. */
  private static Instant awaitRound() {
    Instant now = Instant.now();
    // StandbyVolume alone would poll too often for an emulated leader.
    cluster.eventually(
        SLOW,
        () -> {
          JsonNode volume = volume().inspect();
          assertThat(StandbyVolume.capturedAt(volume).filter(now::isBefore))
              .as("a new round in %s", volume)
              .isPresent();
        });
    return volume().awaitRoundAfter(now);
  }

  /** Sends a request to the writer through the first manager, and returns the response. */
  private String write() {
    String line = new ProbeClient(cluster.manager().address(), WRITER_PORT, REQUEST_TIMEOUT).tcp();
    if (!line.startsWith(ProbeClient.FAILED)) {
      acknowledged.put(line, Instant.now());
    }
    return line;
  }

  private static StandbyVolume volume() {
    return new StandbyVolume(cluster.managers(), cluster.manager(), VOLUME);
  }

  private static String term() {
    return cluster
        .skep("info")
        .lines()
        .filter(it -> it.contains("Raft Term"))
        .findAny()
        .orElseThrow()
        .strip();
  }

  private static String guestStatus() {
    return cluster.skep(
        "node", "ls", "--filter=name=" + GuestHost.NAME, "--format={{.Status}} {{.ManagerStatus}}");
  }
}
