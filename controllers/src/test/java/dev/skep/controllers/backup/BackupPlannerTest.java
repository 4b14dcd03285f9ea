package dev.skep.controllers.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Access;
import dev.skep.api.model.BackupHook;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.ScheduledBackup.Result;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.model.Token;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.ContainerId;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.backup.BackupObservation.CaptureStatus;
import dev.skep.controllers.backup.BackupObservation.CommandStatus;
import dev.skep.controllers.backup.BackupStep.Source;
import dev.skep.controllers.task.VolumeCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class BackupPlannerTest {
  private static final CaptureStatus PREPARED = new CaptureStatus.Prepared();
  private static final CaptureStatus NO_ROOM = new CaptureStatus.Failed("no room");
  private static final BackupHook NO_CAPTURE =
      new BackupHook(List.of(), false, BackupFixture.DOWNTIME).withCapture(false);

  private final BackupFixture backups = BackupFixture.create();
  private final ClusterFixture fixture = backups.fixture();
  private final VolumeCluster cluster = backups.cluster();

  private CaptureStatus taken() {
    return CaptureStatus.Taken.of(fixture.state(), "data", Samples.id("a"));
  }

  private BackupStep capture(String... volumes) {
    return new BackupStep.Capture(
        List.of(volumes), fixture.node("a"), BackupHook.DEFAULT_MAX_PAUSE);
  }

  private BackupStep save(Source source, String error, String... volumes) {
    return new BackupStep.Save(
        List.of(volumes), fixture.node("a"), source, Optional.empty(), error);
  }

  private static SpecModifier mounts(String... volumes) {
    List<Mount> mounts =
        Stream.of(volumes)
            .map(name -> Mount.of(Mount.Type.VOLUME, name, "/" + name, false))
            .toList();
    return spec ->
        spec.withTask(spec.task().withContainer(spec.task().container().withMounts(mounts)));
  }

  private void assertFails(String cause) {
    assertThat(backups.next())
        .isInstanceOfSatisfying(
            BackupStep.Fail.class, fail -> assertThat(fail.cause()).contains(cause));
  }

  @Test
  void preparesStopsCapturesStartsSavesAndPrunesInOrder() {
    backups.deploy();
    backups.configure(spec -> spec.withRetention(Map.of("last", 1)));
    backups.startRun();
    assertThat(backups.next()).isInstanceOf(BackupStep.Prepare.class);
    assertThat(backups.next(PREPARED)).isInstanceOf(BackupStep.Stop.class);
    backups.hold();
    cluster.runControllers();
    assertThat(backups.next()).isInstanceOf(BackupStep.Wait.class);
    fixture.advanceTime(Duration.ofSeconds(1));
    cluster.settle();
    assertThat(backups.next(PREPARED)).isEqualTo(capture("data"));
    assertThat(backups.next(taken())).isEqualTo(new BackupStep.Start(List.of("data")));

    fixture.put(cluster.volume("data").withHold(null));
    assertThat(backups.next(taken())).isEqualTo(save(Source.CAPTURE, "", "data"));
    backups.save();
    assertThat(backups.next())
        .isEqualTo(new BackupStep.Prune(List.of(BackupFixture.SNAPSHOT), Samples.id("a")));
    assertThat(cluster.running("db")).containsExactly("1@a");
  }

  @Test
  void savesWithoutStoppingIfServiceHasNoHook() {
    backups.deploy(spec -> spec.withBackup(null));
    backups.startRun();
    assertThat(backups.next()).isEqualTo(capture("data"));
    assertThat(backups.next(taken())).isEqualTo(save(Source.CAPTURE, "", "data"));
    assertThat(backups.next(NO_ROOM)).isEqualTo(save(Source.LIVE, "no room", "data"));
  }

  @Test
  void volumeIsReadInPlaceUnlessItHasOrGainsAWriter() {
    backups.startRun();
    assertThat(backups.next()).isEqualTo(save(Source.IDLE, "", "data"));
    assertThat(backups.next(new CaptureStatus.Required())).isEqualTo(capture("data"));
    assertThat(nextAfterInspection(BackupFixture.existing("data", List.of("db.1.orphaned"))))
        .isEqualTo(capture("data"));
    assertThat(
            nextAfterInspection(
                new BackupObservation.VolumeStatus(
                    BackupFixture.existing("data", List.of()).stored(), List.of(), true)))
        .isEqualTo(capture("data"));
  }

  @Test
  void containerWithoutATaskDelaysTheBackupOfAServiceThatStopsForIt() {
    fixture.service(
        "db",
        0,
        SpecModifier.volume("data-{{.Task.Slot}}"),
        SpecModifier.stopForBackup(BackupFixture.DOWNTIME));
    cluster.hasVolumes("a", "data", "data-2");
    backups.configure(spec -> spec.withVolumes(List.of("data-2", "data")));
    backups.startRun();
    BackupObservation observed =
        new BackupObservation(
            Map.of(),
            Map.of("data-2", BackupFixture.existing("data-2", List.of("db.2.orphaned"))),
            Map.of(),
            Set.of());

    assertThat(BackupPlanner.next(fixture.state(), backups.backup(), observed))
        .isInstanceOfSatisfying(
            BackupStep.Fail.class,
            fail -> assertThat(fail.cause()).contains("db.2.orphaned still writes"));
  }

  @Test
  void unboundVolumeIsNotHeldWhileANodeIsAwaitedAfterAClusterRestore() {
    fixture.service(
        "db", 0, SpecModifier.volume("data"), SpecModifier.stopForBackup(BackupFixture.DOWNTIME));
    fixture.put(Samples.node("b"));
    fixture.apply(
        new Mutation.ReportNode(
            Samples.id("b"), Node.Status.unknown().withReconnectBy(Instant.MAX)));
    backups.startRun();

    assertFails("node b has not reconnected");
  }

  @Test
  void boundVolumeIsNotSavedLiveWhileANodeIsAwaitedAfterAClusterRestore() {
    backups.deploy(SpecModifier.volume("data"), spec -> spec.withBackup(null));
    fixture.put(Samples.node("b"));
    fixture.apply(
        new Mutation.ReportNode(
            Samples.id("b"), Node.Status.unknown().withReconnectBy(Instant.MAX)));
    backups.startRun();

    assertFails("node b has not reconnected");
  }

  @Test
  void volumesThatTasksLinkAreCapturedInOnePause() {
    cluster.hasVolumes("a", "data", "wal", "index");
    fixture.service("search", 1, mounts("wal", "index"));
    backups.deploy(
        mounts("data", "wal"),
        spec -> spec.withBackup(NO_CAPTURE.withCapture(true).withMaxPause(Duration.ofSeconds(9))));
    backups.configure(spec -> spec.withVolumes(List.of("data", "index", "wal")));
    backups.startRun();

    assertThat(backups.next())
        .isEqualTo(
            new BackupStep.Capture(
                List.of("data", "wal", "index"), fixture.node("a"), Duration.ofSeconds(9)));
  }

  @Test
  void taskWithoutAHookExtendsAStopOnlyByItsGracePeriod() {
    cluster.hasVolumes("a", "data", "index");
    fixture.service("search", 1, mounts("data", "index"));
    backups.deploy();
    backups.configure(spec -> spec.withVolumes(List.of("index", "data")));
    backups.startRun();

    assertThat(backups.next()).isEqualTo(capture("index"));
    assertThat(backups.next(PREPARED))
        .isEqualTo(
            new BackupStep.Stop(
                List.of("data"), fixture.node("a"), BackupFixture.DOWNTIME.plusSeconds(10)));
  }

  @Test
  void optOutAppliesOnlyToTheVolumesOfItsService() {
    cluster.hasVolumes("a", "data", "uploads");
    fixture.service("files", 1, mounts("uploads"), spec -> spec.withBackup(NO_CAPTURE));
    backups.deploy(mounts("data", "uploads"), spec -> spec.withBackup(null));
    backups.configure(spec -> spec.withVolumes(List.of("data", "uploads")));
    backups.startRun();
    assertThat(backups.next()).isEqualTo(capture("data"));

    backups.save();
    assertThat(backups.next()).isEqualTo(save(Source.LIVE, "", "uploads"));
  }

  @Test
  void serviceStaysStoppedWithoutACapture() {
    backups.deploy();
    backups.stopService();
    Optional<Instant> until = Optional.of(BackupPlanner.expiryOf(cluster.volume("data")));
    assertThat(backups.next(NO_ROOM))
        .isEqualTo(
            new BackupStep.Save(List.of("data"), fixture.node("a"), Source.IDLE, until, "no room"));

    fixture.updateService("db", spec -> spec.withBackup(NO_CAPTURE.withStop(true)));
    assertThat(backups.next())
        .isEqualTo(new BackupStep.Save(List.of("data"), fixture.node("a"), Source.IDLE, until, ""));
  }

  @Test
  void serviceIsNotStoppedWhileAnotherRunUsesItsCapture() {
    backups.deploy();
    backups.startRun();

    assertThat(backups.next(Map.of(), Map.of("data", PREPARED), Set.of("data")))
        .isInstanceOf(BackupStep.Wait.class);
  }

  @Test
  void captureOfAnEarlierBindingIsNotSaved() {
    backups.deploy(spec -> spec.withBackup(null));
    backups.startRun();
    CaptureStatus earlier =
        new CaptureStatus.Taken(Samples.id("a"), cluster.volume("data").generation() - 1);

    assertThat(backups.next(earlier)).isEqualTo(capture("data"));
  }

  @Test
  void volumesOfOneTaskAreSavedTogether() {
    cluster.hasVolumes("a", "data", "other", "wal");
    backups.deploy(mounts("data", "wal"));
    backups.configure(spec -> spec.withVolumes(List.of("data", "other", "wal")));
    backups.startRun();
    backups.change(backup -> backup.addResults(List.of(Result.failed("other", "skipped"))));
    assertThat(backups.next().targets()).containsExactly("data", "wal");
  }

  @Test
  void commandRequiresARunningTask() {
    backups.deploy(
        SpecModifier.constraints("node.hostname == none"),
        spec -> spec.withBackup(new BackupHook(List.of("dump"), false, BackupFixture.DOWNTIME)));
    backups.startRun();
    assertFails("service db is not running");
  }

  @Test
  void replicasThatShareAVolumeAreNotSavedWhileRunning() {
    backups.deploy(SpecModifier.replicas(2));
    backups.startRun();
    assertFails("service db cannot be stopped");
  }

  @Test
  void failsIfServiceIsScaledUpBeforeItStops() {
    backups.deploy();
    backups.startRun();
    backups.hold();
    fixture.updateService("db", SpecModifier.replicas(2));
    assertFails("service db cannot be stopped");
  }

  @Test
  void volumeOfAStoppingSlotIsHeld() {
    backups.deploy(SpecModifier.volume("data-{{.Task.Slot}}"), SpecModifier.replicas(2));
    backups.configure(spec -> spec.withVolumes(List.of("data-2")));
    backups.startRun();
    fixture.apply(new Mutation.SetDesiredState(fixture.newestTask("db", 2).id(), TaskState.REMOVE));
    assertThat(backups.next(Map.of(), Map.of("data-2", PREPARED), Set.of()))
        .isInstanceOf(BackupStep.Stop.class);
  }

  @Test
  void serviceIsNotStoppedOnANodeThatAcceptsNoTasks() {
    backups.deploy();
    backups.startRun();
    fixture.apply(
        new Mutation.ReportNode(
            Samples.id("a"),
            fixture.node("a").status().withHeldUntil(fixture.now().plusSeconds(60))));
    assertFails("until node a accepts new tasks");
    fixture.node("a", Node.State.READY).node("a", Node.Availability.PAUSE);
    assertFails("until node a accepts new tasks");
    fixture.node("a", Node.State.DOWN);
    assertFails("node a is down");
  }

  @Test
  void waitsForTheHoldOfAnotherBackup() {
    backups.deploy();
    backups.startRun();
    fixture.put(
        cluster.volume("data").withHold(new Volume.Hold(Samples.id("other"), fixture.now())));
    assertThat(backups.next()).isInstanceOf(BackupStep.Wait.class);
  }

  @Test
  void volumeThatIsBeingRestoredIsNotSaved() {
    backups.startRestore(VolumeRestore.Phase.DOWNLOADING);
    backups.startRun();
    assertFails("a restore is in progress");
  }

  @Test
  void snapshotIsMarkedAfterItsResultIsRecordedAndTheServiceHasStarted() {
    backups.deploy();
    backups.configure(spec -> spec.withRetention(Map.of("last", 1)));
    backups.stopService();
    backups.change(backup -> backup.addResults(List.of(Result.saved(BackupFixture.SNAPSHOT))));
    assertThat(cluster.running("db")).containsExactly("1@a");
    assertThat(backups.lastRun().isFinished()).isFalse();
    assertThat(backups.next())
        .isEqualTo(new BackupStep.MarkComplete(List.of(BackupFixture.SNAPSHOT), Samples.id("a")));
  }

  private BackupStep nextAfterInspection(BackupObservation.VolumeStatus status) {
    return BackupPlanner.next(
        fixture.state(),
        backups.backup(),
        new BackupObservation(Map.of(), Map.of("data", status), Map.of(), Set.of()));
  }

  @Test
  void copyThatAMoveLeftBehindIsNotSaved() {
    cluster.hasStamp("a", "data", new VolumeStamp(Samples.id("dropped"), 1, "b", false));
    backups.startRun();
    assertFails("the copy on node a is outdated");
  }

  @Test
  void promotedCopyIsNotSavedWhileItsFailoverCanBeUndone() {
    backups.deploy();
    backups.startRun();
    fixture.put(cluster.volume("data").withFormer(new Volume.FormerPrimary(1, 0)));
    assertFails("no task has started on node a since the failover");
  }

  @Test
  void volumeThatTheEngineLacksIsNotSaved() {
    backups.startRun();
    assertThat(
            nextAfterInspection(
                new BackupObservation.VolumeStatus(Optional.empty(), List.of(), false)))
        .isEqualTo(
            new BackupStep.Fail(
                List.of("data"), "the volume was deleted on node a; see 'skep status'", false));
  }

  @Test
  void missingVolumeFailsWithoutAdviceThatOutlastsItsRestore() {
    backups.deploy();
    backups.change(backup -> backup.addLastSnapshot(BackupFixture.SNAPSHOT));
    cluster.hasVolumes("a");
    backups.startRun();
    assertFails("was deleted on node a; see 'skep status'");
  }

  @Test
  void heldVolumeIsNotSavedWhileAnOrphanedContainerWritesToIt() {
    backups.deploy();
    backups.stopService();
    assertThat(nextAfterInspection(BackupFixture.existing("data", List.of("db.1.x"))))
        .isInstanceOfSatisfying(
            BackupStep.Fail.class, fail -> assertThat(fail.temporary()).isTrue());
  }

  /** Runs a service with a backup command, and returns its container. */
  private ContainerId deployWithCommand(String service, String... volumes) {
    fixture.service(
        service,
        1,
        mounts(volumes),
        spec -> spec.withBackup(new BackupHook(List.of("dump"), false, Duration.ofHours(24))));
    cluster.settle();
    Task task = fixture.newestTask(service, 1);
    Task.ContainerStatus container = new Task.ContainerStatus(service, 1, 0);
    fixture.apply(
        new Mutation.ReportTask(
            task.id(), Samples.id("a"), task.status().withContainer(container)));
    return container.id();
  }

  @Test
  void commandThatHangsDelaysNoOtherVolumeAndEndsBeforeTheRun() {
    cluster.hasVolumes("a", "data", "other", "plain");
    ContainerId hanging = deployWithCommand("db", "data");
    ContainerId other = deployWithCommand("wiki", "other");
    backups.configure(spec -> spec.withVolumes(List.of("data", "other", "plain")));
    backups.startRun();
    assertThat(backups.next()).isEqualTo(save(Source.IDLE, "", "plain"));
    backups.change(backup -> backup.addResults(List.of(Result.failed("plain", "skipped"))));

    assertThat(backups.next(Map.of(hanging, new CommandStatus.Running())))
        .isInstanceOfSatisfying(
            BackupStep.RunCommand.class,
            step -> {
              assertThat(step.container()).isEqualTo(other);
              assertThat(step.deadline())
                  .isBefore(fixture.now().plus(backups.backup().spec().timeout()));
            });
    assertThat(
            backups.next(
                Map.of(hanging, new CommandStatus.Running(), other, new CommandStatus.Exited(0))))
        .isEqualTo(capture("other"));
  }

  @Test
  void commandLastsAtMostOneIntervalOfTheBackupsThatItDelays() {
    cluster.hasVolumes("a", "data", "other");
    ContainerId db = deployWithCommand("db", "data");
    backups.startRun();
    backups.configure(spec -> spec.withSchedule("* * * * *"));
    assertThat(((BackupStep.RunCommand) backups.next()).hook().timeout()).hasHours(24);

    ScheduledBackup hourly = Samples.backup("hourly", "other");
    fixture.put(hourly.withSpec(hourly.spec().withSchedule("0 * * * *")));
    assertThat(((BackupStep.RunCommand) backups.next()).hook().timeout()).hasHours(1);
    assertThat(((BackupStep.Fail) backups.next(Map.of(db, new CommandStatus.Exited(124)))).cause())
        .contains("service db timed out after one interval of backup hourly");

    backups.configure(spec -> spec.withVolumes(List.of("data", "other")));
    backups.change(backup -> backup.addResults(List.of(Result.failed("other", "skipped"))));
    assertThat(((BackupStep.RunCommand) backups.next()).hook().timeout()).hasMinutes(1);
  }

  @Test
  void failedCommandAffectsOnlyTheVolumesOfItsService() {
    cluster.hasVolumes("a", "data", "shared", "other");
    ContainerId db = deployWithCommand("db", "data", "shared");
    ContainerId wiki = deployWithCommand("wiki", "shared", "other");
    backups.configure(spec -> spec.withVolumes(List.of("data", "shared", "other")));
    backups.startRun();
    BackupStep step =
        backups.next(Map.of(db, new CommandStatus.Exited(0), wiki, new CommandStatus.Exited(124)));
    assertThat(step.targets()).containsExactly("shared", "other");
    assertThat(((BackupStep.Fail) step).cause()).contains("service wiki timed out");
  }

  @Test
  void serviceThatIsSlowToStopLeavesTimeForTheOthers() {
    cluster.hasVolumes("a", "data", "other");
    backups.deploy(SpecModifier.stopForBackup(Duration.ofHours(24)));
    deployWithCommand("wiki", "other");
    backups.configure(spec -> spec.withVolumes(List.of("data", "other")));
    backups.startRun();
    assertThat(backups.next(PREPARED))
        .isEqualTo(new BackupStep.Stop(List.of("data"), fixture.node("a"), Duration.ofHours(3)));
  }

  @Test
  void newCommandDoesNotRunInAnOldTaskThatTheDeployerMayNotEnter() {
    cluster.hasVolumes("a", "data");
    deployWithCommand("db", "data");
    Metadata meta = Metadata.of(Samples.id("ci"), "ci", Map.of());
    fixture.put(new Token(meta, Access.deployer(List.of("shop")), "hash", "", "root", null));
    backups.startRun();
    // The task keeps its volume, which is outside the stack.
    fixture.updateService(
        "db",
        SpecModifier.labels(Map.of(Stack.NAMESPACE_LABEL, "shop")),
        spec ->
            spec.withTask(
                spec.task()
                    .withContainer(
                        spec.task()
                            .container()
                            .withMounts(
                                List.of(
                                    Mount.of(Mount.Type.VOLUME, "data", "/data", false)
                                        .withVolumeLabels(
                                            Map.of(Stack.NAMESPACE_LABEL, "shop")))))),
        spec -> spec.withBackup(new BackupHook(List.of("other"), false, BackupFixture.DOWNTIME)));
    assertFails("cannot run in a task of an earlier spec");
  }
}
