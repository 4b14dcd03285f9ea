package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.skep;
import static dev.skep.server.e2e.RealCluster.skepWithInput;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Volume;
import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.Repository;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Saves volumes and the cluster state to a directory with the real restic, and restores them. */
class VolumeBackupIT {
  private static final String PASSWORD = "correct 'horse' $battery";
  private static final String STACK =
      """
      name: docs
      services:
        app:
          image: %s
          volumes: ["data:/data", "dumps:/dumps"]
          deploy: {placement: {constraints: [node.hostname==node-1]}, restart_policy: {condition: none}}
          x-skep: {backup: {stop: true, command: "test ! -e /fail && echo dump >> /dumps/log"}}
      volumes: {data: {}, dumps: {}}
      """;
  private static final String BACKUP =
      """
      apiVersion: skep.dev/v1
      kind: Backup
      metadata: {name: docs}
      spec:
        repository: {url: "%s", secrets: {password: restic}}
        volumes: ["docs_*"]
        exclude: ["*.tmp"]
        cluster: {recipients: ["%s"]}
        retention: {last: 1}
        image: %s
      """;

  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.shared();

  private final RealCluster cluster = CLUSTER.get();
  private final Host host = cluster.host(1);
  private final String resticImage =
      Objects.requireNonNull(
          ExampleImages.BACKUP.publish(cluster.bed(), Repository.PACKAGES).get("RESTIC_IMAGE"));
  @TempDir private Path directory;

  private ExecResult cli(String command) {
    return skep(cluster.host(3), command.split(" "));
  }

  private String inContainer(String script) {
    cluster.await("the task to run", () -> !containers(host, "docs_app").isEmpty());
    return host.docker("exec", containers(host, "docs_app").getFirst(), "sh", "-ec", script)
        .orThrow()
        .stdout();
  }

  @BeforeEach
  void deploy() throws IOException {
    String stack = STACK.formatted(cluster.image("skep/pause:1"));
    String recipient = cli("backup keygen -o " + directory.resolve("key")).orThrow().text();
    String backup =
        BACKUP.formatted(
            Files.createDirectory(directory.resolve("repository")), recipient, resticImage);
    skepWithInput(PASSWORD + "\n", host, "secret", "create", "restic", "-").orThrow();
    cli("apply --wait -f " + Files.writeString(directory.resolve("stack.yml"), stack)).orThrow();
    cli("apply -f " + Files.writeString(directory.resolve("backup.yml"), backup)).orThrow();
  }

  @AfterEach
  void removeEverything() {
    cli("delete -f " + directory.resolve("backup.yml")).orThrow();
    cli("secret rm restic").orThrow();
    cli("secret rm restic-guess");
    cli("stack rm docs").orThrow();
    cli("volume ls -q")
        .stdout()
        .lines()
        .filter(name -> name.startsWith("docs_"))
        .forEach(name ->
            cluster.await(
                name + " to be removed", () -> cli("volume rm --force " + name).succeeded()));
    for (Host each : cluster.bed().hosts()) {
      assertThat(each.docker("volume", "ls").stdout() + each.docker("ps", "--all").stdout())
          .doesNotContain("skep-incomplete", "skep-volume-helper", "skep-backup");
    }
  }

  @Test
  void restoreReplacesTheFilesAndKeepsThePreviousOnes() throws IOException {
    String files =
        inContainer("touch /data/a.tmp\n" + VolumeMoveIT.CREATE_FILES + VolumeMoveIT.LIST_FILES)
            .replaceAll(".*a\\.tmp.*\n", "");
    List<String> before = containers(host, "docs_app");

    ExecResult run = cli("backup run --wait docs").orThrow();
    assertThat(run.stdout()).contains("docs_data: saved");
    assertThat(run.stderr()).doesNotContain("the capture failed");
    assertThat(inContainer("cat /dumps/log; rm /data/file; echo new > /data/later"))
        .isEqualTo("dump\n");
    assertThat(containers(host, "docs_app")).isNotEqualTo(before);

    assertThat(cli("volume restore docs_data").orThrow().stdout())
        .contains("Restored volume docs_dumps");

    assertThat(inContainer(VolumeMoveIT.LIST_FILES)).isEqualTo(files);
    String previous =
        host.docker(
                "volume",
                "ls",
                "--filter=name=docs_data-pre-restore",
                "--filter=label=com.docker.stack.namespace=docs",
                "--format={{.Mountpoint}}")
            .text();
    assertThat(host.exec("cat", previous + "/later").text()).isEqualTo("new");
    assertVerificationLeavesNoVolume();
    assertClusterStateIsReadable();
    assertWrongPasswordStopsNothing();
  }

  private void assertVerificationLeavesNoVolume() {
    String volumes = host.docker("volume", "ls", "--quiet").text();
    assertThat(cli("backup run --verify --wait docs").orThrow().stdout())
        .contains("docs_data: verified", "(cluster): verified");
    assertThat(host.docker("volume", "ls", "--quiet").text().lines().filter(Volume::isAnonymous))
        .isSubsetOf(volumes.lines().toList());
  }

  @Test
  void backupAndRestoreSucceedWhileTheEngineIsPruned() {
    inContainer("echo saved > /data/file");
    VolumePruneIT.whilePruning(List.of(host), cluster.host(3), "backup run --wait docs").orThrow();
    assertThat(inContainer("cat /data/file; echo later > /data/file")).isEqualTo("saved\n");

    VolumePruneIT.whilePruning(List.of(host), cluster.host(3), "volume restore docs_data")
        .orThrow();

    assertThat(inContainer("cat /data/file")).isEqualTo("saved\n");
  }

  private void assertClusterStateIsReadable() {
    host.docker(
            "run",
            "--rm",
            "--network=none",
            "--volume=" + directory + ":/test",
            "--env=RESTIC_PASSWORD=" + PASSWORD,
            "--entrypoint=sh",
            resticImage,
            "-c",
            "restic -r /test/repository dump --host skep-docs --path /cluster.age latest /cluster.age > /test/cluster.age")
        .orThrow();
    assertThat(
            cli("backup verify -i %1$s/key %1$s/cluster.age".formatted(directory))
                .orThrow()
                .stdout())
        .contains("valid");
  }

  private void assertWrongPasswordStopsNothing() throws IOException {
    List<String> before = containers(host, "docs_app");
    assertThat(cli("secret rm restic").stderr()).contains("in use by backup docs");
    skepWithInput("guess", host, "secret", "create", "restic-guess", "-").orThrow();
    Path file = directory.resolve("backup.yml");
    Files.writeString(
        file, Files.readString(file).replace("password: restic", "password: restic-guess"));
    cli("apply -f " + file).orThrow();

    assertThat(cli("backup run --wait docs").succeeded()).isFalse();

    assertThat(cli("status").stdout()).contains("BackupFailed", "wrong repository password");
    assertThat(containers(host, "docs_app")).isEqualTo(before);
  }

  @Test
  void retentionAppliesOnlyToVolumesThatWereSaved() {
    cli("backup run --wait docs").orThrow();
    inContainer("true");
    cli("backup run --wait docs").orThrow();
    List<String> snapshots = volumeSnapshots();
    assertThat(snapshots).hasSize(2);

    inContainer("touch /fail");

    assertThat(cli("backup run --wait docs").stderr())
        .contains("command of service docs_app exited with code 1");
    assertThat(volumeSnapshots()).isEqualTo(snapshots);
  }

  @Test
  void snapshotIsCompleteDespiteALockAndDamageFailsItsVerification() {
    cli("backup run --wait docs").orThrow();
    Path repository = directory.resolve("repository");
    String other =
        host.docker(
                "run",
                "--detach",
                "--network=none",
                "--volume=" + repository + ":/r",
                "--env=RESTIC_PASSWORD=" + PASSWORD,
                "--entrypoint=sh",
                resticImage,
                "-c",
                "sleep 600 | restic -r /r backup --stdin")
            .text();
    try {
      cluster.await("the lock", () -> !host.exec("ls", repository + "/locks").text().isEmpty());
      assertThat(cli("backup run --wait docs").orThrow().stderr())
          .contains("removal of old snapshots has been deferred", "same disk");
    } finally {
      host.docker("rm", "--force", other).orThrow();
    }
    assertThat(volumeSnapshots()).hasSize(4);
    assertThat(cli("backup snapshots docs").stdout()).doesNotContain("incomplete");

    host.exec(
            "sh",
            "-c",
            "for f in \"$0\"/data/*/*; do echo damaged > \"$f\"; done",
            repository.toString())
        .orThrow();
    assertThat(cli("backup run --verify --wait docs").stdout()).contains("not verified");
  }

  @Test
  void runRemovesTheExclusiveLockOfAKilledContainerOnAnotherNode() {
    cli("backup run --wait docs").orThrow();
    Host other = cluster.host(2);
    String id = cli("node inspect --format {{.ID}} " + other.name()).orThrow().text();
    Path repository = directory.resolve("repository");
    // Like a prune, a change of the password has an exclusive lock. It waits for the empty pipe.
    String container =
        other
            .docker(
                "run",
                "--detach",
                "--network=none",
                "--hostname=" + id + "-" + id,
                "--volume=" + repository + ":/r",
                "--env=RESTIC_PASSWORD=" + PASSWORD,
                "--entrypoint=sh",
                resticImage,
                "-c",
                "for i in $(seq 500); do (:); done; sleep 600 | restic -r /r key passwd --new-password-file /dev/stdin")
            .orThrow()
            .text();
    try {
      cluster.await(
          "the lock", () -> host.exec("ls", repository + "/locks").text().matches("[0-9a-f]{64}"));
    } finally {
      other.docker("rm", "--force", container).orThrow();
    }

    assertThat(cli("backup run --wait docs").orThrow().stderr()).doesNotContain("deferred");

    assertThat(volumeSnapshots()).hasSize(2);
    assertThat(host.exec("ls", repository + "/locks").text()).isEmpty();
  }

  @Test
  void snapshotsAreCompleteInACopyOfTheRepositoryAndCanBeForgotten() throws IOException {
    cli("backup run --wait docs").orThrow();
    host.docker(
            "run",
            "--rm",
            "--network=none",
            "--volume=" + directory + ":/test",
            "--env=RESTIC_PASSWORD=" + PASSWORD,
            "--env=RESTIC_FROM_PASSWORD=" + PASSWORD,
            "--env=RESTIC_REPOSITORY=/test/copy",
            "--entrypoint=sh",
            resticImage,
            "-ec",
            "restic init; restic copy --from-repo /test/repository; restic tag --add offsite; restic forget --keep-last 1")
        .orThrow();
    Path file = directory.resolve("backup.yml");
    Files.writeString(file, Files.readString(file).replace("/repository\"", "/copy\""));
    cli("apply -f " + file).orThrow();

    assertThat(cli("backup snapshots docs").stdout())
        .contains("docs_data")
        .doesNotContain("incomplete");
    cli("backup forget --force docs " + String.join(" ", volumeSnapshots())).orThrow();
    assertThat(volumeSnapshots()).isEmpty();
  }

  private List<String> volumeSnapshots() {
    return cli("backup snapshots docs")
        .orThrow()
        .stdout()
        .lines()
        .filter(line -> line.contains("docs_"))
        .map(line -> line.substring(0, 8))
        .toList();
  }
}
