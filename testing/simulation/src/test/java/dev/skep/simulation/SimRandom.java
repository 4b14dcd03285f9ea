package dev.skep.simulation;

import dev.skep.api.Id;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.ToIntFunction;

/**
 * A named stream of random values that is derived from the seed of a simulation run. A draw from
 * one stream does not change the values of another.
 */
final class SimRandom {
  /**
   * A number that changes the values of every stream. The tests must pass with any salt, which
   * shows that none of them depends on particular values.
   */
  static final int SALT = Integer.getInteger("skep.sim.salt", 0);

  private final SplittableRandom random;

  SimRandom(long seed, String stream) {
    long key = ((long) SALT << Integer.SIZE) + stream.hashCode();
    random = new SplittableRandom(new SplittableRandom(key).nextLong() + seed);
  }

  /** Returns true with the given probability. */
  boolean withProbability(double probability) {
    return probability > 0 && random.nextDouble() < probability;
  }

  /** Returns a random integer from 0 (inclusive) to {@code bound} (exclusive). */
  int below(int bound) {
    return random.nextInt(bound);
  }

  /** Returns a random number in the given range, including both ends. */
  long between(long min, long max) {
    return random.nextLong(min, max + 1);
  }

  <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** Returns a random choice, with a probability proportional to its weight. */
  <T> T weighted(List<T> choices, ToIntFunction<T> weight) {
    int roll = below(choices.stream().mapToInt(weight).sum());
    for (T choice : choices) {
      roll -= weight.applyAsInt(choice);
      if (roll < 0) {
        return choice;
      }
    }
    throw new IllegalStateException("weights must be positive");
  }

  /** Returns a copy of the list in random order. */
  <T> List<T> shuffled(List<T> elements) {
    List<T> remaining = new ArrayList<>(elements);
    List<T> shuffled = new ArrayList<>(remaining.size());
    while (!remaining.isEmpty()) {
      shuffled.add(remaining.remove(random.nextInt(remaining.size())));
    }
    return shuffled;
  }

  Id id() {
    return Id.random(random);
  }
}
