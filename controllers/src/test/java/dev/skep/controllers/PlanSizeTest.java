package dev.skep.controllers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Endpoint;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.codec.StoreCodec;
import dev.skep.controllers.runtime.DriverSettings;
import dev.skep.controllers.service.ReplicatedServiceController;
import dev.skep.controllers.slots.SlotChanges;
import dev.skep.controllers.task.SchedulerController;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests that the largest plan of each size-limited controller stays within a small multiple of the
 * normal transaction size.
 */
class PlanSizeTest {
  private static final Instant NOON = Instant.parse("2026-01-01T12:00:00Z");
  private static final int MAX_BYTES = 2 * DriverSettings.defaults().maxTransactionBytes();
  private static final Id SERVICE = id("service");
  private static final Id REVISION = id("revision");

  private static Id id(String name) {
    return Id.derive(new Id(0, 0), name);
  }

  /** Returns the mutations that create a service with a maximum-length name. */
  private static List<Mutation> service(long replicas) {
    String name = "s".repeat(63);
    TaskSpec task =
        new TaskSpec(
            ContainerSpec.of("web:1").build(),
            TaskSpec.Resources.none(),
            TaskSpec.RestartPolicy.defaults(),
            TaskSpec.Placement.unconstrained(),
            List.of(),
            0,
            IsolationPolicy.keep());
    ServiceSpec spec =
        new ServiceSpec(
            name,
            Map.of(),
            task,
            new Mode.Replicated(replicas),
            UpdatePolicy.defaults(),
            UpdatePolicy.defaults(),
            Endpoint.none(),
            List.of());
    return List.of(
        new Mutation.Put(ServiceRevision.of(REVISION, SERVICE, 1, spec)),
        new Mutation.Put(Service.create(Metadata.of(SERVICE, name, Map.of()), REVISION)));
  }

  private static Mutation readyNode(int number) {
    String name = "a-node-with-a-rather-long-name-" + number;
    return new Mutation.Put(
        new Node(
            Metadata.of(id(name), name, Map.of()),
            Node.Role.WORKER,
            Node.Availability.ACTIVE,
            Node.Description.unknown(name),
            null,
            new Node.Status(Node.State.READY, "", "10.0.0.1"),
            null,
            null,
            ""));
  }

  private static ClusterState state(List<Mutation> mutations) {
    Transaction transaction = Transaction.of(id("tx"), mutations);
    return ClusterState.EMPTY.apply(new LogEntry(transaction, NOON)).state();
  }

  private static int encodedSize(Plan plan) {
    Transaction transaction = new Transaction(id("tx"), plan.preconditions(), plan.mutations(), 7);
    return StoreCodec.encode(new LogEntry(transaction, NOON)).length;
  }

  @Test
  void largestSchedulerPlanStaysWithinSizeLimit() {
    List<Mutation> all = new ArrayList<>(service(SchedulerController.MAX_ASSIGNMENTS + 1));
    for (int number = 0; number < 1_000; number++) {
      all.add(readyNode(number));
    }
    for (int slot = 1; slot <= SchedulerController.MAX_ASSIGNMENTS + 1; slot++) {
      all.add(
          new Mutation.Put(
              Task.pending(id("task" + slot), SERVICE, REVISION, slot, TaskState.RUNNING)));
    }
    Plan plan = new SchedulerController().plan(state(all), NOON);

    assertThat(plan.mutations()).hasSizeGreaterThan(SchedulerController.MAX_ASSIGNMENTS);
    assertThat(plan.preconditions()).hasSize(1_000);
    assertThat(plan.requeueAt()).as("requeue time for the remaining tasks").contains(NOON);
    assertThat(encodedSize(plan)).isLessThan(MAX_BYTES);
  }

  @Test
  void largestScaleUpPlanStaysWithinSizeLimit() {
    ReplicatedServiceController replicated = new ReplicatedServiceController();
    Plan plan =
        replicated
            .observe(state(service(1_000_000)), Observations.none(), SERVICE)
            .map(view -> replicated.plan(view, NOON))
            .orElseThrow();
    assertThat(plan.mutations()).hasSizeGreaterThan(100);
    assertThat(encodedSize(plan)).isLessThan(MAX_BYTES);
  }

  @Test
  void removesSlotWhoseHistoryDoesNotFitInOnePlan() {
    String[] tasks = new String[SlotChanges.MAX_TASKS_PER_PLAN + 1];
    Arrays.fill(tasks, "1 failed@a -> shutdown");
    ClusterFixture fixture =
        ClusterFixture.nodes("a").service("web", 1).tasks("web", tasks).removeService("web");
    ReplicatedServiceController replicated = new ReplicatedServiceController();
    Id web = fixture.state().services().findFirst().orElseThrow().id();

    assertThat(fixture.plan(replicated, web).mutations()).hasSize(SlotChanges.MAX_TASKS_PER_PLAN);
    fixture.reconcile(replicated, web).reconcile(replicated, web);
    assertThat(fixture.state().tasks()).allMatch(task -> task.desired() == TaskState.REMOVE);
  }
}
