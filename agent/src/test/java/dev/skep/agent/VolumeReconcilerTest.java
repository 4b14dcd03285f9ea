package dev.skep.agent;

import static dev.skep.agent.Tasks.fullAssignment;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import dev.skep.agent.runtime.ContainerHandle;
import dev.skep.agent.runtime.ForeignWriter;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.task.ObservedContainer;
import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.AssignedVolume;
import dev.skep.api.wire.agent.AssignedVolume.Requirement;
import dev.skep.api.wire.agent.SessionMessage.VolumeReport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class VolumeReconcilerTest {
  private final SimulatedNode node = new SimulatedNode();

  private static Mount volume(String name, String target) {
    return Mount.of(Mount.Type.VOLUME, name, target, false);
  }

  @Test
  void reportsANewVolumeOnceAndWithoutDelay() {
    assertThat(AgentReports.poll(node.agent, VolumeReport.class))
        .contains(new VolumeReport(VolumeInventory.EMPTY));
    List<Mount> mounts =
        List.of(
            volume("data-{{.Task.Slot}}", "/data"),
            volume("", "/anonymous"),
            volume("shared", "/shared").withVolumeOptions(Map.of("type", "nfs")));

    node.agent.assign(fullAssignment(Tasks.task(1, container -> container.mounts(mounts))));

    VolumeInventory expected = VolumeInventory.of(List.of("data-1"), List.of("shared"));
    assertThat(AgentReports.poll(node.agent, VolumeReport.class))
        .contains(new VolumeReport(expected));
    assertThat(AgentReports.poll(node.agent, VolumeReport.class)).isEmpty();
    assertThat(node.agent.describe().volumes()).isEqualTo(expected);
  }

  @Test
  void repeatsTheReportInANewSession() {
    AgentReports.poll(node.agent, VolumeReport.class);

    node.agent.onSessionStart();

    assertThat(AgentReports.poll(node.agent, VolumeReport.class)).isPresent();
  }

  @Test
  void reportsNoInventoryUntilTheEngineHasResponded() {
    node.runtime.setOutage(true);
    node.replaceAgent(AssignmentCache.none());
    node.agent.onSessionStart();
    assertThat(node.agent.describe().volumes()).isNull();
    assertThat(AgentReports.poll(node.agent, VolumeReport.class)).isEmpty();

    node.runtime.setOutage(false);
    node.advance(Agent.Settings.defaults().resyncInterval());

    assertThat(AgentReports.poll(node.agent, VolumeReport.class)).isPresent();
  }

  private static final VolumeStamp STAMP = new VolumeStamp(new Id(3, 3), 10, "a", true);

  private static AssignedTask writer(int number) {
    return Tasks.task(number, container -> container.mounts(List.of(volume("data", "/data"))));
  }

  private void bind(Requirement requirement, VolumeStamp stamp, AssignedTask task) {
    node.agent.assignVolumes(
        List.of(new AssignedVolume("data", true, stamp, requirement, List.of(task.id()), "")));
  }

  private void createAndStamp() {
    bind(Requirement.NONE, STAMP, writer(1));
    node.agent.assign(fullAssignment(writer(1)));
    assertThat(stamps()).containsExactly(entry("data", STAMP));
    bind(Requirement.STAMPED, STAMP, writer(1));
    assertThat(node.state(writer(1))).isEqualTo("running");
    node.agent.assign(fullAssignment());
  }

  private Map<String, VolumeStamp> stamps() {
    return Objects.requireNonNull(node.agent.describe().volumes()).stamps();
  }

  private void assertWaits(AssignedTask task) {
    node.advance(Duration.ofMinutes(1));
    assertThat(node.status(task).state().isAfter(TaskState.STARTING)).isFalse();
    assertThat(node.status(task).message())
        .isEqualTo("waiting for the current data of volume data");
  }

  @Test
  void firstTaskStartsOnlyAfterTheLeaderHasRecordedTheStamp() throws RuntimeFailure {
    bind(Requirement.NONE, STAMP, writer(1));
    node.agent.assign(fullAssignment(writer(1)));
    bind(Requirement.EXISTS, STAMP, writer(1));
    node.advance(Duration.ofMinutes(1));

    assertThat(node.runtime.observe(ContainerHandle.of(writer(1))))
        .isInstanceOf(ObservedContainer.Created.class);
    assertThat(node.status(writer(1)).message())
        .isEqualTo("waiting for a manager to record volume data");

    bind(Requirement.STAMPED, STAMP, writer(1));
    assertThat(node.state(writer(1))).isEqualTo("running");
  }

  @Test
  void taskWaitsWhileAnotherContainerWritesToItsVolume() {
    node.runtime.foreignWriter = new ForeignWriter("shop-db-1", "data");
    node.agent.assign(fullAssignment(writer(1)));
    node.advance(Duration.ofMinutes(1));

    assertThat(node.state(writer(1))).isEqualTo("starting");
    assertThat(node.status(writer(1)).waitReason().orElseThrow().message())
        .contains("writes to volume data", "'docker stop shop-db-1'");

    node.runtime.foreignWriter = null;
    node.advance(Duration.ofSeconds(3));
    assertThat(node.state(writer(1))).isEqualTo("running");
  }

  @Test
  void taskDoesNotWaitForAVolumeThatCannotBeStamped() {
    Mount shared = volume("data", "/data").withVolumeOptions(Map.of("type", "nfs"));
    AssignedTask task = Tasks.task(1, container -> container.mounts(List.of(shared)));

    bind(Requirement.NONE, STAMP, task);
    node.agent.assign(fullAssignment(task));

    assertThat(node.state(task)).isEqualTo("running");
  }

  @Test
  void assignedTaskWaitsInsteadOfCreatingItsDeletedVolume() throws RuntimeFailure {
    createAndStamp();
    node.runtime.deleteVolume("data");

    bind(Requirement.STAMPED, STAMP, writer(2));
    node.agent.assign(fullAssignment(writer(2)));

    assertWaits(writer(2));
    assertThat(node.runtime.volumes().local()).isEmpty();
  }

  @Test
  void preparedTaskDoesNotStartOnARecreatedVolume() throws RuntimeFailure {
    createAndStamp();
    bind(Requirement.STAMPED, STAMP, writer(2));
    node.agent.assign(fullAssignment(writer(2).withDesired(TaskState.READY)));
    node.runtime.deleteVolume("data");
    node.runtime.create(writer(3), Map.of());

    node.agent.assign(fullAssignment(writer(2)));

    assertWaits(writer(2));
    assertThat(stamps()).isEmpty();

    VolumeStamp accepted = new VolumeStamp(STAMP.volume(), 11, "a", true);
    bind(Requirement.EXISTS, accepted, writer(2));
    assertThat(stamps()).containsExactly(entry("data", accepted));
    bind(Requirement.STAMPED, accepted, writer(2));
    assertThat(node.state(writer(2))).isEqualTo("running");
  }

  @Test
  void taskThatANewSessionRemovesDoesNotStartBeforeTheAssignmentsArrive() throws RuntimeFailure {
    createAndStamp();
    AssignedTask removed = writer(2).withPinned(true);
    bind(Requirement.STAMPED, STAMP, removed);
    node.agent.assign(fullAssignment(removed.withDesired(TaskState.READY)));
    node.runtime.deleteVolume("data");
    node.runtime.create(writer(3), Map.of());
    node.agent.assign(fullAssignment(removed));
    assertWaits(removed);

    node.agent.onSessionStart();
    node.agent.assignVolumes(
        List.of(new AssignedVolume("data", true, STAMP, Requirement.STAMPED, List.of(), "")));
    node.advance(Duration.ofSeconds(1));

    assertThat(node.runtime.observe(ContainerHandle.of(removed)))
        .isInstanceOf(ObservedContainer.Created.class);
  }

  @Test
  void taskDoesNotStartOnACopyThatALaterGenerationLeftBehind() {
    createAndStamp();
    VolumeStamp outdated = new VolumeStamp(STAMP.volume(), 11, "b", false);
    bind(Requirement.NONE, outdated, writer(1));

    bind(Requirement.EXISTS, STAMP, writer(2));
    node.agent.assign(fullAssignment(writer(2)));

    assertWaits(writer(2));
    assertThat(stamps()).containsExactly(entry("data", outdated));
  }

  @Test
  void cachedInstructionsApplyWithoutAManager(@TempDir Path directory) {
    AssignmentCache cache = AssignmentCache.inFile(directory.resolve("assignments"));
    node.replaceAgent(cache);
    createAndStamp();
    node.runtime.deleteVolume("data");
    bind(Requirement.STAMPED, STAMP, writer(2));
    node.agent.assign(fullAssignment(writer(2)));

    node.replaceAgent(cache);

    assertWaits(writer(2));
  }

  /** The simulated runtime has no counters, so each one is 0. */
  @Test
  void copyBelowTheCommittedPositionIsStampedAsOutdated() {
    createAndStamp();
    AssignedVolume volume =
        new AssignedVolume("data", true, STAMP, Requirement.STAMPED, List.of(writer(2).id()), "");

    node.agent.assignVolumes(List.of(volume.withPosition(1)));
    node.agent.assign(fullAssignment(writer(2)));

    assertWaits(writer(2));
    assertThat(stamps()).containsExactly(entry("data", STAMP.asOutdated()));
  }

  @Test
  void heldTaskHasAContainerButDoesNotStart() {
    createAndStamp();
    AssignedVolume volume =
        new AssignedVolume("data", true, STAMP, Requirement.STAMPED, List.of(writer(2).id()), "");

    node.agent.assignVolumes(List.of(volume.withHeld(true)));
    node.agent.assign(fullAssignment(writer(2)));
    assertThat(node.state(writer(2))).isEqualTo("ready");

    node.agent.assignVolumes(List.of(volume));
    assertThat(node.state(writer(2))).isEqualTo("running");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void volumeThatIsRecreatedBeforeTheConfirmationIsReportedAsDeleted(boolean stampedBeforeARestart)
      throws RuntimeFailure {
    node.runtime.create(writer(3), Map.of());
    if (stampedBeforeARestart) {
      node.runtime.stampVolume("data", STAMP);
    }
    bind(Requirement.EXISTS, STAMP, writer(1));
    assertThat(stamps()).containsExactly(entry("data", STAMP));

    node.runtime.deleteVolume("data");
    node.runtime.create(writer(4), Map.of());
    node.advance(Duration.ofMinutes(1));

    assertThat(node.runtime.volumes().stamps()).isEmpty();
    assertThat(node.agent.describe().lacksLocalVolume("data")).isTrue();
  }
}
