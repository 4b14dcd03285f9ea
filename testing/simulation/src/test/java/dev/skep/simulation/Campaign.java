package dev.skep.simulation;

import static org.assertj.core.api.Assertions.fail;

import dev.skep.simulation.Simulation.Result;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import java.util.stream.Collectors;

/**
 * Runs many seeds in parallel, with one thread per processor. Only totals are kept for passing
 * seeds, so memory use does not grow with the length of the run. The campaign prints its progress
 * periodically and stops early once enough seeds have failed.
 */
final class Campaign {
  /** Number of failures after which no more seeds are started. */
  private static final int MAX_FAILURES = 20;

  private static final long PROGRESS_INTERVAL_NANOS = Duration.ofSeconds(30).toNanos();

  private final long from;
  private final long end;
  private final LongFunction<Result> simulation;
  private final long startedAt = System.nanoTime();
  private final List<Result> failures = new ArrayList<>();
  private long next;
  private long lastProgressAt = startedAt;
  private Totals totals = Totals.NONE;

  /** Aggregate statistics for all completed simulation runs. */
  record Totals(
      long seeds,
      long virtualMillis,
      long events,
      long commits,
      long operations,
      long minOperations,
      long minVirtualMillis,
      int minHosts,
      int minManagers,
      long faults,
      long terms,
      long convergedAfter) {
    static final Totals NONE =
        new Totals(
            0,
            0,
            0,
            0,
            0,
            Long.MAX_VALUE,
            Long.MAX_VALUE,
            Integer.MAX_VALUE,
            Integer.MAX_VALUE,
            0,
            0,
            0);

    Totals plus(Result result) {
      boolean passed = result.violation().isEmpty();
      return new Totals(
          seeds + 1,
          virtualMillis + result.virtualMillis(),
          events + result.events(),
          commits + result.commits(),
          operations + result.operations(),
          passed ? Math.min(minOperations, result.operations()) : minOperations,
          passed ? Math.min(minVirtualMillis, result.virtualMillis()) : minVirtualMillis,
          Math.min(minHosts, result.hosts()),
          Math.min(minManagers, result.managers()),
          faults + result.faults(),
          terms + result.terms(),
          Math.max(convergedAfter, result.convergedAfter()));
    }
  }

  /**
   * Creates a campaign for a range of seeds.
   *
   * @param from the first seed
   * @param simulation the function that runs one seed
   */
  Campaign(long from, long seeds, LongFunction<Result> simulation) {
    this.from = from;
    this.end = from + seeds;
    this.simulation = simulation;
    next = from;
  }

  /** Runs the seeds on all processors. */
  void run() {
    int processors = Runtime.getRuntime().availableProcessors();
    try (ExecutorService pool = Executors.newFixedThreadPool(processors)) {
      List<Future<?>> threads = new ArrayList<>();
      for (int i = 0; i < processors; i++) {
        threads.add(pool.submit(this::work));
      }
      for (Future<?> thread : threads) {
        thread.get();
      }
    } catch (ExecutionException e) {
      throw new IllegalStateException("the simulation itself failed", e.getCause());
    } catch (InterruptedException e) {
      throw new IllegalStateException("interrupted while running seeds", e);
    }
  }

  /**
   * Runs the seeds in order on the calling thread, until one fails or the condition holds. The
   * seeds that run therefore do not depend on the number of processors.
   */
  void runUntil(BooleanSupplier done) {
    for (long seed = nextSeed(); seed < end; seed = nextSeed()) {
      Result result = simulation.apply(seed);
      recordResult(result);
      if (result.violation().isPresent() || done.getAsBoolean()) {
        return;
      }
    }
  }

  private void work() {
    for (long seed = nextSeed(); seed < end; seed = nextSeed()) {
      recordResult(simulation.apply(seed));
    }
  }

  private synchronized long nextSeed() {
    return failures.size() < MAX_FAILURES ? next++ : end;
  }

  private synchronized void recordResult(Result result) {
    totals = totals.plus(result);
    if (result.violation().isPresent()) {
      failures.add(result);
      System.out.printf(
          "simulation: seed %d violated an invariant: %s%n",
          result.seed(), result.violation().get().invariant());
    }
    long now = System.nanoTime();
    if (now - lastProgressAt >= PROGRESS_INTERVAL_NANOS) {
      lastProgressAt = now;
      System.out.printf(
          Locale.ROOT,
          "simulation: %d of %d seeds, %d failed, %.0f seeds per minute%n",
          totals.seeds(),
          end - from,
          failures.size(),
          totals.seeds() / elapsedSeconds() * 60);
    }
  }

  double elapsedSeconds() {
    return (System.nanoTime() - startedAt) / 1e9;
  }

  synchronized Totals totals() {
    return totals;
  }

  /**
   * Fails with the trace of the lowest failed seed, and the command that replays it in the given
   * test.
   */
  synchronized void assertPassed(Class<?> test) {
    if (failures.isEmpty()) {
      return;
    }
    failures.sort(Comparator.comparingLong(Result::seed));
    Result first = failures.getFirst();
    Map<String, List<Long>> seedsByInvariant =
        failures.stream()
            .collect(
                Collectors.groupingBy(
                    result -> result.violation().orElseThrow().invariant(),
                    TreeMap::new,
                    Collectors.mapping(Result::seed, Collectors.toList())));
    StringBuilder overview = new StringBuilder();
    seedsByInvariant.forEach((invariant, seeds) ->
        overview
            .append(invariant)
            .append(": ")
            .append(seeds.size())
            .append(" seeds, for example ")
            .append(seeds.stream().limit(5).map(String::valueOf).collect(Collectors.joining(", ")))
            .append('\n'));
    fail(
        "seed "
            + first.seed()
            + " violated an invariant after "
            + first.virtualMillis() / 1000
            + " virtual seconds\n"
            + first.problem()
            + "\n\n"
            + first.trace()
            + "\n"
            + overview
            + "to replay, run: make simulate TEST="
            + test.getSimpleName()
            + " FROM="
            + first.seed()
            + " SEEDS=1"
            + (SimRandom.SALT == 0 ? "" : " TEST_FLAGS=-Dskep.sim.salt=" + SimRandom.SALT)
            + "\n",
        first.violation().orElseThrow());
  }
}
