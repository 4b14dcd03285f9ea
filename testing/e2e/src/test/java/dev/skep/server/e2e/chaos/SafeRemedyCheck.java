package dev.skep.server.e2e.chaos;

import dev.skep.api.validation.rules.Violation;
import dev.skep.server.e2e.chaos.Event.Status;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * The first remedy of a problem does not give up data. The ledger always has a backup, and the
 * journal a standby. A failover or restore can need force, and {@link JournalCheck} checks what it
 * leaves behind.
 */
final class SafeRemedyCheck implements Check {
  private static final Pattern UNSAFE =
      Pattern.compile(
          "skep volume (release|rm) .*(%s|%s)\\b.*|skep volume (?!failover |restore ).*--force.*"
              .formatted(Workload.VOLUME, Journal.VOLUME));

  /**
   * The volume of a preview, a member, or {@link Mounts} has no other copy, so a release is the
   * only way to continue if its node is lost.
   */
  private static boolean releasesOnlyCopy(Problem problem, String remedy) {
    return remedy.matches(
            "skep volume release --force (pr-\\d+_\\w+|quorum_data-\\d|mounts_[\\w-]+)")
        && problem.diagnosis().contains("wait for the node");
  }

  @Override
  public List<Violation> violations(History history) {
    Map<String, Violation> byRemedy = new LinkedHashMap<>();
    for (Status status : history.all(Status.class)) {
      for (Problem problem : status.problems()) {
        problem
            .remedy()
            .filter(UNSAFE.asMatchPredicate())
            .filter(remedy -> !releasesOnlyCopy(problem, remedy))
            .ifPresent(remedy ->
                byRemedy.putIfAbsent(
                    remedy,
                    new Violation(
                        status.end(), "the first remedy gives up data: " + problem.message())));
      }
    }
    return List.copyOf(byRemedy.values());
  }
}
