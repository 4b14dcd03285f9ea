package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.countNodes;
import static dev.skep.server.e2e.RealCluster.skep;
import static dev.skep.server.e2e.RealCluster.skepWithInput;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Disks;
import dev.skep.testbed.Engines;
import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.Repository;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs {@code examples/patroni} on three hosts whose disks lose unflushed data with their power.
 * Each host has a writer, so a primary that is cut off still has a client.
 */
@Tag("scenario")
class PatroniIT {
  private static final Path EXAMPLE = Repository.resolve("examples", "patroni", "stack.yml");
  private static final int DISK_MEBIBYTES = 6000;
  private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(3);

  /** The number of new rows that show that the database serves a writer. */
  private static final int PROGRESS_ROWS = 100;

  /** The connection string of the README. */
  private static final String URL =
      "postgresql://postgres@pg-1,pg-2,pg-3/postgres"
          + "?target_session_attrs=read-write&connect_timeout=3"
          + "&keepalives_idle=5&keepalives_interval=1&tcp_user_timeout=10000";

  /** Each row consists of its time in milliseconds and a random token. */
  private static final String WRITER_SCRIPT =
      """
      export PGPASSWORD="$(cat /run/secrets/password)"
      insert="insert into ledger select (extract(epoch from now()) * 1000)::bigint || ' ' || gen_random_uuid()
        from pg_sleep(0.02) returning token;"
      while sleep 0.5; do
        { echo 'create table if not exists ledger (token text primary key);'; yes "$insert"; } |
          psql -qAtX -v ON_ERROR_STOP=1 '%s' >>/shared/$NODE.log
      done
      """
          .formatted(URL);

  private static final String WRITER_STACK =
      """
      name: load
      services:
        writer:
          image: ${PATRONI_IMAGE}
          command: [sh, /shared/writer.sh]
          environment: {NODE: "{{.Node.Hostname}}"}
          stop_signal: SIGKILL
          secrets: [password]
          networks: [database]
          volumes: ["${SHARED}:/shared"]
          deploy: {mode: global}
      networks:
        database: {external: true, name: patroni_clients}
      secrets:
        password: {external: true, name: patroni_superuser_password}
      """;

  @TempDir Path directory;

  @RegisterExtension
  final AfterTestExecutionCallback logsOnFailure =
      context -> context.getExecutionException().ifPresent(_ -> printLogs());

  private final Map<String, String> variables = new HashMap<>();
  private TestBed bed;
  private RealCluster cluster;
  private Path shared;

  @BeforeEach
  void startHosts() throws IOException {
    shared = Files.createDirectory(directory.resolve("shared"));
    bed =
        TestBed.builder(directory.resolve("bed"))
            .engines(Engines.configuredOr(Engines.INSTALLED))
            .registry(true)
            .start();
    variables.putAll(ExampleImages.PATRONI.publish(bed, Repository.PACKAGES));
    variables.put("SHARED", shared.toString());
    for (Host host : bed.hosts()) {
      host.formatDisk(Disks.Format.EXT4, DISK_MEBIBYTES);
      host.moveEngineToDisk();
      Path data = host.disk().resolve("skep");
      host.exec("mkdir", data.toString()).orThrow();
      Files.createSymbolicLink(host.directory().resolve("skep"), data);
      host.docker("pull", Objects.requireNonNull(variables.get("PATRONI_IMAGE"))).orThrow();
      // Docker Engine does not flush the layers of an image, so a power loss would damage them.
      host.exec("sync", "--file-system", host.disk().toString()).orThrow();
    }
    cluster = RealCluster.on(bed);
  }

  @AfterEach
  void removeHosts() {
    bed.close();
  }

  @Test
  void noFaultLosesAnAcknowledgedRow() throws IOException {
    Host primary = deploy();
    primary = cutPower(primary);
    partition(primary);
    drain(update());
    cutAllPower();
  }

  private Host cutPower(Host primary) {
    Instant start = Instant.now();
    primary.losePower();
    awaitRows(cluster.otherThan(primary));
    boot(List.of(primary));
    Host successor = verify("the power loss of the primary", start);
    assertThat(successor).isNotEqualTo(primary);
    return successor;
  }

  private void partition(Host primary) {
    Instant start = Instant.now();
    primary.cutLink();
    awaitRows(cluster.otherThan(primary));
    primary.healLink();
    assertThat(verify("the partition", start)).isNotEqualTo(primary);
  }

  private Host update() throws IOException {
    List<String> old = members();
    Path change =
        Files.writeString(
            shared.resolve("change.yml"),
            "services: {db: {environment: {TZ: UTC}}, etcd: {environment: {TZ: UTC}}}");
    Instant start = Instant.now();
    apply("-f", EXAMPLE.toString(), "-f", change.toString());
    assertThat(members()).doesNotContainAnyElementsOf(old);
    return verify("the update", start);
  }

  private void drain(Host primary) {
    Host other = cluster.otherThan(primary);
    Instant start = Instant.now();
    String member = containers(primary, "patroni_db").getFirst();
    skep(other, "node", "drain", primary.name()).orThrow();
    assertThat(containers(primary, "patroni_db")).isEmpty();
    assertThat(primary.docker("logs", member).stderr()).contains("received switchover request");
    assertThat(skep(other, "node", "drain", other.name()).stderr()).contains("--ignore-budget");
    awaitRows(other);
    skep(other, "node", "update", "--availability=active", primary.name()).orThrow();
    assertThat(verify("the drain", start)).isNotEqualTo(primary);
  }

  private void cutAllPower() {
    Instant start = Instant.now();
    bed.hosts().parallelStream().forEach(Host::losePower);
    boot(bed.hosts());
    verify("the power loss of all hosts", start);
  }

  /** Deploys the example and the writers, and returns the host of the primary. */
  private Host deploy() throws IOException {
    for (String name : List.of("superuser", "replication", "api")) {
      String secret = "patroni_%s_password".formatted(name);
      skepWithInput(UUID.randomUUID() + "\n", bed.host(1), "secret", "create", secret, "-")
          .orThrow();
    }
    apply("-f", EXAMPLE.toString());
    Files.writeString(shared.resolve("writer.sh"), WRITER_SCRIPT);
    for (Host host : bed.hosts()) {
      Files.createFile(log(host));
    }
    apply("-f", Files.writeString(shared.resolve("load.yml"), WRITER_STACK).toString());
    return awaitFullCluster();
  }

  private void apply(String... files) {
    String[] command =
        Stream.concat(Stream.of("apply", "--wait", "--timeout=4m"), Stream.of(files))
            .toArray(String[]::new);
    skep(bed.host(1), variables, command).orThrow();
  }

  private void boot(List<Host> hosts) {
    for (Host host : hosts) {
      host.boot();
      RealCluster.launchDaemon(host);
    }
  }

  /**
   * Checks that every member has every acknowledged row, prints the longest time without a commit,
   * and returns the host of the primary.
   */
  private Host verify(String occasion, Instant start) {
    Host primary = awaitFullCluster();
    List<String> rows = bed.hosts().stream().flatMap(host -> acknowledged(host).stream()).toList();
    assertThat(missing(primary, rows)).as("the rows that were lost in " + occasion).isEmpty();
    for (Host host : bed.hosts()) {
      cluster.await("all rows on " + host, () -> missing(host, rows).isEmpty());
    }
    long[] times =
        rows.stream()
            .mapToLong(row -> Long.parseLong(row.substring(0, row.indexOf(' '))))
            .sorted()
            .toArray();
    long outage =
        IntStream.range(1, times.length)
            .filter(i -> times[i] > start.toEpochMilli())
            .mapToLong(i -> times[i] - times[i - 1])
            .max()
            .orElseThrow();
    System.out.printf(
        "%s: no commit for %.1f s, and all %d rows are stored%n",
        occasion, outage / 1000.0, rows.size());
    return primary;
  }

  /** Waits until two replicas stream and all writers commit, and returns the primary's host. */
  private Host awaitFullCluster() {
    cluster.await("all nodes", RECOVERY_TIMEOUT, () -> countNodes(bed.host(1), "Ready") == 3);
    cluster.await(
        "two replicas", RECOVERY_TIMEOUT, () -> bed.hosts().stream().anyMatch(this::hasReplicas));
    bed.hosts().forEach(this::awaitRows);
    return bed.hosts().stream().filter(this::hasReplicas).findFirst().orElseThrow();
  }

  /** Returns whether the host's member has two replicas, one of which Patroni can promote. */
  private boolean hasReplicas(Host host) {
    return sql(
            host,
            """
            select sync_state from pg_stat_replication
              where state = 'streaming' and current_setting('synchronous_standby_names') <> '*'
              order by 1
            """)
        .equals(List.of("async", "sync"));
  }

  private void awaitRows(Host writer) {
    int rows = acknowledged(writer).size() + PROGRESS_ROWS;
    cluster.await(
        "new rows from " + writer, RECOVERY_TIMEOUT, () -> acknowledged(writer).size() >= rows);
  }

  private Set<String> missing(Host host, List<String> rows) {
    Set<String> missing = new HashSet<>(rows);
    sql(host, "select token from ledger").forEach(missing::remove);
    return missing;
  }

  /** Returns the result from the host's member, which is empty if the member does not answer. */
  private static List<String> sql(Host host, String query) {
    return containers(host, "patroni_db").stream()
        .map(id -> host.docker("exec", id, "psql", "-h/tmp", "-Upostgres", "-Atc", query))
        .flatMap(result -> result.stdout().lines())
        .toList();
  }

  private List<String> members() {
    return bed.hosts().stream()
        .flatMap(host -> Stream.of("patroni_db", "patroni_etcd").map(s -> containers(host, s)))
        .flatMap(List::stream)
        .toList();
  }

  private Path log(Host writer) {
    return shared.resolve(writer.name() + ".log");
  }

  private List<String> acknowledged(Host writer) {
    try {
      String rows = Files.readString(log(writer));
      // The writer may be in the middle of a line.
      return rows.substring(0, rows.lastIndexOf('\n') + 1).lines().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Asks the engines, which also answer without a quorum. */
  private void printLogs() {
    for (Host host : bed.hosts().stream().filter(Host::isUp).toList()) {
      System.out.println(skep(host, "stack", "ps", "--no-trunc", "patroni").stdout());
      for (String name : host.docker("ps", "-a", "--format={{.Names}}").text().lines().toList()) {
        ExecResult logs = host.docker("logs", "--timestamps", "--tail=200", name);
        System.out.printf("── %s on %s%n%s%s", name, host, logs.stdout(), logs.stderr());
      }
    }
  }
}
