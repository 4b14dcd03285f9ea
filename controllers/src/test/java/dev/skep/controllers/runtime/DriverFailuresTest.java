package dev.skep.controllers.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.store.StoreException;
import dev.skep.api.value.Kind;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.runtime.ScriptedStore.Response;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests how the driver handles failed plans and commits. */
class DriverFailuresTest {
  private static final Duration INITIAL_BACKOFF = DriverSettings.defaults().initialBackoff();
  private static final Duration MAX_BACKOFF = DriverSettings.defaults().maxBackoff();

  /**
   * Returns a controller that plans one event per key. The plan for the key {@code bad} has a
   * precondition that never holds.
   */
  private static FakeController controllerWithConflictingKey(String... keyNames) {
    Precondition unsatisfiable = new Precondition(Kind.SERVICE, Samples.id("nobody"), 7);
    return new FakeController(
        (view, now) ->
            view.key().equals("bad")
                ? new Plan(
                    List.of(unsatisfiable),
                    List.of(FakeController.event("bad")),
                    Optional.empty(),
                    List.of())
                : FakeController.emitOnce(view),
        keyNames);
  }

  /** A controller that throws an exception whenever it is asked for keys. */
  private static final class BrokenController implements Controller<String, String> {
    @Override
    public Stream<String> allKeys(ClusterState state, Observations observations) {
      throw new IllegalStateException("allKeys failed");
    }

    @Override
    public Set<String> affectedKeys(Change change, ClusterState state) {
      throw new IllegalStateException("affectedKeys failed");
    }

    @Override
    public Optional<String> observe(ClusterState state, Observations observations, String key) {
      return Optional.empty();
    }

    @Override
    public Plan plan(String observed, Instant now) {
      return Plan.empty();
    }
  }

  private static List<Duration> gaps(List<Instant> times) {
    return Stream.iterate(1, i -> i < times.size(), i -> i + 1)
        .map(i -> Duration.between(times.get(i - 1), times.get(i)))
        .toList();
  }

  private static List<Duration> exponentialBackoffs(int times) {
    return Stream.iterate(INITIAL_BACKOFF, gap -> gap.multipliedBy(2))
        .map(gap -> gap.compareTo(MAX_BACKOFF) < 0 ? gap : MAX_BACKOFF)
        .limit(times)
        .toList();
  }

  @Test
  void controllerThatFailsToListKeysDoesNotBlockOtherControllers() {
    FakeController healthy = FakeController.emittingOneEventPerKey("a");
    DriverFixture fixture = DriverFixture.of(new BrokenController(), healthy);
    fixture.settle();
    assertThat(fixture.eventNames()).containsExactly("a");
    fixture.store.commitExternally(new Mutation.Put(Samples.node("b")));
    fixture.settle();
    assertThat(fixture.eventNames()).containsExactly("a", "b");
    assertThat(fixture.errors)
        .containsExactly(
            "BrokenController: allKeys failed", "BrokenController: affectedKeys failed");
  }

  @Test
  void replansAgainstNewStateAfterConflict() {
    FakeController controller = FakeController.emittingOneEventPerKey("a");
    DriverFixture fixture = DriverFixture.of(controller);
    fixture.store.enqueueResponses(new Response.Fail(new StoreException.Conflict("too late")));
    fixture.run();
    fixture.store.commitExternally(FakeController.event("a"));
    fixture.runFor(Duration.ofSeconds(1));
    assertThat(fixture.store.attempts()).hasSize(1);
    assertThat(fixture.eventNames()).containsExactly("a");
    assertThat(controller.reconciliations()).hasSize(2);
    assertThat(fixture.driver.counters.conflicts).isEqualTo(1);
  }

  @Test
  void persistentConflictDoesNotBlockOtherPlans() {
    DriverFixture fixture =
        DriverFixture.of(controllerWithConflictingKey("a", "b", "bad", "c", "d", "e", "f", "g"));
    fixture.settle();
    assertThat(fixture.eventNames()).containsExactlyInAnyOrder("a", "b", "c", "d", "e", "f", "g");
    assertThat(fixture.driver.counters.conflicts).isLessThanOrEqualTo(5);
    fixture.assertNoErrors();
  }

  @Test
  void rejectedPlanDoesNotBlockOtherPlans() {
    FakeController controller =
        new FakeController(
            (view, now) ->
                view.key().equals("bad")
                    ? Plan.of(List.of(Samples.create(Samples.spec("web", 1)).getLast()))
                    : FakeController.emitOnce(view),
            "a",
            "bad",
            "b");
    DriverFixture fixture = DriverFixture.of(controller);
    fixture.settle();
    assertThat(fixture.eventNames()).containsExactlyInAnyOrder("a", "b");
    assertThat(fixture.driver.counters.rejections).isPositive();
  }

  @Test
  void appliesCappedExponentialBackoffToFailingKey() {
    FakeController controller = controllerWithConflictingKey("bad");
    DriverFixture fixture = DriverFixture.of(controller);
    fixture.runFor(Duration.ofSeconds(50));
    List<Duration> gaps = gaps(controller.reconciliationTimes("bad"));
    assertThat(gaps).hasSizeGreaterThan(10).isEqualTo(exponentialBackoffs(gaps.size()));
    assertThat(gaps.getLast()).isEqualTo(MAX_BACKOFF);
  }

  @Test
  void stateChangeDoesNotShortenBackoff() {
    FakeController controller = controllerWithConflictingKey("bad");
    DriverFixture fixture = DriverFixture.of(controller);
    fixture.settle();
    fixture.store.commitExternally(Samples.create(Samples.spec("bad", 1)).toArray(Mutation[]::new));
    fixture.settle();
    assertThat(controller.reconciliationTimes("bad")).hasSize(1);
    fixture.advanceTime(INITIAL_BACKOFF);
    fixture.settle();
    assertThat(controller.reconciliationTimes("bad")).hasSize(2);
  }

  @Test
  void successResetsBackoff() {
    FakeController controller =
        new FakeController(
            (view, now) ->
                new Plan(
                    List.of(), List.of(FakeController.event("again")), Optional.of(now), List.of()),
            "a");
    DriverFixture fixture = DriverFixture.of(controller);
    Response conflict = new Response.Fail(new StoreException.Conflict("too late"));
    fixture.store.enqueueResponses(conflict, conflict, conflict);
    fixture.runFor(INITIAL_BACKOFF.multipliedBy(3));
    assertThat(fixture.eventNames()).isEmpty();
    fixture.advanceTime(INITIAL_BACKOFF.multipliedBy(4));
    fixture.run();
    assertThat(fixture.eventNames()).containsExactly("again");
    fixture.store.enqueueResponses(conflict);
    fixture.run();
    fixture.run();
    int before = controller.reconciliations().size();
    fixture.advanceTime(INITIAL_BACKOFF);
    fixture.run();
    assertThat(controller.reconciliations()).hasSize(before + 1);
  }

  @Test
  void plannerExceptionIsReportedAndDoesNotBlockOtherKeys() {
    FakeController controller =
        new FakeController(
            (view, now) -> {
              if (view.key().equals("bad")) {
                throw new IllegalStateException("a bug");
              }
              return FakeController.emitOnce(view);
            },
            "bad",
            "a");
    DriverFixture fixture = DriverFixture.of(controller);
    fixture.runFor(Duration.ofSeconds(50));
    assertThat(fixture.eventNames()).containsExactly("a");
    assertThat(fixture.errors).containsOnly("keys bad: a bug");
    List<Duration> gaps = gaps(controller.reconciliationTimes("bad"));
    assertThat(gaps).isEqualTo(exponentialBackoffs(gaps.size()));
  }

  @Test
  void backsOffExponentiallyUpToLimitWithoutQuorum() {
    FakeController controller = FakeController.emittingOneEventPerKey("a", "b");
    DriverFixture fixture = DriverFixture.of(controller);
    int failures = 12;
    for (int i = 0; i < failures; i++) {
      fixture.store.enqueueResponses(new Response.Fail(new StoreException.NoQuorum()));
    }
    List<Instant> attempts = new ArrayList<>();
    for (int seenAttempts = 0; seenAttempts <= failures; fixture.advanceTime(INITIAL_BACKOFF)) {
      fixture.run();
      if (fixture.store.attempts().size() > seenAttempts) {
        seenAttempts++;
        attempts.add(fixture.now());
        // The commit fails immediately in this test, but the driver only sees the failure on its
        // next run.
        fixture.run();
      }
    }
    assertThat(gaps(attempts)).isEqualTo(exponentialBackoffs(failures));
    assertThat(fixture.store.attempts()).extracting(Transaction::id).doesNotHaveDuplicates();
    assertThat(fixture.eventNames()).containsExactlyInAnyOrder("a", "b");
  }

  @Test
  void reportsUnexpectedStoreExceptionAndRetriesTransaction() {
    DriverFixture fixture = DriverFixture.of(FakeController.emittingOneEventPerKey("a"));
    fixture.store.enqueueResponses(new Response.ApplyAndFail(new IllegalStateException("a bug")));
    fixture.runFor(Duration.ofSeconds(1));
    assertThat(fixture.errors).singleElement().asString().endsWith("a bug");
    assertThat(fixture.store.attempts()).hasSize(2);
    assertThat(fixture.store.attempts().getLast()).isEqualTo(fixture.store.attempts().getFirst());
    assertThat(fixture.eventNames()).containsExactly("a");
  }
}
