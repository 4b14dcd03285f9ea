package dev.skep.simulation;

import static dev.skep.api.state.SpecModifier.constraints;
import static dev.skep.api.state.SpecModifier.image;
import static dev.skep.api.state.SpecModifier.onFailure;
import static dev.skep.api.state.SpecModifier.replicas;
import static dev.skep.api.state.SpecModifier.startFirst;
import static dev.skep.api.state.SpecModifier.volume;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.SpecChange;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.Amount;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** Scripts situations that {@link SimulationTest} rarely produces. */
class ScriptedSimulationTest implements ScriptedSimulation<ScriptedSimulationTest.Script> {
  private static final List<Consumer<Script>> SCRIPTS =
      List.of(
          Script::dependentWaitsUntilAnApplyAcceptsARollback,
          Script::dependentWaitsForTheMonitoringPeriod,
          Script::dependentWaitsWhenAFailedUpdateIsAppliedAgain,
          Script::pausedUpdateStaysPausedWhenItIsScaled,
          Script::rolledBackUpdateIsAttemptedAgain,
          Script::rollbackSkipsACompletedJob,
          Script::abandonedReplacementIsReported,
          Script::evictionDoesNotAdvanceAnUpdate,
          Script::updateMovesTasksThatViolateNewConstraints,
          Script::drainMovesTasksInTheOrderOfTheirUpdatePolicy,
          Script::globalTaskLeavesANodeThatLosesMemory,
          Script::singletonOfARemovedNodeIsReplacedAfterItsLease,
          Script::failedRevisionConvergesAfterItsServiceRecovers,
          Script::dependentStartsWithoutAResync,
          Script::requestsOvertakeSlowPlans,
          Script::stackIsAppliedAgainWhileItIsDeleted,
          Script::volumeIsNotSharedWithAStoppingTask,
          Script::deletedVolumeIsNotCreatedAgain,
          Script::hostThatJoinsAgainKeepsItsVolume,
          Script::nodeFailuresGetTheirGracePeriods,
          Script::updateWaitsForTheRestartOfAFailedTask);

  @Test
  void everyScriptPasses() {
    checkOutcomes();
  }

  @Override
  public List<Consumer<Script>> scripts() {
    return SCRIPTS;
  }

  @Override
  public Script start(SimWorld world) {
    world.startWithoutOperators();
    world.stopFaults();
    return new Script(world);
  }

  static final class Script {
    private static final String STACK = "shop";
    private static final String WEB = "shop_web";
    private static final String DATA = "data";
    private static final SpecModifier CRASHING = image(SimRepository.CRASHING_IMAGE);
    private static final SpecModifier ON_WORKER = constraints("node.role == worker");

    /** Maximum time in milliseconds that a script waits for a situation. */
    private static final long TIMEOUT = 180_000;

    /** Time in milliseconds after which the leader has no reason to delay a decision. */
    private static final long CALM_TIME = 40_000;

    private final SimWorld world;
    private final StackOperations stacks;
    private final ServiceOperations services;
    private final NodeOperations nodes;

    Script(SimWorld world) {
      this.world = world;
      stacks = new StackOperations(world, world.generator());
      services = new ServiceOperations(world, world.generator());
      nodes = new NodeOperations(world);
      await("all nodes are ready", () -> state().nodes().allMatch(Node::acceptsTasks));
    }

    void pausedUpdateStaysPausedWhenItIsScaled() {
      deploy(web());
      commit(apply(web(CRASHING)));
      awaitUpdate(UpdateStatus.State.PAUSED);

      commit(apply(web(CRASHING, replicas(3))));
      commit(ServiceOperations.scale(WEB, 4));

      assertThat(service().hasPausedUpdate()).isTrue();
    }

    void rolledBackUpdateIsAttemptedAgain() {
      SpecModifier rollsBack = onFailure(FailureAction.ROLLBACK, 0);
      SpecModifier noRestart = SpecModifier.restart(RestartPolicy.Condition.NONE);
      deploy(web(startFirst(), rollsBack, noRestart, replicas(1)));
      for (int attempt = 0; attempt < 2; attempt++) {
        commit(services.update(WEB, CRASHING::apply));
        Id requested = service().revision();
        await(
            "the update creates a task",
            () -> state().tasks().anyMatch(task -> task.revision().equals(requested)));
        awaitUpdate(UpdateStatus.State.ROLLBACK_COMPLETED);
      }
    }

    void rollbackSkipsACompletedJob() {
      SpecModifier job = SpecModifier.mode(new ServiceSpec.Mode.ReplicatedJob(1, 1));
      deploy(web(job, image("migrate:1")));
      deploy(web(job, image("migrate:2")));
      commit(stacks.rollBack(STACK).orElseThrow());
      await("the rollback converges", () -> outcome() == RolloutOutcome.CONVERGED);
    }

    void abandonedReplacementIsReported() {
      deploy(
          web(
              startFirst(),
              onFailure(FailureAction.CONTINUE, 0),
              SpecModifier.restart(RestartPolicy.Condition.NONE)));

      commit(services.update(WEB, CRASHING::apply));

      await(
          "the abandoned replacements are reported",
          () ->
              state()
                  .waitReason(service().id())
                  .filter(reason -> reason.has(ReasonCode.REPLACEMENTS_ABANDONED))
                  .isPresent());
    }

    /** The update's delay ends after its last old task has failed, and before the restart. */
    void updateWaitsForTheRestartOfAFailedTask() {
      Duration delay = Duration.ofSeconds(20);
      deploy(web(SpecModifier.delay(delay)));
      List<Task> old = running();
      commit(services.update(WEB, SpecModifier.forceUpdate()::apply));
      await("one slot is updated", () -> old.stream().anyMatch(this::isReplaced));
      Task last = old.stream().filter(task -> !isReplaced(task)).findFirst().orElseThrow();

      hostOf(last).engine().kill(last.id());
      BooleanSupplier awaitsRestart =
          () ->
              state()
                  .task(last.id())
                  .filter(it -> it.shouldRun() && it.state().isTerminal())
                  .isPresent();
      await("the task fails", 1, awaitsRestart);
      world.faultSettings().leaderDisturbedUntil = Long.MAX_VALUE;
      world.faultSettings().noLeaderRate = 1;
      world.runFor(delay.toMillis());
      assertThat(awaitsRestart.getAsBoolean()).as("the task awaits its restart").isTrue();
      world.faultSettings().resetStore();

      awaitUpdate(UpdateStatus.State.COMPLETED);
      assertThat(old).as("the old tasks of a completed update").allMatch(this::isReplaced);
    }

    void evictionDoesNotAdvanceAnUpdate() {
      deploy(web(constraints("node.labels.zone != west"), SpecModifier.delay(Duration.ofHours(1))));
      Id old = service().revision();
      commit(services.update(WEB, image("web:2")::apply));
      await(
          "one slot is updated",
          () -> running().stream().anyMatch(task -> !task.revision().equals(old)));
      Task outdated =
          running().stream().filter(task -> task.revision().equals(old)).findFirst().orElseThrow();

      commit(NodeOperations.label(node(hostOf(outdated)), "west"));

      await("the task is evicted", () -> isReplaced(outdated));
      assertThat(running()).anyMatch(task -> task.revision().equals(old));
    }

    void updateMovesTasksThatViolateNewConstraints() {
      deploy(web());
      Task task = running().getFirst();

      commit(services.update(WEB, constraints("node.hostname != " + hostOf(task).name())::apply));

      await("the task moves", () -> isReplaced(task));
    }

    void drainMovesTasksInTheOrderOfTheirUpdatePolicy() {
      for (SpecModifier order : List.of(startFirst(), SpecModifier.stopFirst())) {
        deploy(web(replicas(1), order));
        Task task = running().getFirst();
        commit(NodeOperations.availability(node(hostOf(task)), Node.Availability.DRAIN));
        // A change of the node makes the controller plan again while the replacement starts.
        world.runFor(200);
        commit(NodeOperations.label(node(hostOf(task)), "east"));
        await("the task leaves the drained node", () -> isReplaced(task) && running().size() == 1);
      }
    }

    void globalTaskLeavesANodeThatLosesMemory() {
      Amount overOneGib = new Amount(0, (1L << 30) + 1, 0, Map.of());
      commit(
          apply(
              web(
                  SpecModifier.mode(new ServiceSpec.Mode.Global()),
                  SpecModifier.reservation(overOneGib))));
      await("a task runs", () -> !running().isEmpty());
      SimHost host = hostOf(running().getFirst());

      host.stopAgent();
      host.resize(SimWorld.machine(world.faultRandom(), host.name(), 1, 1));
      host.startAgent();

      await(
          "the task is evicted",
          () -> running().stream().noneMatch(task -> host.node().equals(task.node())));
    }

    void singletonOfARemovedNodeIsReplacedAfterItsLease() {
      IsolationPolicy lease = new IsolationPolicy(null, Duration.ofSeconds(40));
      deploy(web(replicas(1), ON_WORKER, spec -> spec.withTask(spec.task().withIsolation(lease))));
      Task task = running().getFirst();
      SimHost host = hostOf(task);
      host.stopAgent();
      await("the node is down", () -> node(host).isDown());

      commit(NodeOperations.remove(node(host), true));

      assertThat(host.engine().container(task.id()).map(SimEngine.Container::phase))
          .contains(SimEngine.Phase.RUNNING);
      await("the singleton is replaced", () -> isReplaced(task));
    }

    void failedRevisionConvergesAfterItsServiceRecovers() {
      world.faultSettings().brokenImage = "web:2";
      commit(apply(web(image("web:2"))));
      await("the revision fails", () -> outcome() == RolloutOutcome.FAILED);

      world.faultSettings().brokenImage = "";

      await("the revision converges", () -> outcome() == RolloutOutcome.CONVERGED);
    }

    void dependentStartsWithoutAResync() {
      Dependency onDb =
          new Dependency("shop_db", Dependency.Condition.SERVICE_HEALTHY, true, false);
      deploy(spec("shop_db"), web(SpecModifier.dependsOn(onDb)));
    }

    void dependentWaitsUntilAnApplyAcceptsARollback() {
      SpecModifier rollsBack = onFailure(FailureAction.ROLLBACK, 0);
      SpecModifier onWeb =
          SpecModifier.dependsOn(
              new Dependency(WEB, Dependency.Condition.SERVICE_HEALTHY, true, false));
      ServiceSpec updated = spec("shop_worker", onWeb, image(SpecGenerator.image(2)));
      deploy(web(rollsBack), spec("shop_worker", onWeb));
      commit(apply(web(rollsBack, CRASHING), updated));
      awaitUpdate(UpdateStatus.State.ROLLBACK_COMPLETED);

      commit(ServiceOperations.scale(WEB, 3));
      // The largest number displaces the rollback from the service's history.
      int directChanges = world.random().pick(List.of(0, 1, SpecChange.MAX_HISTORY));
      for (int i = 0; i < directChanges; i++) {
        commit(services.update(WEB, image(SpecGenerator.image(3 + i % 2))::apply));
        converge();
      }
      converge();
      assertThat(state().serviceByName(updated.name()).orElseThrow().update()).isNull();

      commit(apply(web(rollsBack), updated));
      converge();
    }

    void dependentWaitsForTheMonitoringPeriod() {
      SpecModifier rollsBack = onFailure(FailureAction.ROLLBACK, 0);
      SpecModifier next = image(SpecGenerator.image(2));
      SpecModifier onWeb =
          SpecModifier.dependsOn(
              new Dependency(WEB, Dependency.Condition.SERVICE_HEALTHY, true, false));
      deploy(web(rollsBack), spec("shop_worker", onWeb));
      commit(apply(web(rollsBack, next), spec("shop_worker", onWeb, next)));
      Predicate<Task> isUpdated = task -> task.revision().equals(service().revision());
      await("the dependency is healthy", () -> running().stream().filter(isUpdated).count() == 2);
      world.runFor(1_000);

      Task failing =
          running().stream()
              .filter(isUpdated)
              .max(Comparator.comparing(it -> it.meta().createdAt()))
              .orElseThrow();
      hostOf(failing).engine().kill(failing.id());
      awaitUpdate(UpdateStatus.State.ROLLBACK_COMPLETED);
      commit(services.update("shop_worker", image(SpecGenerator.image(3))::apply));
      converge();
      commit(services.rollBack("shop_worker"));
      commit(services.rollBack("shop_worker"));

      converge();
      Id worker = state().serviceByName("shop_worker").orElseThrow().id();
      assertThat(state().tasksOfService(worker)).as("the dependent's tasks").hasSize(2);
    }

    void dependentWaitsWhenAFailedUpdateIsAppliedAgain() {
      SpecModifier rollsBack = onFailure(FailureAction.ROLLBACK, 0);
      SpecModifier onWeb =
          SpecModifier.dependsOn(
              new Dependency(WEB, Dependency.Condition.SERVICE_STARTED, true, false));
      ServiceSpec updated = spec("shop_worker", onWeb, image(SpecGenerator.image(2)));
      deploy(web(replicas(1), rollsBack), spec("shop_worker", onWeb));

      for (int attempt = 0; attempt < 2; attempt++) {
        commit(apply(web(replicas(1), rollsBack, image(SpecGenerator.image(2))), updated));
        Predicate<Task> isUpdated = task -> task.revision().equals(service().revision());
        await("the dependency has started", () -> running().stream().anyMatch(isUpdated));
        running().stream().filter(isUpdated).forEach(it -> hostOf(it).engine().kill(it.id()));
        awaitUpdate(UpdateStatus.State.ROLLBACK_COMPLETED);
      }

      assertThat(state().serviceByName(updated.name()).orElseThrow().update()).isNull();
    }

    /** A request can commit after a controller has planned, and before the plan commits. */
    void requestsOvertakeSlowPlans() {
      deploy(web(SpecModifier.parallelism(0)));
      slowDownCommits();
      SimRandom random = world.random();
      for (int i = 0; i < 60; i++) {
        world.submit(
            switch (random.below(3)) {
              case 0 -> ServiceOperations.scale(WEB, random.between(1, 5));
              case 1 -> services.update(WEB, image(SpecGenerator.image(random.below(4)))::apply);
              default -> nodes.availability(node(random.pick(world.hosts())));
            });
        world.runFor(random.between(0, 2_000));
      }
    }

    void stackIsAppliedAgainWhileItIsDeleted() {
      slowDownCommits();
      for (int i = 0; i < 10; i++) {
        commit(apply(web(replicas(0))));
        commit(stacks.remove(STACK));
        world.runFor(world.random().between(0, 2_000));
      }
    }

    void volumeIsNotSharedWithAStoppingTask() {
      deploy(web(replicas(1), volume(DATA)));
      Task old = running().getFirst();

      commit(services.remove(WEB));
      commit(services.create(spec("shop_next", replicas(1), volume(DATA))));

      await(
          "the old task stops",
          () -> {
            boolean stopping = state().task(old.id()).filter(Task::occupiesNode).isPresent();
            assertThat(state().tasks().filter(Task::occupiesNode))
                .as("the tasks that can write to the volume")
                .hasSizeLessThan(2);
            return !stopping;
          });
      await("the next service uses the volume", () -> isReplaced(old));
      assertThat(running().getFirst().node()).isEqualTo(old.node());
    }

    void deletedVolumeIsNotCreatedAgain() {
      deploy(web(replicas(1), volume(DATA)));
      SimHost host = hostOf(running().getFirst());
      commit(ServiceOperations.scale(WEB, 0));
      await("the container is removed", () -> host.engine().containers().isEmpty());
      assertThat(host.engine().pruneVolumes(true)).hasSize(1);
      await(
          "the node reports the loss",
          () -> host.engine().inventory().equals(node(host).description().volumes()));

      commit(ServiceOperations.scale(WEB, 1));
      world.runFor(CALM_TIME);

      assertThat(running()).isEmpty();
    }

    void hostThatJoinsAgainKeepsItsVolume() {
      deploy(web(replicas(1), volume(DATA), ON_WORKER));
      SimHost host = hostOf(running().getFirst());
      host.leave();
      await("the node is down", () -> node(host).isDown());

      commit(nodes.add(host));

      await(
          "the task runs on the new node",
          () -> running().stream().anyMatch(task -> host.node().equals(task.node())));
    }

    void nodeFailuresGetTheirGracePeriods() {
      deploy(web(replicas(1), ON_WORKER));
      world.runFor(CALM_TIME);
      Task first = running().getFirst();
      SimEngine engine = hostOf(first).engine();
      engine.beginOutage(true);
      world.runFor(5_000);
      assertThat(running()).as("tasks during a short outage").containsExactly(first);
      await("a long outage replaces the task", () -> isReplaced(first));
      engine.endOutage();

      Task second = running().getFirst();
      hostOf(second).stopAgent();
      await("the silent node is down", () -> node(hostOf(second)).isDown());
      world.runFor(5_000);
      assertThat(state().task(second.id()).filter(Task::shouldRun))
          .as("a desired task on a node that is down")
          .isEmpty();
      await("the task of a silent agent is replaced", () -> isReplaced(second));
    }

    static ServiceSpec spec(String name, SpecModifier... modifiers) {
      return SpecModifier.applyAll(
          Samples.spec(name, 2).withLabels(Map.of(Stack.NAMESPACE_LABEL, STACK)), modifiers);
    }

    static ServiceSpec web(SpecModifier... modifiers) {
      return spec(WEB, modifiers);
    }

    Operation apply(ServiceSpec... specs) {
      String manifest = "manifest " + world.commits();
      return stacks.apply(STACK, manifest, List.of(specs));
    }

    void deploy(ServiceSpec... specs) {
      commit(apply(specs));
      if (state().stackByName(STACK).isEmpty()) {
        throw new InvariantViolation("the apply is accepted", STACK);
      }
      await("the stack converges", () -> outcome() == RolloutOutcome.CONVERGED);
    }

    void commit(Operation operation) {
      AtomicBoolean finished = new AtomicBoolean();
      new Submission(world, "anna", operation, _ -> finished.set(true)).admit();
      await(operation.description(), finished::get);
    }

    SimWorld world() {
      return world;
    }

    void update(String service, SpecModifier change) {
      commit(services.update(service, change::apply));
    }

    List<Task> running(String service) {
      Id id = state().serviceByName(service).orElseThrow().id();
      return running().stream().filter(task -> task.service().equals(id)).toList();
    }

    void converge() {
      Simulation.converge(world);
    }

    void slowDownStops() {
      world.faultSettings().stopTime = 35_000;
    }

    private void slowDownCommits() {
      world.faultSettings().commitTime = 1_500;
      world.faultSettings().leaderDisturbedUntil = Long.MAX_VALUE;
    }

    void awaitUpdate(UpdateStatus.State expected) {
      await(
          "the update is " + expected,
          () ->
              service().update() != null && requireNonNull(service().update()).state() == expected);
    }

    void await(String situation, BooleanSupplier occurred) {
      await(situation, 100, occurred);
    }

    private void await(String situation, long pollMillis, BooleanSupplier occurred) {
      long deadline = world.eventQueue().millis() + TIMEOUT;
      while (!occurred.getAsBoolean()) {
        if (world.eventQueue().millis() > deadline) {
          throw new InvariantViolation(situation, "not within " + TIMEOUT + " ms");
        }
        world.runFor(pollMillis);
      }
    }

    private boolean isReplaced(Task task) {
      return running().stream()
          .filter(it -> it.slot() == task.slot())
          .map(Task::id)
          .anyMatch(id -> !id.equals(task.id()));
    }

    List<Task> running() {
      return state()
          .tasks()
          .filter(task -> task.shouldRun() && task.state() == TaskState.RUNNING)
          .sorted(Comparator.comparing(Task::id))
          .toList();
    }

    RolloutOutcome outcome() {
      return state().stackByName(STACK).flatMap(Stack::current).orElseThrow().status().outcome();
    }

    Service service() {
      return state().serviceByName(WEB).orElseThrow();
    }

    SimHost hostOf(Task task) {
      return world.hostOf(requireNonNull(task.node())).orElseThrow();
    }

    Node node(SimHost host) {
      return state().node(host.node()).orElseThrow();
    }

    ClusterState state() {
      return world.consensus().state();
    }
  }
}
