package dev.skep.server.e2e.chaos;

import com.google.common.base.Splitter;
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

  /**
   * The {@link Drills} take about 12 minutes, so they would leave a shorter run no time for rounds.
   */
  private static final Duration MIN_RUN_WITH_DRILLS = Duration.ofMinutes(15);

  /** The number of steps of each kind in a round. */
  private record Mix(
      int faults,
      int actions,
      int transfers,
      int connectionFaults,
      int standbys,
      int routeFaults,
      int changes,
      int disasters) {}

  /** The first round has only faults and actions, because a single round must stay short. */
  private static final Mix FIRST_ROUND = new Mix(6, 4, 0, 0, 0, 0, 0, 0);

  private static final Mix LATER_ROUND = new Mix(6, 4, 1, 1, 1, 1, 0, 1);

  /** Has fewer other steps, which would often keep a transfer from starting. */
  private static final Mix TRANSFER_ROUND = new Mix(2, 2, 4, 4, 0, 0, 0, 0);

  /** The operations on the standby run one after another, and a failover takes a minute. */
  private static final Mix STANDBY_ROUND = new Mix(2, 2, 0, 0, 5, 0, 0, 2);

  private static final Mix ROUTE_ROUND = new Mix(2, 2, 0, 0, 0, 10, 0, 0);

  private static final Mix STEADY_ROUND = new Mix(0, 4, 0, 0, 0, 0, 2, 0);

  private static final Mix DISASTER_ROUND = new Mix(0, 0, 0, 0, 0, 0, 0, Disasters.ALL.size());

  /** The host that a step affects. It is looked up when the step starts. */
  enum Target {
    DATABASE,
    LEADER,
    ADDRESS_HOLDER,
    SLOT_VOLUMES,
    HOST_PATH,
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

  private final long seed;
  private final List<Operation> allFaults;
  private final Random random;
  private final Deque<Operation> faults = new ArrayDeque<>();
  private final Deque<Operation> actions = new ArrayDeque<>();
  private final Deque<Operation> transfers = new ArrayDeque<>();
  private final Deque<Operation> connectionFaults = new ArrayDeque<>();
  private final Deque<Operation> standbys = new ArrayDeque<>();
  private final Deque<Operation> routeFaults = new ArrayDeque<>();
  private final Deque<Operation> changes = new ArrayDeque<>();
  private final Deque<Operation> disasters = new ArrayDeque<>();
  private final List<Mix> favoredMixes;
  private int rounds;

  /**
   * Creates a schedule.
   *
   * @param names the {@linkplain Faults#favoring faults to favor}, which may include {@link
   *     Transfers#FAVOR}, {@link Standbys#FAVOR}, {@link RouteFaults#FAVOR} and {@link
   *     Disasters#FAVOR}; or only {@link SteadyChanges#FAVOR} for a schedule without faults
   * @throws IllegalArgumentException if a name is unknown
   */
  static Schedule favoring(long seed, String names) {
    if (names.equals(SteadyChanges.FAVOR)) {
      return new Schedule(seed, List.of(), List.of(STEADY_ROUND));
    }
    List<String> faults = new ArrayList<>(Splitter.on(',').splitToList(names));
    List<Mix> mixes = new ArrayList<>();
    if (faults.removeIf(Transfers.FAVOR::equals)) {
      mixes.add(TRANSFER_ROUND);
    }
    if (faults.removeIf(Standbys.FAVOR::equals)) {
      mixes.add(STANDBY_ROUND);
    }
    if (faults.removeIf(RouteFaults.FAVOR::equals)) {
      mixes.add(ROUTE_ROUND);
    }
    if (faults.removeIf(Disasters.FAVOR::equals)) {
      mixes.add(DISASTER_ROUND);
    }
    return new Schedule(seed, Faults.favoring(String.join(",", faults)), mixes);
  }

  private Schedule(long seed, List<Operation> allFaults, List<Mix> favoredMixes) {
    this.seed = seed;
    this.allFaults = allFaults;
    this.favoredMixes = favoredMixes;
    // The first numbers of Random are similar for neighboring seeds, so the seed is mixed first.
    random = new Random(new SplittableRandom(seed).nextLong());
  }

  long seed() {
    return seed;
  }

  /** Returns whether a run begins with the {@link Drills}. It must be long, and favor nothing. */
  boolean hasDrills(Duration run) {
    return run.compareTo(MIN_RUN_WITH_DRILLS) >= 0
        && favoredMixes.isEmpty()
        && allFaults.equals(Faults.ALL);
  }

  /** Returns whether no daemon is restarted, so that its use of resources can be checked. */
  boolean isSteady() {
    return favoredMixes.contains(STEADY_ROUND);
  }

  /** Returns the steps of the next round, in the order of their start. */
  List<Step> nextRound() {
    Mix usual = ++rounds == 1 ? FIRST_ROUND : LATER_ROUND;
    Mix mix = favoredMixes.isEmpty() ? usual : favoredMixes.get(rounds % favoredMixes.size());
    List<Step> steps = new ArrayList<>();
    for (int i = 0; i < mix.faults(); i++) {
      steps.add(step(draw(faults, allFaults)));
    }
    for (int i = 0; i < mix.actions(); i++) {
      steps.add(step(draw(actions, Actions.ALL)));
    }
    for (int i = 0; i < mix.transfers(); i++) {
      steps.add(step(draw(transfers, Transfers.ALL)));
    }
    for (int i = 0; i < mix.connectionFaults(); i++) {
      steps.add(step(draw(connectionFaults, Transfers.CONNECTION_FAULTS)));
    }
    for (int i = 0; i < mix.standbys(); i++) {
      steps.add(step(draw(standbys, Standbys.ALL)));
    }
    for (int i = 0; i < mix.routeFaults(); i++) {
      steps.add(step(draw(routeFaults, RouteFaults.ALL)));
    }
    for (int i = 0; i < mix.changes(); i++) {
      steps.add(step(draw(changes, SteadyChanges.ALL)));
    }
    for (int i = 0; i < mix.disasters(); i++) {
      steps.add(step(draw(disasters, Disasters.ALL)));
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
