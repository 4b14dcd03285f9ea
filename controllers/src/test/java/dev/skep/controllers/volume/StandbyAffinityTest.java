package dev.skep.controllers.volume;

import static dev.skep.api.state.SpecModifier.apart;
import static dev.skep.api.state.SpecModifier.constraints;
import static dev.skep.api.state.SpecModifier.volume;
import static dev.skep.api.state.SpecModifier.with;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.volume.Standbys;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.placement.FailoverTargets;
import dev.skep.controllers.placement.MoveTargets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests standbys and failovers of a database that other services have placement rules about. */
class StandbyAffinityTest {

  private static final SpecModifier STANDBY = FailoverCluster.standby(StandbySpec.Failover.MANUAL);

  private final FailoverCluster db = new FailoverCluster(STANDBY);
  private final ClusterFixture fixture = db.fixture;

  private Standbys.Group group() {
    return Standbys.groupOf(fixture.state(), "data").orElseThrow();
  }

  private Optional<String> obstacle() {
    return FailoverTargets.findObstacle(fixture.state(), group().volumes()).map(Reason::message);
  }

  private List<String> ranking() {
    return new StandbyPlacement(fixture.state(), group())
        .rank().stream().map(it -> it.meta().name()).toList();
  }

  @Test
  void movableTaskMakesWayForAFailover() {
    fixture.service("batch", 1, apart("db")).tasks("batch", "1 running@b");
    assertThat(ranking()).containsExactly("b", "c");
    db.setState("a", Node.State.DOWN);
    assertThat(obstacle()).isEmpty();

    db.cluster.hasVolumes("b", "data", "wal");
    group().volumes().forEach(it -> fixture.put(it.withStandby(null).boundTo(fixture.node("b"))));
    db.reportStamps(
        "b", Map.of("data", db.volume("data").stamp(), "wal", db.volume("wal").stamp()));
    db.cluster.settleAfter(Duration.ofMinutes(1));
    db.cluster.settleAfter(Duration.ofMinutes(1));

    assertThat(db.cluster.running("batch")).containsExactly("1@c");
    assertThat(db.cluster.running("db")).contains("1@b");
  }

  @Test
  void taskThatCouldOnlyMoveToThePrimaryIsAnObstacleBeforeThePrimaryFails() {
    fixture
        .service("batch", 1, constraints("node.hostname != c"), apart("db"))
        .tasks("batch", "1 running@b");

    assertThat(obstacle())
        .contains("service db cannot run on node b, which has a task of batch ('apart' rule)");
    assertThat(ranking()).containsExactly("c", "b");
  }

  @Test
  void followerThatCannotUseTheStandbyPreventsAMoveButNoFailover() {
    fixture
        .service("app", 1, constraints("node.hostname != b"), with("db"))
        .tasks("app", "1 running@a");

    assertThat(obstacle()).isEmpty();
    assertThat(ranking()).containsExactly("c", "b");
    assertThat(MoveTargets.findRuleAgainstMove(fixture.state(), group().names(), fixture.node("b")))
        .isPresent();
  }

  @Test
  void pinnedFollowerJoinsTheGroupOnlyIfItAsksForAStandby() {
    fixture.service("app", 1, with("db"), volume("files"));
    db.cluster.settle();
    assertThat(group().names()).containsExactly("data", "wal");
    assertThat(
            MoveTargets.of(fixture.state(), group().names()).volumesLeftBehind(fixture.node("b")))
        .containsExactly("files");

    fixture.updateService("app", STANDBY);
    assertThat(group().names()).containsExactly("data", "files", "wal");
  }
}
