package dev.skep.testbed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.ProcessSpec;
import dev.skep.testbed.process.Wait;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests one shared test bed with three hosts and a registry. The second host runs a different
 * engine version. Network faults are healed after each test.
 */
class HostsIT {
  /** Timeout for expected events, generous enough for a busy machine. */
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** Time after which a server is considered unresponsive. */
  private static final int RESPONSE_TIMEOUT_MILLIS = 5_000;

  @TempDir static Path directory;
  private static TestBed testBed;

  @BeforeAll
  static void start() {
    Prerequisites.requireRoot("a test bed");
    testBed =
        TestBed.builder(directory.resolve("bed"))
            .hosts(3)
            .engines(Engines.configuredOr(Engines.MIXED))
            .registry(true)
            .disks(4)
            .start();
  }

  @AfterAll
  static void closeAndVerifyNoLeftovers() throws IOException {
    if (testBed != null) {
      TestBedFootprint footprint = TestBedFootprint.of(testBed);
      assertThat(footprint.remaining()).hasSizeGreaterThan(testBed.hosts().size());
      testBed.close();
      assertThat(footprint.remaining()).isEmpty();
      testBed.close();
    }
  }

  @AfterEach
  void heal() {
    testBed.healAll();
    for (Host host : testBed.hosts()) {
      host.docker("ps", "-aq")
          .orThrow()
          .stdout()
          .lines()
          .forEach(container -> host.docker("rm", "-f", container).orThrow());
    }
  }

  @Test
  void everyHostPullsFromRegistryAndIsReachableFromAllHosts() {
    for (Host host : testBed.hosts()) {
      startWebServer(host);
      assertThat(httpGet(host)).startsWith("web:1 ");
      String digests =
          host.docker("image", "inspect", "-f", "{{.Id}} {{.RepoDigests}}", reference("skep/web:1"))
              .orThrow()
              .text();
      assertThat(digests).contains(testBed.images().id(Images.STANDARD.getFirst()));
      assertThat(digests).contains(testBed.images().digest(Images.STANDARD.getFirst()));
    }
    for (Host from : testBed.hosts()) {
      for (Host to : testBed.hosts()) {
        assertThat(fetch(from, to)).isEqualTo(httpGet(to));
      }
    }
  }

  @Test
  void secondHostRunsNewestEngineAndLocalBinaries() throws IOException {
    assumeTrue(
        testBed.spec().engines().usesNewest(2), "the run is configured without the newest engine");
    Host second = testBed.host(2);
    String version = second.docker("version", "-f", "{{.Server.Version}}").orThrow().text();
    Path newest = second.directory().resolve("usr").toRealPath();
    assertThat(newest.getFileName().toString()).startsWith("docker-" + version);
    // The health check and `docker exec` must run against the container's file system.
    startWebServer(second, "--health-cmd", "test ! -e /usr/lib", "--health-interval", "1s");
    String health = "{{.State.Health.Status}}";
    assertThat(
            Wait.until(
                TIMEOUT,
                () -> second.docker("inspect", "-f", health, "web").text().equals("healthy")))
        .isTrue();
    second
        .exec(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-version")
        .orThrow();
  }

  @Test
  void keepsEngineSocketAccessibleOnDisconnectedHost() {
    Host first = testBed.host(1);
    startWebServer(first);
    first.cutLink();
    assertThat(first.isLinked()).isFalse();
    assertThat(httpGet(first)).isEmpty();
    assertThat(reaches(first, testBed.host(2).address())).isFalse();
    assertThat(eventuallyReaches(testBed.host(2), testBed.host(3).address())).isTrue();
    assertThat(first.docker("ps", "-q").orThrow().text()).isNotEmpty();
    first.healLink();
    assertThat(Wait.until(TIMEOUT, () -> httpGet(first).startsWith("web:1 "))).isTrue();
  }

  @Test
  void blocksOnlyTrafficAcrossPartition() {
    Host one = testBed.host(1);
    Host two = testBed.host(2);
    Host three = testBed.host(3);
    testBed.partition(Set.of(one), Set.of(two, three));
    assertThat(reaches(one, two.address())).isFalse();
    assertThat(reaches(three, one.address())).isFalse();
    assertThat(eventuallyReaches(two, three.address())).isTrue();
    assertThat(eventuallyReaches(one, testBed.gateway())).isTrue();
    testBed.healAll();
    assertThat(eventuallyReaches(one, two.address())).isTrue();
  }

  @Test
  void dropsTrafficInOneDirectionOnly() {
    Host one = testBed.host(1);
    Host two = testBed.host(2);
    testBed.drop(two, one);
    int receivedBefore = echoRequestsReceived(two);
    assertThat(reaches(one, two.address())).isFalse();
    // A ping from an earlier test can still be waiting for ARP resolution, so more than one can
    // arrive.
    assertThat(echoRequestsReceived(two)).isGreaterThan(receivedBefore);
  }

  @Test
  void hardKillSendsNoTcpResetAndPreservesDisk() throws IOException {
    Host second = testBed.host(2);
    startWebServer(second, "--restart", "always");
    second.docker("run", "-d", "--name=paused", reference("skep/pause:1")).orThrow();
    second.docker("pause", "paused").orThrow();
    second.exec("cp", "/etc/hostname", second.disk().toString()).orThrow();
    HostProcess bystander = second.start(ProcessSpec.of("bystander", "sleep", "600"));
    // This server accepts connections but never sends data, so the client can observe only a close
    // or a reset.
    second.start(ProcessSpec.of("silent", "busybox", "nc", "-l", "-p", "81", "-e", "cat"));
    List<String> isListeningCommand =
        List.of("grep", "-q", ":0051 ", "/proc/net/tcp", "/proc/net/tcp6");
    assertThat(Wait.until(TIMEOUT, () -> second.exec(isListeningCommand, TIMEOUT).succeeded()))
        .isTrue();
    try (Socket connection = connect(second, 81)) {
      second.killHard();
      assertThatThrownBy(() -> connection.getInputStream().read())
          .isInstanceOf(SocketTimeoutException.class);
    }
    assertThat(second.isUp()).isFalse();
    assertThat(second.isEngineUp()).isFalse();
    assertThat(bystander.exitCode()).hasValue(137);
    assertThatThrownBy(() -> second.exec("true")).hasMessage("node-2 is down; boot it first");

    second.boot();
    assertThat(second.exec("cat", second.disk() + "/hostname").text()).isEqualTo("node-2");
    assertThat(Wait.until(TIMEOUT, () -> httpGet(second).startsWith("web:1 "))).isTrue();
  }

  @Test
  void containersSurviveEngineCrashAndRestart() {
    Host third = testBed.host(3);
    startWebServer(third);
    String started = third.docker("inspect", "-f", "{{.State.StartedAt}}", "web").text();
    third.killEngine();
    assertThat(third.isEngineUp()).isFalse();
    third.restartEngine();
    third.restartEngine();
    assertThat(
            third.docker("inspect", "-f", "{{.State.StartedAt}} {{.State.Running}}", "web").text())
        .isEqualTo(started + " true");
    assertThat(httpGet(third)).startsWith("web:1 ");
  }

  @Test
  void runsAndSignalsProcessOnHost() {
    Host first = testBed.host(1);
    HostProcess process =
        first.start(
            ProcessSpec.of("job", "sh", "-c", "hostname; echo $COLOUR; exit 3")
                .env("COLOUR", "red"));
    assertThat(process.waitFor(TIMEOUT)).isEqualTo(3);
    assertThat(process.logTail(9)).isEqualTo("node-1\nred");

    HostProcess sleeper = first.start(ProcessSpec.of("job", "sleep", "600"));
    assertThat(first.process("job"))
        .hasValueSatisfying(each -> assertThat(each.isAlive()).isTrue());
    assertThatThrownBy(() -> first.start(ProcessSpec.of("job", "true")))
        .hasMessageContaining("is already running job");
    sleeper.pause();
    sleeper.terminate();
    assertThat(sleeper.isAlive()).isTrue();
    sleeper.resume();
    assertThat(sleeper.waitFor(TIMEOUT)).isEqualTo(128 + 15);
  }

  @Test
  void missingCommandIsReportedInProcessLog() {
    HostProcess process = testBed.host(1).start(ProcessSpec.of("nonsense", "no-such-program"));
    assertThat(process.waitFor(TIMEOUT)).isEqualTo(127);
    assertThat(process.logTail(1)).contains("no-such-program: not found");
  }

  @Test
  void registryKeepsImagesAcrossReboot() {
    Host registry = testBed.registry().orElseThrow().host();
    registry.killHard();
    String image = reference("skep/web:3");
    assertThat(testBed.host(1).docker("pull", image).succeeded()).isFalse();
    registry.boot();
    testBed.host(1).docker("pull", image).orThrow();
  }

  @Test
  void fullDiskRejectsWritesUntilFreed() {
    Host first = testBed.host(1);
    List<String> write = List.of("cp", "/etc/hostname", first.disk().toString());
    first.fillDisk();
    assertThat(first.exec(write, TIMEOUT).stderr()).contains("No space left on device");
    first.freeDisk();
    assertThat(first.exec(write, TIMEOUT).succeeded()).isTrue();
  }

  @Test
  void runsSecondTestBedInIsolationAndRejectsOccupiedDirectory(@TempDir Path other)
      throws IOException {
    TestBedFootprint footprint;
    try (TestBed second = TestBed.builder(other).hosts(1).registry(false).start()) {
      assertThat(second.name()).isNotEqualTo(testBed.name());
      assertThat(eventuallyReaches(second.host(1), second.gateway())).isTrue();
      assertThat(reaches(second.host(1), testBed.host(1).address())).isFalse();
      second.host(1).docker("run", "--rm", second.images().reference("skep/job:1")).orThrow();
      assertThatThrownBy(() -> TestBed.builder(other).start())
          .hasMessageContaining("a test bed is already running");
      HostProcess paused = second.host(1).start(ProcessSpec.of("paused", "sleep", "600"));
      paused.pause();
      footprint = TestBedFootprint.of(second);
    }
    assertThat(footprint.remaining()).isEmpty();
  }

  private static void startWebServer(Host host, String... options) {
    host.docker(
            Stream.of(
                    Stream.of("run", "-d", "--name", "web", "-p", "80:80"),
                    Stream.of(options),
                    Stream.of(reference("skep/web:1")))
                .flatMap(each -> each)
                .toArray(String[]::new))
        .orThrow();
    assertThat(Wait.until(TIMEOUT, () -> httpGet(host).startsWith("web:1 "))).isTrue();
  }

  /**
   * Returns the body of the host's HTTP response on port 80, or an empty string if the request
   * fails.
   */
  private static String httpGet(Host host) {
    try (Socket socket = connect(host, 80)) {
      socket.getOutputStream().write("GET / HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
          .replaceFirst("(?s).*\r\n\r\n", "");
    } catch (IOException e) {
      return "";
    }
  }

  private static Socket connect(Host host, int port) throws IOException {
    Socket socket = new Socket();
    socket.connect(new InetSocketAddress(host.address(), port), RESPONSE_TIMEOUT_MILLIS);
    socket.setSoTimeout(RESPONSE_TIMEOUT_MILLIS);
    return socket;
  }

  private static int echoRequestsReceived(Host host) {
    List<String[]> icmp =
        host.exec("cat", "/proc/net/snmp")
            .orThrow()
            .stdout()
            .lines()
            .filter(line -> line.startsWith("Icmp:"))
            .map(line -> line.split(" "))
            .toList();
    int column = List.of(icmp.getFirst()).indexOf("InEchos");
    return Integer.parseInt(icmp.getLast()[column]);
  }

  private static String fetch(Host from, Host to) {
    return from.exec("busybox", "wget", "-q", "-O", "-", "http://" + to.address() + "/")
        .orThrow()
        .stdout();
  }

  private static String reference(String image) {
    return testBed.images().reference(image);
  }

  /** Retries the ping until the timeout, because a single reply may be late on a busy machine. */
  private static boolean eventuallyReaches(Host from, String address) {
    return Wait.until(TIMEOUT, () -> reaches(from, address));
  }

  private static boolean reaches(Host from, String address) {
    return from.exec("busybox", "ping", "-c", "1", "-W", "1", address).succeeded();
  }
}
