package dev.skep.controllers.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.BackupHook;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Node;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.task.VolumeCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class BackupPlannerTest {
  private final BackupFixture backups = BackupFixture.create();
  private final ClusterFixture fixture = backups.fixture();
  private final VolumeCluster cluster = backups.cluster();

  private void assertFails(String cause) {
    assertThat(backups.next())
        .isInstanceOfSatisfying(
            BackupStep.Fail.class, fail -> assertThat(fail.cause()).contains(cause));
  }

  @Test
  void stopsWaitsSavesAndPrunesInOrder() {
    backups.deploy();
    backups.configure(spec -> spec.withRetention(Map.of("last", 1)));
    backups.startRun();
    assertThat(backups.next()).isInstanceOf(BackupStep.Stop.class);
    backups.hold();
    cluster.runControllers();
    assertThat(backups.next()).isInstanceOf(BackupStep.Wait.class);
    fixture.advanceTime(Duration.ofSeconds(1));
    cluster.settle();
    assertThat(backups.next()).isInstanceOf(BackupStep.Save.class);
    backups.save();
    assertThat(backups.next()).isEqualTo(new BackupStep.Prune(List.of("data"), Samples.id("a")));
    assertThat(cluster.running("db")).containsExactly("1@a");
  }

  @Test
  void savesWithoutStoppingIfServiceHasNoHook() {
    backups.deploy(spec -> spec.withBackup(null));
    backups.startRun();
    assertThat(backups.next())
        .isEqualTo(
            new BackupStep.Save(List.of("data"), fixture.node("a"), List.of(), Optional.empty()));
  }

  @Test
  void volumesOfOneTaskAreSavedTogether() {
    List<ContainerSpec.Mount> mounts =
        Stream.of("data", "wal")
            .map(name ->
                ContainerSpec.Mount.of(ContainerSpec.Mount.Type.VOLUME, name, "/" + name, false))
            .toList();
    cluster.hasVolumes("a", "data", "other", "wal");
    backups.deploy(spec ->
        spec.withTask(spec.task().withContainer(spec.task().container().withMounts(mounts))));
    backups.configure(spec -> spec.withVolumes(List.of("data", "other", "wal")));
    backups.startRun();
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
    assertThat(backups.next()).isInstanceOf(BackupStep.Stop.class);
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
}
