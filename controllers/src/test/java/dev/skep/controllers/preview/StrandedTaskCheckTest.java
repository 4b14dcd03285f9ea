package dev.skep.controllers.preview;

import static dev.skep.api.state.SpecModifier.apart;
import static dev.skep.api.state.SpecModifier.constraints;
import static dev.skep.api.state.SpecModifier.image;
import static dev.skep.api.state.SpecModifier.replicas;
import static dev.skep.api.state.SpecModifier.with;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.state.Mutation;
import dev.skep.controllers.ClusterFixture;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests changes around a service that must run with a cache, and apart from a batch service. */
class StrandedTaskCheckTest {
  private final ClusterFixture cluster = ClusterFixture.nodes("a", "b", "c");

  StrandedTaskCheckTest() {
    cluster.finalizeUpgrade();
    cluster.service("cache", 1).tasks("cache", "1 running@a");
    cluster.service("batch", 1).tasks("batch", "1 running@b");
    cluster.service("app", 1, with("cache"), apart("batch")).tasks("app", "1 running@a");
  }

  private Optional<Map<String, Reason>> check(List<Mutation> request, int steps) {
    AtomicInteger left = new AtomicInteger(steps);
    return StrandedTaskCheck.of(
        cluster.state(),
        Requests.transaction(request),
        cluster.now(),
        () -> left.getAndDecrement() > 0);
  }

  private Set<String> stranded(List<Mutation> request) {
    return check(request, 1_000).orElseThrow().keySet();
  }

  private List<Mutation> move(String service, String node) {
    return Requests.update(cluster, service, constraints("node.hostname==" + node));
  }

  private static List<Mutation> both(List<Mutation> first, List<Mutation> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  @Test
  void targetMayMoveOnlyWhereItsFollowerCanRun() {
    assertThat(stranded(move("cache", "b"))).containsExactly("app");
    assertThat(stranded(move("cache", "c"))).isEmpty();
    assertThat(stranded(both(move("cache", "b"), move("batch", "c")))).isEmpty();
  }

  @Test
  void followerCountsIfTheSameRequestReplacesIt() {
    List<Mutation> release = Requests.update(cluster, "app", image("app:2"));
    assertThat(stranded(both(release, move("cache", "b")))).containsExactly("app");
    assertThat(stranded(both(move("cache", "b"), release))).containsExactly("app");
  }

  @Test
  void indirectFollowerCounts() {
    cluster.service("other", 1).tasks("other", "1 running@c");
    cluster.service("log", 1, with("app"), apart("other")).tasks("log", "1 running@a");
    assertThat(stranded(move("cache", "c"))).containsExactly("log");
  }

  @Test
  void targetMayStopOnlyWithItsFollower() {
    List<Mutation> stop = Requests.update(cluster, "cache", replicas(0));
    assertThat(stranded(stop)).containsExactly("app");
    assertThat(stranded(both(stop, Requests.update(cluster, "app", replicas(0))))).isEmpty();
  }

  @Test
  void nodeChangeCountsIfOneReplicaCannotLeave() {
    cluster
        .service("web", 3, apart("web"))
        .tasks("web", "1 running@a", "2 running@b", "3 running@c");
    assertThat(stranded(List.of(new Mutation.Put(cluster.node("c").withDedicated("gpu")))))
        .containsExactly("web");
    assertThat(stranded(Requests.drain(cluster, "a"))).isEmpty();
  }

  @Test
  void existingViolationDoesNotCount() {
    cluster.service("late", 1, with("batch"), apart("other")).tasks("late", "1 running@c");
    cluster.service("other", 1).tasks("other", "1 running@b");
    assertThat(stranded(Requests.label(cluster, "c", Map.of("a", "b")))).isEmpty();
  }

  @Test
  void releaseNeedsAPredictionOnlyIfItsTasksCanMove() {
    List<Mutation> release = Requests.update(cluster, "cache", image("cache:2"));
    assertThat(check(release, 0)).contains(Map.of());
    cluster.node("a", Node.Availability.PAUSE);
    assertThat(check(release, 0)).isEmpty();
    assertThat(stranded(release)).containsExactly("app");
  }
}
