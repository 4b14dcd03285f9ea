package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.RecoveryWait;
import java.util.List;

/** When the faults stop, the cluster recovers automatically, or with its printed remedies. */
final class RecoveryCheck implements Check {
  @Override
  public List<Violation> violations(History history) {
    return history.all(RecoveryWait.class).stream()
        .filter(wait -> !wait.recovered())
        .map(wait ->
            new Violation(
                wait.end(),
                "the cluster has not recovered since %s:\n%s"
                    .formatted(Timeline.time(wait.start()), wait.detail())))
        .toList();
  }
}
