package dev.skep.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.value.SkepVersion;
import dev.skep.server.NextRelease;
import dev.skep.testbed.process.ExecResult;
import java.nio.file.Path;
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

/** Creates, upgrades, grows and shrinks one cluster over SSH. Each test continues from the last. */
@Tag("scenario")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ClusterLifecycleIT {
  private static final String UPGRADE = "skep cluster upgrade --release next";
  private static final String DOWNGRADE =
      "skep cluster upgrade --release release --allow-downgrade";
  private static final String ADD = "skep node add --release tarballs ann@node-4";

  /** Sends requests through each node without retries, and records the acknowledged writes. */
  private static final String LOAD =
      """
      : > failures
      for node in 1 2 3 4; do
        for page in index.html cgi-bin/lookup; do
          until [ -e stop ]; do curl -fsS -m 5 node-$node:8080/$page >> responses 2>> failures || true; sleep 0.2; done &
        done
      done
      until [ -e stop ]; do
        n=$((n + 1))
        if echo data | skep config create write-$n -; then echo write-$n >> acknowledged; fi
        sleep 1
      done
      wait
      """;

  /** Creates files that skepd can copy only with the capabilities and devices of its unit. */
  private static final String CREATE_FILES =
      """
      mkdir private; echo secret > private/file; ln private/file link; ln -s private/file symlink
      chown -hR 999:998 .; chmod 2750 .; chmod 700 private
      setfacl -m user:1234:rw link; setfacl -d -m group:77:rx private
      setfattr -n user.color -v blue link; setfattr -n trusted.color -v red private
      install -o 70000 -g 70001 -m 6755 /bin/busybox program; setcap cap_net_raw=ep program
      mkfifo fifo; mknod char c 1 1; mknod block b 8 0
      truncate -s 32M sparse; echo data >> sparse; truncate -s 64M sparse
      """;

  /** Prints everything about the files that a move must keep. ACLs are extended attributes. */
  private static final String DESCRIBE_FILES =
      """
      find . | sort | xargs stat -c '%N %A %u:%g %h %t:%T %y'
      find . | sort | xargs getfattr --no-dereference --dump --match - --encoding hex
      find . -type f | sort | xargs sha256sum
      echo linked: $(find . -samefile link | sort)
      echo holes: $(find . -type f -printf '%S %p\\n' | awk '$1 < 0.1 { print $2 }')
      """;

  private static SshTestBed hosts;

  @BeforeAll
  static void start(@TempDir Path directory) {
    hosts = new SshTestBed(directory, 4);
  }

  @AfterAll
  static void stop() {
    hosts.close();
  }

  @Test
  @Order(1)
  void reportsAllProblemsBeforeChangingAnyHost() {
    hosts.root(
        1,
        "mount -t tmpfs -o size=20m tmpfs /var/cache; iptables -I INPUT -p tcp --dport 2377 -j DROP");
    hosts.root(2, "systemd-run --unit occupy busybox httpd -f -p 2377; hostname node-1");
    hosts.root(3, "mv /etc/sudoers.d/ann /srv");
    succeeds(
        "cp .ssh/known_hosts known; ssh-keygen -R node-4; echo node-4 $(cat .ssh/*.pub) >> .ssh/known_hosts");
    succeeds("mkdir damaged; cp release/{SHA256SUMS,*.deb} damaged; truncate -s 1M damaged/*.deb");

    String error = fails("skep cluster create --release damaged ann@node-{1,2,3,4} ann@node-1:1");

    hosts.root(1, "umount /var/cache; iptables -D INPUT 1");
    hosts.root(2, "systemctl stop occupy; hostname node-2");
    hosts.root(3, "mv /srv/ann /etc/sudoers.d");
    succeeds("cp known .ssh/known_hosts");
    assertThat(error)
        .contains(
            "nothing was changed",
            "ann@node-1: not enough disk space on /var/cache",
            "ann@node-1:1: cannot log in over SSH",
            "ann@node-2: port 2377/tcp is in use",
            "ann@node-2: ann@node-1 also has the hostname node-1",
            "ann@node-2: cannot reach the manager port " + hosts.bed().host(1).address() + ":2377",
            "ann@node-3: cannot become root",
            "ann@node-4: the SSH host key has changed",
            "does not match its checksum");
    assertThat(List.of(skepFiles(1), skepFiles(2))).containsOnly("");
  }

  @Test
  @Order(2)
  void completesAfterDroppedConnectionAndBlockedDataPath() {
    hosts.root(
        2,
        "nft 'add table inet drop_upload; add chain inet drop_upload input { type filter hook input priority 0; };"
            + " add rule inet drop_upload input tcp dport 22 quota over 20 mbytes reject with tcp reset'");
    hosts.root(3, "docker swarm init; iptables -I INPUT -p udp -j DROP");
    assertThat(fails(SshTestBed.CREATE))
        .contains("ann@node-2: cannot copy", "the SSH connection was lost");

    hosts.root(2, "nft delete table inet drop_upload");
    String blocked = fails(SshTestBed.CREATE);
    hosts.root(3, "iptables -D INPUT -p udp -j DROP");
    assertThat(blocked)
        .contains("node-2: installing skep", "the network test failed", "4790")
        .doesNotContain("node-1: copying");

    assertThat(succeeds(SshTestBed.CREATE))
        .contains("The cluster is ready")
        .doesNotContain("installing", "joining", "warning");
    assertThat(hosts.root(3, "docker node ls --format '{{.ManagerStatus}}'")).isEqualTo("Leader");
  }

  @Test
  @Order(3)
  void servesApplicationThatWasBuiltOnLaptop() {
    assertThat(hosts.deployApplication()).isEqualTo("hello");
  }

  @Test
  @Order(4)
  void addsHostWithoutEngineOrSshForwardingFromTarball() {
    hosts.root(
        4,
        "systemctl stop docker.socket docker; dpkg --remove docker.io; rm -f /run/docker.sock;"
            + " echo DisableForwarding yes >> /etc/ssh/sshd_config; systemctl restart ssh");
    succeeds("mkdir tarballs; ln -s /test/release/{SHA256SUMS,*.tar.gz} tarballs");

    hosts.root(4, "iptables -I INPUT -p udp -j DROP");
    assertThat(fails(ADD)).contains("installing the Docker Engine", "the network test failed");
    hosts.root(4, "iptables -D INPUT -p udp -j DROP");
    assertThat(succeeds(ADD)).contains("already a worker", "node-4: ready");
    assertThat(fails(ADD + " --role manager")).contains("skep node promote node-4");
    succeeds("skep service scale app_web=4");
    assertThat(hosts.root(4, "docker ps")).contains("app_web");
  }

  @Test
  @Order(5)
  void upgradeChangesNothingIfSettingsAreInvalid() {
    hosts.publishNextRelease();
    hosts.root(4, "echo 'log-levle: debug' >> /etc/skep/skepd.yml");
    String error = fails(UPGRADE);
    hosts.root(4, "sed -i /levle/d /etc/skep/skepd.yml");

    assertThat(error).contains("no node was changed", "log-levle");
    assertThat(succeeds("skep node ls")).doesNotContain(NextRelease.VERSION);
  }

  @Test
  @Order(6)
  void upgradesAndDowngradesUnderLoad() {
    succeeds("skep swarm update --autolock > /dev/null");
    // This restart takes longer than the grace period for an unplanned one.
    hosts.root(
        4,
        "cd /etc/systemd/system; mkdir skepd.service.d;"
            + " printf '[Service]\\nExecStartPre=sleep 16\\n' > skepd.service.d/slow.conf");
    List<String> before = containers();
    CompletableFuture<ExecResult> load = hosts.startLoad(LOAD);
    try {
      assertThat(succeeds(UPGRADE))
          .contains("skep cluster finalize")
          .containsPattern("node-4: healthy\nAll nodes run skep " + NextRelease.VERSION);
      assertThat(fails("skep cluster upgrade --release release")).contains("--allow-downgrade");
      assertThat(succeeds(DOWNGRADE)).contains("All nodes run skep " + SkepVersion.current());
    } finally {
      succeeds("touch stop");
      hosts.root(4, "rm -r /etc/systemd/system/skepd.service.d");
      load.join().orThrow();
    }

    assertThat(succeeds("head failures")).isEmpty();
    assertThat(hosts.ann("cat responses").text().lines())
        .hasSizeGreaterThan(100)
        .containsOnly("hello");
    assertThat(containers()).isEqualTo(before);
    assertThat(hosts.root(4, "pgrep -af -- '--temporary-dn[s]' || true")).isEmpty();
    assertThat(hosts.ann("cat acknowledged").text().lines())
        .hasSizeGreaterThan(10)
        .isSubsetOf(hosts.ann("skep config ls --format '{{.Name}}'").text().lines().toList());
  }

  @Test
  @Order(7)
  void upgradeResumesAfterAFailureAndAKillAndExcludesMaintenance() {
    int first = succeeds("skep node ls -f name=node-1").contains("Leader") ? 2 : 1;
    String overrides = "/etc/systemd/system/skepd.service.d";
    hosts.root(
        first,
        "mkdir %1$s; printf '[Service]\\nExecStartPre=/bin/false\\n' > %1$s/fail.conf"
            .formatted(overrides));
    String error = fails(UPGRADE);
    hosts.root(first, "rm -r " + overrides);

    assertThat(error)
        .contains("the upgrade stopped", "skepd did not start")
        .containsOnlyOnce("installing skep");

    // The second attempt is frozen while it holds the lock, and then killed.
    assertThat(
            succeeds(
                """
                : > progress; %s >> progress 2>&1 & upgrade=$!
                until [ $(grep -c 'installing skep' progress) -ge 2 ]; do kill -0 $upgrade; sleep 0.1; done
                kill -STOP $upgrade
                skep cluster maintain --run true || echo refused
                kill -KILL $upgrade; wait $upgrade || true
                """
                    .formatted(UPGRADE)))
        .contains("is maintaining the node", "refused");
    assertThat(succeeds(UPGRADE)).contains("All nodes run skep " + NextRelease.VERSION);
  }

  @Test
  @Order(8)
  void rejectsDowngradeAfterFinalization() {
    succeeds("skep cluster finalize");

    assertThat(fails(DOWNGRADE)).contains("no node was changed", "feature level");
    assertThat(fails("ssh node-2 sudo sh /test/release/install.sh")).contains("feature level");
    assertThat(succeeds("skep node ls")).doesNotContain(SkepVersion.current(), "Unreachable");
  }

  @Test
  @Order(9)
  void movesVolumeWithAllAttributesOffNodeBeforeItsRemoval() {
    succeeds(
        """
        echo 'services: {db: {image: "busybox:1.37-musl", init: true, volumes: ["data:/data"],
          deploy: {placement: {constraints: [node.hostname==node-4]}}}}' > db.yml
        echo 'volumes: {data: {}}' >> db.yml
        skep apply -f db.yml --stack db --wait
        """);
    assertThat(fails("skep node rm --drain --uninstall node-4"))
        .contains("nothing was changed", "volume db_data is bound to node");
    inVolume(4, CREATE_FILES);
    String original = inVolume(4, DESCRIBE_FILES);

    succeeds(
        "skep service update --constraint-rm node.hostname==node-4 db_db; skep volume move db_data node-2");

    assertThat(inVolume(2, DESCRIBE_FILES))
        .isEqualTo(original)
        .contains(
            "security.capability",
            "system.posix_acl_access",
            "linked: ./link ./private/file",
            "holes: ./sparse");
  }

  @Test
  @Order(10)
  void removesWorkerAndManagerWithoutLeavingAnything() {
    assertThat(fails("skep node rm --drain --uninstall --ssh node-2 node-4"))
        .contains("nothing was changed");
    hosts.root(1, "apt-mark hold skep");
    assertThat(fails("skep node rm --drain --uninstall node-1"))
        .contains("nothing was changed", "on hold");
    hosts.root(1, "apt-mark unhold skep");

    assertThat(succeeds("skep node rm --drain --uninstall node-4 node-1"))
        .contains("with two managers");

    assertThat(succeeds("skep node ls --format '{{.Hostname}}'; skep context ls"))
        .doesNotContain("node-1", "node-4");
    succeeds("skep wait node");
    assertThat(succeeds("curl -fsS node-2:8080")).isEqualTo("hello");
    for (int host : List.of(1, 4)) {
      assertThat(skepFiles(host)).isEmpty();
      assertThat(hosts.root(host, "ip link; nft list ruleset; docker ps -a"))
          .doesNotContain("skep", "app_web");
    }
  }

  @Test
  @Order(11)
  void installScriptSetsUpAndRemovesSingleHost() {
    assertThat(fails("ssh node-1 sh /test/release/install.sh")).contains("requires root");
    succeeds("ssh node-1 sudo sh /test/release/install.sh --user ann; ssh node-1 skep swarm init");
    assertThat(fails("skep node add --release next node-1"))
        .contains("belongs to another skep cluster");
    succeeds("ssh node-1 sudo sh /test/release/install.sh --purge");
    assertThat(skepFiles(1)).isEmpty();
  }

  private static List<String> containers() {
    return IntStream.rangeClosed(1, 4)
        .mapToObj(host ->
            hosts.root(
                host,
                "docker ps -q | sort | xargs docker inspect -f '{{.Id}} {{.State.StartedAt}}'"))
        .toList();
  }

  private static String inVolume(int host, String script) {
    return hosts.root(host, "cd /var/lib/docker/volumes/db_data/_data\n" + script);
  }

  private static String skepFiles(int host) {
    return hosts.root(host, "find /etc /opt /usr /var/cache /var/lib -xdev -name 'skep*'");
  }

  private static String succeeds(String script) {
    return run(script, 0);
  }

  private static String fails(String script) {
    return run(script, 1);
  }

  private static String run(String script, int exitCode) {
    ExecResult result = hosts.ann(script);
    System.out.print("$ " + script + "\n" + result.stdout());
    assertThat(result.exitCode()).as("%s%n%s", script, result.stdout()).isEqualTo(exitCode);
    return result.stdout().strip();
  }
}
