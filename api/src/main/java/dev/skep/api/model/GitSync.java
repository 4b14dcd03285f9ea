package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Strings;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * One attempt to apply a commit, and its outcome.
 *
 * @param number the position in the source's history, starting at 1
 * @param commit the commit
 * @param generation the {@linkplain GitSource#generation generation} that it was applied for
 * @param selfHeal whether the commit was applied again to revert manual changes
 * @param at the time of the attempt
 * @param revision the cluster revision that applied the manifests; 0 is replaced at commit.
 *     Consecutive commits with identical manifests have the same revision and outcome.
 * @param digest a keyed digest of the files that were read, or empty if the commit was not applied
 * @param outcome the outcome so far
 * @param message the reason for an outcome other than {@code CONVERGED}, otherwise empty
 * @param changes summaries of the changed objects, without confidential values
 * @param problems the errors and warnings, each as {@code file:line:column: message}
 * @param services the applied {@linkplain ServiceRevision revisions} of the services that must
 *     become healthy; empty once they can no longer fail the commit, or once a later sync has taken
 *     them over
 * @param monitored the revisions of the source's other services that were healthy before the
 *     commit, and must remain so; emptied like {@code services}
 * @param monitor how long the monitored services must remain healthy after the rollout
 * @param cause the reason for a failure, with only names, positions and reason codes. Unlike the
 *     message, it can be published. It is empty unless the source reports statuses.
 */
@Withers
public record GitSync(
    long number,
    GitCommit commit,
    long generation,
    boolean selfHeal,
    Instant at,
    long revision,
    String digest,
    RolloutOutcome outcome,
    String message,
    List<String> changes,
    List<String> problems,
    List<Id> services,
    List<Id> monitored,
    Duration monitor,
    @SinceLevel(2) String cause)
    implements GitSyncBuilder.With {
  /** Maximum number of changes, and of problems. A last line counts the omitted ones. */
  public static final int MAX_LINES = 20;

  /** Maximum length of a message, change or problem, in characters. */
  public static final int MAX_LINE_LENGTH = 500;

  public GitSync {
    digest = Immutable.string(digest);
    cause = Strings.storedLine(Immutable.string(cause), MAX_LINE_LENGTH);
    message = Strings.storedLine(Immutable.string(message), MAX_LINE_LENGTH);
    changes = bounded(Immutable.list(changes));
    problems = bounded(Immutable.list(problems));
    services = Immutable.list(services);
    monitored = Immutable.list(monitored);
    monitor = Objects.requireNonNullElse(monitor, Duration.ZERO);
  }

  /** Returns a copy with a cause, if the source reports it. Only then is the level high enough. */
  public GitSync withCauseFor(GitSource source, String text) {
    return withCause(source.spec().reportStatus() == null ? "" : text);
  }

  /** Returns whether the commit has converged, but its services can still fail it. */
  public boolean isWatched() {
    return outcome == RolloutOutcome.CONVERGED && !(services.isEmpty() && monitored.isEmpty());
  }

  /** Returns a copy that no longer follows any service. */
  public GitSync withoutServices() {
    return withServices(List.of()).withMonitored(List.of());
  }

  private static List<String> bounded(List<String> lines) {
    int listed = lines.size() <= MAX_LINES ? lines.size() : MAX_LINES - 1;
    return Stream.concat(
            lines.stream().limit(listed).map(line -> Strings.storedLine(line, MAX_LINE_LENGTH)),
            Stream.of("and " + (lines.size() - listed) + " more")
                .filter(_ -> listed < lines.size()))
        .toList();
  }

  /** Returns the event that reports the current outcome. */
  public Event toEvent(GitSource source) {
    String text =
        "commit %s %s%s"
            .formatted(commit.shortId(), outcome.phrase(), message.isEmpty() ? "" : ": " + message);
    EventReason reason =
        switch (outcome) {
          case PROGRESSING -> EventReason.COMMIT_APPLIED;
          case CONVERGED -> EventReason.COMMIT_CONVERGED;
          case ROLLED_BACK -> EventReason.COMMIT_ROLLED_BACK;
          case FAILED -> EventReason.COMMIT_FAILED;
          case SUPERSEDED -> EventReason.COMMIT_SUPERSEDED;
          case REJECTED -> EventReason.COMMIT_REJECTED;
          case BLOCKED -> EventReason.COMMIT_BLOCKED;
        };
    return Event.of(GitSource.EVENT_SOURCE, source, reason, text);
  }
}
