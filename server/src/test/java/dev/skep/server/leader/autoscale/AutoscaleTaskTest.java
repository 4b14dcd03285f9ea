package dev.skep.server.leader.autoscale;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.model.Autoscale;
import dev.skep.api.model.Event;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Policy;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Service;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.wire.rest.AutoscaleView;
import dev.skep.server.leader.runtime.TestLeader;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests what the task's rounds read and write. */
class AutoscaleTaskTest {
  private final AutoscaleFixture leader = new AutoscaleFixture();

  private List<String> events(String reason) {
    return leader
        .store
        .state()
        .events()
        .filter(event -> event.reason().equals(reason))
        .map(Event::message)
        .toList();
  }

  private AutoscaleView status() {
    return leader
        .rounds
        .status(leader.store.state().serviceByName("web").orElseThrow().id())
        .orElseThrow();
  }

  @Test
  void scalesOnceAndQueriesOnlyTheNodesWithTasks() throws Exception {
    leader.deploy(AutoscaleFixture.spec("web", 2, AutoscaleFixture.CPU));
    leader.node.cores = 1;

    leader.run(3);

    assertThat(events("ServiceAutoscaled"))
        .containsExactly("autoscaler: scaled from 2 to 4 replicas: cpu 100% (target 50%)");
    assertThat(leader.node.queried)
        .containsExactly(AutoscaleFixture.NODE, AutoscaleFixture.NODE, AutoscaleFixture.NODE);
  }

  @Test
  void historyDoesNotAttributeLoadToReplicasThatAreNotRunning() throws Exception {
    leader.deploy(AutoscaleFixture.spec("web", 2, AutoscaleFixture.CPU));
    leader.node.cores = 1;

    leader.run(2);

    assertThat(status().samples())
        .extracting(AutoscaleView.Sample::loadPercent)
        .containsExactly(200L, 100L);
  }

  @Test
  void scalesByTheRequestRateAndIgnoresACounterReset() throws Exception {
    leader.deploy(Samples.spec(ProxyService.NAME, 1));
    leader.deploy(
        AutoscaleFixture.spec(
            "web", 3, new Autoscale(1, 9, 0, 0, 10, Duration.ZERO, Duration.ZERO)));
    leader.node.requests = 1_000;
    leader.run(1);
    leader.node.requests += 750;
    leader.run(1);
    leader.node.requests = 0;
    leader.run(1);

    assertThat(events("ServiceAutoscaled"))
        .containsExactly(
            "autoscaler: scaled from 3 to 5 replicas: requests_per_second 17 (target 10)");
  }

  @Test
  void missingMetricsAreReportedOnce() throws Exception {
    leader.deploy(AutoscaleFixture.spec("web", 3, AutoscaleFixture.CPU));
    leader.node.reachable = false;
    long before = leader.store.state().revision().value();

    leader.run(ServiceAutoscaler.MAX_SAMPLES + 10);

    assertThat(leader.store.state().revision().value()).isEqualTo(before + 1);
    assertThat(events("AutoscaleBlocked")).hasSize(1);
    assertThat(status().message()).contains("measurements are missing");
    assertThat(status().samples()).hasSize(ServiceAutoscaler.MAX_SAMPLES);
  }

  @Test
  void rejectedStepIsReducedAndThenReportedOnce() throws Exception {
    String schema = "{\"properties\":{\"deploy\":{\"properties\":{\"replicas\":{\"maximum\":3}}}}}";
    leader.commit(
        List.of(
            new Mutation.Put(
                new Policy(
                    Metadata.of(Samples.id("small"), "small", Map.of()),
                    schema,
                    "at most 3 replicas",
                    Policy.Enforcement.REFUSE,
                    Map.of()))));
    leader.deploy(AutoscaleFixture.spec("web", 2, AutoscaleFixture.CPU));
    leader.node.cores = 2;

    leader.run(100);

    assertThat(events("ServiceAutoscaled")).singleElement().asString().contains("from 2 to 3");
    assertThat(events("AutoscaleBlocked")).hasSize(1);
    assertThat(status().message()).startsWith("cannot scale to 4 replicas: ");
  }

  @Test
  void roundsRunOnlyOnTheLeaderAndWhileAServiceIsAutoscaled() {
    AutoscaleTask task =
        new AutoscaleTask(leader.node, InstantSource.system(), Duration.ofMillis(10));
    try (TestLeader manager = new TestLeader()) {
      manager.run(task);
      manager.commit(Samples.create(Samples.spec("fixed", 1)));
      assertThat(manager.metric("active")).isZero();

      manager.commit(Samples.create(AutoscaleFixture.spec("web", 2, AutoscaleFixture.CPU)));
      Service web = manager.state().serviceByName("web").orElseThrow();
      await().atMost(Duration.ofMinutes(1)).until(() -> task.status(web.id()).isPresent());
      manager.depose();
      assertThat(task.status(web.id())).isEmpty();

      manager.elect();
      await().atMost(Duration.ofMinutes(1)).until(() -> task.status(web.id()).isPresent());
      manager.commit(new Mutation.Put(web.markRemoving()));
      await().atMost(Duration.ofMinutes(1)).until(() -> manager.metric("active") == 0);
    }
  }

  @Test
  void serviceOnTargetWritesNothing() throws Exception {
    leader.deploy(AutoscaleFixture.spec("web", 3, AutoscaleFixture.CPU));
    leader.node.cores = 0.5;
    var before = leader.store.state().revision();

    leader.run(50);

    assertThat(leader.store.state().revision()).isEqualTo(before);
  }
}
