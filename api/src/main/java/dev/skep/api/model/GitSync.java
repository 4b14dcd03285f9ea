package dev.skep.api.model;

import dev.skep.api.Id;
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
 *     become healthy; empty once they are, or once a later sync has taken them over
 * @param monitored the revisions of the source's other services that were healthy before the
 *     commit, and must remain so; emptied like {@code services}
 * @param monitor how long the monitored services must remain healthy after the rollout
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
    Outcome outcome,
    String message,
    List<String> changes,
    List<String> problems,
    List<Id> services,
    List<Id> monitored,
    Duration monitor)
    implements GitSyncBuilder.With {
  /** Maximum number of changes, and of problems. A last line counts the omitted ones. */
  public static final int MAX_LINES = 20;

  /** Maximum length of a message, change or problem, in characters. */
  static final int MAX_LINE_LENGTH = 500;

  public GitSync {
    digest = Immutable.string(digest);
    message = Strings.storedLine(Immutable.string(message), MAX_LINE_LENGTH);
    changes = bounded(Immutable.list(changes));
    problems = bounded(Immutable.list(problems));
    services = Immutable.list(services);
    monitored = Immutable.list(monitored);
    monitor = Objects.requireNonNullElse(monitor, Duration.ZERO);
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
            .formatted(commit.shortId(), outcome.phrase, message.isEmpty() ? "" : ": " + message);
    return Event.of(GitSource.EVENT_SOURCE, source, "Commit" + outcome.wireName(), text);
  }

  /** The outcome of a sync. */
  public enum Outcome {
    /** The commit was applied, and some of its services are not healthy yet. */
    PROGRESSING("Progressing", "is rolling out"),
    /** The commit was applied, and its services became healthy. */
    CONVERGED("Converged", "converged"),
    /** The commit was applied, and one of its services was rolled back automatically. */
    ROLLED_BACK("RolledBack", "was rolled back"),
    /** The commit was applied, and one of its services is failing. It can still converge. */
    FAILED("Failed", "failed"),
    /** The commit was applied, and another change replaced it before it converged. */
    SUPERSEDED("Superseded", "was superseded"),
    /** Nothing was applied. The commit is not retried until a user requests it. */
    REJECTED("Rejected", "was rejected"),
    /**
     * Nothing was applied, because another apply set owns an object, or may be taking one over.
     * Each poll retries it.
     */
    BLOCKED("Blocked", "is blocked");

    private final String wireName;
    private final String phrase;

    Outcome(String wireName, String phrase) {
      this.wireName = wireName;
      this.phrase = phrase;
    }

    /** Returns the outcome of a commit whose rollout has the given outcome. */
    public static Outcome of(RolloutOutcome rollout) {
      return switch (rollout) {
        case PROGRESSING -> PROGRESSING;
        case CONVERGED -> CONVERGED;
        case ROLLED_BACK -> ROLLED_BACK;
        case FAILED -> FAILED;
        case SUPERSEDED -> SUPERSEDED;
      };
    }

    /** Returns the CamelCase name that the API and health conditions use. */
    public String wireName() {
      return wireName;
    }

    /** Returns the outcome as a predicate that can follow "commit 1a2b3c4". */
    public String phrase() {
      return phrase;
    }

    /** Returns whether the commit's transaction was committed. */
    public boolean isApplied() {
      return this != REJECTED && this != BLOCKED;
    }

    /** Returns whether the outcome still follows the health of the commit's services. */
    public boolean isOpen() {
      return this == PROGRESSING || this == FAILED || this == ROLLED_BACK;
    }

    /** Returns whether the commit failed, was rolled back, or was not applied. */
    public boolean isFailure() {
      return this == FAILED || this == ROLLED_BACK || !isApplied();
    }
  }
}
