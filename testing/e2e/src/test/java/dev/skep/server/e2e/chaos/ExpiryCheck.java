package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.ExpiringStacks;
import dev.skep.server.e2e.chaos.Event.Expiry;
import dev.skep.server.e2e.chaos.Event.Prune;
import dev.skep.server.e2e.chaos.Event.Renewal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * An expiring stack lasts for its time to live after each acknowledged apply. It is then removed
 * with exactly the volumes that it created.
 */
final class ExpiryCheck implements Check {
  @Override
  public List<Violation> violations(History history) {
    List<ExpiringStacks> samples = history.all(ExpiringStacks.class);
    List<Violation> violations = new ArrayList<>();
    for (Renewal renewal : history.all(Renewal.class)) {
      removedEarly(renewal, samples).ifPresent(violations::add);
    }
    for (HealthyPeriod period : HealthyPeriod.in(history)) {
      removedLate(period, samples).ifPresent(violations::add);
    }
    for (Expiry expiry : history.all(Expiry.class)) {
      if (!expiry.leftovers().isEmpty()) {
        violations.add(
            new Violation(
                expiry.end(),
                "the expiry of %s did not remove %s"
                    .formatted(expiry.stack(), String.join(", ", expiry.leftovers()))));
      }
      if (!expiry.keptOlderVolume() && !wasPruned(expiry, history)) {
        violations.add(
            new Violation(
                expiry.end(),
                "the expiry of %s deleted a volume on %s that the stack did not create"
                    .formatted(expiry.stack(), expiry.node())));
      }
    }
    return violations;
  }

  /** The apply took effect at an unknown time during the command, so its start is the bound. */
  private static Optional<Violation> removedEarly(Renewal renewal, List<ExpiringStacks> samples) {
    Instant earliest = renewal.start().plus(renewal.ttl());
    return samples.stream()
        .filter(sample -> sample.start().isAfter(renewal.end()) && sample.end().isBefore(earliest))
        .filter(sample -> !sample.deadlines().containsKey(renewal.stack()))
        .findFirst()
        .map(sample ->
            new Violation(
                sample.start(),
                "%s is gone although the apply of %s keeps it until %s"
                    .formatted(
                        renewal.stack(), Timeline.time(renewal.start()), Timeline.time(earliest))));
  }

  /** Uses the listed deadline, because a long outage postpones it. */
  private static Optional<Violation> removedLate(
      HealthyPeriod period, List<ExpiringStacks> samples) {
    for (ExpiringStacks sample : samples) {
      Instant due = sample.start().minus(HealthyPeriod.DETECTION_TIME);
      if (due.isBefore(period.start()) || sample.end().isAfter(period.end())) {
        continue;
      }
      for (var stack : sample.deadlines().entrySet()) {
        if (stack.getValue().isBefore(due)) {
          return Optional.of(
              new Violation(
                  sample.start(),
                  "%s still exists in a healthy cluster although it expired at %s"
                      .formatted(stack.getKey(), Timeline.time(stack.getValue()))));
        }
      }
    }
    return Optional.empty();
  }

  private static boolean wasPruned(Expiry expiry, History history) {
    return history.all(Prune.class).stream()
        .filter(prune -> prune.node().equals(expiry.node()))
        .anyMatch(prune ->
            !prune.start().isBefore(expiry.start()) && prune.start().isBefore(expiry.end()));
  }
}
