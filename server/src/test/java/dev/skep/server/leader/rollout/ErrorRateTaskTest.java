package dev.skep.server.leader.rollout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.model.ProxyService;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.RolloutSpec;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.rest.UpdateCountsView;
import dev.skep.api.wire.rest.UpdateCountsView.Responses;
import dev.skep.server.leader.runtime.TestLeader;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ErrorRateTaskTest {
  @Test
  void newLeaderRecordsTheFailureOnceTheProxyResponds() {
    try (TestLeader leader = new TestLeader()) {
      Task proxy = Samples.task(ProxyService.NAME, 1);
      leader.commit(new Mutation.Put(Samples.cluster()), new Mutation.Put(Samples.node("n")));
      leader.commit(Samples.create(Samples.spec(ProxyService.NAME, 1)));
      leader.commit(
          Samples.create(Samples.spec("web", 1).withRollout(new RolloutSpec(0.01, null))));
      leader.commit(
          new Mutation.Put(proxy),
          new Mutation.AssignTask(proxy.id(), TestLeader.SELF, "assigned"),
          new Mutation.ReportTask(
              proxy.id(), TestLeader.SELF, Task.Status.of(TaskState.RUNNING, "")));
      Service web = leader.state().serviceByName("web").orElseThrow();
      var counts =
          new UpdateCountsView.Update(
              web.id().toString(),
              web.rollout(),
              new Responses(90, 30),
              new Responses(800, 0),
              Responses.NONE,
              0,
              0);
      AtomicInteger queries = new AtomicInteger();
      AtomicBoolean reachable = new AtomicBoolean();
      ErrorRateTask task =
          new ErrorRateTask(
              _ -> {
                queries.incrementAndGet();
                return reachable.get()
                    ? CompletableFuture.completedStage(new UpdateCountsView(List.of(counts)))
                    : CompletableFuture.failedStage(new IllegalStateException("unreachable"));
              },
              Instant::now);
      leader.run(task);
      leader.elect();
      assertThat(task.keys(leader.state())).isEmpty();

      Instant now = Instant.now();
      UpdateStatus status =
          UpdateStatus.updating(web.revision(), now, 1).withPhase(UpdateStatus.Phase.ROLLING);
      leader.commit(new Mutation.ReportUpdate(web.id(), status.withCheckRequestedAt(now)));
      await().until(() -> queries.get() >= 2);
      assertThat(leader.state().service(web.id()).orElseThrow().review()).isNull();
      leader.elect();
      reachable.set(true);

      await()
          .untilAsserted(() ->
              assertThat(leader.state().service(web.id()).orElseThrow().reviewOrEmpty().failure())
                  .contains(ReasonCode.ERROR_RATE_EXCEEDED.of(30, 90, 0, 800)));
    }
  }
}
