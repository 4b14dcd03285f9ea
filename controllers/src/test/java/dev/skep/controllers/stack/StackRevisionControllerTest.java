package dev.skep.controllers.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.Service;
import dev.skep.api.model.Stack;
import dev.skep.api.model.StackRevisionBuilder;
import dev.skep.api.model.Task;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Plan;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class StackRevisionControllerTest {
  private static final Id SHOP = Samples.id("shop");

  private final StackRevisionController controller = new StackRevisionController();
  private final ClusterFixture cluster =
      ClusterFixture.nodes("n1", "n2").service("web", 1).tasks("web", "1 running@n1");

  private long revisions;

  StackRevisionControllerTest() {
    apply(List.of(), List.of());
  }

  /** Records a revision of all services. */
  private void apply(List<String> monitored, List<String> alreadyDegraded) {
    Stack.Revision revision =
        StackRevisionBuilder.builder()
            .number(++revisions)
            // The commit replaces the time of the manager that admits a revision.
            .appliedAt(cluster.now().plus(Duration.ofDays(1)))
            .services(
                cluster
                    .state()
                    .services()
                    .collect(Collectors.toMap(it -> it.meta().name(), Service::revision)))
            .monitored(monitored)
            .alreadyDegraded(alreadyDegraded)
            .build();
    Metadata meta =
        cluster.state().stack(SHOP).map(Stack::meta).orElse(Metadata.of(SHOP, "shop", Map.of()));
    cluster.put(Stack.of(meta, "", List.of(revision)));
  }

  /** Adds a service whose task waits for a node that satisfies a constraint. */
  private void addUnschedulable(String constraint) {
    cluster.service("db", 1, SpecModifier.constraints(constraint)).tasks("db", "1 pending");
    cluster.apply(
        new Mutation.SetWaitReason(
            Kind.TASK, cluster.newestTask("db", 1).id(), ReasonCode.NO_SUITABLE_NODE.of("", "")));
  }

  private RolloutOutcome outcomeAfter(Duration time) {
    cluster.advanceTime(time).reconcile(controller, SHOP);
    return cluster.state().stack(SHOP).flatMap(Stack::current).orElseThrow().status().outcome();
  }

  private void crashTwice() {
    for (int i = 0; i < 2; i++) {
      Task task = cluster.newestTask("web", 1);
      cluster
          .advanceTime(Duration.ofSeconds(1))
          .reportTask(task, TaskState.FAILED)
          .apply(new Mutation.SetDesiredState(task.id(), TaskState.SHUTDOWN))
          .tasks("web", "1 running@n1");
    }
  }

  @Test
  void revisionThatBreaksSoonAfterItConvergedFailsUntilItRecovers() {
    assertThat(outcomeAfter(Duration.ZERO)).isEqualTo(RolloutOutcome.PROGRESSING);
    assertThat(outcomeAfter(Duration.ofSeconds(10))).isEqualTo(RolloutOutcome.CONVERGED);
    crashTwice();
    assertThat(outcomeAfter(Duration.ZERO)).isEqualTo(RolloutOutcome.FAILED);
    assertThat(outcomeAfter(Duration.ofMinutes(1))).isEqualTo(RolloutOutcome.CONVERGED);
  }

  @Test
  void revisionConvergesIfTheClockOfTheManagerThatAdmittedItIsAhead() {
    cluster.advanceTime(Duration.ofSeconds(10)).service("api", 1).tasks("api", "1 running@n1");
    apply(List.of("web"), List.of());

    assertThat(cluster.state().stack(SHOP).flatMap(Stack::current).map(Stack.Revision::appliedAt))
        .contains(cluster.now());
    assertThat(outcomeAfter(Duration.ofSeconds(10))).isEqualTo(RolloutOutcome.CONVERGED);
  }

  @Test
  void laterFailureDoesNotChangeTheOutcome() {
    assertThat(outcomeAfter(Duration.ofSeconds(10))).isEqualTo(RolloutOutcome.CONVERGED);
    cluster.advanceTime(Duration.ofMinutes(3));
    crashTwice();
    assertThat(cluster.plan(controller, SHOP)).isEqualTo(Plan.empty());
  }

  @Test
  void convergenceBeforeAManualChangeIsNotMissed() {
    cluster.advanceTime(Duration.ofSeconds(10)).updateService("web", SpecModifier.image("web:2"));
    assertThat(outcomeAfter(Duration.ZERO)).isEqualTo(RolloutOutcome.CONVERGED);
  }

  @Test
  void manualChangeSupersedesARollout() {
    cluster.updateService("web", SpecModifier.image("web:2"));
    assertThat(outcomeAfter(Duration.ZERO)).isEqualTo(RolloutOutcome.SUPERSEDED);
  }

  @Test
  void manualChangeDoesNotHideAFailure() {
    crashTwice();
    assertThat(outcomeAfter(Duration.ZERO)).isEqualTo(RolloutOutcome.FAILED);
    cluster.updateService("web", SpecModifier.image("web:2"));
    assertThat(outcomeAfter(Duration.ofMinutes(1))).isEqualTo(RolloutOutcome.FAILED);
  }

  @Test
  void serviceThatWasAlreadyDegradedDoesNotFailARevision() {
    crashTwice();
    cluster.service("api", 1).tasks("api", "1 running@n1");
    apply(List.of(), List.of("web"));
    cluster.advanceTime(Duration.ofSeconds(10));
    crashTwice();

    assertThat(outcomeAfter(Duration.ZERO)).isEqualTo(RolloutOutcome.CONVERGED);
    crashTwice();
    assertThat(outcomeAfter(Duration.ZERO)).isEqualTo(RolloutOutcome.CONVERGED);
    assertThat(cluster.state().stack(SHOP).flatMap(Stack::current).orElseThrow().status().message())
        .isEqualTo("already degraded: web");
  }

  @Test
  void revisionThatBreaksAnUnchangedServiceFailsEvenAfterAManualFix() {
    cluster.advanceTime(Duration.ofSeconds(10)).service("api", 1).tasks("api", "1 running@n1");
    apply(List.of("web"), List.of());
    cluster.advanceTime(Duration.ofSeconds(10));
    crashTwice();

    assertThat(outcomeAfter(Duration.ZERO)).isEqualTo(RolloutOutcome.FAILED);
    cluster.updateService("web", SpecModifier.image("web:2"));
    assertThat(outcomeAfter(Duration.ofMinutes(1))).isEqualTo(RolloutOutcome.FAILED);
  }

  @Test
  void revisionThatWaitsForANodeThatIsDownIsSupersededAndNotFailed() {
    cluster.node("n2", Node.State.DOWN);
    addUnschedulable("node.hostname==n2");
    apply(List.of(), List.of());

    assertThat(outcomeAfter(Duration.ofMinutes(10))).isEqualTo(RolloutOutcome.PROGRESSING);
    cluster.updateService("db", SpecModifier.image("db:2"));
    assertThat(outcomeAfter(Duration.ZERO)).isEqualTo(RolloutOutcome.SUPERSEDED);
  }

  @Test
  void outageDoesNotExcuseAConstraintThatNoNodeSatisfies() {
    cluster.node("n2", Node.State.DOWN);
    addUnschedulable("node.hostname==typo");
    apply(List.of(), List.of());

    assertThat(outcomeAfter(Duration.ZERO)).isEqualTo(RolloutOutcome.FAILED);
  }

  @Test
  void crashesFailARevisionOnlyAfterItsNeighborHasRecoveredFromAnOutage() {
    cluster.updateService("web", SpecModifier.networks("host"));
    cluster.apply(
        new Mutation.SetDesiredState(cluster.newestTask("web", 1).id(), TaskState.REMOVE));
    cluster
        .tasks("web", "1 running@n1")
        .service("db", 1, SpecModifier.networks("host"))
        .tasks("db", "1 running@n2");
    apply(List.of("db"), List.of());
    cluster.advanceTime(Duration.ofSeconds(1)).node("n2", Node.State.DOWN);
    crashTwice();
    assertThat(outcomeAfter(Duration.ZERO)).isEqualTo(RolloutOutcome.PROGRESSING);

    cluster.node("n2", Node.State.READY).advanceTime(Duration.ofSeconds(5));
    crashTwice();
    assertThat(outcomeAfter(Duration.ZERO)).isEqualTo(RolloutOutcome.FAILED);
  }
}
