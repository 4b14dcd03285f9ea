package dev.skep.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Engines;
import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.GuestHost;
import dev.skep.testbed.Host;
import dev.skep.testbed.Repository;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.core.ThrowingRunnable;

/**
 * A cluster of two managers on ordinary test bed hosts, and a {@link GuestHost} that has installed
 * the deb of {@code make packages} and joined as a worker.
 */
final class GuestCluster implements AutoCloseable {
  /** Timeout for a change that starts a process or a container on the guest. */
  static final Duration SLOW = Duration.ofMinutes(10);

  /** Timeout for a change of the guest's network. */
  static final Duration FAST = Duration.ofMinutes(2);

  /** Checks use the guest's only processor, so they must leave time for the awaited change. */
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(3);

  /** The highest valid value. An emulated daemon needs minutes to restart. */
  static final int MISSED_HEARTBEATS = 1_000;

  /** Copies the release $0 to $1. The deb is not compressed, because xz is slow in an emulator. */
  private static final String REPACK =
      """
      dpkg-deb --raw-extract "$0"/skep_*_amd64.deb "$1/deb"
      dpkg-deb -Znone --build "$1/deb" "$1/$(basename "$0"/skep_*_amd64.deb)"
      rm -r "$1/deb"
      cp "$0/install.sh" "$1"
      ../../packaging/checksums "$1"
      """;

  private final RealCluster managers;
  private final GuestHost guest;
  private final Map<String, String> images;

  private GuestCluster(RealCluster managers, GuestHost guest, Map<String, String> images) {
    this.managers = managers;
    this.guest = guest;
    this.images = images;
  }

  /** Starts the cluster, and returns when the guest is ready for tasks. */
  static GuestCluster start(Path directory) throws IOException {
    return start(directory, "");
  }

  /** Starts the cluster, and runs a script on the guest before it installs the deb. */
  static GuestCluster start(Path directory, String setup) throws IOException {
    assertThat(SshTestBed.RELEASE.resolve("SHA256SUMS"))
        .as("the output of 'make packages'")
        .exists();
    Prerequisites.ensureForNetworks();
    Prerequisites.ensureForProxy();
    Prerequisites.ensureForFloatingAddresses();
    String root = local(SshTestBed.SCRIPTS.resolve("image").toString());
    Path release = Files.createDirectory(directory.resolve("release"));
    local("bash", "-ec", REPACK, SshTestBed.RELEASE.toString(), release.toString());
    TestBed bed =
        TestBed.builder(directory.resolve("bed"))
            .hosts(2)
            .engines(Engines.configuredOr(Engines.MIXED))
            .registry(true)
            .start();
    try {
      GuestHost guest = GuestHost.start(bed, Path.of(root), release);
      GuestCluster cluster =
          new GuestCluster(
              RealCluster.on(bed), guest, ExampleImages.PROBE.publish(bed, Repository.PACKAGES));
      cluster.managers.setMissedHeartbeats(MISSED_HEARTBEATS);
      cluster.addGuest(setup);
      return cluster;
    } catch (IOException | RuntimeException | AssertionError e) {
      bed.close();
      throw e;
    }
  }

  private void addGuest(String setup) {
    log("booting the guest");
    guest.awaitBoot();
    log(guest.console());
    log(root("uname -sr; dockerd --version"));
    log(root(setup + "\nsh /test/install.sh"));
    String instructions = skep("swarm", "join-token", "worker");
    ExecResult joined =
        guest.exec("skep " + instructions.substring(instructions.indexOf("swarm join")));
    if (!joined.stderr().contains("will continue in the background")) {
      joined.orThrow();
    }
    eventually(SLOW, () -> assertThat(RealCluster.countNodes(manager(), "Ready")).isEqualTo(3));
    log("the guest has joined");
  }

  static void log(String message) {
    System.out.printf("%tT %s%n", LocalTime.now(ZoneOffset.UTC), message);
  }

  private static String local(String... command) {
    return Command.of(command).run(GuestHost.TIMEOUT).orThrow().text();
  }

  /** Returns the two managers that use this machine's kernel. */
  RealCluster managers() {
    return managers;
  }

  GuestHost guest() {
    return guest;
  }

  /** Returns the first manager, which uses this machine's kernel. */
  Host manager() {
    return managers.host(1);
  }

  /** Returns the address from which this machine connects to the nodes. */
  String outsideAddress() {
    return managers.bed().gateway();
  }

  /** Returns a floating address that has not been applied. Its holders do not include the guest. */
  AddressFixture floatingAddress() {
    return new AddressFixture(managers, "public", managers.bed().spareAddress(1));
  }

  /** Runs a script that must succeed on the guest, and returns its output. */
  String root(String script) {
    return guest.exec(script).orThrow().text();
  }

  /** Runs a CLI command that must succeed against the first manager, and returns its output. */
  String skep(String... arguments) {
    return RealCluster.skep(manager(), images, arguments).orThrow().text();
  }

  /** Applies a file, which can use the variables of {@link ExampleImages#PROBE}. */
  void apply(String text) {
    skep("apply", "-f", write("applied.yml", text).toString());
  }

  /** Selects the proxy image that the test bed's registry has. */
  void applyIngress() {
    apply(
        """
        apiVersion: skep.dev/v1
        kind: Ingress
        metadata: {name: default}
        spec: {image: "%s"}
        """
            .formatted(images.get("PROXY_IMAGE")));
  }

  /** Writes a file to the directory of the applied files. */
  Path write(String name, String text) {
    try {
      return Files.writeString(manager().directory().resolve(name), text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the only running container of a service on the guest. */
  Container container(String service) {
    String[] fields =
        root("docker inspect -f '{{.Id}} {{.State.Pid}}' $(docker ps -qf label=com.docker.swarm.service.name=%s)"
                .formatted(service))
            .split("\\s");
    assertThat(fields).as("the ID and process of the container of " + service).hasSize(2);
    return new Container(fields[0], Integer.parseInt(fields[1]));
  }

  /**
   * A container on the guest.
   *
   * @param pid the ID of its main process
   */
  record Container(String id, int pid) {
    /** Returns the directory of its cgroup, which the engine's systemd driver creates. */
    String cgroup() {
      return "/sys/fs/cgroup/system.slice/docker-%s.scope".formatted(id);
    }
  }

  /**
   * Runs {@code skep-probe} with the network and the resolver of a container, and returns its
   * lines. This is much faster than {@code docker exec}.
   */
  List<String> probe(Container container, String arguments) {
    return probe(container, "--net", arguments);
  }

  /** Runs a container's {@code skep-probe} in the network namespace of the guest itself. */
  List<String> probeFromHost(Container container, String arguments) {
    return probe(container, "", arguments);
  }

  private List<String> probe(Container container, String options, String arguments) {
    return root("nsenter --target %d --mount %s /bin/skep-probe %s"
            .formatted(container.pid(), options, arguments))
        .lines()
        .toList();
  }

  /** Repeats a check until it passes. A failure includes the state of the cluster and the guest. */
  void eventually(Duration timeout, ThrowingRunnable check) {
    try {
      Awaitility.await()
          .pollInSameThread()
          .pollDelay(Duration.ZERO)
          .pollInterval(POLL_INTERVAL)
          .atMost(timeout)
          .ignoreExceptions()
          .untilAsserted(check);
    } catch (ConditionTimeoutException e) {
      throw new AssertionError(
          String.join(
              "\n",
              e.getMessage(),
              RealCluster.skep(manager(), "node", "ls").stdout(),
              RealCluster.skep(manager(), "node", "ps", GuestHost.NAME, "--no-trunc").stdout(),
              guest.exec("journalctl --no-pager --lines 40 --unit skepd").stdout()),
          e);
    }
  }

  @Override
  public void close() {
    managers.close();
  }
}
