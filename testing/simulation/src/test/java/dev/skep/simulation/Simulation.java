package dev.skep.simulation;

import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.slots.SingletonFence;
import dev.skep.controllers.slots.StartOrder;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/**
 * Runs one seed through three phases: fault injection, convergence without faults, and a steady
 * state in which nothing may change.
 */
final class Simulation {
  /** Minimum virtual duration of a run in milliseconds, including the fault-free phases. */
  static final long MIN_DURATION = 600_000;

  /**
   * Minimum number of operations per run. The fault injection phase is extended until this number
   * is reached.
   */
  static final int MIN_OPERATIONS = 50;

  private static final long FAULT_PHASE_DURATION = 265_000;
  private static final long FAULT_PHASE_EXTENSION = 5_000;

  /**
   * Time limit for convergence, in milliseconds. It allows one minute for a task that does not
   * stop, one minute for the next full resync, and the restart, backoff and stop delays in between.
   */
  private static final long CONVERGENCE_TIMEOUT = 240_000;

  /**
   * Maximum time without a commit while the cluster has not converged, in milliseconds. It is
   * longer than any stop, restart delay or backoff, but shorter than the resync interval.
   */
  private static final long MAX_IDLE_TIME = 40_000;

  /**
   * Minimum duration of the steady-state phase, in milliseconds. It is longer than the resync
   * interval.
   */
  private static final long STEADY_STATE_DURATION = 75_000;

  private static final long POLL_INTERVAL = 3_000;

  /**
   * Time in milliseconds for which a converged cluster must have no problems and no commits. It is
   * longer than a process freeze, and than the time after which a blocked update is checked again.
   */
  private static final long QUIET_PERIOD = 12_000;

  /** Maximum restart back-off of a task, in milliseconds. */
  private static final long MAX_BACK_OFF = 30_000;

  /**
   * Time in milliseconds after the last commit within which a failed stack revision can converge.
   * It is longer than a task must run to end a crash loop.
   */
  private static final long RECOVERY_TIME = 130_000;

  private Simulation() {}

  /**
   * The result of running one seed.
   *
   * @param hosts the number of hosts
   * @param managers the initial number of managers
   * @param problem the violation message with IDs replaced by names, or empty if the seed passed
   * @param convergedAfter the virtual time from the end of fault injection to convergence, in
   *     milliseconds
   * @param trace the event trace, which may be truncated to its last lines
   */
  record Result(
      long seed,
      int hosts,
      int managers,
      Optional<InvariantViolation> violation,
      String problem,
      long virtualMillis,
      long events,
      long commits,
      long operations,
      long faults,
      long terms,
      long convergedAfter,
      String trace) {}

  static Result run(long seed, int traceLines) {
    return execute(seed, traceLines, Simulation::runPhases);
  }

  /** Runs a seed with a scenario that starts the world and advances its time. */
  static Result run(long seed, int traceLines, Consumer<SimWorld> scenario) {
    return execute(
        seed,
        traceLines,
        world -> {
          scenario.accept(world);
          return 0;
        });
  }

  /** Starts the world and runs the three phases. Returns the time to converge, in milliseconds. */
  static long runPhases(SimWorld world) {
    world.start();
    world.runUntil(FAULT_PHASE_DURATION);
    while (world.operations() < MIN_OPERATIONS) {
      world.runUntil(world.eventQueue().millis() + FAULT_PHASE_EXTENSION);
    }
    world.stopFaults();
    long convergedAfter = converge(world);
    for (int i = 0; i < 2 * world.generator().stacks().size() && awaitOutcome(world); i++) {
      converge(world);
    }
    StackRevisionInvariant.checkRecovered(world.consensus().state());
    checkSteadyState(world);
    return convergedAfter;
  }

  private static Result execute(long seed, int traceLines, ToLongFunction<SimWorld> scenario) {
    SimWorld world = new SimWorld(seed, traceLines);
    int managers = world.managers().size();
    Optional<InvariantViolation> violation = Optional.empty();
    long convergedAfter = 0;
    try {
      convergedAfter = scenario.applyAsLong(world);
    } catch (InvariantViolation found) {
      violation = Optional.of(found);
    } catch (AssertionError failed) {
      String message = String.valueOf(failed.getMessage()).strip();
      String summary = message.lines().findFirst().orElse("");
      violation =
          Optional.of(
              new InvariantViolation(summary.strip(), message.substring(summary.length()), failed));
    }
    return new Result(
        seed,
        world.hosts().size(),
        managers,
        violation,
        violation
            .map(InvariantViolation::getMessage)
            .map(world.trace().labels()::replaceIds)
            .orElse(""),
        world.eventQueue().millis(),
        world.eventQueue().eventCount(),
        world.commits(),
        world.operations(),
        world.faults(),
        world.consensus().term(),
        convergedAfter,
        violation.isPresent() || traceLines > Trace.DEFAULT_LIMIT ? world.trace().text() : "");
  }

  /**
   * Runs the simulation until the cluster has stayed converged for the quiet period. Returns the
   * time it took to converge, in milliseconds.
   */
  static long converge(SimWorld world) {
    long start = world.eventQueue().millis();
    long convergedSince = start;
    long lastExpectedDelay = start;
    while (world.eventQueue().millis() - convergedSince < QUIET_PERIOD) {
      world.runFor(POLL_INTERVAL);
      List<String> problems = ConvergenceCheck.problems(world);
      if (!problems.isEmpty()
          || hasDelayedTask(world.consensus().state())
          || hasUnassignedTaskInBackOff(world)) {
        convergedSince = world.eventQueue().millis();
      }
      convergedSince = Math.max(convergedSince, world.lastCommitAt());
      if (convergedSince - start > CONVERGENCE_TIMEOUT) {
        throw new InvariantViolation("the cluster converges", String.join("\n  ", problems));
      }
      if (isDelayExpected(world)) {
        lastExpectedDelay = world.eventQueue().millis();
      }
      long idleMillis =
          world.eventQueue().millis() - Math.max(lastExpectedDelay, world.lastCommitAt());
      if (!problems.isEmpty() && idleMillis > maxIdleTime(world.consensus().state())) {
        throw new InvariantViolation(
            "a cluster that has not converged makes progress", String.join("\n  ", problems));
      }
    }
    return convergedSince - start;
  }

  /** A singleton on a removed node is kept until an extended lease would have expired. */
  private static long maxIdleTime(ClusterState state) {
    boolean fenced =
        state
            .tasks()
            .filter(task -> task.node() != null && state.node(task.node()).isEmpty())
            .anyMatch(task -> SingletonFence.mayHoldLease(state, task));
    return MAX_IDLE_TIME + (fenced ? IsolationPolicy.RESTART_LEASE.toMillis() : 0);
  }

  /**
   * Gives stack revisions time to get their outcome, which can change twice without another commit:
   * when a deadline passes, and when restarted tasks have run for long enough. No other change may
   * come first.
   *
   * @return whether the outcome of a revision has changed
   */
  private static boolean awaitOutcome(SimWorld world) {
    Set<Stack.Revision> open =
        StackRevisionInvariant.unconvergedRevisions(world.consensus().state());
    long commits = world.commits();
    while (!open.isEmpty()
        && world.commits() == commits
        && world.eventQueue().millis() - world.lastCommitAt() < RECOVERY_TIME) {
      world.runFor(POLL_INTERVAL);
    }
    if (open.equals(StackRevisionInvariant.unconvergedRevisions(world.consensus().state()))) {
      checkNoCommitsSince(commits, world);
      return false;
    }
    return true;
  }

  /** A task can wait for its next attempt or a returning dependency beyond the quiet period. */
  private static boolean hasDelayedTask(ClusterState state) {
    return state
        .tasks()
        .filter(task -> task.desired() == TaskState.READY)
        .flatMap(task -> state.waitReason(task.id()).stream())
        .anyMatch(reason ->
            reason.is(ReasonCode.Category.BACKOFF) || reason.is(ReasonCode.DEPENDENCY_RETURNING));
  }

  /**
   * The wait reason of an unassigned task names the missing node or address, and not its back-off.
   */
  private static boolean hasUnassignedTaskInBackOff(SimWorld world) {
    Instant now = world.consensus().time();
    return world
        .consensus()
        .state()
        .tasks()
        .filter(task -> task.desired() == TaskState.READY && task.node() == null)
        .anyMatch(task ->
            now.isBefore(task.meta().createdAt().plusMillis(MAX_BACK_OFF))
                || mayAwaitDependency(world.consensus().state(), task, now));
  }

  private static boolean mayAwaitDependency(ClusterState state, Task task, Instant now) {
    return state.spec(task.service()).filter(it -> !it.dependencies().isEmpty()).isPresent()
        && now.isBefore(task.meta().createdAt().plus(StartOrder.TIMEOUT).plusMillis(MAX_BACK_OFF));
  }

  /**
   * Returns whether a flapping node, an extended lease, a stalled image pull, an old task or a
   * returning dependency justifies a longer period without commits. {@link WakeUpInvariant} has no
   * such exemptions.
   */
  private static boolean isDelayExpected(SimWorld world) {
    ClusterState state = world.consensus().state();
    return state.nodes().anyMatch(node -> node.status().heldUntil() != null)
        || state.nodes().anyMatch(node -> node.status().leasesExtendedAt() != null)
        || state.tasks().anyMatch(task -> ServiceConvergenceCheck.waitsForOldTask(state, task))
        || state
            .tasks()
            .flatMap(task -> state.waitReason(task.id()).stream())
            .anyMatch(reason -> reason.is(ReasonCode.DEPENDENCY_RETURNING))
        || world.hosts().stream().anyMatch(SimHost::isPulling);
  }

  /** Checks that the cluster stays converged and that no further commits occur. */
  private static void checkSteadyState(SimWorld world) {
    long commits = world.commits();
    world.runUntil(Math.max(MIN_DURATION, world.eventQueue().millis() + STEADY_STATE_DURATION));
    List<String> problems = ConvergenceCheck.problems(world);
    if (!problems.isEmpty()) {
      throw new InvariantViolation("the cluster stays converged", String.join("\n  ", problems));
    }
    checkNoCommitsSince(commits, world);
    world.invariants().checkState(world.consensus().state());
  }

  private static void checkNoCommitsSince(long commits, SimWorld world) {
    if (world.commits() != commits) {
      throw new InvariantViolation(
          "a converged cluster produces no commits",
          (world.commits() - commits) + " commits after convergence");
    }
  }
}
