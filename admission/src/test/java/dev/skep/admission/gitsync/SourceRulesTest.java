package dev.skep.admission.gitsync;

import static dev.skep.admission.gitsync.SourceFixture.stacks;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.api.intent.DesiredGitSource;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.GitSync;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.Kind;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SourceRulesTest {
  private final SourceFixture sources = new SourceFixture();
  private final AdmissionFixture cluster = sources.cluster();

  @Test
  void sourcesCannotShareNameOrSet() {
    cluster.request(SourceFixture.create("prod", "prod"));
    DesiredObjects manifests = DesiredObjects.of(SourceFixture.desired("other", "prod"));

    assertThat(cluster.rejection(SourceFixture.create("prod", "other")).message())
        .contains("already exists");
    assertThat(cluster.rejection(SourceFixture.create("other", "prod")).message())
        .contains("both use the apply set prod");
    assertThat(cluster.rejection(SourceFixture.apply("infra", manifests, Set.of())).message())
        .contains("both use the apply set prod");
  }

  /** Otherwise a commit is recorded as applied although a rollback has just reverted it. */
  @Test
  void syncWithoutChangesConflictsWithAConcurrentChangeOfItsService() {
    sources.add("prod", stacks("shop"));
    AdmittedRequest sync =
        cluster.evaluate(sources.syncOperation("prod", stacks("shop"), Set.of()));
    assertThat(sync.changed()).isEmpty();
    GitSource before = sources.source("prod");

    cluster.request((state, request) -> ServiceAdmission.scale(state, request, "shop_web", 2));

    assertThat(sources.source("prod")).isEqualTo(before);
    assertThat(cluster.commit(sync.transaction()))
        .isInstanceOf(TransactionOutcome.Conflicted.class);
  }

  @Test
  void limitsNumberOfSources() {
    for (int i = 0; i < GitSource.MAX_SOURCES; i++) {
      cluster.request(SourceFixture.create("s" + i, "s" + i));
    }

    assertThat(cluster.rejection(SourceFixture.create("more", "more")).message())
        .contains("at most");
  }

  @Test
  void removalReleasesStacksWithoutStoppingThem() {
    sources.add("prod", stacks("shop"));
    var before = cluster.service("shop_web");

    cluster.request((state, request) -> GitSourceAdmission.remove(state, request, "prod"));
    sources.add("next", stacks("shop"));

    assertThat(cluster.service("shop_web")).isEqualTo(before);
  }

  @Test
  void sourceCanReconfigureButNotPruneItself() {
    DesiredGitSource own = SourceFixture.desired("prod", "prod");
    DesiredGitSource moved = new DesiredGitSource("prod", Map.of(), own.spec().withPath("eu"));

    sources.add("prod", DesiredObjects.of(moved, SourceFixture.stack("shop")));
    sources.sync("prod", stacks("shop"), Set.of());

    assertThat(sources.source("prod").spec()).isEqualTo(moved.spec());
    assertThat(sources.source("prod").syncs())
        .extracting(GitSync::generation)
        .containsExactly(1L, 2L);
  }

  @Test
  void prunedSourceLeavesItsStacksRunning() {
    sources.add(
        "root",
        DesiredObjects.of(SourceFixture.desired("team", "team"), SourceFixture.stack("blog")));
    sources.sync("team", stacks("shop"), Set.of());

    sources.sync("root", stacks("blog"), Set.of());

    assertThat(cluster.state().gitSources()).containsExactly(sources.source("root"));
    assertThat(cluster.state().idByName(Kind.SET, "team")).isEmpty();
    assertThat(cluster.service("shop_web").isRemoving()).isFalse();
  }
}
