package dev.skep.server.cluster.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Access;
import dev.skep.api.model.EngineOptions.PullPolicy;
import dev.skep.api.model.LifecycleHook;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy.Condition;
import dev.skep.api.model.Volume;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.store.CommitResult;
import dev.skep.api.value.PushedImage;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AssignmentViewTest {
  private final ClusterFixture cluster = new ClusterFixture();

  private CommitResult create(String name, SpecModifier modifier) {
    ServiceSpec spec = SpecModifier.applyAll(Samples.spec(name, 1), modifier);
    return cluster.commit(Samples.create(spec));
  }

  private Id assign(String service) {
    Task task = Samples.task(service, 1);
    cluster.commit(
        new Mutation.Put(task), new Mutation.AssignTask(task.id(), ClusterFixture.M1, "assigned"));
    return task.id();
  }

  private AssignedTask assignment(Id task) {
    return AssignmentView.assigned(cluster.store.state(), ClusterFixture.M1, task).orElseThrow();
  }

  @Test
  void taskIsSentAgainWhenAnotherServiceAwaitsItsCompletion() {
    create("migrate", SpecModifier.restart(Condition.ON_FAILURE));
    Id task = assign("migrate");
    assertThat(assignment(task).oneTime()).isFalse();

    CommitResult commit =
        create(
            "app",
            SpecModifier.dependsOn(
                new Dependency(
                    "migrate", Dependency.Condition.SERVICE_COMPLETED_SUCCESSFULLY, true, false)));

    assertThat(assignment(task).oneTime()).isTrue();
    assertThat(
            commit.changes().stream()
                .flatMap(change -> AssignmentView.reclassifiedBy(change, commit.state())))
        .extracting(Task::id)
        .containsExactly(task);
  }

  @Test
  void enginesKeepAPushedImageOnlyWhileItIsCurrent() {
    String current = new PushedImage("app", "amd64", "a".repeat(64)).toString();
    String previous = new PushedImage("app", "amd64", "b".repeat(64)).toString();
    cluster.commit(Samples.create(withImage(current)));
    cluster.commit(
        new Mutation.Put(
            ServiceRevision.of(Samples.id("app@2"), Samples.id("app"), 2, withImage(previous))),
        new Mutation.Put(
            ServiceRevision.of(Samples.id("app@3"), Samples.id("app"), 3, withImage("app:1"))));

    assertThat(
            AssignmentView.unusedImages(cluster.store.state(), List.of(current, previous, "app:1")))
        .containsExactly(previous);
  }

  private static ServiceSpec withImage(String image) {
    ServiceSpec spec = Samples.spec("app", 1);
    return spec.withTask(spec.task().withContainer(spec.task().container().withImage(image)));
  }

  @Test
  void onlyTaskWithPinnedVolumeIsMarkedAsPinned() {
    create("db", SpecModifier.volume("data"));

    assertThat(assignment(assign("db")).pinned()).isTrue();
    assertThat(assignment(assign("web")).pinned()).isFalse();
  }

  @Test
  void taskWithDataAndNoDigestUsesTheLocalImage() {
    create("db", SpecModifier.volume("data"));

    assertThat(assignment(assign("db")).spec().container().engine().pull())
        .isEqualTo(PullPolicy.MISSING);
    assertThat(assignment(assign("web")).spec().container().engine().pull())
        .isEqualTo(PullPolicy.DEFAULT);
  }

  @Test
  void taskIsSentAgainWhenItIsRecordedAsRunning() {
    Id task = assign("web");
    Task assigned = cluster.store.state().task(task).orElseThrow();
    assertThat(assignment(task).started()).isFalse();

    cluster.commit(
        new Mutation.ReportTask(task, ClusterFixture.M1, Task.Status.of(TaskState.RUNNING, "")));

    Task running = cluster.store.state().task(task).orElseThrow();
    assertThat(assignment(task).started()).isTrue();
    assertThat(AssignmentView.changesAssignment(assigned, running)).isTrue();
    assertThat(AssignmentView.changesAssignment(running, running)).isFalse();
  }

  @Test
  void stacksOfADeployerShareTheQueuesOfANode() {
    Access deployer = Access.deployer(List.of("team-*", "shop"));
    for (String stack : List.of("team-a", "team-b")) {
      cluster.commit(
          Samples.create(Samples.spec(stack, 1)).stream()
              .map(mutation ->
                  mutation instanceof Mutation.Put(ServiceRevision revision)
                      ? new Mutation.Put(revision.withDeployer(deployer))
                      : mutation)
              .toList());

      assertThat(assignment(assign(stack)).queueOwner()).isEqualTo("team-* and 1 more");
    }
    AssignedTask ofAdministrator = assignment(assign("web"));
    assertThat(ofAdministrator.withServiceLabels(Map.of(Stack.NAMESPACE_LABEL, "a")).queueOwner())
        .isEqualTo("a");
  }

  private void createWithPreStop(SpecModifier modifier) {
    int level = FeatureLevel.supported();
    cluster
        .store
        .state()
        .nodesById()
        .forEach(node ->
            cluster.commit(
                new Mutation.DescribeNode(node.id(), node.description().withFeatureLevel(level))));
    cluster.commit(new Mutation.RaiseFeatureLevel(level));
    List<LifecycleHook> hooks = List.of(LifecycleHook.of(List.of("stop"), Duration.ofMinutes(5)));
    create(
        "db",
        spec ->
            modifier.apply(
                spec.withTask(
                    spec.task().withContainer(spec.task().container().withPreStop(hooks)))));
  }

  @Test
  void preStopIsWithdrawnOnceTheVolumeHasFailedOver() {
    createWithPreStop(SpecModifier.volume("data"));
    cluster.commit(
        new Mutation.Put(
            Volume.bound(Metadata.of(Samples.id("data"), "data", Map.of()), Samples.node("m1"))));
    Id task = assign("db");
    cluster.commit(new Mutation.SetDesiredState(task, TaskState.SHUTDOWN));
    assertThat(assignment(task).spec().container().preStop()).hasSize(1);

    Volume volume = cluster.store.state().volumeByName("data").orElseThrow();
    cluster.commit(new Mutation.Put(volume.boundTo(Samples.node("m2"))));

    assertThat(assignment(task).spec().container().preStop()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "RUNNING, false, false, 0",
    "READY, false, false, 1",
    "RUNNING, true, false, 1",
    "RUNNING, false, true, 1"
  })
  void preStopIsWithdrawnOnceAStopFirstReplacementMayRun(
      TaskState desired, boolean startFirst, boolean rebalance, int hooks) {
    createWithPreStop(startFirst ? SpecModifier.startFirst() : SpecModifier.stopFirst());
    Id id = assign("db");
    Task old = cluster.store.state().task(id).orElseThrow();
    Task next =
        Task.pending(Samples.id("next"), old.service(), old.revision(), 1, desired)
            .withMoveTarget(rebalance ? ClusterFixture.M2 : null);

    cluster.commit(
        new Mutation.SetDesiredState(old.id(), TaskState.SHUTDOWN), new Mutation.Put(next));
    cluster.commit(
        new Mutation.ReportTask(old.id(), old.node(), Task.Status.of(TaskState.RUNNING, "")));

    assertThat(assignment(old.id()).spec().container().preStop()).hasSize(hooks);
  }
}
