package dev.skep.cli.text;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.rest.StackView;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class HistoryTableTest {
  private static final Instant NOW = Instant.parse("2026-11-20T12:00:00Z");

  private static StackView.Revision revision(long number, boolean current, String changes) {
    return new StackView.Revision(
        number,
        current,
        current,
        current ? 2 : 0,
        "Converged",
        "",
        NOW.minusSeconds(300 - 100 * number),
        "root",
        List.of("a.yml", "b.yml"),
        2,
        changes);
  }

  @Test
  void listsRevisionsAndMarksCurrentOne() {
    List<StackView.Revision> revisions =
        List.of(
            revision(1, false, "service shop_web created"),
            revision(2, true, "service shop_web updated (deploy.replicas: 1 → 3)"));
    assertThat(HistoryTable.of(revisions, NOW, false).toString())
        .isEqualTo(
            """
            REVISION   OUTCOME     APPLIED              BY        FILES          CHANGES
            1          Converged   3 minutes ago        root      a.yml, b.yml   service shop_web created
            2 *        Converged   About a minute ago   root      a.yml, b.yml   service shop_web updated (deploy.replicas: 1 → 3)
            """
                .replace("About a minute", "about a minute"));
  }

  @Test
  void countsTheServicesOfARevisionThatRunsOnlyInPart() {
    StackView.Revision mixed =
        new StackView.Revision(
            2, true, false, 1, "RolledBack", "it crashed", NOW, "root", List.of(), 2, "");

    assertThat(HistoryTable.of(List.of(mixed), NOW, true).toString())
        .contains("2 (1/2 services)   RolledBack: it crashed");
  }

  @Test
  void truncatesLongChangesUnlessFullOutputIsRequested() {
    List<StackView.Revision> revisions = List.of(revision(1, true, "x".repeat(500)));
    assertThat(HistoryTable.of(revisions, NOW, false).toString())
        .endsWith("x…" + "x".repeat(36) + "\n");
    assertThat(HistoryTable.of(revisions, NOW, true).toString())
        .contains("2026-11-20T11:56:40Z")
        .endsWith("x".repeat(500) + "\n");
  }
}
