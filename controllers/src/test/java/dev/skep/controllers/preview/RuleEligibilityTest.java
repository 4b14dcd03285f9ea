package dev.skep.controllers.preview;

import static dev.skep.api.state.SpecModifier.apart;
import static dev.skep.api.state.SpecModifier.image;
import static dev.skep.api.state.SpecModifier.volume;
import static dev.skep.api.state.SpecModifier.with;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.state.Mutation;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.task.VolumeCluster;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the eligibility check for services that have rules about other services. */
class RuleEligibilityTest {

  private final ClusterFixture cluster = ClusterFixture.nodes("a", "b");

  private List<String> withoutNode(List<Mutation> request) {
    return EligibilityCheck.of(cluster.state(), Requests.transaction(request), cluster.now())
        .stream()
        .map(EligibilityCheck.Finding::service)
        .toList();
  }

  @Test
  void drainLeavesEitherSideOfAnApartRuleWithoutANode() {
    cluster
        .service("db", 1)
        .tasks("db", "1 running@a")
        .service("web", 1, apart("db"))
        .tasks("web", "1 running@b");

    assertThat(withoutNode(Requests.drain(cluster, "a"))).containsExactly("db");
    assertThat(withoutNode(Requests.drain(cluster, "b"))).containsExactly("web");
    assertThat(withoutNode(Requests.update(cluster, "web", image("web:2")))).isEmpty();
  }

  @Test
  void servicesThatRunTogetherCanLeaveTogether() {
    cluster
        .service("db", 1)
        .tasks("db", "1 running@a")
        .service("web", 1, with("db"))
        .tasks("web", "1 running@a");

    assertThat(withoutNode(Requests.drain(cluster, "a"))).isEmpty();
  }

  @Test
  void followerOfAPinnedTaskDoesNotPreventADrainThatMovesTheVolume() {
    VolumeCluster volumes = new VolumeCluster(cluster);
    volumes.hasVolumes("a", "data");
    cluster.service("db", 1, volume("data")).service("web", 1, with("db"));
    volumes.settle();

    assertThat(withoutNode(Requests.drain(cluster, "a"))).containsExactly("db");
  }

  @Test
  void newServiceDisplacesNoRunningTask() {
    cluster.service("db", 2).tasks("db", "1 running@a", "2 running@b");

    assertThat(withoutNode(Requests.create("web", 1, apart("db")))).containsExactly("web");
  }

  @Test
  void newServicesAreJudgedTogether() {
    assertThat(
            withoutNode(
                Stream.concat(
                        Requests.create("db", 1).stream(),
                        Requests.create("web", 1, with("db")).stream())
                    .toList()))
        .isEmpty();
  }
}
