package dev.skep.server.e2e.chaos;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;

/** A property of every run. A check is a pure function, so it can be tested without a cluster. */
interface Check {
  /** All checks. Add new ones here. */
  List<Check> ALL =
      List.of(
          new LedgerCheck(),
          new AtMostOnceCheck(),
          new JournalCheck(),
          new MountCheck(),
          new SingleWriterCheck(),
          new SingleHolderCheck(),
          new MemberCheck(),
          new HealthyMeansServingCheck(),
          new OutageIsReportedCheck(),
          new AlertCheck(),
          new FullDiskIsReportedCheck(),
          new SnapshotCheck(),
          new JournalSnapshotCheck(),
          new ScheduledRunCheck(),
          new SafeRemedyCheck(),
          new DeploymentCheck(),
          new ExpiryCheck(),
          new ProjectFilesCheck(),
          new LoopbackPortCheck(),
          new PushCheck(),
          new FileCopyCheck(),
          new TokenExchangeCheck(),
          new LeftoverCheck(),
          new FootprintCheck(),
          new RestartCheck(),
          new RecoveryCheck());

  /**
   * Evidence against a property.
   *
   * @param time the point of the timeline to look at
   */
  record Violation(Instant time, String message) {}

  /** Returns the violations in a history that ends when no fault or action is in progress. */
  List<Violation> violations(History history);

  /** Runs all checks, and prefixes each message with the name of its check. */
  static List<Violation> runAll(History history) {
    return ALL.stream()
        .flatMap(check ->
            check.violations(history).stream()
                .map(found ->
                    new Violation(
                        found.time(), check.getClass().getSimpleName() + ": " + found.message())))
        .sorted(Comparator.comparing(Violation::time))
        .toList();
  }
}
