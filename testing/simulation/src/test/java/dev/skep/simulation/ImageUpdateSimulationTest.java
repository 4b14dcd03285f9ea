package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.applyset.ApplyOptions;
import dev.skep.admission.applyset.ApplySetAdmission;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.admission.images.ImagePinning;
import dev.skep.admission.images.ResolveImageMode;
import dev.skep.admission.images.ResolvedImage;
import dev.skep.admission.images.TagGroup;
import dev.skep.admission.images.TagObservation;
import dev.skep.admission.images.TagPlanner;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.admission.stack.ImageUpdateAdmission;
import dev.skep.api.Id;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ImageUpdateSpec;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.store.Leadership;
import dev.skep.api.value.TaskState;
import dev.skep.simulation.Invariant.Commit;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Test;

/**
 * Moves the tag that one stack follows, while users apply that stack together with the one that it
 * depends on, roll it back, and while faults are injected.
 */
class ImageUpdateSimulationTest implements FeatureSimulation {
  private static final long FAULT_PHASE_DURATION = 900_000;
  private static final long SETTLE_TIME = 300_000;
  private static final String TAG = "app:latest";
  private static final String BAD = "sha256:bad";
  private static final String DATABASE = "data_db";
  private static final String WEB = "shop_web";
  private static final String WORKER = "shop_worker";
  private static final ImageUpdateSpec SETTINGS =
      ImageUpdateSpec.every(Duration.ofMinutes(1)).withMinAge(Duration.ofSeconds(20));

  /** Returns whether the containers of an image never start. */
  static boolean isBad(String image) {
    return image.contains("@" + BAD);
  }

  @Test
  void stacksWaitForEachOtherAndFollowTheirTagDespiteFaults() {
    checkOutcomes(
        "image update",
        "rolled-back digest",
        "held apply",
        "held dependent",
        "waited for an update");
  }

  @Override
  public Set<String> run(SimWorld world) {
    Scenario scenario = new Scenario(world);
    scenario.run();
    return scenario.observed;
  }

  private static final class Scenario implements Invariant {
    private final SimWorld world;
    private final Set<String> observed = new HashSet<>();
    private final Set<String> rolledBack = new HashSet<>();

    /** The revisions of the web service since whose creation the database has been ready. */
    private final Set<Id> released = new HashSet<>();

    private String digest = "";
    private int versions;

    Scenario(SimWorld world) {
      this.world = world;
      world.invariants().add(this);
    }

    void run() {
      world.startWithoutOperators();
      push(false);
      apply("db:0", true);
      world.onEachTerm(
          leader -> check(leader, leader.store().leadership().view().term(), TagPlanner.INITIAL));
      act();
      world.runFor(FAULT_PHASE_DURATION);
      world.stopFaults();
      world.runFor(SETTLE_TIME);
      push(false);
      // Only a user can take the first digest after a manual rollback, or replace a bad one at
      // once.
      submitUpdate();
      world.runFor(SETTLE_TIME);
      apply("db:" + ++versions, false);
      world.runFor(SETTLE_TIME);
      push(false);
      world.runFor(SETTLE_TIME);

      ClusterState state = world.consensus().state();
      for (String name : List.of(WEB, WORKER)) {
        assertThat(
                state
                    .tasksOfService(state.serviceByName(name).orElseThrow().id())
                    .filter(Task::shouldRun))
            .isNotEmpty()
            .allMatch(task ->
                state
                    .serviceRevision(task.revision())
                    .orElseThrow()
                    .spec()
                    .image()
                    .digest()
                    .equals(digest));
      }
      long commits = world.commits();
      world.runFor(SETTLE_TIME);
      assertThat(world.commits()).as("commits while nothing changes").isEqualTo(commits);
    }

    private void act() {
      if (world.isFaultFree()) {
        return;
      }
      SimRandom random = world.random();
      switch (random.below(10)) {
        case 0 -> apply(SimRepository.CRASHING_IMAGE, false);
        case 1, 2, 3 -> apply("db:" + ++versions, random.withProbability(0.5));
        case 4 ->
            submit("roll back", (state, request) -> ServiceAdmission.rollback(state, request, WEB));
        case 5, 6 -> push(true);
        default -> push(false);
      }
      world.eventQueue().schedule(random.between(100, 120_000), this::act);
    }

    private void push(boolean bad) {
      digest = (bad ? BAD : "sha256:aaa") + "%061d".formatted(++versions);
    }

    /** Applies a new version of both stacks, as a commit does. */
    private void apply(String database, boolean resolves) {
      ServiceSpec web =
          service("shop", WEB, TAG)
              .withImageUpdate(SETTINGS)
              .withStackDependencies(List.of("data"));
      ContainerSpec container = web.task().container().withEnv(List.of("VERSION=" + ++versions));
      ServiceSpec changed = web.withTask(web.task().withContainer(container));
      ServiceSpec worker =
          changed
              .withName(WORKER)
              .withDependencies(
                  List.of(new Dependency(WEB, Dependency.Condition.SERVICE_HEALTHY, true, false)));
      DesiredObjects desired =
          DesiredObjects.of()
              .withStacks(
                  List.of(
                      stack("shop", changed, worker),
                      stack("data", service("data", DATABASE, database))));
      ImagePinning pinning =
          new ImagePinning(
              resolves ? ResolveImageMode.ALWAYS : ResolveImageMode.CHANGED,
              Map.of(TAG, ResolvedImage.inRegistry(digest, List.of())));
      submit(
          "apply " + database,
          (state, request) ->
              ApplySetAdmission.apply(
                  state,
                  request,
                  pinning.applyTo(state, desired),
                  StagedPayloads.none(),
                  new ApplyOptions(Optional.of("all"), true, List.of())));
    }

    private static ServiceSpec service(String stack, String name, String image) {
      return SpecModifier.applyAll(
          Samples.spec(name, 2),
          SpecModifier.labels(Map.of(Stack.NAMESPACE_LABEL, stack)),
          SpecModifier.image(image),
          SpecModifier.onFailure(FailureAction.ROLLBACK, 0));
    }

    private static DesiredStack stack(String name, ServiceSpec... services) {
      return new DesiredStack(name, name, List.of(services), List.of(), List.of(), List.of());
    }

    private void submitUpdate() {
      submit(
          "update the image",
          (state, request) ->
              ImageUpdateAdmission.update(
                  state,
                  request,
                  WEB,
                  TagObservation.of(
                      ImageUpdateAdmission.groupOf(state, WEB), digest, Set.of(digest))));
    }

    /** Runs the leader's checks. The result of a slow one arrives after other changes. */
    private void check(SimManager leader, long term, TagPlanner planner) {
      Leadership.View view = leader.store().leadership().view();
      if (!view.isSelf() || view.term() != term) {
        return;
      }
      Instant now = leader.clock().instant();
      List<TagGroup> groups = TagGroup.following(leader.store().state(), TAG);
      if (planner.nextCheck(groups, now).isAfter(now)) {
        leader.store().process().schedule(1_000, () -> check(leader, term, planner));
        return;
      }
      TagObservation seen = TagObservation.of(groups.getFirst(), digest, Set.of(digest));
      leader
          .store()
          .process()
          .schedule(
              world.latencyRandom().between(10, 20_000),
              () -> {
                submit(
                    "check the tag",
                    (state, request) -> ImageUpdateAdmission.observe(state, request, seen));
                check(leader, term, planner.afterCheck(false, leader.clock().instant()));
              });
    }

    /** Admission chooses the digests, so the expected specs are those that it writes. */
    private void submit(
        String description, BiFunction<ClusterState, Request, AdmittedRequest> admission) {
      Map<Long, AdmittedRequest> admitted = new HashMap<>();
      world.submit(
          Operation.stateDependent(
              description,
              (state, request) -> {
                AdmittedRequest result = admission.apply(state, request);
                admitted.put(state.revision().value(), result);
                if (result.warnings().stream()
                    .anyMatch(it -> it.reason() == ChangeRisk.IMAGE_UPDATE_HELD)) {
                  observed.add("held apply");
                }
                return result;
              },
              (state, expected) -> {
                for (Mutation mutation :
                    Objects.requireNonNull(admitted.get(state.revision().value()))
                        .transaction()
                        .mutations()) {
                  switch (mutation) {
                    case Mutation.Put(ServiceRevision it) ->
                        expected.put(
                            OperationInvariant.service(it.spec().name()),
                            OperationInvariant.of(it.spec()));
                    case Mutation.Put(Stack it) ->
                        expected.put(OperationInvariant.stack(it.meta().name()), it.manifest());
                    default -> {}
                  }
                }
              }));
    }

    @Override
    public void check(Commit commit) {
      for (Change change : commit.committed().changes()) {
        switch (change) {
          case Change.Created(Task task) -> checkImage(commit.after(), task);
          case Change.Updated(Task _, Task task) -> checkImage(commit.after(), task);
          default -> {}
        }
        if (change instanceof Change.Updated(Service before, Service after)
            && after.meta().name().equals(WEB)) {
          if (!before.revision().equals(after.revision())) {
            checkDigest(commit, after);
          } else if (before.update() == null
              && after.update() != null
              && !released.contains(after.revision())) {
            throw new InvariantViolation(
                "a stack waits for its dependencies",
                "the web service started its update too early");
          }
        }
      }
      ClusterState state = commit.after();
      state
          .serviceByName(WEB)
          .ifPresent(web -> {
            Service database = state.serviceByName(DATABASE).orElseThrow();
            ServiceSpec spec = state.spec(web.id()).orElseThrow();
            // A spec that has run before is not held again.
            if (isReady(state, database)
                || state
                    .tasksOfService(web.id())
                    .anyMatch(task ->
                        released.contains(task.revision())
                            && state
                                .serviceRevision(task.revision())
                                .orElseThrow()
                                .spec()
                                .hasSameTaskConfig(spec))) {
              released.add(web.revision());
            } else if (!released.contains(web.revision()) && database.update() != null) {
              observed.add(
                  database.update().isRollback() ? "held dependent" : "waited for an update");
            }
          });
    }

    /** A slot that has not run its previous spec may prepare a task with the bad image. */
    private static void checkImage(ClusterState state, Task task) {
      ServiceSpec spec = state.serviceRevision(task.revision()).orElseThrow().spec();
      if (task.desired() == TaskState.RUNNING
          && spec.name().equals(WORKER)
          && isBad(spec.image().toString())) {
        throw new InvariantViolation(
            "a stack waits for its dependencies",
            "the worker starts an image that the web service cannot run");
      }
    }

    private static boolean isReady(ClusterState state, Service database) {
      Id applied =
          state.stackByName("data").flatMap(Stack::current).orElseThrow().services().get(DATABASE);
      ServiceSpec requested =
          state.serviceRevision(Objects.requireNonNull(applied)).orElseThrow().spec();
      return (database.update() == null || database.update().isCompleted())
          && state
                  .tasksOfService(database.id())
                  .filter(task -> task.shouldRun() && task.state() == TaskState.RUNNING)
                  .filter(task ->
                      state
                          .serviceRevision(task.revision())
                          .orElseThrow()
                          .spec()
                          .hasSameTaskConfig(requested))
                  .count()
              >= 2;
    }

    private void checkDigest(Commit commit, Service web) {
      ServiceRevision revision = commit.after().serviceRevision(web.revision()).orElseThrow();
      String before = commit.before().spec(web.id()).orElseThrow().image().digest();
      String after = revision.spec().image().digest();
      if (after.equals(before)) {
        return;
      } else if (!ServiceRevision.Cause.advancesImage(revision.cause())) {
        rolledBack.add(before);
        rolledBack.remove(after);
        observed.add("rolled-back digest");
        return;
      }
      observed.add(revision.cause().operation());
      assertThat(rolledBack).as("rolled-back digests").doesNotContain(after);
      assertThat(
              commit
                  .after()
                  .spec(commit.after().serviceByName(WORKER).orElseThrow().id())
                  .orElseThrow()
                  .image()
                  .digest())
          .as("the digest of the worker")
          .isEqualTo(after);
    }
  }
}
