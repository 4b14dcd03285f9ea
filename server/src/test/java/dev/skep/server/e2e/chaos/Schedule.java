package dev.skep.server.e2e.chaos;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;

/**
 * Derives the faults and actions of each round from a seed. A seed always produces the same
 * schedule, but the timing of the cluster's reactions differs between runs.
 */
final class Schedule {
  /** The period in which the steps of a round start. */
  static final Duration ROUND = Duration.ofSeconds(50);

  private static final int FAULTS_PER_ROUND = 6;
  private static final int ACTIONS_PER_ROUND = 4;

  /** The host that a step affects. It is looked up when the step starts. */
  enum Target {
    DATABASE,
    LEADER,
    NODE_1,
    NODE_2,
    NODE_3,
    WORKER
  }

  /**
   * One fault or action.
   *
   * @param offset the time from the start of the round
   * @param duration the time after which the step is undone, if it has a lasting effect
   * @param choice a random number that is not negative, for the step's own decisions
   */
  record Step(Operation operation, Duration offset, Duration duration, Target target, int choice) {
    /** Returns one of the options. */
    <T> T choose(List<T> options) {
      return options.get(choice % options.size());
    }
  }

  private final List<Operation> allFaults;
  private final Random random;
  private final Deque<Operation> faults = new ArrayDeque<>();
  private final Deque<Operation> actions = new ArrayDeque<>();

  /** Creates a schedule that draws its faults from the given list. */
  Schedule(long seed, List<Operation> allFaults) {
    this.allFaults = allFaults;
    // The first numbers of Random are similar for neighboring seeds, so the seed is mixed first.
    random = new Random(new SplittableRandom(seed).nextLong());
  }

  /** Returns the steps of the next round, in the order of their start. */
  List<Step> nextRound() {
    List<Step> steps = new ArrayList<>();
    for (int i = 0; i < FAULTS_PER_ROUND; i++) {
      steps.add(step(draw(faults, allFaults)));
    }
    for (int i = 0; i < ACTIONS_PER_ROUND; i++) {
      steps.add(step(draw(actions, Actions.ALL)));
    }
    steps.sort(Comparator.comparing(Step::offset));
    return steps;
  }

  /** Draws without replacement, so that even a short run covers many operations. */
  private Operation draw(Deque<Operation> remaining, List<Operation> all) {
    if (remaining.isEmpty()) {
      List<Operation> shuffled = new ArrayList<>(all);
      Collections.shuffle(shuffled, random);
      remaining.addAll(shuffled);
    }
    return remaining.removeFirst();
  }

  private Step step(Operation operation) {
    // Some faults outlast the time within which the status must report them.
    int seconds = random.nextInt(5) == 0 ? random.nextInt(40, 50) : random.nextInt(2, 25);
    // The database's node is the target of half of the steps, because only it can lose data.
    Target target =
        random.nextBoolean()
            ? Target.DATABASE
            : Target.values()[random.nextInt(1, Target.values().length)];
    return new Step(
        operation,
        Duration.ofSeconds(random.nextLong(ROUND.toSeconds())),
        Duration.ofSeconds(seconds),
        target,
        random.nextInt(Integer.MAX_VALUE));
  }
}
