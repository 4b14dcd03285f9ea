package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Resource;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.BackupSnapshotView;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.VolumeRestoreRequest;
import dev.skep.server.http.HttpExchanges;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the commands for {@code Backup} manifests. The tests write the status in place of restic.
 */
class CliScheduledBackupTest {
  private static final Id NODE = InMemoryManager.SELF;
  private static final Id RESTORE = Id.derive(NODE, "restore");
  private static final String MANIFEST =
      """
      apiVersion: skep.dev/v1
      kind: Backup
      metadata: {name: nightly, labels: {team: ops}}
      spec:
        schedule: 30 2 29 2 *
        timezone: Europe/Berlin
        repository: {url: "s3:host/bucket", region: eu-1, secrets: {password: pw}}
        volumes: ["*_data"]
        cluster: {recipients: [age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p]}
        retention: {daily: 7}
        verify: {schedule: 30 4 29 2 *}
        timeout: 90m
      """;

  private final CliFixture cli;

  CliScheduledBackupTest(@TempDir Path directory) {
    cli = new CliFixture(directory);
  }

  @AfterEach
  void close() {
    cli.close();
  }

  @BeforeEach
  void createBackup() throws IOException {
    assertThat(apply(MANIFEST).code()).isZero();
  }

  private CliFixture.CliResult apply(String manifest) throws IOException {
    cli.write("backup.yml", manifest);
    return cli.skep("apply", "--set", "ops", "--prune", "--force", "-f", "backup.yml");
  }

  /** Makes the backup use a secret of a stack, which only skep 0.1 admitted. */
  private void applyStackWithThePassword() throws IOException {
    ScheduledBackup original = backup();
    assertThat(apply(MANIFEST.replace("password: pw", "password: other")).code()).isZero();
    cli.runOk("apply", "-f", "stack.yml");
    store(original);
  }

  private ScheduledBackup backup() {
    return cli.manager().store().state().backups().findFirst().orElseThrow();
  }

  private void store(Resource resource) {
    Id id = Id.derive(NODE, "status " + cli.revision());
    cli.manager()
        .store()
        .commit(Transaction.of(id, List.of(new Mutation.Put(resource))))
        .toCompletableFuture()
        .join();
  }

  private void storeRestore(VolumeRestore.Phase phase, String message) {
    store(
        backup()
            .withRestores(
                List.of(
                    new VolumeRestore(
                        RESTORE,
                        "db_data",
                        "db_data",
                        "4f2a9c1e",
                        NODE,
                        phase,
                        cli.manager().clock().instant(),
                        message))));
  }

  /** Replaces the next response of a route. */
  private void respondOnce(String path, int status, Object body) {
    var route = cli.router().route(NativeApi.PREFIX + path).order(-1);
    route.handler(context -> {
      route.remove();
      HttpExchanges.sendJson(context.response(), status, ApiCodec.encode(body));
    });
  }

  @Test
  void waitReportsTheConditionOfABackup() throws IOException {
    CliFixture.CliResult degraded = cli.skep("wait", "backup", "nightly", "--timeout", "0s");
    assertThat(degraded.code()).isEqualTo(3);
    assertThat(degraded.err()).contains("backup nightly is Degraded (SecretNotFound)");

    cli.write("pw.txt", "password");
    cli.runOk("secret", "create", "pw", "pw.txt");
    assertThat(apply(MANIFEST.replace("volumes: [\"*_data\"]", "")).code()).isZero();

    assertThat(cli.runOk("wait", "backup", "nightly")).contains("backup nightly is Healthy");
  }

  @Test
  void exportedManifestAppliesWithoutAChange() throws IOException {
    ScheduledBackup before = backup();
    assertThat(apply(cli.runOk("get", "backup", "nightly", "-o", "yaml")).code()).isZero();
    assertThat(backup()).isEqualTo(before);
  }

  @Test
  void updateAppearsInTheDiffAndKeepsTheStatus() throws IOException {
    store(backup().withLastSuccess(Instant.EPOCH));
    String changed = MANIFEST.replace("daily: 7", "daily: 9");
    cli.write("backup.yml", changed);
    assertThat(cli.skep("diff", "--set", "ops", "-f", "backup.yml").out())
        .containsPattern("retention.daily.*7.*9");
    assertThat(apply(changed).code()).isZero();
    assertThat(backup().lastSuccess()).isEqualTo(Instant.EPOCH);
  }

  @Test
  void missingSecretIsReportedAsACondition() {
    assertThat(cli.runOk("backup", "ls"))
        .contains("02-29 02:30 Europe/Berlin", "never", "Degraded");
    assertThat(cli.runOk("describe", "backup", "nightly"))
        .contains("SecretNotFound", "s3:host/bucket");
    assertThat(cli.skep("status").out()).contains("nightly");
  }

  private static String secret(String name, String value) {
    return "---\napiVersion: skep.dev/v1\nkind: Secret\nmetadata: {name: %s}\nspec: {file: %s.txt}\n"
        .formatted(name, value);
  }

  private CliFixture.CliResult applyUnforced(String manifest) throws IOException {
    cli.write("old.txt", "old");
    cli.write("new.txt", "new");
    cli.write("backup.yml", manifest);
    return cli.skep("apply", "--set", "ops", "--prune", "-f", "backup.yml");
  }

  @Test
  void secretOfARepositoryIsDeletedOnlyWithItsBackup() throws IOException {
    cli.write("old.txt", "old");
    assertThat(apply(MANIFEST + secret("pw", "old")).err()).doesNotContain("Error");

    assertThat(cli.skep("secret", "rm", "pw").err()).contains("in use by backup nightly");
    assertThat(apply(MANIFEST).err()).contains("in use by backup nightly");

    cli.write("backup.yml", MANIFEST + secret("pw", "old"));
    cli.runOk("delete", "--set", "ops", "-f", "backup.yml");
    assertThat(cli.runOk("secret", "ls", "-q")).isEmpty();
  }

  @Test
  void secretOfARepositoryOutlivesItsStack() throws IOException {
    cli.write("old.txt", "old");
    cli.write(
        "stack.yml",
        "name: s\nservices: {a: {image: a, secrets: [pw]}}\nsecrets: {pw: {name: pw, file: old.txt}}");
    applyStackWithThePassword();

    cli.runOk("stack", "rm", "s");

    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> cli.manager().store().state().stackByName("s").isEmpty());
    assertThat(cli.runOk("secret", "ls")).contains("pw");
  }

  @Test
  void discardingThePasswordOfSnapshotsRequiresForce() throws IOException {
    String renamed = MANIFEST.replace("password: pw", "password: pw2");
    assertThat(applyUnforced(MANIFEST + secret("pw", "new")).code()).isZero();
    assertThat(applyUnforced(MANIFEST + secret("pw", "old")).code()).isZero();
    store(backup().addLastSnapshot(new SavedSnapshot("db_data", "1", NODE, Instant.EPOCH, false)));

    assertThat(applyUnforced(MANIFEST + secret("pw", "new")).err())
        .contains("discards it", "--force");
    assertThat(applyUnforced(renamed + secret("pw2", "new")).err()).contains("discards it");

    assertThat(applyUnforced(renamed + secret("pw", "old") + secret("pw2", "old")).code()).isZero();
    assertThat(apply(renamed + secret("pw2", "new")).code()).isZero();
  }

  @Test
  void stackRollbackThatDiscardsThePasswordOfSnapshotsRequiresForce() throws IOException {
    cli.write(
        "stack.yml",
        "name: s\nservices: {a: {image: a, secrets: [pw]}}\nsecrets: {pw: {name: pw, file: pw.txt}}");
    for (String password : List.of("old", "new")) {
      cli.write("pw.txt", password);
      applyStackWithThePassword();
    }
    store(backup().addLastSnapshot(new SavedSnapshot("db_data", "1", NODE, Instant.EPOCH, false)));

    CliFixture.CliResult refused = cli.skep("rollback", "stack", "--to=1", "s");

    assertThat(refused.code()).isOne();
    assertThat(refused.err()).contains("secret pw has the password", "--force");
    assertThat(cli.manager().cluster().readSecret("pw")).contains(Bytes.utf8("new"));
    cli.runOk("rollback", "stack", "--to=1", "--force", "s");
    assertThat(cli.manager().cluster().readSecret("pw")).contains(Bytes.utf8("old"));
  }

  @Test
  void activeRestoreBlocksDeletionAndRepositoryChanges() throws IOException {
    storeRestore(VolumeRestore.Phase.DOWNLOADING, "");
    String hint = "skep volume restore --cancel db_data";
    assertThat(apply(MANIFEST.replace("nightly", "other")).err()).contains(hint);
    assertThat(apply(MANIFEST.replace("bucket", "other")).err()).contains(hint);
    assertThat(cli.skep("delete", "--set", "ops", "-f", "backup.yml").err()).contains(hint);

    cli.runOk("volume", "restore", "--cancel", "db_data");
    cli.runOk("delete", "--set", "ops", "-f", "backup.yml");
    assertThat(cli.runOk("backup", "ls", "-q")).isEmpty();
  }

  @Test
  void changingTheRepositoryFailsTheRunInProgress() throws IOException {
    cli.runOk("backup", "run", "nightly");

    assertThat(apply(MANIFEST.replace("bucket", "other")).code()).isZero();

    assertThat(cli.runOk("backup", "history", "nightly")).contains("its repository was changed");
  }

  @Test
  void prunedBackupsDoNotCountTowardTheLimit() throws IOException {
    String others =
        IntStream.range(0, ScheduledBackup.MAX_BACKUPS)
            .mapToObj(i -> MANIFEST.replace("nightly", "b" + i))
            .collect(Collectors.joining("---\n"));
    assertThat(apply(others + "---\n" + MANIFEST).err()).contains("at most 100 backups");
    assertThat(apply(others).code()).isZero();
  }

  @Test
  void waitingRunSurvivesAnElectionAndReportsOnlyItsOwnResults() {
    store(
        backup()
            .withResults(
                List.of(
                    ScheduledBackup.Result.saved(
                            new SavedSnapshot("earlier", "00000000", NODE, Instant.EPOCH, false))
                        .withComplete(true))));
    respondOnce("/backups/nightly", 503, ErrorResponse.of(ErrorResponse.NO_QUORUM, "no leader"));
    var waiting =
        CompletableFuture.supplyAsync(() -> cli.skep("backup", "run", "nightly", "--wait"));
    await().atMost(Duration.ofMinutes(1)).until(() -> backup().running().isPresent());
    store(
        backup()
            .withResults(
                List.of(
                    ScheduledBackup.Result.saved(
                            new SavedSnapshot("db_data", "4f2a9c1e", NODE, Instant.EPOCH, false))
                        .withComplete(true))));
    cli.runOk("backup", "cancel", "nightly");

    CliFixture.CliResult result = waiting.join();
    assertThat(result.code()).isNotZero();
    assertThat(result.out())
        .containsOnlyOnce("db_data: saved snapshot 4f2a9c1e")
        .doesNotContain("earlier");
    assertThat(result.err()).contains("retrying", "run 1 of backup nightly failed");
    assertThat(cli.runOk("backup", "history", "nightly"))
        .contains("failed")
        .containsOnlyOnce("ago");
  }

  @ParameterizedTest
  @CsvSource({"SUCCEEDED, 0", "FAILED, 3"})
  void restoreReportsItsSnapshotAndOutcome(VolumeRestore.Phase outcome, int exitCode) {
    BackupSnapshotView snapshot =
        new BackupSnapshotView(
            "4f2a9c1e", Instant.EPOCH, "db_data", "nightly", "", "", false, true, true);
    respondOnce(
        "/volumes/db_data/restore",
        200,
        new VolumeRestoreRequest.Started(
            RESTORE.toString(), "nightly", "a", snapshot, List.of(), false, false));
    store(volume());
    storeRestore(outcome, "the final message");

    CliFixture.CliResult result = cli.skep("volume", "restore", "db_data");
    assertThat(result.code()).as(result.err()).isEqualTo(exitCode);
    assertThat(result.out() + result.err())
        .contains("snapshot 4f2a9c1e of db_data, taken at 1970-01-01T00:00:00Z", "final message");
  }

  @ParameterizedTest
  @CsvSource({"false, true", "true, false"})
  void restoreMentionsTasksOnlyIfTheVolumeIsUsed(boolean unused, boolean mentioned) {
    BackupSnapshotView snapshot =
        new BackupSnapshotView(
            "4f2a9c1e", Instant.EPOCH, "db_data", "nightly", "", "", false, true, true);
    respondOnce(
        "/volumes/db_data/restore",
        200,
        new VolumeRestoreRequest.Started(
            RESTORE.toString(), "nightly", "a", snapshot, List.of(), false, unused));
    storeRestore(VolumeRestore.Phase.STOPPING, "");

    CliFixture.CliResult result = cli.skep("volume", "restore", "--timeout=1s", "db_data");

    assertThat(result.err()).contains("'stopping'");
    assertThat(result.out().contains("Stopping its tasks")).isEqualTo(mentioned);
  }

  @Test
  void snapshotListMarksIncompleteSnapshots() {
    respondOnce(
        "/backups/nightly/snapshots",
        200,
        List.of(
            new BackupSnapshotView(
                "4f2a9c1e", Instant.EPOCH, "db_data", "nightly", "", "", false, false, true)));
    assertThat(cli.runOk("backup", "snapshots", "nightly"))
        .containsPattern("4f2a9c1e.*db_data.*incomplete");
  }

  @Test
  void volumeListShowsAHold() {
    storeRestore(VolumeRestore.Phase.SWITCHING, "");
    store(volume().withHold(new Volume.Hold(RESTORE, null)));
    assertThat(cli.runOk("volume", "ls", "--no-size")).contains("being restored");
  }

  private static Volume volume() {
    return Volume.unbound(Metadata.of(Id.derive(NODE, "volume"), "db_data", Map.of()))
        .withNode(NODE);
  }
}
