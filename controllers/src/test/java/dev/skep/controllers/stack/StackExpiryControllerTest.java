package dev.skep.controllers.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Stack;
import dev.skep.api.model.StackExpiry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.Kind;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class StackExpiryControllerTest {
  private static final StackExpiryController CONTROLLER = new StackExpiryController();
  private static final Id STACK = Samples.id("pr");
  private static final Duration TTL = Duration.ofDays(3);

  private final dev.skep.controllers.ClusterFixture cluster = ClusterFixture.nodes("a");

  @BeforeEach
  void deploy() {
    cluster.service("pr_db", 1, SpecModifier.labels(Map.of(Stack.NAMESPACE_LABEL, "pr")));
    cluster.service("other", 1);
    cluster.put(
        Stack.of(Metadata.of(STACK, "pr", Map.of()), "", List.of())
            .withExpiry(StackExpiry.starting(Samples.id("owner"), TTL)));
  }

  private Plan planWithLeaderSince(Instant since) {
    return CONTROLLER.plan(
        CONTROLLER
            .observe(cluster.state(), Observations.none().withSince(since), STACK)
            .orElseThrow(),
        cluster.now());
  }

  @Test
  void stackAndItsServicesAreRemovedAtTheDeadline() {
    cluster.advanceTime(TTL.minusSeconds(1));
    assertThat(cluster.plan(CONTROLLER, STACK))
        .isEqualTo(Plan.requeueAt(cluster.now().plusSeconds(1)));

    cluster.advanceTime(Duration.ofSeconds(1));
    cluster.reconcile(CONTROLLER, STACK);

    assertThat(cluster.state().activeServices())
        .extracting(it -> it.meta().name())
        .containsExactly("other");
    assertThat(cluster.state().stack(STACK).orElseThrow().isRemoving()).isTrue();
    assertThat(cluster.state().resource(Kind.VOLUME_CLEANUP, Samples.id("owner"))).isPresent();
    assertThat(cluster.events()).singleElement().asString().startsWith("StackExpired pr");
  }

  @Test
  void stackThatAnotherOneNeedsIsRenewed() {
    cluster.service("shop_web", 1, spec -> spec.withStackDependencies(List.of("pr/db")));
    cluster.advanceTime(TTL);

    cluster.reconcile(CONTROLLER, STACK);

    assertThat(cluster.events()).singleElement().asString().contains("another stack depends on it");
    assertThat(cluster.state().serviceByName("pr_db")).isPresent();
  }

  @Test
  void electionAtTheDeadlineDoesNotPostponeTheExpiry() {
    cluster.advanceTime(TTL.plusSeconds(20));

    assertThat(planWithLeaderSince(cluster.now()).mutations())
        .anyMatch(it -> it instanceof Mutation.Put(Stack stack) && stack.isRemoving());
  }

  @Test
  void deadlineThatAClockJumpSkipsIsRenewed() {
    cluster.advanceTime(Duration.ofDays(400));

    Plan plan = planWithLeaderSince(cluster.now());

    Stack stack = cluster.state().stack(STACK).orElseThrow();
    assertThat(plan.mutations())
        .filteredOn(Mutation.Put.class::isInstance)
        .containsExactly(
            new Mutation.Put(stack.withExpiry(StackExpiry.starting(Samples.id("owner"), TTL))));
  }
}
