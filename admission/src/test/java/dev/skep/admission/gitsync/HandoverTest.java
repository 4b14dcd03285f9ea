package dev.skep.admission.gitsync;

import static dev.skep.admission.gitsync.SourceFixture.stacks;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.api.intent.ObjectName;
import dev.skep.api.model.Access;
import dev.skep.api.model.GitSource;
import dev.skep.api.value.Kind;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class HandoverTest {
  private static final ObjectName SHOP = new ObjectName(Kind.STACK, "shop");

  private final SourceFixture sources = new SourceFixture();
  private final AdmissionFixture cluster = sources.cluster();

  HandoverTest() {
    sources.add("old", stacks("shop", "blog"));
    sources.add("new", stacks("wiki"));
  }

  private Handover handover(String source, String... stacks) {
    return new Handover(
        cluster.state(), sources.source(source), Set.copyOf(stacks(stacks).names()));
  }

  private static Map<GitSource, Set<ObjectName>> declares(GitSource source, String... stacks) {
    return Map.of(source, Set.copyOf(stacks(stacks).names()));
  }

  @Test
  void consultsOtherSourcesOnlyWhenObjectsMove() {
    assertThat(handover("old", "shop", "blog").sourcesToConsult()).isEmpty();
    assertThat(handover("old", "blog").sourcesToConsult()).containsExactly(sources.source("new"));
    assertThat(handover("new", "wiki", "shop").sourcesToConsult())
        .containsExactly(sources.source("old"));
  }

  @Test
  void stackMovesIfNewSourceSyncsFirst() {
    Handover handover = handover("new", "wiki", "shop");
    Set<ObjectName> transferred = handover.transferred(declares(sources.source("old"), "blog"));
    assertThat(transferred).containsExactly(SHOP);
    assertThat(handover.conflicts(transferred)).isEmpty();
    var before = cluster.service("shop_web");

    sources.sync("new", stacks("wiki", "shop"), transferred);
    sources.sync("old", stacks("blog"), Set.of());

    assertThat(cluster.service("shop_web")).isEqualTo(before);
    assertThat(handover("old", "shop").conflicts(Set.of())).containsOnlyKeys(SHOP);
  }

  @Test
  void stackMovesIfOldSourceSyncsFirst() {
    Set<ObjectName> transferred =
        handover("old", "blog").transferred(declares(sources.source("new"), "wiki", "shop"));
    var before = cluster.service("shop_web");

    sources.sync("old", stacks("blog"), transferred);
    sources.sync("new", stacks("wiki", "shop"), Set.of());

    assertThat(cluster.service("shop_web")).isEqualTo(before);
    assertThat(handover("old", "shop").conflicts(Set.of())).containsOnlyKeys(SHOP);
  }

  @Test
  void stackThatBothSourcesDeclareIsConflict() {
    Handover handover = handover("new", "wiki", "shop");

    assertThat(handover.transferred(declares(sources.source("old"), "shop", "blog"))).isEmpty();
    assertThat(handover.conflicts(Set.of()).get(SHOP)).contains("belongs to Git source old");
    assertThat(cluster.admits(SourceFixture.apply("new", stacks("wiki", "shop"), Set.of())))
        .isFalse();
  }

  @Test
  void stackIsPrunedIfOtherSourceMayNotManageIt() {
    GitSource other = sources.source("new");
    GitSource limited = other.withSpec(other.spec().withAccess(Access.deployer(List.of("wiki"))));

    sources.sync(
        "old", stacks("blog"), handover("old", "blog").transferred(declares(limited, "shop")));

    assertThat(cluster.state().serviceByName("shop_web").filter(web -> !web.isRemoving()))
        .isEmpty();
  }

  @Test
  void setThatLosesAllMembersIsDeleted() {
    sources.sync("new", stacks("wiki", "shop", "blog"), Set.copyOf(stacks("shop", "blog").names()));

    assertThat(cluster.state().idByName(Kind.SET, "old")).isEmpty();
  }

  @Test
  void suspendedSourceReceivesStacksButLosesNone() {
    GitSource receiver = sources.source("new");
    receiver = receiver.withSpec(receiver.spec().withSuspend(true));
    GitSource owner = sources.source("old");
    owner = owner.withSpec(owner.spec().withSuspend(true));

    assertThat(handover("old", "blog").transferred(declares(receiver, "shop")))
        .containsExactly(SHOP);
    assertThat(handover("new", "wiki", "shop").transferred(declares(owner, "blog"))).isEmpty();
  }
}
