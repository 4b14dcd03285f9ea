package dev.skep.controllers.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Plan;
import dev.skep.controllers.task.VolumeCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a hold stops a service, and that the service starts again afterward. */
class VolumeHoldTest {
  private final BackupFixture backups = BackupFixture.create();
  private final ClusterFixture fixture = backups.fixture();
  private final VolumeCluster cluster = backups.cluster();

  @Test
  void shutdownDuringTheHoldFailsTheBackupAndTheServiceStartsAfterTheBoot() {
    backups.deploy();
    backups.stopService();

    fixture.node("a", Node.Departure.Kind.SHUTDOWN);
    fixture.apply(
        new Mutation.ReportNode(
            Samples.id("a"), fixture.node("a").status().withState(Node.State.DOWN)));
    assertThat(backups.next())
        .isEqualTo(new BackupStep.Fail(List.of("data"), "node a is down", false));

    backups.cluster().settleAfter(BackupFixture.DOWNTIME);
    fixture.node("a", Node.State.READY);
    backups.cluster().settle();
    assertThat(backups.cluster().running("db")).containsExactly("1@a");
  }

  private void assertStartsAfterSave() {
    backups.save();
    assertThat(cluster.running("db")).containsExactly("1@a");
  }

  @Test
  void nightlyStopsDoNotUseUpRestartAttempts() {
    backups.deploy(SpecModifier.restartAttempts(1, Duration.ZERO));
    for (int night = 0; night < 3; night++) {
      backups.stopService();
      assertStartsAfterSave();
    }
    crash();
    assertThat(cluster.running("db")).containsExactly("1@a");
    crash();
    assertThat(cluster.running("db")).isEmpty();
  }

  private void crash() {
    fixture.reportTask(fixture.newestTask("db", 1), TaskState.FAILED);
    cluster.settleAfter(Duration.ofMinutes(1));
  }

  @Test
  void singletonWithoutRestartsStartsAgainAlthoughItsDependencyIsStopped() {
    fixture.settings(settings -> settings.withTaskHistoryLimit(0)).service("cache", 1);
    backups.deploy(
        SpecModifier.restart(TaskSpec.RestartPolicy.Condition.NONE),
        SpecModifier.dependsOn(
            new ServiceSpec.Dependency(
                "cache", ServiceSpec.Dependency.Condition.SERVICE_STARTED, true, false)),
        spec ->
            spec.withTask(
                spec.task()
                    .withIsolation(new IsolationPolicy(null, IsolationPolicy.DEFAULT_LEASE))));
    fixture.removeService("cache");
    backups.stopService();
    assertStartsAfterSave();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void pendingTaskDoesNotTakeTheHostPort(boolean updatedDuringHold) {
    backups.deploy(SpecModifier.hostPort(5432));
    fixture.service("rival", 1, SpecModifier.hostPort(5432));
    backups.stopService();
    if (updatedDuringHold) {
      fixture.updateService("db", SpecModifier.forceUpdate());
      cluster.settle();
    }
    assertStartsAfterSave();
    assertThat(fixture.newestTask("db", 1).revision()).isEqualTo(fixture.service("db").revision());
  }

  @Test
  void unschedulableUpdateDuringAHoldKeepsThePreviousRevision() {
    fixture.service("web", 1, SpecModifier.hostPort(80));
    backups.deploy();
    backups.stopService();
    fixture.updateService("db", SpecModifier.hostPort(80));
    cluster.settle();
    assertStartsAfterSave();
  }

  @Test
  void holdDoesNotRollOutAPausedUpdate() {
    backups.deploy();
    Id working = fixture.service("db").revision();
    Service updated = fixture.updateService("db", SpecModifier.forceUpdate()).service("db");
    fixture.apply(
        new Mutation.ReportUpdate(
            updated.id(),
            UpdateStatus.updating(updated.revision(), fixture.now(), 1)
                .paused(ReasonCode.TASK_FAILED.of("task", ""))));
    backups.stopService();
    assertStartsAfterSave();
    assertThat(fixture.newestTask("db", 1).revision()).isEqualTo(working);
  }

  @Test
  void scalingUpDuringAHoldStartsNoWriter() {
    backups.deploy();
    backups.stopService();
    fixture.updateService("db", SpecModifier.replicas(2));
    cluster.settle();
    assertThat(cluster.running("db")).isEmpty();
    Plan stale =
        Plan.of(
            List.of(
                new Mutation.AssignTask(fixture.newestTask("db", 2).id(), Samples.id("a"), "")));
    assertThat(fixture.tryCommit(stale)).isNotInstanceOf(TransactionOutcome.Accepted.class);
    backups.save();
    assertThat(cluster.running("db")).hasSize(2);
  }

  @Test
  void restoreStopsTheReaderOfAnUnboundVolumeUntilItsBackupIsDeleted() {
    fixture.service(
        "db",
        1,
        SpecModifier.mount(
            ContainerSpec.Mount.of(ContainerSpec.Mount.Type.VOLUME, "data", "/data", true)));
    VolumeRestore restore = backups.startRestore(VolumeRestore.Phase.STOPPING);
    fixture.put(
        Volume.unbound(Metadata.of(Samples.id("data"), "data", Map.of()))
            .withHold(new Volume.Hold(restore.id(), null)));
    cluster.settle();
    assertThat(cluster.running("db")).isEmpty();

    fixture.apply(new Mutation.Delete(Kind.BACKUP, backups.backup().id()));
    cluster.settleAfter(Duration.ofMinutes(1));
    assertThat(cluster.running("db")).containsExactly("1@a");
    assertThat(fixture.state().volumes()).isEmpty();
  }
}
