package dev.skep.simulation;

import dev.skep.api.model.AlertMessage;
import dev.skep.api.model.AlertMessage.AffectedObject;
import dev.skep.api.model.AlertState;
import dev.skep.api.model.Notification;
import dev.skep.api.state.Change;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.StatusView.Problem;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Checks that every alert fires once and is resolved once, that only a healthy object recovers, and
 * that a lasting problem has an open alert.
 */
final class AlertInvariant implements Invariant {
  /**
   * The number of evaluations in about four minutes, which exceeds the longest delay of an
   * unplanned problem.
   */
  private static final int MAX_UNREPORTED = 50;

  /** The cause of each open alert, by the alert's ID. */
  private final Map<String, AffectedObject> open = new HashMap<>();

  private final Map<String, Integer> unreported = new HashMap<>();
  private final Set<String> undelivered = new TreeSet<>();

  private static String key(AlertMessage message) {
    return message.id() + " " + message.status();
  }

  private static List<AlertMessage> added(Notification before, Notification after) {
    List<String> known = AlertState.of(before).outbox().stream().map(AlertInvariant::key).toList();
    return AlertState.of(after).outbox().stream().filter(it -> !known.contains(key(it))).toList();
  }

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      if (change instanceof Change.Updated(Notification before, Notification after)) {
        added(before, after).forEach(this::onQueued);
      }
    }
  }

  private void onQueued(AlertMessage message) {
    undelivered.add(key(message));
    if (message.status() == AlertMessage.Status.FIRING) {
      AffectedObject cause = message.objects().getFirst();
      // A node can leave an alert that it shares with other nodes.
      boolean repeated = !cause.kind().equals("node") && open.containsValue(cause);
      require(
          open.put(message.id(), cause) == null && !repeated, "a problem has one alert", message);
    } else if (message.status() == AlertMessage.Status.RESOLVED) {
      require(open.remove(message.id()) != null, "a recovery ends an open alert", message);
    }
  }

  /** Checks a plan against the problems on which it is based. */
  void checkPlan(Notification before, Notification after, Collection<Problem> problems) {
    for (AlertMessage message : added(before, after)) {
      require(
          message.status() != AlertMessage.Status.RESOLVED
              || problems.stream()
                  .noneMatch(it -> it.name().equals(message.objects().getFirst().name())),
          "only a healthy object recovers",
          message);
    }
  }

  /** Called when the result of an evaluation is part of the cluster state. */
  void onEvaluated(Collection<Problem> problems) {
    unreported.keySet().retainAll(problems.stream().map(Problem::name).toList());
    for (Problem problem : problems) {
      if (problem.health().is(HealthView.DEGRADED)
          && open.values().stream().noneMatch(it -> it.name().equals(problem.name()))) {
        require(
            unreported.merge(problem.name(), 1, Integer::sum) <= MAX_UNREPORTED,
            "a lasting problem has an alert",
            problem);
      }
    }
  }

  void onReceived(AlertMessage message) {
    undelivered.remove(key(message));
  }

  /** Checks the end of a run, when all problems have ended. A node can still have a wrong clock. */
  void checkEnd() {
    require(undelivered.isEmpty(), "every message is delivered", undelivered);
    require(
        open.values().stream().allMatch(it -> it.kind().equals("node")),
        "every alert is resolved",
        open);
  }

  private static void require(boolean condition, String rule, Object evidence) {
    if (!condition) {
      throw new InvariantViolation(rule, evidence.toString());
    }
  }
}
