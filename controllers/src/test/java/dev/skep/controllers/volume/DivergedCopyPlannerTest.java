package dev.skep.controllers.volume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.skep.api.model.DivergedCopy;
import dev.skep.api.model.Node;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.Samples;
import dev.skep.api.volume.DivergedCopies;
import dev.skep.api.volume.Failbacks;
import dev.skep.api.wire.agent.AssignedVolume;
import dev.skep.controllers.ClusterFixture;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Follows the data of node a after its volume has failed over to node b. */
class DivergedCopyPlannerTest {
  private static final String RENAMED = "data-diverged-20260101T120000Z";

  private final FailoverCluster db =
      new FailoverCluster(FailoverCluster.standby(StandbySpec.Failover.MANUAL));
  private final ClusterFixture fixture = db.fixture;
  private final VolumeStamp stamp = db.volume("data").stamp();

  @BeforeEach
  void failOver() {
    db.setState("a", Node.State.DOWN);
    failOverTo("b");
  }

  private void failOverTo(String node) {
    Volume before = db.volume("data");
    fixture.put(
        DivergedCopies.record(
            fixture.state(),
            before,
            before.boundTo(fixture.node(node)),
            fixture.now(),
            fixture.now()));
    db.reportStamps(node, Map.of("data", db.volume("data").stamp()));
  }

  private List<String> renamable() {
    return DivergedCopyPlanner.renamable(fixture.state()).stream()
        .map(entry -> entry.node().meta().name() + " " + entry.newName())
        .toList();
  }

  private void assertProtectedAndNotOutdated(String node, String name) {
    assertThat(VolumeAssignments.of(fixture.state(), Samples.id(node)))
        .extracting(AssignedVolume::name, AssignedVolume::protect, AssignedVolume::stamp)
        .contains(tuple(name, true, null));
  }

  @Test
  void isRenamedOnceItsNodeHasStoppedTheTask() {
    assertThat(renamable()).isEmpty();
    fixture.node("a", Node.State.READY);
    assertThat(renamable()).isEmpty();
    assertProtectedAndNotOutdated("a", "data");
    assertProtectedAndNotOutdated("a", RENAMED);

    db.cluster.settle();
    assertThat(renamable()).containsExactly("a " + RENAMED);

    db.cluster.hasVolumes("a", "data", RENAMED);
    assertThat(DivergedCopyPlanner.finished(fixture.state())).as("interrupted rename").isEmpty();
    db.cluster.hasVolumes("a", RENAMED);
    assertThat(renamable()).isEmpty();
    assertThat(DivergedCopyPlanner.finished(fixture.state())).hasSize(1);
  }

  @Test
  void renamedCopyIsProtectedWithoutARecordOrAService() {
    fixture.put(db.volume("data").withDiverged(List.of())).removeService("db");
    db.cluster.hasVolumes("a", RENAMED);

    assertProtectedAndNotOutdated("a", RENAMED);
  }

  @Test
  void isRecognizedByItsStampIfTheHostJoinsAgain() {
    fixture.node("again", node -> node);
    db.reportStamps("again", Map.of("data", stamp));

    assertThat(renamable()).containsExactly("again " + RENAMED);
    assertProtectedAndNotOutdated("again", "data");
  }

  @Test
  void copyThatAMoveCompletesOnAFormerPrimaryWithoutDataIsNotRenamed() {
    db.cluster.hasVolumes("a");
    db.setState("a", Node.State.READY);
    Volume.Move move = new Volume.Move(Samples.id("a"), Samples.id("move"));
    fixture.put(db.volume("data").withMove(move.withPhase(Volume.Move.Phase.SWITCHING)));

    db.cluster.hasVolumes("a", "data");

    assertThat(renamable()).isEmpty();
  }

  @Test
  void anotherNodeCannotEndTheRecord() {
    db.cluster.hasVolumes("c", RENAMED);

    assertThat(DivergedCopyPlanner.finished(fixture.state())).isEmpty();
  }

  @Test
  void survivesLaterFailoversAndARelease() {
    fixture.node("b", Node.State.DOWN).advanceTime(Duration.ofHours(1));
    failOverTo("c");
    fixture.put(db.volume("data").released(List.of())).removeService("db");

    fixture.node("a", Node.State.READY);
    db.setState("b", Node.State.READY);

    assertThat(renamable()).containsExactly("a " + RENAMED, "b data-diverged-20260101T130000Z");
  }

  @Test
  void nameFitsAFileName() {
    String name = db.volume("data").diverged().getFirst().nameFor("x".repeat(255));

    assertThat(name).hasSize(255);
    assertThat(DivergedCopy.volumeOf(name)).isPresent();
  }

  @Test
  void volumeThatWasAddedAfterTheFailoverPreventsAFailbackOnlyIfItHasData() {
    fixture.put(db.volume("data").withFormer(new Volume.FormerPrimary(stamp.generation(), 0)));
    fixture.put(db.volume("wal").boundTo(fixture.node("b")).withProvisional(true));
    fixture.node("a", Node.State.READY);

    assertThat(DivergedCopyPlanner.failback(fixture.state(), "data").orElseThrow().group())
        .containsExactly(db.volume("data"));

    fixture.put(db.volume("wal").withProvisional(false));

    assertThat(Failbacks.group(fixture.state(), db.volume("data"))).isEmpty();
  }
}
