package dev.skep.api.model;

import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Kind;
import dev.skep.api.value.Strings;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A directory in a Git repository that the leader applies to the cluster (docs/guides/gitops.md).
 *
 * @param meta the metadata, including the name and labels
 * @param spec the configuration
 * @param generation starts at 1, and increases whenever the current commit must be applied again:
 *     when a user requests a sync, or the spec changes how commits are applied
 * @param forcedGeneration the last generation for which a user confirmed harmful changes, or 0
 * @param abandonedVolumes the volumes that the sync of the current generation may abandon
 * @param pollRequests increases whenever the repository must be polled immediately
 * @param syncs the most recent syncs, oldest first and at most {@link #MAX_SYNCS}
 * @param error why the repository cannot be read, or null if the last poll succeeded
 * @param drift the differences between the cluster and the latest sync, at most {@link #MAX_DRIFT}
 * @param reported the last status that the server accepted for each recent commit, oldest first
 * @param reportProblem why the status of the latest commit cannot be reported, or empty
 */
@Withers
public record GitSource(
    Metadata meta,
    GitSourceSpec spec,
    long generation,
    long forcedGeneration,
    @SinceLevel(3) List<String> abandonedVolumes,
    long pollRequests,
    List<GitSync> syncs,
    @Nullable FetchError error,
    List<Difference> drift,
    @SinceLevel(2) List<CommitStatus> reported,
    @SinceLevel(2) String reportProblem)
    implements Resource, GitSourceBuilder.With {
  /** Maximum number of sources in a cluster. The leader runs one thread for each. */
  public static final int MAX_SOURCES = 100;

  /** Maximum number of retained syncs. Every status change rewrites all of them. */
  public static final int MAX_SYNCS = 20;

  /** Maximum number of differences that are stored. Self-healing also reverts the others. */
  public static final int MAX_DRIFT = 50;

  /** The source of the events about syncs. */
  public static final String EVENT_SOURCE = "gitsync";

  private static final String ACTOR_PREFIX = "git:";

  public GitSource {
    abandonedVolumes = Immutable.list(abandonedVolumes);
    syncs = Immutable.list(syncs);
    drift = Immutable.list(drift);
    reported = Immutable.list(reported);
    reportProblem = Immutable.string(reportProblem);
  }

  /** Creates a source that has not synced yet. */
  public static GitSource of(Metadata meta, GitSourceSpec spec) {
    return new GitSource(meta, spec, 1, 0, List.of(), 0, List.of(), null, List.of(), List.of(), "");
  }

  /** Returns a copy with another spec, which requests the poll or sync that the change needs. */
  public GitSource reconfigure(GitSourceSpec next) {
    boolean sameUrl = next.url().equals(spec.url());
    GitSource changed = withSpec(next);
    if (!sameUrl || !Objects.equals(next.reportStatus(), spec.reportStatus())) {
      // A new receiver gets the latest commit of its repository, and no earlier one.
      List<CommitStatus> skipped =
          changed.withReported(List.of()).statuses().stream().skip(sameUrl ? 1 : 0).toList();
      changed = changed.withReported(skipped.reversed()).withReportProblem("");
    }
    return next.equals(spec)
        ? this
        : changed
            .withGeneration(next.appliesLike(spec) ? generation : generation + 1)
            .withAbandonedVolumes(next.appliesLike(spec) ? abandonedVolumes : List.of())
            .withPollRequests(pollRequests + 1);
  }

  /** Returns the most recent sync, or empty if there has been none. */
  public Optional<GitSync> latest() {
    return syncs.isEmpty() ? Optional.empty() : Optional.of(syncs.getLast());
  }

  /** Returns the most recent sync that was applied, or empty if there has been none. */
  public Optional<GitSync> lastApplied() {
    return syncs.reversed().stream().filter(sync -> sync.outcome().isApplied()).findFirst();
  }

  /**
   * Returns the statuses that the server should show, newest first. A commit that has left the
   * history while it was pending counts as superseded.
   */
  public List<CommitStatus> statuses() {
    Map<String, CommitStatus> statuses = new LinkedHashMap<>();
    syncs.reversed().stream()
        .filter(sync -> !sync.selfHeal())
        .map(this::statusOf)
        .forEach(status -> statuses.putIfAbsent(status.commit(), status));
    reported.reversed().stream()
        .filter(status -> status.outcome() == RolloutOutcome.PROGRESSING)
        .map(status ->
            new CommitStatus(status.commit(), status.sync(), RolloutOutcome.SUPERSEDED, ""))
        .forEach(status -> statuses.putIfAbsent(status.commit(), status));
    return spec.reportStatus() == null
        ? List.of()
        : statuses.values().stream().limit(2L * MAX_SYNCS).toList();
  }

  /**
   * Self-healing changes a status only if a manual change has superseded the commit. The commit
   * then has the result of the latest attempt, until one has converged.
   */
  private CommitStatus statusOf(GitSync sync) {
    String commit = sync.commit().id();
    Function<GitSync, CommitStatus> toStatus =
        it -> new CommitStatus(commit, sync.number(), it.outcome(), it.cause());
    if (sync.outcome() != RolloutOutcome.SUPERSEDED) {
      return toStatus.apply(sync);
    }
    Stream<CommitStatus> attempts =
        Stream.concat(
            reported.stream()
                .filter(it -> it.sync() == sync.number() && it.commit().equals(commit)),
            syncs.stream()
                .filter(it -> it.number() > sync.number() && it.commit().id().equals(commit))
                .map(toStatus));
    return attempts
        .filter(it -> it.outcome() == RolloutOutcome.CONVERGED || it.outcome().isFailure())
        .reduce((first, next) -> first.outcome() == RolloutOutcome.CONVERGED ? first : next)
        .orElseGet(() -> toStatus.apply(sync));
  }

  /** Returns the {@link #statuses} that the server has not accepted yet. */
  public List<CommitStatus> unreported() {
    return statuses().stream().filter(status -> !reported.contains(status)).toList();
  }

  /** Returns a copy in which each applied sync of a cluster revision is updated. */
  public GitSource updateSyncs(long revision, UnaryOperator<GitSync> update) {
    return withSyncs(
        syncs.stream()
            .map(sync ->
                sync.outcome().isApplied() && sync.revision() == revision
                    ? update.apply(sync)
                    : sync)
            .toList());
  }

  /**
   * Returns the user name under which a commit is applied, such as {@code git:prod@1a2b3c4}. Stack
   * histories, events and the audit log show the commit through this name.
   */
  public String actor(String commit) {
    return ACTOR_PREFIX + meta.name() + "@" + GitCommit.abbreviate(commit);
  }

  /** Returns whether a user name belongs to any Git source. */
  public static boolean isSourceActor(String user) {
    return user.startsWith(ACTOR_PREFIX);
  }

  /** Returns whether a user name, or a string that starts with one, belongs to this source. */
  public boolean isActor(String user) {
    return user.startsWith(actor(""));
  }

  /**
   * A failure to read the repository.
   *
   * @param reason the cause as a CamelCase word, such as {@code AuthenticationFailed}
   * @param message a description that includes the fix
   * @param generation the source's generation when the poll started
   * @param since the time of the first of the consecutive failures
   */
  public record FetchError(String reason, String message, long generation, Instant since) {
    /** Maximum length of the message. It can contain an RSA public key. */
    private static final int MAX_MESSAGE_LENGTH = 1_500;

    public FetchError {
      message = Strings.storedLine(message, MAX_MESSAGE_LENGTH);
    }
  }

  /**
   * A manual change to an object that the source manages.
   *
   * @param kind the object's kind
   * @param name the object's name
   * @param field the changed field, or empty if the whole object was added or removed
   * @param change the values in Git and in the cluster unless they may be confidential, or else a
   *     word such as "changed" or "removed"
   * @param author the user and the operation, as in {@code anna: service scale}; empty if unknown
   */
  @Withers
  public record Difference(Kind kind, String name, String field, String change, String author)
      implements GitSourceDifferenceBuilder.With {
    public Difference {
      field = Strings.storedLine(Immutable.string(field), GitSync.MAX_LINE_LENGTH);
      change = Strings.storedLine(change, GitSync.MAX_LINE_LENGTH);
      author = Immutable.string(author);
    }

    /** Returns a one-line description. */
    public String describe() {
      return "%s %s: %s%s%s"
          .formatted(
              kind.displayName(),
              name,
              field.isEmpty() ? "" : field + " ",
              change,
              author.isEmpty() ? "" : " (" + author + ")");
    }
  }
}
