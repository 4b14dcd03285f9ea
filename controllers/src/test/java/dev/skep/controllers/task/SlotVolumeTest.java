package dev.skep.controllers.task;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Durability;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SlotVolumes;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.ContainerId;
import dev.skep.api.value.Kind;
import dev.skep.api.value.SlotVolumeName;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.gc.TaskGcController;
import dev.skep.controllers.placement.SlotVolumeHandover;
import dev.skep.controllers.slots.SlotId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how the volume of an image's {@code VOLUME} reaches the next task of its slot. */
class SlotVolumeTest {
  private final ClusterFixture fixture = ClusterFixture.nodes("n1", "n2");
  private String volume = "";

  @BeforeEach
  void runOnSecondNode() {
    fixture.finalizeUpgrade();
    list("n1");
    list("n2");
    fixture.service("db", 1);
    Task first = addTask("first");
    fixture.placeTask(first, "n2", TaskState.RUNNING);
    Task running = fixture.newestTask("db", 1);
    Task.ContainerStatus container =
        new Task.ContainerStatus(ContainerId.of("c".repeat(64)), 1, 0, null, List.of("/data"));
    fixture.apply(
        new Mutation.ReportTask(
            first.id(), running.node(), running.status().withContainer(container)));
    volume =
        SlotVolumeName.of("db", first.service(), first.slotKey(), first.id(), "/data").toString();
  }

  private Task addTask(String name) {
    return addTask("db", name);
  }

  private Task addTask(String service, String name) {
    Task task =
        Task.pending(
            Samples.id(name),
            fixture.service(service).id(),
            fixture.service(service).revision(),
            1,
            TaskState.RUNNING);
    fixture.put(task);
    return task;
  }

  private void list(String node, String... names) {
    VolumeInventory inventory = VolumeInventory.of(List.of(names), List.of());
    fixture.apply(
        new Mutation.DescribeNode(
            Samples.id(node), fixture.node(node).description().withVolumes(inventory)));
  }

  private void bind() {
    list("n2", volume);
    fixture.reconcile(new SlotVolumeController(), fixture.node("n2").id());
  }

  private void replace(boolean stopped) {
    Task old = fixture.oldestTask("db", 1);
    fixture.apply(new Mutation.SetDesiredState(old.id(), TaskState.SHUTDOWN));
    if (stopped) {
      fixture.apply(
          new Mutation.ReportTask(
              old.id(), old.node(), old.status().withState(TaskState.SHUTDOWN)));
    }
    addTask("second");
    schedule();
  }

  private void schedule() {
    fixture.reconcile(new SchedulerController(), SchedulerController.Scope.CLUSTER);
  }

  private Task next() {
    return fixture.state().task(Samples.id("second")).orElseThrow();
  }

  private Volume stored() {
    return fixture.state().volumeByName(volume).orElseThrow();
  }

  @Test
  void nextTaskGetsTheVolumeOnItsNode() {
    bind();
    replace(true);

    assertThat(next().node()).isEqualTo(fixture.node("n2").id());
    assertThat(SlotVolumes.mountedBy(fixture.state(), next())).containsExactly(volume);
  }

  @Test
  void nextTaskGetsAVolumeThatTheNodeHasNotListedYet() {
    replace(true);

    assertThat(SlotVolumes.mountedBy(fixture.state(), next())).containsExactly(volume);
    bind();
    assertThat(stored().isEstablished()).isTrue();
  }

  @Test
  void slotKeepsAVolumeThatIsListedAfterItsTaskWasDeleted() {
    Task first = fixture.oldestTask("db", 1);
    fixture.apply(new Mutation.Delete(Kind.TASK, first.id()));
    bind();
    addTask("second");
    schedule();

    assertThat(SlotVolumes.mountedBy(fixture.state(), next())).containsExactly(volume);
  }

  @Test
  void nextTaskWaitsForTheListOfAConnectingNodeIfTheContainerIsGone() {
    Task first = fixture.oldestTask("db", 1);
    fixture.node("n2", Node.State.UNKNOWN);
    fixture.apply(
        new Mutation.ReportTask(first.id(), first.node(), Task.Status.of(TaskState.FAILED, "")));
    replace(false);
    assertThat(next().node()).isNull();

    fixture.node("n2", Node.State.READY);
    bind();
    schedule();
    assertThat(SlotVolumes.mountedBy(fixture.state(), next())).containsExactly(volume);
  }

  @Test
  void slotKeepsItsVolumeIfALateReportLacksTheStamp() {
    bind();
    VolumeInventory stamped =
        VolumeInventory.of(List.of(volume), List.of()).withStamps(Map.of(volume, stored().stamp()));
    Mutation report =
        new Mutation.DescribeNode(
            Samples.id("n2"), fixture.node("n2").description().withVolumes(stamped));
    fixture.apply(report);
    list("n2", volume);
    fixture.apply(report);
    replace(true);

    assertThat(SlotVolumes.mountedBy(fixture.state(), next())).containsExactly(volume);
  }

  @Test
  void nextTaskWaitsUntilItsPredecessorHasStopped() {
    bind();
    replace(false);

    assertThat(next().node()).isNull();
    assertThat(fixture.waitReason(next().id())).contains("previous task to stop using");
  }

  @Test
  void nextTaskWaitsAMinuteForAPredecessorWhoseVolumesAreUnknown() {
    fixture.service("cache", 1);
    Task first = addTask("cache", "preparing");
    fixture.placeTask(first, "n2", TaskState.PREPARING);
    fixture.apply(new Mutation.SetDesiredState(first.id(), TaskState.SHUTDOWN));
    addTask("cache", "second");
    schedule();
    assertThat(fixture.waitReason(next().id())).contains("previous task to stop on node n2");

    fixture.advanceTime(Duration.ofMinutes(1));
    schedule();
    assertThat(next().node()).isNotNull();
  }

  @Test
  void volumeFollowsItsTaskOffADrainedNode() {
    bind();
    fixture.node("n2", Node.Availability.DRAIN);
    replace(true);

    assertThat(next().node()).isNull();
    assertThat(stored().isRelocatingTo(fixture.node("n1").id())).isTrue();
  }

  @Test
  void failedMoveIsRepeatedAndNeverGivesUpTheData() {
    bind();
    fixture.put(stored().withMoveFailure(ReasonCode.VOLUME_TARGET_FULL.of("n1", "2 GiB", "1 GiB")));
    fixture.node("n2", Node.Availability.DRAIN);
    replace(true);
    assertThat(fixture.waitReason(next().id())).contains("could not be moved", "2 GiB", "release");

    fixture.advanceTime(Duration.ofMinutes(1));
    schedule();
    assertThat(stored().isRelocating()).isTrue();
    assertThat(next().node()).isNull();
  }

  @Test
  void taskLeavesALostNodeAndItsVolumeIsNamed() {
    bind();
    assertThat(SlotVolumes.leftBehind(fixture.state())).isEmpty();
    fixture.node("n2", Node.State.DOWN);
    replace(false);

    assertThat(next().node()).isEqualTo(fixture.node("n1").id());
    assertThat(SlotVolumes.leftBehind(fixture.state()))
        .map(copy -> copy.name().toString())
        .containsExactly(volume);
  }

  @Test
  void oldVolumeThatIsBoundAgainDoesNotReturnToTheSlot() {
    bind();
    fixture.node("n2", Node.State.DOWN);
    replace(false);
    String own =
        SlotVolumeName.of("db", next().service(), next().slotKey(), next().id(), "/data")
            .toString();
    list("n1", own);
    fixture.reconcile(new SlotVolumeController(), fixture.node("n1").id());
    fixture.put(stored().boundTo(fixture.node("n2")));

    assertThat(SlotVolumes.of(fixture.state(), next())).map(Volume::name).containsExactly(own);
  }

  @Test
  void volumeStaysBoundWhileNoOtherNodeCanRunTheTask() {
    bind();
    fixture.node("n1", Node.Availability.DRAIN).node("n2", Node.State.DOWN);
    replace(false);

    assertThat(stored().node()).isEqualTo(fixture.node("n2").id());
  }

  @Test
  void taskWaitsForARebootButNotForever() {
    bind();
    fixture.node("n2", Node.Departure.Kind.SHUTDOWN);
    fixture.apply(
        new Mutation.ReportNode(
            Samples.id("n2"), fixture.node("n2").status().withState(Node.State.DOWN)));
    replace(true);
    assertThat(fixture.waitReason(next().id())).contains("rebooting");

    fixture.advanceTime(SlotVolumeHandover.REBOOT_TIMEOUT);
    schedule();
    assertThat(next().node()).isEqualTo(fixture.node("n1").id());
  }

  @Test
  void disposablePathDoesNotDelayADrain() {
    bind();
    fixture.updateService("db", SpecModifier.data("/data", Durability.DISPOSABLE));
    fixture.node("n2", Node.Availability.DRAIN);
    replace(true);

    assertThat(next().node()).isEqualTo(fixture.node("n1").id());
  }

  @Test
  void holderIsDeletedAfterTheEarlierTasksOfItsSlot() {
    Task first = fixture.oldestTask("db", 1);
    Task second = addTask("second");
    fixture.placeTask(second, "n1", TaskState.RUNNING);
    Task.Status stopped = first.status().withState(TaskState.SHUTDOWN);
    fixture.apply(new Mutation.SetDesiredState(first.id(), TaskState.REMOVE));
    fixture.apply(new Mutation.SetDesiredState(second.id(), TaskState.REMOVE));
    fixture.apply(new Mutation.ReportTask(second.id(), next().node(), stopped));

    fixture.reconcile(new TaskGcController(), SlotId.of(first));
    assertThat(SlotVolumes.holder(fixture.state(), first.service(), first.slotKey()))
        .contains(next());

    fixture.apply(new Mutation.ReportTask(first.id(), first.node(), stopped));
    fixture.advanceTime(Duration.ofMinutes(1));
    fixture.reconcile(new TaskGcController(), SlotId.of(first));
    assertThat(fixture.state().tasks()).isEmpty();
  }

  @Test
  void removedHolderStaysUntilItsVolumeIsBound() {
    Task first = fixture.oldestTask("db", 1);
    fixture.apply(new Mutation.SetDesiredState(first.id(), TaskState.REMOVE));
    fixture.apply(
        new Mutation.ReportTask(
            first.id(), first.node(), first.status().withState(TaskState.SHUTDOWN)));

    fixture.reconcile(new TaskGcController(), SlotId.of(first));
    assertThat(fixture.state().tasks()).hasSize(1);

    list("n2", volume);
    fixture.reconcile(new SlotVolumeController(), fixture.node("n2").id());
    fixture.reconcile(new TaskGcController(), SlotId.of(first));
    assertThat(fixture.state().tasks()).isEmpty();
  }
}
