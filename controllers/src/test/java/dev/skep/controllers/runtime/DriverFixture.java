package dev.skep.controllers.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.state.Revision;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.Leadership;
import dev.skep.controllers.Controller;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A controller driver with a scripted store and a manually advanced clock. */
final class DriverFixture {
  static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
  static final Id SELF = Samples.id("self");

  /**
   * Maximum number of driver runs without advancing the clock. No test needs this many, so
   * exceeding it indicates a busy loop.
   */
  private static final int MAX_RUNS = 1_000;

  final ScriptedStore store;
  final ControllerDriver driver;
  final List<String> errors = new ArrayList<>();
  private Instant now = START;
  private int wakeUps;

  private DriverFixture(DriverSettings settings, List<Controller<?, ?>> controllers) {
    this.store = new ScriptedStore(this::now);
    this.driver =
        new ControllerDriver(
            store,
            controllers,
            settings,
            (context, cause) -> errors.add(context + ": " + cause.getMessage()),
            () -> wakeUps++);
    store.watch(Revision.ZERO, driver::onCommit);
  }

  /** Creates a fixture for a leader in its first term. The driver has not run yet. */
  static DriverFixture of(Controller<?, ?>... controllers) {
    return with(slowTickSettings(), controllers);
  }

  static DriverFixture with(DriverSettings settings, Controller<?, ?>... controllers) {
    DriverFixture fixture = new DriverFixture(settings, List.of(controllers));
    fixture.driver.onLeadershipChange(fixture.store.leadership().view());
    return fixture;
  }

  /**
   * Returns the default settings with a long tick interval, so that only pending work determines
   * the time of the next run.
   */
  static DriverSettings slowTickSettings() {
    DriverSettings defaults = DriverSettings.defaults();
    return new DriverSettings(
        defaults.resyncInterval(),
        defaults.maxKeysPerRun(),
        defaults.maxPlans(),
        defaults.maxTransactionBytes(),
        defaults.initialBackoff(),
        defaults.maxBackoff(),
        defaults.resyncInterval(),
        defaults.stallThreshold());
  }

  /** Returns the default settings with the given transaction limits. */
  static DriverSettings settingsWithLimits(int maxPlans, int maxBytes) {
    DriverSettings defaults = DriverSettings.defaults();
    return new DriverSettings(
        defaults.resyncInterval(),
        defaults.maxKeysPerRun(),
        maxPlans,
        maxBytes,
        defaults.initialBackoff(),
        defaults.maxBackoff(),
        defaults.tickInterval(),
        defaults.stallThreshold());
  }

  static Leadership.View leaderView(long term) {
    return new Leadership.View(term, Optional.of(SELF), true);
  }

  static Leadership.View followerView(long term) {
    return new Leadership.View(term, Optional.of(Samples.id("other")), false);
  }

  Instant now() {
    return now;
  }

  int wakeUps() {
    return wakeUps;
  }

  /** Runs the driver once at the current time. */
  Optional<Instant> run() {
    return driver.run(now);
  }

  /**
   * Runs the driver until no work is due at the current time, and returns the time of its next run.
   */
  Instant settle() {
    for (int runs = 0; runs < MAX_RUNS; runs++) {
      Instant nextRun = driver.run(now).orElseThrow();
      if (nextRun.isAfter(now)) {
        return nextRun;
      }
    }
    throw new AssertionError("driver is still busy at " + now + " after " + MAX_RUNS + " runs");
  }

  /** Advances the clock by up to the given duration, running the driver whenever it is due. */
  void runFor(Duration time) {
    Instant end = now.plus(time);
    for (Instant next = settle(); !next.isAfter(end); next = settle()) {
      now = next;
    }
  }

  /** Advances the clock without running the driver. */
  void advanceTime(Duration time) {
    now = now.plus(time);
  }

  List<String> eventNames() {
    return FakeController.eventNames(store.state());
  }

  /** Returns the number of mutations in each attempted transaction. */
  List<Integer> transactionSizes() {
    return store.attempts().stream().map(Transaction::mutations).map(List::size).toList();
  }

  void assertNoErrors() {
    assertThat(errors).isEmpty();
  }
}
