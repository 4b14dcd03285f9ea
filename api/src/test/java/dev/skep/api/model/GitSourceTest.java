package dev.skep.api.model;

import static dev.skep.api.model.RolloutOutcome.CONVERGED;
import static dev.skep.api.model.RolloutOutcome.FAILED;
import static dev.skep.api.model.RolloutOutcome.PROGRESSING;
import static dev.skep.api.model.RolloutOutcome.SUPERSEDED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.state.Samples;
import java.util.List;
import org.junit.jupiter.api.Test;

class GitSourceTest {
  private static final GitSource SILENT = Samples.source("prod");
  private static final GitSourceSpec REPORTING =
      SILENT
          .spec()
          .withReportStatus(
              new StatusReporting(StatusReporting.Provider.GITEA, "token", "", "", ""));

  private static GitSync sync(long number, String commit, RolloutOutcome outcome) {
    return Samples.sync(outcome)
        .withNumber(number)
        .withCommit(new GitCommit(commit.repeat(40), "anna", "A change"));
  }

  private static GitSource reported(GitSync... syncs) {
    GitSource source = SILENT.withSpec(REPORTING).withSyncs(List.of(syncs));
    return source.withReported(source.statuses().reversed());
  }

  @Test
  void selfHealingEndsTheSupersessionByAManualChangeOnce() {
    GitSync first = sync(1, "a", SUPERSEDED);
    GitSync healed = sync(2, "a", CONVERGED).withSelfHeal(true);

    assertThat(reported(first).withSyncs(List.of(first, healed)).unreported())
        .extracting(CommitStatus::outcome)
        .containsExactly(CONVERGED);
    assertThat(
            reported(first, healed)
                .withSyncs(List.of(first, sync(3, "a", PROGRESSING).withSelfHeal(true)))
                .unreported())
        .isEmpty();
  }

  @Test
  void supersededCommitFailsWithItsSelfHealingUntilAnAttemptConverges() {
    GitSync first = sync(1, "a", SUPERSEDED);
    GitSync failed = sync(2, "a", FAILED).withSelfHeal(true);
    GitSync healed = sync(3, "a", CONVERGED).withSelfHeal(true);
    GitSync failedAgain = sync(4, "a", FAILED).withSelfHeal(true);

    assertThat(reported(first).withSyncs(List.of(first, failed)).unreported())
        .extracting(CommitStatus::outcome)
        .containsExactly(FAILED);
    assertThat(
            reported(first, failed)
                .withSyncs(List.of(first, failed, healed, failedAgain))
                .unreported())
        .extracting(CommitStatus::outcome)
        .containsExactly(CONVERGED);
  }

  @Test
  void repeatedOutcomeIsReportedAgain() {
    GitSync first = sync(1, "a", FAILED);

    assertThat(reported(first).withSyncs(List.of(first, sync(2, "a", FAILED))).unreported())
        .hasSize(1);
  }

  @Test
  void newReceiverGetsOnlyTheLatestCommitOfItsRepository() {
    GitSource source = SILENT.withSyncs(List.of(sync(1, "a", FAILED), sync(2, "b", CONVERGED)));

    assertThat(source.reconfigure(REPORTING).unreported())
        .extracting(CommitStatus::sync)
        .containsExactly(2L);
    assertThat(source.reconfigure(REPORTING.withUrl("https://git.example/other.git")).unreported())
        .isEmpty();
  }
}
