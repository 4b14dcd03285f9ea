package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.AddressHolders;
import dev.skep.server.e2e.chaos.Event.Disturbance;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Once the faults have stopped, exactly one node has the floating address. A single sample can
 * overlap a move, so only two consecutive samples are evidence.
 */
final class SingleHolderCheck implements Check {
  /** Covers an election, the lifetime of a stale address, and a restart of keepalived. */
  private static final Duration SETTLING_TIME = Duration.ofSeconds(15);

  @Override
  public List<Violation> violations(History history) {
    List<Disturbance> disturbances = history.all(Disturbance.class);
    List<Violation> violations = new ArrayList<>();
    int consecutive = 0;
    for (AddressHolders sample : history.all(AddressHolders.class)) {
      if (sample.nodes().size() == 1
          || disturbances.stream().anyMatch(it -> explains(it, sample))) {
        consecutive = 0;
      } else if (++consecutive == 2) {
        violations.add(
            new Violation(
                sample.start(),
                "%d nodes had the floating address without a fault: %s"
                    .formatted(sample.nodes().size(), sample.nodes())));
      }
    }
    return violations;
  }

  private static boolean explains(Disturbance disturbance, AddressHolders sample) {
    return disturbance.start().isBefore(sample.end())
        && disturbance.end().plus(SETTLING_TIME).isAfter(sample.start());
  }
}
