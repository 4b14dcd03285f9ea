package dev.skep.server.e2e;

import static dev.skep.server.e2e.SshTestBed.DEBIAN_12;
import static dev.skep.server.e2e.SshTestBed.DEBIAN_13;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.value.SkepVersion;
import dev.skep.server.NextRelease;
import dev.skep.testbed.Repository;
import dev.skep.testbed.process.ExecResult;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Installs skep from the apt repository on Debian 12 and 13, and upgrades three managers at the
 * same time, starting with the previous release.
 */
@Tag("scenario")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class AptRepositoryIT {
  private static final int MANAGERS = 3;
  private static final String APT = "DEBIAN_FRONTEND=noninteractive apt-get -qy 2>&1 ";
  private static final String UPDATE = APT + "--error-on=any update";

  /** Sends requests through each node without retries. */
  private static final String LOAD =
      """
      : > failures
      for node in 1 2 3; do
        until [ -e stop ]; do curl -fsS -m 10 node-$node:8080 >> responses 2>> failures || true; sleep 0.5; done &
      done
      wait
      rm stop
      """;

  private static SshTestBed hosts;

  @BeforeAll
  static void start(@TempDir Path directory) {
    hosts = new SshTestBed(directory, List.of(DEBIAN_12, DEBIAN_12, DEBIAN_13));
    hosts.local(
        """
        cd "$0"; cp -r "$("$1")" previous
        mkdir -m 700 gpg; export GNUPGHOME=$PWD/gpg; trap 'gpgconf --kill gpg-agent' EXIT
        gpg --batch --passphrase '' --quick-generate-key test ed25519 sign never
        gpg --export-secret-keys --armor > signing.key
        """,
        SshTestBed.SCRIPTS.resolve("previous").toString());
    publish("signing.key", "release");
    hosts.root(MANAGERS + 1, "systemd-run busybox httpd -f -p 8000 -h /test");
    onAll(
        """
        url=http://node-4:8000/apt
        curl -fsS --retry 5 --retry-connrefused $url/skep.gpg -o /usr/share/keyrings/skep.gpg
        echo "deb [signed-by=/usr/share/keyrings/skep.gpg] $url stable main" > /etc/apt/sources.list
        """);
  }

  @AfterAll
  static void stop() {
    hosts.close();
  }

  @Test
  @Order(1)
  void aptRejectsAnotherKeyAndAChangedPackage() {
    publish("", "release");
    assertThat(onAll("! " + UPDATE)).allMatch(output -> output.contains("is not signed"));

    publish("signing.key", "release");
    hosts.local("printf changed | dd of=\"$(echo \"$0\"/apt/pool/*)\" bs=1 seek=9000 conv=notrunc");
    assertThat(onAll(UPDATE + "; ! " + APT + "install skep"))
        .allMatch(output -> output.contains("Hash Sum mismatch"));
    onAll("[ ! -e /usr/lib/skep ]");
  }

  @Test
  @Order(2)
  void hostsInstallAndPurgeThePackage() {
    publish("signing.key", "release");

    assertThat(onAll(UPDATE + "; " + APT + "install skep; skep info"))
        .allMatch(output -> output.contains("Swarm: inactive"));
    assertThat(
            onAll(
                APT
                    + "purge skep > /dev/null; find /etc /usr/lib /lib/ -name '*skep*' ! -name skep.gpg"))
        .containsOnly("");
  }

  @Test
  @Order(3)
  void managersOfThePreviousReleaseRestartOneAtATime() {
    hosts.ann(SshTestBed.CREATE.replace("--release release", "--release /test/previous")).orThrow();
    assertThat(hosts.deployApplication()).isEqualTo("hello");
    hosts
        .ann(
            """
            echo 'services: {db: {image: "busybox:1.37-musl", command: sleep 1d,
              x-skep: {singleton: true}}}' > db.yml
            skep apply -f db.yml -s db --wait
            """)
        .orThrow();

    upgradeAllHostsTo(SkepVersion.current());
  }

  @Test
  @Order(4)
  void managersOfThisReleaseRestartOneAtATime() {
    List<String> daemons = daemons();
    String downgrade = "! " + APT + "install --allow-downgrades /test/previous/*.deb";
    // skepd-upgrade holds the installer's lock in this way.
    assertThat(hosts.root(1, "exec 9> /run/skep-install.lock; flock --shared 9; " + downgrade))
        .contains("without waiting for the other managers");
    hosts.ann("skep cluster finalize").orThrow();
    assertThat(hosts.root(1, downgrade)).contains("feature level", "nothing was installed");
    assertThat(daemons()).isEqualTo(daemons);
    hosts.publishNextRelease();
    publish("signing.key", "release", "next");
    // The restart on the singleton's host outlasts its lease.
    onAll(
        """
        docker ps -qf name=db_db | grep . || exit 0
        mkdir -p /run/systemd/system/skepd.service.d; cd /run/systemd/system/skepd.service.d
        printf '[Service]\\nExecStartPre=sleep 16\\n' > slow.conf
        """);

    upgradeAllHostsTo(NextRelease.VERSION);

    onAll("rm -f /run/systemd/system/skepd.service.d/slow.conf; systemctl daemon-reload");
  }

  @Test
  @Order(5)
  void downgradeAfterFinalizationKeepsTheDaemon() {
    hosts.ann("skep cluster finalize").orThrow();
    List<String> daemons = daemons();
    String previous = SkepVersion.current().replace('-', '~');

    assertThat(hosts.root(1, "! " + APT + "install --allow-downgrades skep=" + previous))
        .contains("feature level", "apt-get install skep=" + NextRelease.VERSION);

    assertThat(daemons()).isEqualTo(daemons);
    assertThat(hosts.root(1, "skepd --version")).contains(NextRelease.VERSION);
    assertThat(hosts.root(1, "apt-cache policy skep")).contains("Candidate: " + previous);
    assertThat(hosts.root(1, "! skep cluster await-restart --done --timeout 2s 2>&1"))
        .contains("skepd runs version " + NextRelease.VERSION);
    hosts.root(1, APT + "install skep=" + NextRelease.VERSION + "; ! ls /etc/apt/preferences.d/*");
    hosts.root(2, "dpkg-reconfigure skep 2>&1");
    awaitRestarts();
    onAll("[ -x \"$(readlink /proc/$(systemctl show --value -p MainPID skepd)/exe)\" ]");
  }

  @Test
  @Order(6)
  void managersWithAutolockWaitForAnAdministrator() {
    hosts.ann("skep swarm update --autolock; skep swarm unlock-key -q > /test/unlock").orThrow();
    List<String> daemons = daemons();

    onAll(APT + "install --reinstall skep");

    awaitOutput(1, "skep status", "installed on node-1, node-2, node-3, but");
    assertThat(daemons()).isEqualTo(daemons);
    // The daemons can still start processes, although their files have been replaced.
    hosts
        .ann("cd app; skep apply -f compose.yml --build --wait; skep service scale app_web=5")
        .orThrow();
    for (int host = 1; host <= MANAGERS; host++) {
      hosts.root(
          host,
          "systemctl restart skepd; skep swarm unlock < /test/unlock; skep cluster await-restart --done");
    }
    awaitRestarts();
    assertThat(hosts.ann("skep status").stdout()).doesNotContain("RestartPending");
  }

  @Test
  @Order(7)
  void twoManagersWaitForAnAdministrator() {
    hosts.ann("skep swarm update --autolock=false; skep node demote node-3").orThrow();
    awaitOutput(3, "skep info", "Is Manager: false");
    List<String> daemons = daemons().subList(0, 2);

    onAll(APT + "install --reinstall skep");

    for (int host = 1; host <= 2; host++) {
      awaitOutput(host, "journalctl -u skepd-upgrade", "of two managers");
    }
    assertThat(daemons()).startsWith(daemons.toArray(String[]::new));
    for (int host = 1; host <= 2; host++) {
      hosts.root(host, "systemctl restart skepd; skep cluster await-restart --done");
    }
    awaitRestarts();
    assertThat(hosts.ann("skep status").stdout()).doesNotContain("RestartPending");
  }

  private static void upgradeAllHostsTo(String version) {
    List<String> containers = containers();
    CompletableFuture<ExecResult> load = hosts.startLoad(LOAD);
    try {
      onAll(UPDATE + "; " + APT + "upgrade");
      awaitRestarts();
    } finally {
      hosts.ann("touch stop");
      load.join().orThrow();
    }

    assertThat(hosts.ann("skep node ls").text().lines().skip(1))
        .hasSize(MANAGERS)
        .allMatch(line -> line.contains(version));
    assertThat(hosts.ann("head failures").text()).isEmpty();
    assertThat(containers()).isEqualTo(containers);
    // The hosts share one monotonic clock.
    List<Long> stopsAndStarts =
        onAll(
                "for p in ActiveExit ActiveEnter; do systemctl show --value -p ${p}TimestampMonotonic skepd; done")
            .stream()
            .map(times -> times.lines().map(Long::valueOf).toList())
            .sorted(Comparator.comparing(List::getFirst))
            .flatMap(List::stream)
            .toList();
    assertThat(stopsAndStarts).as("the restarts do not overlap").doesNotContain(0L).isSorted();
  }

  /** Waits until each host has restarted its daemon, and has deleted the earlier files. */
  private static void awaitRestarts() {
    await()
        .atMost(SshTestBed.TIMEOUT)
        .pollInterval(Duration.ofSeconds(3))
        .untilAsserted(() ->
            assertThat(
                    onAll(
                        "[ $(ls /usr/lib/skep/installed | wc -l) = 1 ] || journalctl -n 9 -u skepd-upgrade"))
                .containsOnly(""));
  }

  private static void awaitOutput(int host, String script, String expected) {
    await()
        .atMost(SshTestBed.TIMEOUT)
        .pollInterval(Duration.ofSeconds(3))
        .untilAsserted(() -> assertThat(hosts.root(host, script + " || true")).contains(expected));
  }

  /** Replaces the repository. Without a key, it is signed with a new one. */
  private static void publish(String key, String... releases) {
    hosts.local(
        "cd \"$0\"; SIGNING_KEY=$2 \"$1\" apt $(printf '%s/*.deb ' $3)",
        Repository.resolve("packaging/repository").toString(), key, String.join(" ", releases));
  }

  private static List<String> daemons() {
    return onAll("systemctl show --value -p MainPID skepd");
  }

  private static List<String> containers() {
    return onAll("docker ps -q | sort | xargs docker inspect -f '{{.Id}} {{.State.StartedAt}}'");
  }

  /** Runs a script as root on all managers at the same time, and returns their outputs. */
  private static List<String> onAll(String script) {
    return IntStream.rangeClosed(1, MANAGERS)
        .mapToObj(host ->
            CompletableFuture.supplyAsync(
                () -> hosts.root(host, script), task -> Thread.ofPlatform().start(task)))
        .toList()
        .stream()
        .map(CompletableFuture::join)
        .toList();
  }
}
