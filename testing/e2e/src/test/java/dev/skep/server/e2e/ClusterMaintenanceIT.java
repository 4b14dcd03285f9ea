package dev.skep.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.process.ExecResult;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Maintains and then destroys a cluster of three managers with autolock, which has a floating
 * address and runs a web server and a database with a standby. Each test continues from the last.
 */
@Tag("scenario")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ClusterMaintenanceIT {
  private static final List<Integer> NODES = List.of(1, 2, 3);
  private static final String ALL_PAGES = "index.html cgi-bin/lookup";

  /** The page {@code lookup} resolves a service's name, and {@code insert} adds a row. */
  private static final String DEPLOY =
      """
      mkdir -p app/cgi-bin; cd app; echo hello > index.html
      cgi() { printf '#!/bin/sh\\necho; %s\\n' "$2" > cgi-bin/$1; chmod +x cgi-bin/$1; }
      cgi lookup '/opt/busybox wget -qO- http://web/'
      cgi insert 'psql -qAt -c "insert into visits default values returning id" 2> /dev/null'
      cat > Dockerfile << EOF
      FROM postgres:17
      COPY --from=busybox:1.37-musl /bin/busybox /opt/busybox
      COPY . /www/
      CMD ["/opt/busybox", "httpd", "-f", "-h", "/www"]
      EOF
      cat > compose.yml << EOF
      services:
        db:
          image: postgres:17
          environment: {POSTGRES_PASSWORD: secret}
          volumes: ["data:/var/lib/postgresql/data"]
          healthcheck: {test: pg_isready -h 127.0.0.1, interval: 2s, start_period: 1m}
          stop_signal: SIGINT
          x-skep: {standby: {every: 30s}}
        web:
          build: .
          init: true
          ports: ["8080:80"]
          environment: {PGHOST: db, PGUSER: postgres, PGPASSWORD: secret, PGCONNECT_TIMEOUT: 3}
          deploy: {replicas: 3}
      volumes: {data: {}}
      EOF
      skep apply -f compose.yml --build --wait --timeout 10m
      skep exec app_web psql -c 'create table visits (id serial)'
      skep wait volume app_data
      """;

  /**
   * Sends requests through each node without retries. Like an external load balancer, it skips the
   * node that is being maintained, from the report that it has been drained until it is done.
   */
  private static final String LOAD =
      """
      serves() { ! grep -E "^node-$1: (running the command|rebooting|done)" progress | tail -n 1 | grep -qv done; }
      request() { curl -fsS -m 5 node-$1:8080/$2 2>&1 || true; }
      for node in 1 2 3; do
        for page in $pages; do
          until [ -e stop ]; do
            if serves $node; then
              start=${EPOCHREALTIME/.} response=$(request $node $page)
              if [ "$response" = hello ] || serves $node; then
                echo "$(((${EPOCHREALTIME/.} - start) / 1000)) ms $(date +%T) node-$node $page $response" >> responses
              fi
            fi
            sleep 0.5
          done &
        done
        until [ -e stop ]; do request $node cgi-bin/insert | grep -x '[0-9][0-9]*' >> rows || true; sleep 1; done &
      done
      wait
      """;

  private static SshTestBed hosts;

  @BeforeAll
  static void start(@TempDir Path directory) {
    hosts = new SshTestBed(directory, NODES.size());
    hosts.mirrorPostgres();
    hosts.root(
        1,
        "systemctl stop docker.socket docker; dpkg --remove docker.io; rm -f /run/docker.sock;"
            + " mv /etc/docker/daemon.json /srv");
    run(SshTestBed.CREATE);
    // Add the registry's settings to those that the installer has written.
    hosts.root(
        1,
        "sed -i \"s#}#, $(tr -d '{' < /srv/daemon.json)#\" /etc/docker/daemon.json; systemctl reload docker");
    // On a busy machine, a node can miss the three heartbeats that are allowed by default.
    run(
        "echo '{apiVersion: skep.dev/v1, kind: Cluster, metadata: {name: default}, spec: {missedHeartbeats: 12}}' | skep apply -f -");
    run("skep swarm update --autolock > /dev/null");
    run(DEPLOY);
    run(
        "echo '%s' | skep apply -f - --wait"
            .formatted(AddressFixture.manifest("public", floatingAddress())));
  }

  private static String floatingAddress() {
    return hosts.bed().spareAddress(1);
  }

  @AfterAll
  static void stop() {
    hosts.close();
  }

  @Test
  @Order(1)
  void onlyTheEngineThatSkepInstalledKeepsItsContainersDuringARestart() {
    String containers =
        "docker ps -q | sort | xargs docker inspect -f '{{.Id}} {{.State.StartedAt}}'";
    run("skep node rebalance");
    String before = hosts.root(1, containers);

    // The engine is also the resolver of its containers, so their lookups fail meanwhile.
    underLoad(
        "index.html",
        () -> {
          hosts.root(1, "systemctl restart docker");
          return run("skep wait node; skep wait service");
        });

    assertThat(hosts.root(1, containers)).isEqualTo(before);
    assertThat(hosts.root(2, "docker info -f '{{.LiveRestoreEnabled}}'")).isEqualTo("false");
  }

  @Test
  @Order(2)
  void rebootsAllHosts() {
    String output = underLoad(ALL_PAGES, () -> hosts.whileRebooting(() -> maintain("--reboot")));

    assertThat(output).contains("switched over to", "unlocking the manager");
    for (int node : NODES) {
      assertThat(output).containsOnlyOnce("node-" + node + ": rebooting");
      assertThat(hosts.root(node, "docker ps")).contains("app_web");
    }
    assertThat(run("skep node ls --format '{{.Status}} {{.Availability}}'").lines())
        .containsOnly("Ready Active");
  }

  @Test
  @Order(3)
  void upgradesEnginesAfterAFailedCommand() {
    hosts.publishLatestEngine();
    ExecResult failed = hosts.ann("skep cluster maintain --run 'echo no mirror; exit 7'");
    assertThat(failed.stdout()).contains("exited with code 7", "no mirror");
    assertThat(run("skep node ls --format '{{.Availability}}'")).containsOnlyOnce("Drain");

    underLoad(
        ALL_PAGES,
        () ->
            maintain(
                "--run 'systemctl stop docker.socket docker containerd;"
                    + " cp -a --remove-destination /test/engine/. /usr/;"
                    + " systemctl daemon-reload; systemctl start docker'"));

    assertThat(run("skep node ls --format '{{.Availability}} {{.EngineVersion}}'").lines())
        .allMatch(line -> line.startsWith("Active") && !line.contains("20.10"));
  }

  @Test
  @Order(4)
  void upgradesSkepOnDrainedNodes() {
    hosts.publishNextRelease();

    underLoad(ALL_PAGES, () -> run("skep cluster upgrade --drain --release next"));

    assertThat(run("skep node ls --format '{{.Status}} {{.Availability}}'").lines())
        .containsOnly("Ready Active");
  }

  @Test
  @Order(5)
  void downgradesSkepWithoutDrainingNodes() {
    underLoad(ALL_PAGES, () -> run("skep cluster upgrade --allow-downgrade --release release"));
  }

  @Test
  @Order(6)
  void destroysClusterInTwoAttemptsAndKeepsVolumes() {
    assertThat(hosts.ann("skep cluster destroy --confirm staging").exitCode()).isOne();
    hosts.root(2, "echo 'DPkg::Pre-Invoke {\"false\";};' > /etc/apt/apt.conf.d/fail");
    String first = hosts.ann("skep cluster destroy --confirm prod").stdout();
    System.out.print(first);
    hosts.root(2, "rm /etc/apt/apt.conf.d/fail");
    assertThat(first).containsPattern("app_data +node-. +bound").contains("skep remains");

    run("skep cluster destroy --confirm prod");

    assertThat(run("skep context ls")).doesNotContain("prod");
    assertThat(hosts.bed().holders(floatingAddress())).isEmpty();
    for (int node : NODES) {
      assertThat(
              hosts.root(
                  node,
                  "find /etc /opt /usr /var/cache /var/lib /var/log -xdev -name 'skep*'; docker ps -aq"))
          .isEmpty();
      assertThat(hosts.root(node, "ip link; nft list ruleset")).doesNotContain("skep");
      assertThat(hosts.root(node, "ps -e")).doesNotContain("keepalived");
    }
    int primary = Integer.parseInt(first.replaceFirst("(?s).*app_data +node-(.) +bound.*", "$1"));
    assertThat(hosts.root(primary, "ls /var/lib/docker/volumes/app_data/_data/main"))
        .contains("PG_VERSION");
  }

  private static String maintain(String options) {
    return run("set -o pipefail; skep cluster maintain " + options + " 2>&1 | tee progress");
  }

  /** Checks that no request fails and no acknowledged row is lost, and returns the output. */
  private static String underLoad(String pages, Supplier<String> operation) {
    run("rm -f stop; : > responses; : > rows; : > progress");
    CompletableFuture<ExecResult> load = hosts.startLoad("pages='" + pages + "'\n" + LOAD);
    String output;
    try (AddressClient client = AddressClient.ofPort(floatingAddress(), 8080)) {
      run("until [ -s responses ] && [ -s rows ]; do sleep 0.1; done");
      Instant start = Instant.now();
      output = operation.get();
      System.out.println("Duration: " + Duration.between(start, Instant.now()).toSeconds() + " s");
      client.assertNoFailures("the floating address");
    } finally {
      run("touch stop");
      load.join().orThrow();
    }
    run(
        "wc -l responses rows; for page in index lookup; do grep $page responses | sort -n | tail -n 3; done");
    assertThat(hosts.ann("cat rows").text().lines())
        .doesNotHaveDuplicates()
        .isSubsetOf(
            hosts
                .ann("skep exec app_web psql -qAt -c 'select id from visits'")
                .text()
                .lines()
                .toList());
    assertThat(run("grep -v ' hello$' responses || true")).isEmpty();
    return output;
  }

  private static String run(String script) {
    ExecResult result = hosts.ann(script);
    System.out.print("$ " + script + "\n" + result.stdout());
    return result.orThrow().stdout().strip();
  }
}
