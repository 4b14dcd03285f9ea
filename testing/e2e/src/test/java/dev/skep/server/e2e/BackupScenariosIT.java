package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.skep;
import static dev.skep.server.e2e.RealCluster.skepWithInput;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Engines;
import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.HostProcess;
import dev.skep.testbed.Repository;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.ProcessSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Backs up the PostgreSQL server of {@code examples/backup} to real servers, through failures. */
@Tag("scenario")
@TestMethodOrder(OrderAnnotation.class)
class BackupScenariosIT {
  private static final Path EXAMPLE = Repository.resolve("examples", "backup");
  private static final String SERVICE = "notes_db";
  private static final String URL = "postgresql://postgres:example@127.0.0.1/postgres";
  private static final String S3_KEY = "s3-secret-for-the-test";
  private static final Map<String, String> VARIABLES = new HashMap<>();

  @RegisterExtension
  static final RealClusterExtension CLUSTER = RealClusterExtension.of(3, Engines.MIXED);

  @TempDir private static Path directory;

  /** The host that has the database, until the last test. */
  private static Host database;

  /** The host that runs the S3 and SFTP servers. */
  private static Host storage;

  private static HostProcess s3;

  private final RealCluster cluster = CLUSTER.get();

  @BeforeAll
  static void deploy() throws IOException {
    RealCluster cluster = CLUSTER.get();
    VARIABLES.putAll(ExampleImages.VOTING.publish(cluster.bed(), Repository.PACKAGES));
    VARIABLES.putAll(ExampleImages.BACKUP.publish(cluster.bed(), Repository.PACKAGES));
    storage = cluster.host(1);
    cli("apply --wait -f " + EXAMPLE.resolve("stack.yml")).orThrow();
    database =
        cluster.bed().hosts().stream()
            .filter(host -> !containers(host, SERVICE).isEmpty())
            .findFirst()
            .orElseThrow();
    storage = cluster.otherThan(database);
    s3 =
        storage.start(
            ProcessSpec.of(
                    "s3",
                    Prerequisites.seaweedFs().toString(),
                    "server",
                    "-s3",
                    "-dir=" + directory,
                    "-ip=" + storage.address(),
                    "-master.volumeSizeLimitMB=256",
                    "-volume.max=30")
                .env("AWS_ACCESS_KEY_ID", "test-id")
                .env("AWS_SECRET_ACCESS_KEY", S3_KEY));
    cluster.await("the S3 server", () -> storage.exec("ss", "-ltn").stdout().contains(":8333"));
    Map.of("restic-password", "open sesame", "s3-key-id", "test-id", "s3-key", S3_KEY)
        .forEach((name, value) ->
            skepWithInput(value, storage, "secret", "create", name, "-").orThrow());
    applyBackup(
        "nightly",
        Files.readString(EXAMPLE.resolve("backup.yml"))
            .replace("https://s3.example.com", "http://" + storage.address() + ":8333"));
    sql("create table t as select generate_series(1, 1000) n");
  }

  private static ExecResult cli(String command) {
    return skep(storage, VARIABLES, command.split(" "));
  }

  /** Waits until the database accepts a statement on any host, and returns the result. */
  private static String sql(String statement) {
    List<String> results = new ArrayList<>();
    CLUSTER
        .get()
        .await(
            "the database",
            () ->
                results.addAll(
                    CLUSTER.get().bed().hosts().stream()
                        .filter(Host::isUp)
                        .flatMap(host ->
                            containers(host, SERVICE).stream()
                                .map(id ->
                                    host.docker("exec", id, "psql", "-qAtX", "-c", statement, URL)))
                        .filter(ExecResult::succeeded)
                        .map(ExecResult::text)
                        .toList()));
    return results.getFirst();
  }

  @AfterEach
  void checkRows() {
    s3.resume();
    assertThat(sql("select count(*) from t")).isEqualTo("1000");
  }

  @Test
  @Order(0)
  void databaseUnderLoadIsRestoredConsistentlyWithoutAStop() {
    sql(
        "create table accounts as select generate_series(0, 9999) id, 0 balance; create index on accounts (id); create table ledger (n int primary key)");
    List<String> before = containers(database, SERVICE);
    String load =
        """
        do $$ begin for i in 1..100000000 loop
          update accounts set balance = balance + 1 where id = (i::bigint * 7919 % 10000)::int;
          insert into ledger values (i);
          commit;
          if i % 200 = 0 then execute 'checkpoint'; end if;
          perform pg_sleep(0.002);
        end loop; end $$
        """;
    database.docker("exec", "--detach", before.getFirst(), "psql", "-c", load, URL).orThrow();
    cluster.await("the load", () -> !sql("select count(*) from ledger").equals("0"));
    String acknowledged = sql("select max(n) from ledger");

    assertThat(cli("backup run --wait nightly").orThrow().stderr()).doesNotContain("capture");

    assertThat(containers(database, SERVICE)).isEqualTo(before);
    assertThat(cli("backup snapshots nightly").orThrow().stdout())
        .contains("complete")
        .doesNotContain("incomplete", "not consistent");
    String latest = sql("select max(n) from ledger");
    cli("volume restore notes_data").orThrow();
    assertThat(Long.parseLong(sql("select max(n) from ledger")))
        .isBetween(Long.parseLong(acknowledged), Long.parseLong(latest) - 1);
    assertThat(
            sql(
                "select count(*) = max(n) and count(*) = (select sum(balance) from accounts) from ledger"))
        .isEqualTo("t");
  }

  /**
   * Starts a run without a capture, and freezes the S3 server as soon as the database is stopping
   * for it.
   */
  private void startRunThatHangs(String downtime) throws IOException {
    String stack =
        Files.readString(EXAMPLE.resolve("stack.yml"))
            .replace("max_pause: 10s", "stop: true, capture: false, timeout: " + downtime);
    cli("apply -f " + Files.writeString(directory.resolve("stack.yml"), stack)).orThrow();
    cli("backup run nightly").orThrow();
    cluster.await(
        "the hold",
        () -> cli("service ps --no-trunc " + SERVICE).stdout().contains("being backed up"));
    s3.pause();
    cluster.await("restic to start", () -> !resticContainers().isEmpty());
    assertThat(containers(database, SERVICE)).isEmpty();
  }

  private static String resticContainers() {
    return database.docker("ps", "--all", "--quiet", "--filter=name=skep-backup").orThrow().text();
  }

  @Test
  @Order(1)
  void nextLeaderFinishesTheRunAndStartsTheDatabase() throws IOException {
    startRunThatHangs("10m");
    assertThat(database.docker("inspect", resticContainers()).orThrow().stdout())
        .doesNotContain(S3_KEY);
    Host leader = cluster.leader(storage);

    cluster.daemon(leader).kill();
    s3.resume();
    cluster.startDaemon(leader);

    cluster.await(
        "the run to end",
        () ->
            cli("backup history nightly")
                .stdout()
                .matches("(?is)(?!.*running).*(succeeded|failed).*"));
    assertThat(cli("backup history nightly").stdout()).doesNotContainIgnoringCase("failed");
  }

  @Test
  @Order(2)
  void databaseStartsAgainWhileTheRepositoryHangs() throws IOException {
    startRunThatHangs("20s");

    sql("select 1");
    cluster.await("the failure", () -> cli("status").stdout().contains("allowed downtime"));
    cluster.await("restic to stop", () -> resticContainers().isEmpty());
    cli("apply -f " + EXAMPLE.resolve("stack.yml")).orThrow();
  }

  @Test
  @Order(3)
  void restoreToAFullDiskChangesNothing() {
    List<String> before = containers(database, SERVICE);
    String volumes = storage.directory().resolve("docker/volumes").toString();
    storage.exec("mount", "-t", "tmpfs", "-o", "size=4m", "tmpfs", volumes).orThrow();
    try {
      assertThat(cli("volume restore notes_data --node " + storage.name()).stderr())
          .contains("is unchanged", "too little free space");
      cluster.await(
          "the cleanup", () -> storage.docker("volume", "ls", "--quiet").text().isEmpty());
    } finally {
      storage.exec("umount", "--lazy", volumes).orThrow();
    }
    assertThat(containers(database, SERVICE)).isEqualTo(before);
  }

  @Test
  @Order(4)
  void sftpRepositoryRequiresTheServersHostKey() throws IOException {
    Path sshd = Prerequisites.unpackSshd(directory.resolve("openssh"));
    storage
        .exec(
            "sh",
            "-ec",
            """
            cd "$0"; mkdir -p /run/sshd
            id sshd || useradd --system --no-log-init sshd
            for key in host client; do ssh-keygen -q -t ed25519 -N '' -f $key; done
            printf '%s\\n' "HostKey $0/host" "AuthorizedKeysFile $0/client.pub" 'StrictModes no' 'Subsystem sftp internal-sftp' > sshd.conf
            """,
            directory.toString())
        .orThrow();
    storage.start(
        ProcessSpec.of(
            "sshd", sshd.toString(), "-De", "-f", directory + "/sshd.conf", "-p", "2222"));
    cli("secret create ssh-key " + directory.resolve("client")).orThrow();

    applySftpBackup("client.pub");
    assertThat(cli("backup run --wait sftp").stderr()).contains("knownHosts");

    applySftpBackup("host.pub");
    cli("backup run --wait sftp").orThrow();
    sql("delete from t");
    cli("volume restore --backup sftp notes_data").orThrow();
  }

  private static void applySftpBackup(String hostKey) throws IOException {
    String manifest =
        """
        apiVersion: skep.dev/v1
        kind: Backup
        metadata: {name: sftp}
        spec:
          repository:
            url: sftp://root@%1$s:2222/%2$s/sftp
            secrets: {password: restic-password, sshKey: ssh-key}
            knownHosts: "[%1$s]:2222 %3$s"
          volumes: [notes_data]
        """
            .formatted(
                storage.address(), directory, Files.readString(directory.resolve(hostKey)).strip());
    applyBackup("sftp", manifest);
  }

  private static void applyBackup(String name, String manifest) throws IOException {
    String overrides = "  suspend: true\n  image: " + VARIABLES.get("RESTIC_IMAGE");
    cli("apply -f " + Files.writeString(directory.resolve(name + ".yml"), manifest + overrides))
        .orThrow();
  }

  @Test
  @Order(5)
  void restoreDoesNotStartAfterItsClientHasDisconnected() {
    Prerequisites.ensureForTutorial();
    s3.pause();
    HostProcess client =
        storage.start(
            ProcessSpec.of(
                "client",
                "curl",
                "--unix-socket",
                RealCluster.socket(storage).toString(),
                "--json",
                "{\"backup\":\"nightly\",\"source\":\"notes_data\",\"node\":\"%s\"}"
                    .formatted(database.name()),
                "http://localhost/skep/v1/volumes/abandoned/restore"));
    cluster.await("the lookup", () -> !resticContainers().isEmpty());

    client.kill();
    s3.resume();

    cluster.await("the lookup to end", () -> resticContainers().isEmpty());
    cli("backup snapshots nightly").orThrow();
    assertThat(cli("describe backup nightly").orThrow().stdout()).doesNotContain("abandoned");
  }

  @Test
  @Order(6)
  void rowsComeBackOnAnotherNodeAfterTheHostIsDestroyed() {
    database.killHard();
    cluster.await("the node to be down", () -> RealCluster.countNodes(storage, "Down") == 1);

    assertThat(cli("volume restore --backup nightly notes_data").stderr())
        .contains("Two writers", "--force");
    cli("volume restore --force --backup nightly notes_data").orThrow();

    assertThat(sql("select sum(n) from t")).isEqualTo("500500");
  }
}
