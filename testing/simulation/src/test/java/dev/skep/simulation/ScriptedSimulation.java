package dev.skep.simulation;

import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Scripts situations that random operations rarely produce. The seeds take turns running the
 * scripts, and vary their latencies. A script fails if its situation does not occur.
 *
 * @param <S> the cluster on which a script acts
 */
interface ScriptedSimulation<S> extends FeatureSimulation {
  List<Consumer<S>> scripts();

  /** Prepares the cluster for one script, in a world that has not started. */
  S start(SimWorld world);

  @Override
  default int minSeeds() {
    return scripts().size();
  }

  @Override
  default Set<String> run(SimWorld world) {
    scripts().get(Math.floorMod(world.seed(), scripts().size())).accept(start(world));
    return Set.of();
  }
}
