package dev.skep.controllers.task;

import static dev.skep.api.model.StandbySpec.Failover.AUTOMATIC;
import static dev.skep.api.state.SpecModifier.constraints;
import static dev.skep.api.state.SpecModifier.hostPort;
import static dev.skep.api.state.SpecModifier.volume;
import static dev.skep.controllers.volume.FailoverCluster.SINGLETON;
import static dev.skep.controllers.volume.FailoverCluster.standby;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Node;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.volume.FailoverCluster;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The database on node a needs a host port and 60% of the memory of its standby's node b. */
class StandbyRoomSchedulingTest {
  private final FailoverCluster db =
      new FailoverCluster(memoryPercent(60), hostPort(5432), SINGLETON, standby(AUTOMATIC));
  private final ClusterFixture fixture = db.fixture;

  private static SpecModifier memoryPercent(int percent) {
    long bytes = Samples.node("a").description().memoryBytes() / 100 * percent;
    return SpecModifier.reservation(new TaskSpec.Amount(0, bytes, 0, Map.of()));
  }

  /** Starts one replica on each node. Node b has no room for a second one and the database. */
  private void startReplicas() {
    fixture.service("web", 3, memoryPercent(25));
    // Node b ranks better than a node with more tasks and reservations.
    fixture.service("cache", 1, memoryPercent(20), constraints("node.hostname == c"));
    db.cluster.settle();
    assertThat(nodesOf("web")).isEqualTo("abc");
  }

  private String nodesOf(String service) {
    return String.join(
        "", db.cluster.running(service).stream().map(it -> it.substring(2)).sorted().toList());
  }

  @Test
  void replicaOfTheLostPrimaryLeavesRoomForTheFailover() {
    startReplicas();

    fixture.node("a", Node.State.DOWN);
    db.cluster.settleAfter(Duration.ofSeconds(10));

    assertThat(db.status()).isEqualTo("fencing");
    assertThat(nodesOf("web")).endsWith("bcc");
  }

  @Test
  void replicaOfTheDrainedPrimaryLeavesRoomForTheSwitchover() {
    startReplicas();

    fixture.node("a", Node.Availability.DRAIN);
    db.cluster.settleAfter(Duration.ofSeconds(10));

    assertThat(nodesOf("web")).isEqualTo("bcc");
    assertThat(db.volume("data").move()).isNotNull();
  }

  @Test
  void taskWithANewVolumeLeavesTheHostPort() {
    fixture.service("cache", 1, memoryPercent(20), constraints("node.hostname == c"));
    db.setState("a", Node.State.DOWN);

    fixture.service("other", 1, volume("other"), hostPort(5432));
    db.cluster.settle();

    assertThat(nodesOf("other")).isEqualTo("c");
  }

  @Test
  void tasksShareTheRemainingRoomAndTakeTheRestAsALastResort() {
    db.setState("a", Node.State.DOWN);

    fixture.service("web", 4, memoryPercent(30));
    db.cluster.settle();
    assertThat(nodesOf("web")).isEqualTo("bccc");

    fixture.service("api", 1, memoryPercent(30));
    db.cluster.settle();
    assertThat(nodesOf("api")).isEqualTo("b");
  }

  @Test
  void standbyOfAHealthyPrimaryDoesNotAffectTheSpread() {
    fixture.service("web", 2, memoryPercent(45));
    db.cluster.settle();

    assertThat(nodesOf("web")).isEqualTo("bc");
  }
}
