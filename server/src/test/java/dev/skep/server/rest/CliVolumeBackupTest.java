package dev.skep.server.rest;

import static dev.skep.server.rest.InMemoryManager.OTHER;
import static dev.skep.server.rest.InMemoryManager.SELF;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.runtime.ContainerRunner.Exit;
import dev.skep.agent.runtime.VolumeStore.VolumeSize;
import dev.skep.api.Id;
import dev.skep.api.model.DiskPressure;
import dev.skep.api.model.JobHistory;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Task;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.CapturePurpose;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.IncompleteCopies;
import dev.skep.server.leader.backup.BackupTask;
import dev.skep.server.leader.backup.FakeRestic;
import dev.skep.server.leader.runtime.LeaderTaskRunner;
import dev.skep.server.leader.volume.FakeVolumeStore;
import dev.skep.server.leader.volume.VolumeCleanupTask;
import dev.skep.server.leader.volume.VolumeException;
import dev.skep.server.leader.volume.VolumeTransfer;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs backups and restores from the CLI to in-memory volumes and a fake restic. The tests share a
 * cluster. Each has its own stack, backup and volume, which all have the same name. The volume is
 * initially on node-1.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class CliVolumeBackupTest {
  private static final byte[] SAVED = FakeVolumeStore.archive("saved rows", _ -> {});
  private static final byte[] NEWER = FakeVolumeStore.archive("newer rows", _ -> {});
  private static final String MANIFESTS =
      """
      name: NAME
      volumes: {data: {name: NAME}}
      services:
        db:
          image: db:1
          volumes: ["data:/data"]
          x-skep: {backup: HOOK}
      ---
      apiVersion: skep.dev/v1
      kind: Backup
      metadata: {name: NAME}
      spec:
        schedule: 30 2 29 2 *
        repository: {url: "s3:host/NAME", secrets: {password: password}}
        volumes: [NAME]
        retention: {last: 3}
      """;
  private static final String COMMAND = "{command: dump}";
  private static final String STOP = "{stop: true}";

  private final FakeRestic restic = new FakeRestic();
  private CliFixture cli;
  private InMemoryManager manager;
  private LeaderTaskRunner leader;
  private int tests;
  private String name = "";

  @BeforeAll
  void startCluster(@TempDir Path directory) throws IOException {
    cli = new CliFixture(directory);
    manager = cli.manager();
    restic.install(manager.volumes(SELF));
    restic.install(manager.volumes(OTHER));
    cli.write("password", "hunter2");
    cli.runOk("secret", "create", "password", "password");
    startLeader();
  }

  private void startLeader() {
    BackupTask.Manager self =
        new BackupTask.Manager(
            SELF, manager.clock(), _ -> manager.backup().toCompletableFuture().join());
    leader =
        manager.run(
            new BackupTask(manager::volumes, manager.captures(), self),
            manager.moves(),
            new VolumeCleanupTask(manager::volumes));
  }

  @AfterAll
  void stopCluster() {
    leader.close();
    cli.close();
  }

  @BeforeEach
  void createVolume() {
    name = "shop" + ++tests;
    restic.reset();
    manager.captures().setBeforeCapture(_ -> {});
    manager.volumes(SELF).put(name, SAVED);
    Polling.until(() -> state().node(SELF).orElseThrow().description().hasLocalVolume(name));
  }

  private void deploy(String hook) throws IOException {
    cli.write("stack.yml", MANIFESTS.replace("NAME", name).replace("HOOK", hook));
    cli.runOk("apply", "-f", "stack.yml");
    awaitRunningOn(SELF);
  }

  /** Saves a snapshot, and then changes the volume. */
  private void deployWithSnapshot() throws IOException {
    deploy(COMMAND);
    cli.runOk("backup", "run", name);
    assertThat(awaitRun().state()).isEqualTo(JobHistory.State.SUCCEEDED);
    manager.volumes(SELF).put(name, NEWER);
  }

  private ClusterState state() {
    return manager.store().state();
  }

  private ScheduledBackup backup() {
    return state().idByName(Kind.BACKUP, name).flatMap(state()::backup).orElseThrow();
  }

  private JobHistory.Run awaitRun() {
    Polling.until(() -> backup().history().runs().getLast().finishedAt() != null);
    return backup().history().runs().getLast();
  }

  private VolumeRestore awaitRestore() {
    Polling.until(() -> !backup().restores().getLast().isActive());
    return backup().restores().getLast();
  }

  private List<Task> running() {
    ClusterState state = state();
    return state
        .tasks()
        .filter(task -> task.state() == TaskState.RUNNING && task.shouldRun())
        .filter(task -> VolumeUse.of(state, task).getFirst().name().equals(name))
        .toList();
  }

  private void awaitRunningOn(Id node) {
    Polling.until(() -> running().stream().map(Task::node).toList().equals(List.of(node)));
  }

  /** Returns the test's volume and staging volumes that a node has. */
  private List<VolumeSize> volumesOn(Id node) {
    return manager.volumes(node).measure().stream()
        .filter(volume -> volume.name().equals(name) || volume.name().startsWith(name + "-"))
        .toList();
  }

  private String error(int exitCode, String... arguments) {
    CliResult result = cli.skep(arguments);
    assertThat(result.code()).as(result.out()).isEqualTo(exitCode);
    return result.err();
  }

  /** Runs a CLI command, and blocks the given command of restic until the latch is opened. */
  private CountDownLatch runUntil(String resticCommand, String... arguments) {
    CountDownLatch reached = new CountDownLatch(1);
    CountDownLatch resume = new CountDownLatch(1);
    restic.afterNext(
        resticCommand,
        result -> {
          reached.countDown();
          resume.await();
          return result;
        });
    cli.runOk(arguments);
    Polling.until(() -> reached.getCount() == 0);
    return resume;
  }

  @Test
  void backupRunsTheServiceCommandAndSavesTheVolumeWithoutARestart() throws IOException {
    deploy(COMMAND);
    Id task = running().getFirst().id();

    assertThat(cli.runOk("backup", "run", "--wait", name)).contains("succeeded");

    assertThat(restic.commands()).containsExactly("open", "exec", "backup", "mark", "snapshots");
    assertThat(restic.snapshotsOf(name)).containsExactly(SAVED);
    assertThat(running()).extracting(Task::id).containsExactly(task);
    assertThat(cli.runOk("backup", "snapshots", name))
        .containsPattern(backup().lastSnapshots().getFirst().id() + ".* complete");
  }

  @Test
  void stoppingBackupWaitsForTheContainerOfAnOrphanedTask() throws IOException {
    deploy(STOP);
    Queue<String> orphans = new ConcurrentLinkedQueue<>(List.of("db.1.orphaned"));
    manager
        .volumes(SELF)
        .setWritingTasks(volume -> {
          if (!volume.equals(name) || orphans.isEmpty()) {
            return List.of();
          }
          manager.volumes(SELF).put(name, NEWER);
          return List.of(orphans.remove());
        });

    cli.runOk("backup", "run", "--wait", name);

    assertThat(restic.snapshotsOf(name)).containsExactly(NEWER);
  }

  @Test
  void serviceIsStoppedOnlyWhileItsVolumeIsCaptured() throws IOException {
    deploy(STOP);
    List<Integer> tasksAtCapture = new CopyOnWriteArrayList<>();
    manager.captures().setBeforeCapture(_ -> tasksAtCapture.add(running().size()));

    CountDownLatch resume = runUntil("backup", "backup", "run", name);
    awaitRunningOn(SELF);
    resume.countDown();

    assertThat(awaitRun().state()).isEqualTo(JobHistory.State.SUCCEEDED);
    assertThat(tasksAtCapture).containsExactly(0);
    assertThat(manager.captures().prepared().getLast().volumes()).containsOnlyKeys(name);
  }

  private void failCaptures() {
    manager
        .captures()
        .setBeforeCapture(_ -> {
          throw new VolumeException("no room", false);
        });
  }

  @Test
  void serviceStaysStoppedIfTheCaptureFails() throws IOException {
    deploy(STOP);
    failCaptures();

    CountDownLatch resume = runUntil("backup", "backup", "run", name);
    assertThat(running()).isEmpty();
    resume.countDown();

    assertThat(awaitRun().state()).isEqualTo(JobHistory.State.SUCCEEDED);
    assertThat(snapshotStatuses()).containsExactly("complete");
    assertThat(cli.runOk("describe", "backup", name)).contains("stayed stopped", "no room");
    awaitRunningOn(SELF);
  }

  @Test
  void failedCaptureFailsTheRunAndKeepsTheSnapshot() throws IOException {
    deploy(COMMAND);
    failCaptures();
    String failure = name + ": the snapshot is not consistent, because the capture failed: no room";

    assertThat(error(3, "backup", "run", "--wait", name)).contains(failure);

    assertThat(backup().lastSuccess()).isNull();
    assertThat(cli.skep("status").out()).contains("BackupFailed", failure);
    assertThat(cli.runOk("backup", "snapshots", name)).contains("complete, not consistent");
    assertThat(error(0, "volume", "restore", name)).contains("is not consistent");

    manager.captures().setBeforeCapture(_ -> {});
    assertThat(error(0, "backup", "run", "--wait", name)).doesNotContain("not consistent");
  }

  @Test
  void captureIsRepeatedIfAContainerStartedDuringIt() throws IOException {
    deploy(COMMAND);
    manager
        .captures()
        .setBeforeCapture(_ -> {
          manager.captures().setBeforeCapture(_ -> {});
          throw new VolumeException(ReasonCode.CAPTURE_WRITER_STARTED.of("tool", "node-1"));
        });

    cli.runOk("backup", "run", "--wait", name);

    assertThat(snapshotStatuses()).containsExactly("complete");
  }

  @Test
  void optOutMarksTheSnapshotWithoutAWarning() throws IOException {
    deploy("{capture: false}");

    assertThat(error(0, "backup", "run", "--wait", name)).doesNotContain("not consistent");

    assertThat(manager.volumes(SELF).capture(name, CapturePurpose.BACKUP)).isEmpty();
    assertThat(cli.runOk("backup", "snapshots", name)).contains("complete, not consistent");
  }

  @Test
  void snapshotIsIncompleteIfItsCaptureWasDeleted() throws IOException {
    deploy(COMMAND);
    CountDownLatch resume = runUntil("backup", "backup", "run", name);

    manager.volumes(SELF).dropCapture(name, CapturePurpose.BACKUP);
    resume.countDown();

    assertThat(awaitRun().message()).contains("the capture was changed or deleted");
    assertThat(snapshotStatuses()).containsExactly("incomplete");
  }

  @Test
  void volumeIsSavedAgainFromACaptureIfAWriterStartsWhileItIsRead() throws IOException {
    deploy(COMMAND);
    cli.runOk("service", "scale", name + "_db=0");
    Polling.until(() -> VolumeUse.usersOn(state(), SELF, name).isEmpty());
    CountDownLatch resume = runUntil("backup", "backup", "run", name);
    assertThat(manager.volumes(SELF).capture(name, CapturePurpose.BACKUP)).isEmpty();

    cli.runOk("service", "scale", name + "_db=1");
    awaitRunningOn(SELF);
    resume.countDown();

    assertThat(awaitRun().state()).isEqualTo(JobHistory.State.SUCCEEDED);
    assertThat(snapshotStatuses()).containsExactly("incomplete", "complete");
  }

  @Test
  void secondBackupWaitsUntilTheFirstHasReadItsCapture() throws IOException {
    deploy(COMMAND);
    String second = name + "-offsite";
    String manifest = MANIFESTS.substring(MANIFESTS.indexOf("apiVersion"));
    cli.write("second.yml", manifest.replace("[NAME]", "[" + name + "]").replace("NAME", second));
    cli.runOk("apply", "-f", "second.yml");
    CountDownLatch resume = runUntil("backup", "backup", "run", name);
    manager.volumes(SELF).put(name, NEWER);

    cli.runOk("backup", "run", second);
    Polling.until(() ->
        state()
            .backups()
            .anyMatch(it -> it.meta().name().equals(second) && it.running().isPresent()));
    resume.countDown();

    assertThat(awaitRun().state()).isEqualTo(JobHistory.State.SUCCEEDED);
    Polling.until(() -> restic.snapshotsOf(name).size() == 2);
    assertThat(restic.snapshotsOf(name)).containsExactly(SAVED, NEWER);
    Polling.until(() ->
        state()
            .backups()
            .allMatch(it -> !it.meta().name().equals(second) || it.lastSuccess() != null));
  }

  @Test
  void unusableRepositoryFailsTheRunWithoutStoppingTheService() throws IOException {
    deploy(STOP);
    Id task = running().getFirst().id();
    restic.afterNext("open", _ -> new Exit(1, "", "Fatal: access denied for hunter2"));

    cli.runOk("backup", "run", name);

    assertThat(awaitRun().message()).contains("access denied").doesNotContain("hunter2");
    assertThat(restic.commands()).containsExactly("open");
    assertThat(running()).extracting(Task::id).containsExactly(task);
  }

  @Test
  void serviceStartsAgainIfTheSnapshotFails() throws IOException {
    deploy(STOP);
    restic.afterNext("backup", _ -> new Exit(1, "", "Fatal: no space left on device"));

    assertThat(error(3, "backup", "run", "--wait", name)).contains("no space left on device");

    assertThat(restic.commands()).doesNotContain("prune");
    awaitRunningOn(SELF);
  }

  @Test
  void nextLeaderFinishesAnInterruptedBackup() throws IOException {
    deploy(STOP);
    runUntil("backup", "backup", "run", name);

    leader.close();
    startLeader();

    assertThat(awaitRun().state()).isEqualTo(JobHistory.State.SUCCEEDED);
    awaitRunningOn(SELF);
  }

  @Test
  void moveWaitsForABackupThatHoldsTheVolume() throws IOException {
    deploy(STOP);
    CountDownLatch resume = runUntil("backup", "backup", "run", name);

    cli.runOk("volume", "move", "--detach", name, "node-2");
    Polling.until(() ->
        manager.moves().status(name).filter(it -> it.waitingFor().equals("backup")).isPresent());

    resume.countDown();
    assertThat(awaitRun().state()).isEqualTo(JobHistory.State.SUCCEEDED);
    assertThat(backup().lastSnapshots().getFirst().node()).isEqualTo(SELF);
    awaitRunningOn(OTHER);
  }

  @Test
  void backupRunsWhileAMoveIsCopying() throws IOException {
    deploy(STOP);
    CountDownLatch resume = new CountDownLatch(1);
    manager.transfer().setAfterRead(_ -> resume.await());
    cli.runOk("volume", "move", "--detach", name, "node-2");

    cli.runOk("backup", "run", name);

    assertThat(awaitRun().state()).isEqualTo(JobHistory.State.SUCCEEDED);
    assertThat(backup().lastSnapshots().getFirst().node()).isEqualTo(SELF);
    awaitRunningOn(SELF);
    resume.countDown();
    awaitRunningOn(OTHER);
  }

  @Test
  void backupWaitsForTheEndOfAMoveAndSavesTheVolumeOnItsNewNode() throws IOException {
    deploy(STOP);
    CountDownLatch resume = new CountDownLatch(1);
    manager
        .transfer()
        .setAfterRead(request -> {
          if (request.pass() == VolumeTransfer.Pass.FINAL) {
            resume.await();
          }
        });
    cli.runOk("volume", "move", "--detach", name, "node-2");
    Polling.until(() -> manager.transfer().requests().size() > 1 && running().isEmpty());

    cli.runOk("backup", "run", name);
    Polling.until(() -> backup().running().isPresent());
    assertThat(restic.commands()).isEmpty();
    resume.countDown();

    assertThat(awaitRun().state()).isEqualTo(JobHistory.State.SUCCEEDED);
    assertThat(backup().lastSnapshots().getFirst().node()).isEqualTo(OTHER);
    assertThat(restic.snapshotsOf(name)).containsExactly(SAVED);
    awaitRunningOn(OTHER);
  }

  @Test
  void restoreInPlaceKeepsThePreviousDataInAnotherVolume() throws IOException {
    deployWithSnapshot();
    Id task = running().getFirst().id();

    String output = cli.runOk("volume", "restore", name);

    String previous = awaitRestore().stagingVolume();
    assertThat(output).contains("previous data is in volume " + previous);
    assertThat(manager.volumes(SELF).get(name)).isEqualTo(SAVED);
    assertThat(manager.volumes(SELF).get(previous)).isEqualTo(NEWER);
    assertThat(volumesOn(SELF)).hasSize(2).noneMatch(VolumeSize::incomplete);
    awaitRunningOn(SELF);
    assertThat(running()).extracting(Task::id).doesNotContain(task);
  }

  /** Deploys a service with a second volume, saves both, and then changes both. */
  private String deployTwoVolumesWithSnapshots() throws IOException {
    String second = name + "-files";
    manager.volumes(SELF).put(second, SAVED);
    Polling.until(() -> state().node(SELF).orElseThrow().description().hasLocalVolume(second));
    cli.write(
        "stack.yml",
        MANIFESTS
            .replace("{data: {name: NAME}}", "{data: {name: NAME}, files: {name: NAME-files}}")
            .replace("\"data:/data\"", "\"data:/data\", \"files:/files\"")
            .replace("[NAME]", "[NAME, NAME-files]")
            .replace("NAME", name)
            .replace("HOOK", COMMAND));
    cli.runOk("apply", "-f", "stack.yml");
    awaitRunningOn(SELF);
    cli.runOk("backup", "run", name);
    assertThat(awaitRun().state()).isEqualTo(JobHistory.State.SUCCEEDED);
    manager.volumes(SELF).put(name, NEWER);
    manager.volumes(SELF).put(second, NEWER);
    return second;
  }

  @ParameterizedTest
  @ValueSource(strings = {"node-1", "node-2"})
  void volumesOfAServiceAreRestoredTogether(String node) throws IOException {
    String second = deployTwoVolumesWithSnapshots();
    Id target = node.equals("node-1") ? SELF : OTHER;

    String output = cli.runOk("volume", "restore", "--node", node, name);

    assertThat(output).contains("Restored volume " + name + " ", "Restored volume " + second);
    assertThat(manager.volumes(target).get(name)).isEqualTo(SAVED);
    assertThat(manager.volumes(target).get(second)).isEqualTo(SAVED);
    awaitRunningOn(target);
  }

  @Test
  void oneVolumeCanBeRestoredAlone() throws IOException {
    String second = deployTwoVolumesWithSnapshots();

    cli.runOk("volume", "restore", "--alone", second);

    assertThat(manager.volumes(SELF).get(name)).isEqualTo(NEWER);
    assertThat(manager.volumes(SELF).get(second)).isEqualTo(SAVED);
  }

  @Test
  void failureOfOneDownloadKeepsAllVolumesAndTheTask() throws IOException {
    String second = deployTwoVolumesWithSnapshots();
    Id task = running().getFirst().id();
    restic.afterNext("restore", _ -> new Exit(1, "", "Fatal: no space left on device"));

    assertThat(error(3, "volume", "restore", name))
        .contains(name + " is unchanged", second + " is unchanged");

    assertThat(manager.volumes(SELF).get(name)).isEqualTo(NEWER);
    assertThat(manager.volumes(SELF).get(second)).isEqualTo(NEWER);
    assertThat(running()).extracting(Task::id).containsExactly(task);
  }

  @Test
  void runThatLacksOneVolumeIsNotRestoredByDefault() throws IOException {
    String second = deployTwoVolumesWithSnapshots();
    restic.afterNext("backup", _ -> new Exit(3, "", "error: read: input/output error"));
    cli.runOk("backup", "run", name);
    assertThat(awaitRun().state()).isEqualTo(JobHistory.State.FAILED);

    String error = error(1, "volume", "restore", second);

    assertThat(error).containsSubsequence("data from two times", "--snapshot", "--alone");
    cli.runOk("volume", "restore", "--snapshot", error.split("--snapshot |'\\. ", -1)[1], name);
    assertThat(manager.volumes(SELF).get(name)).isEqualTo(SAVED);
    assertThat(manager.volumes(SELF).get(second)).isEqualTo(SAVED);
  }

  @Test
  void standaloneContainerRejectsARestoreBeforeTheServiceStops() throws IOException {
    deployWithSnapshot();
    Id task = running().getFirst().id();
    manager.volumes(SELF).addStandaloneContainer(name, true);

    CliFixture.CliResult result = cli.skep("volume", "restore", name);

    assertThat(result.code()).isOne();
    assertThat(result.err()).contains("container tool is using the volume; stop it first");
    assertThat(backup().restores()).isEmpty();
    assertThat(running()).extracting(Task::id).containsExactly(task);
  }

  @Test
  void restoreOnANodeThatAStoppedServiceExcludesIsRefused() throws IOException {
    deployWithSnapshot();
    String service = state().spec(running().getFirst().service()).orElseThrow().name();
    cli.runOk(
        "service",
        "update",
        "-d",
        "--replicas=0",
        "--constraint-add=node.hostname==node-1",
        service);
    Polling.until(() -> running().isEmpty());

    assertThat(cli.skep("volume", "restore", "--node=node-2", name).err())
        .contains("could not start again on node node-2");
    assertThat(backup().restores()).isEmpty();
  }

  @Test
  void restoreOnAnotherNodeMovesTheServiceAndKeepsTheOriginal() throws IOException {
    deployWithSnapshot();

    cli.runOk("volume", "restore", "--detach", "--node=node-2", name);

    assertThat(awaitRestore().message()).contains("the copy on node node-1 is no longer used");
    awaitRunningOn(OTHER);
    assertThat(manager.volumes(OTHER).get(name)).isEqualTo(SAVED);
    assertThat(volumesOn(OTHER)).hasSize(1).noneMatch(VolumeSize::incomplete);
    assertThat(manager.volumes(SELF).get(name)).isEqualTo(NEWER);
  }

  @Test
  void failedDownloadKeepsTheDataAndTheTask() throws IOException {
    deployWithSnapshot();
    Id task = running().getFirst().id();
    restic.afterNext("restore", _ -> new Exit(1, "", "Fatal: no space left on device"));

    assertThat(error(3, "volume", "restore", name)).contains("is unchanged", "no space left");

    assertThat(cli.runOk("get", "backup", name, "-o", "json")).contains("VolumeRestoreFailed");
    Polling.until(() -> volumesOn(SELF).size() == 1);
    assertThat(manager.volumes(SELF).get(name)).isEqualTo(NEWER);
    assertThat(running()).extracting(Task::id).containsExactly(task);
  }

  @Test
  void failedDownloadKeepsItsBackupUntilItsDeletionSucceeds() throws IOException {
    deployWithSnapshot();
    restic.afterNext("restore", _ -> new Exit(1, "", "Fatal: no space left on device"));
    manager.volumes(SELF).setBusy(true);
    try {
      error(3, "volume", "restore", name);
      Polling.until(() -> manager.volumes(SELF).refusedRemovals() > 0);

      assertThat(cli.skep("delete", "-f", "stack.yml").err())
          .contains(awaitRestore().stagingVolume(), "the download of a failed restore");
      assertThat(cli.runOk("describe", "volume", awaitRestore().stagingVolume()))
          .contains("incomplete");
    } finally {
      manager.volumes(SELF).setBusy(false);
    }

    Polling.until(() -> IncompleteCopies.failedDownloads(state(), backup()).isEmpty());
    assertThat(volumesOn(SELF)).hasSize(1);
    assertThat(manager.volumes(SELF).get(name)).isEqualTo(NEWER);
  }

  @Test
  void canceledRestoreDeletesItsDownload() throws IOException {
    deployWithSnapshot();
    runUntil("restore", "volume", "restore", "--detach", name);

    cli.runOk("volume", "restore", "--cancel", name);

    Polling.until(() -> volumesOn(SELF).size() == 1);
    assertThat(manager.volumes(SELF).get(name)).isEqualTo(NEWER);
  }

  @Test
  void failedExchangeKeepsThePreviousData() throws IOException {
    deployWithSnapshot();
    restic.afterNext("exchange", _ -> new Exit(1, "", "sync: input/output error"));

    cli.runOk("volume", "restore", "--detach", name);

    VolumeRestore restore = awaitRestore();
    assertThat(restore.outcome()).contains("may have exchanged", restore.stagingVolume());
    awaitRunningOn(SELF);
    assertThat(manager.volumes(SELF).get(restore.stagingVolume())).isEqualTo(NEWER);
  }

  @ParameterizedTest
  @ValueSource(strings = {"restore", "exchange"})
  void nextLeaderFinishesAnInterruptedRestore(String command) throws IOException {
    deployWithSnapshot();
    runUntil(command, "volume", "restore", "--detach", name);

    leader.close();
    startLeader();

    VolumeRestore restore = awaitRestore();
    assertThat(restore.phase()).isEqualTo(VolumeRestore.Phase.SUCCEEDED);
    assertThat(manager.volumes(SELF).get(name)).isEqualTo(SAVED);
    assertThat(manager.volumes(SELF).get(restore.stagingVolume())).isEqualTo(NEWER);
    awaitRunningOn(SELF);
  }

  private List<String> snapshotStatuses() {
    return cli.runOk("backup", "snapshots", name)
        .lines()
        .filter(line -> line.contains(" " + name + " "))
        .map(line -> line.substring(line.lastIndexOf(' ') + 1))
        .toList();
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 137})
  void snapshotOfAFailedRunIsIncompleteAndIsNotRestored(int exitCode) throws IOException {
    deployWithSnapshot();
    restic.afterNext("backup", exit -> new Exit(exitCode, exit.stdout(), "error: lstat /gone"));
    assertThat(error(3, "backup", "run", "--wait", name)).contains("lstat /gone");
    assertThat(snapshotStatuses()).containsExactly("complete", "incomplete");
    cli.runOk("volume", "restore", name);
    assertThat(manager.volumes(SELF).get(name)).isEqualTo(SAVED);
  }

  @Test
  void snapshotOfACanceledRunIsIncomplete() throws IOException {
    deploy(STOP);
    CountDownLatch resume = runUntil("backup", "backup", "run", name);
    cli.runOk("backup", "cancel", name);
    resume.countDown();
    awaitRunningOn(SELF);
    assertThat(snapshotStatuses()).containsExactly("incomplete");
    assertThat(error(1, "volume", "restore", name)).contains("no complete snapshot");
    String id = cli.runOk("backup", "snapshots", "-q", name).lines().toList().getLast();
    assertThat(error(1, "volume", "restore", "--snapshot", id, name))
        .contains("is incomplete", "--force");
    assertThat(backup().restores()).isEmpty();
  }

  @Test
  void nextLeaderMarksARecordedSnapshotWithoutSavingItAgain() throws IOException {
    deploy(STOP);
    runUntil("mark", "backup", "run", name);
    leader.close();
    startLeader();
    assertThat(awaitRun().state()).isEqualTo(JobHistory.State.SUCCEEDED);
    assertThat(snapshotStatuses()).containsExactly("complete");
  }

  @Test
  void runFailsIfItCannotMarkTheSnapshot() throws IOException {
    deploy(COMMAND);
    restic.afterNext("mark", _ -> new Exit(1, "", "repository is already locked exclusively"));
    assertThat(error(3, "backup", "run", "--wait", name)).contains("cannot mark the snapshot");
    assertThat(backup().lastSnapshots()).isEmpty();
  }

  @Test
  void retentionRemovesTheOldestCompleteSnapshot() throws IOException {
    deployWithSnapshot();
    for (int i = 0; i < 3; i++) {
      cli.runOk("backup", "run", "--wait", name);
    }
    assertThat(restic.snapshotsOf(name)).containsExactly(NEWER, NEWER, NEWER);
    assertThat(snapshotStatuses()).containsOnly("complete");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void lockOfAnEndedRunIsRemovedOnItsNode(boolean exclusive) throws IOException {
    deployWithSnapshot();
    restic.lock(OTHER + "-" + Id.derive(backup().id(), "run 1"), exclusive);

    for (int i = 0; i < 3; i++) {
      assertThat(error(0, "backup", "run", "--wait", name)).doesNotContain("deferred");
    }

    assertThat(restic.commands()).containsOnlyOnce("unlock");
    assertThat(restic.snapshotsOf(name)).containsExactly(NEWER, NEWER, NEWER);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void lockOfAnotherClientDefersRetention(boolean otherCluster) throws IOException {
    deployWithSnapshot();
    restic.lock(otherCluster ? Id.derive(SELF, "node") + "-" + backup().id() : "laptop", false);
    cli.runOk("backup", "run", "--wait", name);
    cli.runOk("backup", "run", "--wait", name);

    assertThat(error(0, "backup", "run", "--wait", name)).contains("has been deferred since");
    assertThat(restic.commands()).doesNotContain("unlock");
    assertThat(restic.snapshotsOf(name)).hasSize(4);

    restic.reset();
    cli.runOk("backup", "run", "--wait", name);
    assertThat(restic.snapshotsOf(name)).hasSize(3);
    assertThat(backup().retentionDeferredSince()).isNull();
  }

  @Test
  void runWaitsForAnExclusiveLockBeforeItSaves() throws IOException {
    deploy(STOP);
    restic.afterNext(
        "open",
        _ -> new Exit(1, "", "repository is already locked exclusively by PID 7 on laptop"));

    cli.runOk("backup", "run", name);

    assertThat(awaitRun().state()).isEqualTo(JobHistory.State.SUCCEEDED);
    assertThat(restic.commands()).startsWith("open", "open", "backup");
  }

  @Test
  void otherVolumeIsSavedWhileACommandHangs() throws IOException {
    String other = name + "-other";
    manager.volumes(SELF).put(other, NEWER);
    cli.write(
        "stack.yml",
        MANIFESTS
            .replace("volumes: [NAME]", "volumes: [NAME, NAME-other]")
            .replace("{data: {name: NAME}}", "{data: {name: NAME}, other: {name: NAME-other}}")
            .replace(
                "services:",
                "services:\n  wiki: {image: db:1, volumes: ['other:/data'], x-skep: {backup: HOOK}}")
            .replace("NAME", name)
            .replace("HOOK", COMMAND));
    cli.runOk("apply", "--wait", "-f", "stack.yml");
    CountDownLatch resume = new CountDownLatch(1);
    restic.afterNext(
        "exec",
        _ -> {
          resume.await();
          return new Exit(Exit.TIMED_OUT, "", "");
        });
    cli.runOk("backup", "run", name);
    Polling.until(() -> backup().lastSnapshot(other).isPresent());
    resume.countDown();
    assertThat(awaitRun().message()).contains("command of service " + name + "_db timed out");
    assertThat(restic.snapshotsOf(name)).isEmpty();
  }

  @Test
  void verificationReportsItsOutcome() throws IOException {
    deploy(COMMAND);
    assertThat(error(1, "backup", "run", "--verify", name))
        .contains("has not saved a complete snapshot");
    cli.runOk("backup", "run", "--wait", name);
    restic.afterNext("verify", _ -> new Exit(1, "", "ciphertext verification failed"));
    assertThat(error(3, "backup", "run", "--verify", "--wait", name)).contains("ciphertext");
    assertThat(cli.runOk("describe", "backup", name))
        .contains(
            "Degraded",
            "VerificationFailed",
            "not verified",
            "failed (retry with 'skep backup run --verify " + name + "'): ");

    assertThat(cli.runOk("backup", "run", "--verify", "--wait", name))
        .contains("verified snapshot " + backup().lastSnapshots().getFirst().id());
    assertThat(cli.runOk("describe", "backup", name)).contains("Healthy");
  }

  @Test
  void verificationReturnsToANodeUnderDiskPressureIfItsReplacementFails() throws IOException {
    deployWithSnapshot();
    cli.runOk("volume", "move", name, "node-2");
    awaitRunningOn(OTHER);
    setDiskPressure(new DiskPressure(DiskPressure.Content.VOLUMES, false, 90));
    try {
      restic.afterNext("verify", _ -> new Exit(1, "", "no route to host"));

      assertThat(cli.runOk("backup", "run", "--verify", "--wait", name)).contains("verified");
      assertThat(restic.commands()).filteredOn("verify"::equals).hasSize(2);
    } finally {
      setDiskPressure(null);
    }
  }

  private void setDiskPressure(@Nullable DiskPressure pressure) {
    manager.setDiskPressure(SELF, pressure);
    Polling.until(() -> state().node(SELF).orElseThrow().hasDiskPressure() == (pressure != null));
  }

  @Test
  void nextLeaderFinishesAnInterruptedVerification() throws IOException {
    deployWithSnapshot();
    runUntil("verify", "backup", "run", "--verify", name);
    leader.close();
    startLeader();
    Polling.until(() -> backup().verification().lastSuccess() != null);
  }

  @Test
  void repositoryOnTheVolumesDiskIsReported() throws IOException {
    deploy(COMMAND);
    restic.afterNext(
        "backup",
        exit -> new Exit(0, "the repository is on the volume's file system\n" + exit.stdout(), ""));
    String warning = "the repository is on the same disk as volume " + name;
    assertThat(error(0, "backup", "run", "--wait", name)).contains("warning: " + warning);
    assertThat(cli.runOk("backup", "ls", "-o", "wide")).contains(warning);
    assertThat(cli.skep("status", "-o", "json").out()).contains(warning);
    assertThat(cli.runOk("volume", "ls")).contains("(same disk)");
  }

  @Test
  void applyAndRunNameTheVolumesThatAreNotSaved() throws IOException {
    cli.write(
        "stack.yml",
        MANIFESTS
            .replace("volumes: [NAME]", "volumes: ['NAME_*', NAME]")
            .replace(
                "{data: {name: NAME}}",
                "{data: {name: NAME}, uploads: {}, logs: {name: logs-NAME}, nfs: {driver_opts: {type: nfs, device: ':/x', o: addr=nas}}}")
            .replace(
                "services:",
                "services:\n  web: {image: web:1, volumes: ['uploads:/u', 'logs:/l', 'nfs:/n', /cache], deploy: {mode: global}}")
            .replace("NAME", name)
            .replace("HOOK", COMMAND));
    String[] warnings = {
      name + "_uploads is not saved: a pattern matches only bound volumes",
      "logs-" + name + " is not saved: no backup lists it",
      name + "_nfs is not saved: it is not a local volume",
      "/cache of service " + name + "_web is not saved"
    };
    assertThat(error(0, "apply", "--wait", "-f", "stack.yml")).contains(warnings);
    assertThat(cli.skep("backup", "run", "--wait", name).err()).contains(warnings);
    assertThat(cli.runOk("describe", "backup", name)).contains(warnings).contains("BackupWarning");
  }

  @Test
  void volumeListShowsTheLastBackup() throws IOException {
    deploy(COMMAND);
    assertThat(cli.runOk("volume", "ls")).containsPattern(name + " .* never");
    cli.runOk("backup", "run", "--wait", name);
    assertThat(cli.runOk("volume", "ls")).containsPattern(name + " .* ago");
  }

  @Test
  void snapshotsOfAnEmptySuccessorNeitherDisplaceNorHideThoseOfItsPredecessor() throws IOException {
    deployWithSnapshot();
    String good = backup().lastSnapshots().getFirst().id();
    cli.runOk("service", "rm", name + "_db");
    Polling.until(() -> cli.skep("volume", "rm", "--force", name).code() == 0);
    Polling.until(() -> !state().node(SELF).orElseThrow().description().hasLocalVolume(name));
    manager.volumes(SELF).put(name, NEWER);
    Polling.until(() -> state().node(SELF).orElseThrow().description().hasLocalVolume(name));
    deploy(COMMAND);
    Polling.until(() -> cli.runOk("volume", "ls").matches("(?s).*" + name + " .* never.*"));
    for (int i = 0; i < 4; i++) {
      cli.runOk("backup", "run", "--wait", name);
    }
    assertThat(restic.snapshotsOf(name)).containsExactly(SAVED, NEWER, NEWER, NEWER);
    assertThat(error(1, "volume", "restore", name)).contains("was replaced", "--snapshot " + good);

    cli.runOk("volume", "restore", "--snapshot", good, name);
    cli.runOk("backup", "run", "--wait", name);
    cli.runOk("volume", "restore", name);
    assertThat(manager.volumes(SELF).get(name)).isEqualTo(SAVED);

    String latest = backup().lastSnapshots().getFirst().id();
    assertThat(error(1, "backup", "forget", "--force", name, good, latest))
        .contains("is the latest one");
    assertThat(error(1, "backup", "forget", "--force", name, good, "ffffffff"))
        .contains("has no snapshot");
    assertThat(error(1, "backup", "forget", name, good))
        .contains("could no longer be restored", "--force");
    assertThat(cli.runOk("backup", "forget", "--force", name, good)).contains(good);
    assertThat(restic.snapshotsOf(name)).containsExactly(NEWER, NEWER, NEWER, SAVED);
  }

  @Test
  void snapshotIsForgottenOnlyWhileTheRepositoryIsIdle() throws IOException {
    deployWithSnapshot();
    String first = backup().lastSnapshots().getFirst().id();
    CountDownLatch resume = runUntil("backup", "backup", "run", name);
    assertThat(error(1, "backup", "forget", name, first)).contains("is using the repository");
    resume.countDown();
    awaitRun();

    cli.runOk("backup", "forget", name, first);

    assertThat(restic.snapshotsOf(name)).containsExactly(NEWER);
  }
}
