package dev.skep.simulation;

import dev.skep.simulation.Simulation.Result;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs seeds until one fails, then prints that seed and the violated invariant on one line. Used by
 * {@link PlantedBugsTest}.
 */
final class FailingSeedSearch {
  private final long seeds;
  private final Consumer<SimWorld> scenario;
  private final AtomicLong next = new AtomicLong();
  private final AtomicReference<@Nullable Result> firstFailure = new AtomicReference<>();

  private FailingSeedSearch(long seeds, Consumer<SimWorld> scenario) {
    this.scenario = scenario;
    this.seeds = seeds;
  }

  /**
   * Runs the given seed. If it passes, runs seeds in parallel on all processors, starting at 0.
   *
   * @param args the maximum number of seeds to search, the seed to try first, and the name of the
   *     simulation
   */
  public static void main(String[] args) throws ReflectiveOperationException {
    FailingSeedSearch search = new FailingSeedSearch(Long.parseLong(args[0]), scenario(args[2]));
    search.run(Long.parseLong(args[1]));
    int processors = Runtime.getRuntime().availableProcessors();
    try (ExecutorService pool = Executors.newFixedThreadPool(processors)) {
      for (int i = 0; i < processors; i++) {
        pool.execute(search::search);
      }
    }
    @Nullable Result failure = search.firstFailure.get();
    if (failure != null) {
      System.out.println(failure.seed() + ": " + failure.violation().orElseThrow().invariant());
    }
  }

  /**
   * Returns the scenario of a {@link FeatureSimulation} class, or the main simulation for an empty
   * name.
   */
  static Consumer<SimWorld> scenario(String name) throws ReflectiveOperationException {
    if (name.isEmpty()) {
      return Simulation::runPhases;
    }
    FeatureSimulation simulation =
        Class.forName(FeatureSimulation.class.getPackageName() + "." + name)
            .asSubclass(FeatureSimulation.class)
            .getDeclaredConstructor()
            .newInstance();
    return simulation::run;
  }

  private void search() {
    for (long seed = next.getAndIncrement();
        seed < seeds && firstFailure.get() == null;
        seed = next.getAndIncrement()) {
      run(seed);
    }
  }

  private void run(long seed) {
    Result result = Simulation.run(seed, Trace.DEFAULT_LIMIT, scenario);
    if (result.violation().isPresent()) {
      firstFailure.compareAndSet(null, result);
    }
  }
}
