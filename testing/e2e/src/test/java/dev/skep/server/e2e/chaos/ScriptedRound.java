package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Check.Violation;
import dev.skep.server.e2e.chaos.Event.Effect;
import dev.skep.server.e2e.chaos.Event.JournalSnapshot;
import dev.skep.server.e2e.chaos.Event.MountRead;
import dev.skep.server.e2e.chaos.Event.Snapshot;
import dev.skep.server.e2e.chaos.Schedule.Step;
import dev.skep.server.e2e.chaos.Schedule.Target;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * The round of {@code make e2e}, which has no random choices. It floods, prunes, reboots,
 * partitions and fills the database's node during a move, an apply, a bad commit, a rollback, and
 * drains of the nodes that have anonymous volumes and a bind mount.
 */
final class ScriptedRound {
  /** The value of {@code SEED} that selects this round. */
  static final String NAME = "scripted";

  /** The choice of a full disk that leaves some space, and that of a one-way partition. */
  private static final int NEARLY_FULL = 2;

  private static final int ONE_WAY = 3;

  /**
   * The sequences of steps, which run concurrently. The offset of a step counts from the end of its
   * predecessor. The log flood is first, because its task cannot start during the other faults.
   */
  static final List<List<Step>> SEQUENCES =
      List.of(
          List.of(
              fault("log flood", 0, 4, 0),
              fault("reboot", 0, 20, 0),
              fault("full disk", 0, 4, NEARLY_FULL)),
          List.of(fault("prune", 6, 11, 0), fault("partition", 15, 5, ONE_WAY)),
          List.of(action("move", 6), fault("prune", 0, 4, 0)),
          List.of(action("apply", 0), action("rollback", 0)),
          List.of(action("bad commit", 15)),
          List.of(drain(Target.HOST_PATH, 10), drain(Target.SLOT_VOLUMES, 0)));

  private ScriptedRound() {}

  private static Step fault(String name, int offsetSeconds, int seconds, int choice) {
    return new Step(
        Faults.named(name),
        Duration.ofSeconds(offsetSeconds),
        Duration.ofSeconds(seconds),
        Target.DATABASE,
        choice);
  }

  private static Step action(String name, int offsetSeconds) {
    return new Step(
        Actions.named(name), Duration.ofSeconds(offsetSeconds), Duration.ZERO, Target.DATABASE, 0);
  }

  private static Step drain(Target target, int offsetSeconds) {
    return new Step(
        Actions.named("drain"),
        Duration.ofSeconds(offsetSeconds),
        Duration.ofSeconds(6),
        target,
        0);
  }

  /** Returns the effects that a step has had. */
  static List<Effect> effects(Step step, History history) {
    return history.all(Effect.class).stream().filter(it -> it.step().equals(step)).toList();
  }

  /**
   * Returns a violation for each situation that did not occur. Each step must have had its effect,
   * each action during a fault, and a snapshot of each volume must have been tested.
   */
  static List<Violation> missedSituations(History history) {
    List<Effect> faults =
        history.all(Effect.class).stream()
            .filter(effect -> Faults.ALL.contains(effect.step().operation()))
            .toList();
    List<String> missed = new ArrayList<>();
    for (Step step : SEQUENCES.stream().flatMap(List::stream).toList()) {
      List<Effect> effects = effects(step, history);
      if (effects.isEmpty()) {
        missed.add("the %s had no effect".formatted(step.operation().name()));
      } else if (Actions.ALL.contains(step.operation())
          && effects.stream().noneMatch(effect -> faults.stream().anyMatch(effect::overlaps))) {
        missed.add("no fault was in progress during the " + step.operation().name());
      }
    }
    if (history.all(Snapshot.class).isEmpty()) {
      missed.add("no snapshot of the ledger was tested");
    }
    if (history.all(JournalSnapshot.class).isEmpty()) {
      missed.add("no snapshot of the journal was tested");
    }
    if (history.all(MountRead.class).isEmpty()) {
      missed.add("no mount was read");
    }
    Instant end = history.end();
    return missed.stream().map(text -> new Violation(end, "ScriptedRound: " + text)).toList();
  }
}
