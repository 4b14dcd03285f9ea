package dev.skep.cli.command.git;

import dev.skep.api.model.GitCommit;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.wire.rest.GitSourceView;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.ExitCode;
import dev.skep.cli.command.base.Waiter;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.progress.WaitCheck;
import dev.skep.cli.progress.WaitStatus;
import dev.skep.cli.text.GitSourceFormatter;
import dev.skep.cli.text.HealthFormatter;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** Checks whether a sync of a Git source has a final outcome, and prints its progress. */
public final class SyncCheck implements WaitCheck<GitSourceView.Sync> {
  private final ClientCommand command;
  private final String name;
  private final Function<GitSourceView, Optional<GitSourceView.Sync>> selector;
  private final ExitCode ifRejected;
  private final String ifMissing;
  private final Set<String> printed = new HashSet<>();

  /**
   * Creates a check.
   *
   * @param selector returns the awaited sync, or empty if it has not started
   * @param ifRejected the exit code if the commit was not applied
   * @param ifMissing the explanation of a timeout before the sync has started
   */
  private SyncCheck(
      ClientCommand command,
      String name,
      Function<GitSourceView, Optional<GitSourceView.Sync>> selector,
      ExitCode ifRejected,
      String ifMissing) {
    this.command = command;
    this.name = name;
    this.selector = selector;
    this.ifRejected = ifRejected;
    this.ifMissing = ifMissing;
  }

  /**
   * Waits for the sync that a user has requested.
   *
   * @param awaitsDeployKey whether to keep waiting while the server rejects the source's key
   * @throws CliException if the commit was not applied or did not converge
   */
  static void awaitGeneration(
      ClientCommand command, Waiter waiter, String name, long generation, boolean awaitsDeployKey) {
    Function<GitSourceView, Optional<GitSourceView.Sync>> selector =
        source -> {
          Optional<GitSourceView.Sync> sync =
              source.syncs().stream().filter(it -> it.generation() >= generation).findFirst();
          boolean unauthorized =
              source
                  .health()
                  .isAny(
                      List.of(
                          HealthReason.AUTHENTICATION_FAILED, HealthReason.REPOSITORY_NOT_FOUND));
          if (sync.isEmpty()
              && source.observedGeneration() >= generation
              && !(awaitsDeployKey && unauthorized)) {
            throw CliException.failed(
                source.health().message()
                    + "\nGit source %1$s keeps retrying. To remove it, run 'skep git rm %1$s'."
                        .formatted(name));
          }
          return sync;
        };
    new SyncCheck(command, name, selector, ExitCode.FAILED, "").await(waiter);
  }

  /**
   * Waits until a commit has converged.
   *
   * @param commit a commit ID or a prefix of one
   * @throws CliException with {@link ExitCode#NOT_CONVERGED} if it did not
   */
  public static void awaitCommit(ClientCommand command, Waiter waiter, String name, String commit) {
    Function<GitSourceView, Optional<GitSourceView.Sync>> selector =
        source ->
            source.syncs().stream()
                .filter(sync -> sync.commit().startsWith(commit))
                .findFirst()
                // A requested sync is about to replace the outcome of the latest commit.
                .filter(sync ->
                    sync.generation() == source.generation()
                        || !sync.equals(source.syncs().getFirst()));
    String ifMissing =
        "\nCommit "
            + commit
            + " was not synced. A commit is skipped if a newer one is pushed before the next poll.";
    new SyncCheck(command, name, selector, ExitCode.NOT_CONVERGED, ifMissing).await(waiter);
  }

  private void await(Waiter waiter) {
    waiter.await(Waiter.continuation("The sync", "skep describe gitsource " + name), this);
  }

  @Override
  public WaitStatus<GitSourceView.Sync> poll(Instant now) {
    GitSourceView source =
        command
            .clusterClient()
            .get(Listing.GIT_SOURCES.path(name) + "?fresh=true", GitSourceView.class);
    Optional<GitSourceView.Sync> sync = selector.apply(source);
    source.health().warnings().forEach(this::warnOnce);
    if (source.health().is(HealthReason.REQUESTS_FAILING)
        && sync.equals(source.syncs().stream().findFirst())) {
      throw new CliException(ExitCode.NOT_CONVERGED, source.health().message() + retryHint());
    }
    if (sync.isPresent() && hasConverged(sync.get())) {
      return WaitStatus.done(sync.get());
    }
    if (!source.health().is(HealthView.HEALTHY)) {
      printOnce(source.health().message());
    }
    return WaitStatus.pending(
        "Git source %s is %s%s"
            .formatted(
                name, HealthFormatter.line(source.health()), sync.isEmpty() ? ifMissing : ""));
  }

  private boolean hasConverged(GitSourceView.Sync sync) {
    printOnce(GitSourceFormatter.details(sync));
    RolloutOutcome outcome =
        Arrays.stream(RolloutOutcome.values())
            .filter(candidate -> candidate.wireName().equals(sync.outcome()))
            .findFirst()
            .orElse(RolloutOutcome.PROGRESSING);
    String summary = "commit " + GitCommit.abbreviate(sync.commit()) + " " + outcome.phrase();
    if (outcome == RolloutOutcome.CONVERGED) {
      printOnce(summary);
      if (!sync.message().isEmpty()) {
        warnOnce(sync.message());
      }
    } else if (outcome != RolloutOutcome.PROGRESSING) {
      throw new CliException(
          outcome.isApplied() ? ExitCode.NOT_CONVERGED : ifRejected,
          summary
              + ": "
              + sync.message()
              + (outcome.isOpen() || outcome == RolloutOutcome.REJECTED ? retryHint() : ""));
    }
    return outcome == RolloutOutcome.CONVERGED;
  }

  private String retryHint() {
    return "\nGit source %1$s will try the next commit. Push a fix, or run 'skep git sync %1$s' if the cause was outside the repository."
        .formatted(name);
  }

  private void warnOnce(String text) {
    if (printed.add(text)) {
      command.invocation().printNotice("warning: " + text);
    }
  }

  private void printOnce(String text) {
    if (printed.add(text)) {
      command.println(text);
    }
  }
}
