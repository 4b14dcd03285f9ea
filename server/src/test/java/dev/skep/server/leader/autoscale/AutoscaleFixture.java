package dev.skep.server.leader.autoscale;

import dev.skep.api.Id;
import dev.skep.api.model.Autoscale;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.InMemoryStore;
import dev.skep.api.store.Store;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.rest.RecentRequestsView;
import dev.skep.api.wire.rest.RequestCountsView;
import dev.skep.api.wire.rest.UpdateCountsView;
import dev.skep.api.wire.rest.UsageView;
import dev.skep.controllers.autoscale.AutoscalePlanner;
import dev.skep.server.cluster.pki.ClusterKey;
import dev.skep.server.cluster.pki.EnvelopeCipher;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.leader.runtime.TestLeader;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Runs the task's rounds against an in-memory store, with one node whose load the test sets. */
final class AutoscaleFixture {
  static final Id NODE = Samples.id("n");
  static final Autoscale CPU = new Autoscale(2, 900, 50, 0, 0, Duration.ZERO, Duration.ZERO);

  private final SecureRandom random = new SecureRandom();
  private Instant now = Instant.parse("2026-01-01T00:00:00Z");
  final Store store = new InMemoryStore(NODE, () -> now, Runnable::run);
  private final ClusterAccess access =
      new ClusterAccess(
          store, new EnvelopeCipher(ClusterKey.generate(random), random), () -> now, random);
  final FakeNode node = new FakeNode();
  final AutoscaleTask.Rounds rounds =
      new AutoscaleTask.Rounds(TestLeader.contextOf(access), node, () -> now);

  final class FakeNode implements LoadSource {
    final List<Id> queried = new ArrayList<>();
    boolean reachable = true;
    double cores;
    long requests;

    @Override
    public CompletionStage<UpdateCountsView> updates(Id id) {
      return CompletableFuture.completedStage(new UpdateCountsView(List.of()));
    }

    @Override
    public CompletionStage<UsageView.Node> usage(Id id) {
      queried.add(id);
      List<UsageView.Task> tasks =
          store
              .state()
              .tasksOnNode(id)
              .map(task -> new UsageView.Task(task.id().toString(), cores, 0, null, 0, 0))
              .toList();
      return reachable
          ? CompletableFuture.completedStage(
              new UsageView.Node("", "", now, 1, 0, 0, 0, List.of(), tasks))
          : CompletableFuture.failedStage(new IllegalStateException("unreachable"));
    }

    @Override
    public CompletionStage<RequestCountsView> requests(Id id) {
      return CompletableFuture.completedStage(new RequestCountsView(now, Map.of("web", requests)));
    }

    @Override
    public CompletionStage<RecentRequestsView> recentRequests(Id node) {
      return CompletableFuture.completedStage(RecentRequestsView.NONE);
    }
  }

  AutoscaleFixture() {
    commit(
        List.of(
            new Mutation.Put(Samples.cluster()),
            new Mutation.Put(Samples.node("n")),
            new Mutation.Put(Samples.node("idle"))));
  }

  void commit(List<Mutation> mutations) {
    var transaction =
        new Transaction(Id.random(random), List.of(), mutations, Transaction.ANY_TERM);
    var _ = store.commit(transaction).toCompletableFuture().join();
  }

  static ServiceSpec spec(String name, int replicas, Autoscale settings) {
    ServiceSpec spec = Samples.spec(name, replicas);
    var limits = new TaskSpec.Amount(1_000_000_000, 0, 0, Map.of());
    return spec.withTask(
            spec.task().withResources(new TaskSpec.Resources(limits, TaskSpec.Amount.zero())))
        .withAutoscale(settings);
  }

  void deploy(ServiceSpec spec) {
    commit(Samples.create(spec));
    for (int slot = 1; slot <= spec.replicas().orElseThrow(); slot++) {
      Task task = Samples.task(spec.name(), slot);
      commit(
          List.of(
              new Mutation.Put(task),
              new Mutation.AssignTask(task.id(), NODE, "assigned"),
              new Mutation.ReportTask(
                  task.id(), NODE, Task.Status.of(TaskState.RUNNING, "started"))));
    }
    now = now.plusSeconds(60);
  }

  void run(int count) throws InterruptedException {
    for (int i = 0; i < count; i++) {
      now = now.plus(AutoscalePlanner.INTERVAL);
      rounds.run();
    }
  }
}
