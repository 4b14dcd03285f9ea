package dev.skep.cli.command.git;

import dev.skep.api.model.GitCommit;
import dev.skep.api.model.GitSync;
import dev.skep.api.wire.rest.GitSourceView;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ExitCode;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.text.GitSourceFormatter;
import dev.skep.cli.text.HealthFormatter;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** Polls a Git source until a sync has a final outcome, and prints its progress. */
public final class SyncWaiter {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  private final Invocation invocation;
  private final DaemonClient daemon;
  private final String name;
  private final Duration timeout;
  private final Set<String> printed = new HashSet<>();

  public SyncWaiter(Invocation invocation, DaemonClient daemon, String name, Duration timeout) {
    this.invocation = invocation;
    this.daemon = daemon;
    this.name = name;
    this.timeout = timeout;
  }

  /**
   * Waits for the sync that a user has requested.
   *
   * @param awaitsDeployKey whether to keep waiting while the server rejects the source's key
   * @throws CliException if the commit was not applied or did not converge
   */
  void awaitGeneration(long generation, boolean awaitsDeployKey) throws InterruptedException {
    await(
        source -> {
          Optional<GitSourceView.Sync> sync =
              source.syncs().stream().filter(it -> it.generation() >= generation).findFirst();
          boolean unauthorized =
              List.of("AuthenticationFailed", "RepositoryNotFound")
                  .contains(source.health().reason());
          if (sync.isEmpty()
              && source.observedGeneration() >= generation
              && !(awaitsDeployKey && unauthorized)) {
            throw CliException.failed(
                source.health().message()
                    + "\nGit source %1$s keeps retrying. To remove it, run 'skep git rm %1$s'."
                        .formatted(name));
          }
          return sync;
        },
        ExitCode.FAILED,
        "");
  }

  /**
   * Waits until a commit has converged.
   *
   * @param commit a commit ID or a prefix of one
   * @throws CliException with {@link ExitCode#NOT_CONVERGED} if it did not
   */
  public void awaitCommit(String commit) throws InterruptedException {
    await(
        source ->
            source.syncs().stream()
                .filter(sync -> sync.commit().startsWith(commit))
                .findFirst()
                // A requested sync is about to replace the outcome of the latest commit.
                .filter(sync ->
                    sync.generation() == source.generation()
                        || !sync.equals(source.syncs().getFirst())),
        ExitCode.NOT_CONVERGED,
        "\nCommit "
            + commit
            + " was not synced. A commit is skipped if a newer one is pushed before the next poll.");
  }

  private void await(
      Function<GitSourceView, Optional<GitSourceView.Sync>> selector,
      ExitCode ifRejected,
      String ifMissing)
      throws InterruptedException {
    Instant deadline = invocation.clock().instant().plus(timeout);
    while (true) {
      boolean expired = !invocation.clock().instant().isBefore(deadline);
      try {
        GitSourceView source =
            daemon.get(Listing.GIT_SOURCES.path(name) + "?fresh=true", GitSourceView.class);
        Optional<GitSourceView.Sync> sync = selector.apply(source);
        if (sync.isPresent() && hasConverged(sync.get(), ifRejected)) {
          return;
        } else if (expired) {
          throw new CliException(
              ExitCode.NOT_CONVERGED,
              "timed out after %d s: Git source %s is %s%s"
                  .formatted(
                      timeout.toSeconds(),
                      name,
                      HealthFormatter.line(source.health()),
                      sync.isEmpty() ? ifMissing : ""));
        } else if (!source.health().is(HealthView.HEALTHY)) {
          printOnce(source.health().message());
        }
      } catch (DaemonException e) {
        if (!e.isTransient() || expired) {
          throw e;
        }
      }
      invocation.sleeper().sleep(POLL_INTERVAL);
    }
  }

  private boolean hasConverged(GitSourceView.Sync sync, ExitCode ifRejected) {
    printOnce(GitSourceFormatter.details(sync));
    GitSync.Outcome outcome =
        Arrays.stream(GitSync.Outcome.values())
            .filter(candidate -> candidate.wireName().equals(sync.outcome()))
            .findFirst()
            .orElse(GitSync.Outcome.PROGRESSING);
    String summary = "commit " + GitCommit.abbreviate(sync.commit()) + " " + outcome.phrase();
    if (outcome == GitSync.Outcome.CONVERGED) {
      printOnce(summary);
    } else if (outcome != GitSync.Outcome.PROGRESSING) {
      throw new CliException(
          outcome.isApplied() ? ExitCode.NOT_CONVERGED : ifRejected,
          summary + ": " + sync.message());
    }
    return outcome == GitSync.Outcome.CONVERGED;
  }

  private void printOnce(String text) {
    if (printed.add(text)) {
      invocation.out().println(text);
      invocation.out().flush();
    }
  }
}
