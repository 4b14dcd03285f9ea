package dev.skep.admission.stack;

import static dev.skep.admission.AdmissionFixture.inStack;
import static dev.skep.admission.AdmissionFixture.services;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.applyset.ApplyOptions;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.api.Bytes;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.Network;
import dev.skep.api.model.Stack;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.Kind;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests pruning of resources that were removed from a stack's files. */
class StackPruneTest {
  private static final Network.Spec OVERLAY =
      new Network.Spec("overlay", false, false, false, Map.of(), List.of());
  private static final DesiredStack EMPTY_STACK = services();

  private static AdmissionFixture withFullStack() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(
        fullStack(), new StagedPayloads(Map.of("shop_key", fixture.stage("a")), Map.of()));
    return fixture;
  }

  private static DesiredStack fullStack() {
    return AdmissionFixture.stack(
        List.of(inStack("shop_web", 1)),
        List.of(new DesiredNetwork("shop_net", AdmissionFixture.stackLabels(), false, OVERLAY)),
        List.of(new DesiredPayload("shop_key", AdmissionFixture.stackLabels(), false, Bytes.EMPTY)),
        List.of());
  }

  private static AdmittedRequest applyWithoutPruning(
      AdmissionFixture fixture, DesiredStack desired) {
    return fixture.request(
        AdmissionFixture.applyOperation(
            desired, StagedPayloads.none(), new ApplyOptions(Optional.empty(), false, List.of())));
  }

  @Test
  void removesServicesImmediatelyAndDefersDeletionOfOtherResources() {
    AdmissionFixture fixture = withFullStack();
    assertThat(AdmissionFixture.describeChanges(fixture.apply(EMPTY_STACK)))
        .containsExactly(
            "service shop_web removed",
            "network shop_net removed",
            "secret shop_key removed",
            "stack shop updated");
    assertThat(fixture.stack().pruned())
        .extracting(Stack.PrunedResource::kind)
        .containsExactly(Kind.NETWORK, Kind.SECRET);
    assertThat(fixture.state().idByName(Kind.SECRET, "shop_key")).isPresent();
  }

  @Test
  void reapplyingAfterPruningChangesNothing() {
    AdmissionFixture fixture = withFullStack();
    fixture.apply(EMPTY_STACK);
    assertThat(fixture.apply(EMPTY_STACK).changesNothing()).isTrue();
    fixture.and(
        List.of(new Mutation.Delete(Kind.NETWORK, fixture.stack().pruned().getFirst().id())));
    assertThat(fixture.apply(EMPTY_STACK).changesNothing()).isTrue();
    fixture.apply(services(inStack("shop_web", 1)));
    assertThat(fixture.stack().pruned())
        .extracting(Stack.PrunedResource::kind)
        .containsExactly(Kind.SECRET);
  }

  @Test
  void readdingPrunedResourceCancelsItsDeletion() {
    AdmissionFixture fixture = withFullStack();
    fixture.apply(EMPTY_STACK);
    fixture.apply(
        fullStack(), new StagedPayloads(Map.of("shop_key", fixture.stage("a")), Map.of()));
    assertThat(fixture.stack().pruned()).isEmpty();
  }

  @Test
  void stackKeepsItsResourcesWhenPruningIsDisabled() {
    AdmissionFixture fixture = withFullStack();
    AdmittedRequest kept = applyWithoutPruning(fixture, EMPTY_STACK);
    assertThat(AdmissionFixture.describeChanges(kept))
        .containsExactly(
            "service shop_web kept",
            "network shop_net kept",
            "secret shop_key kept",
            "stack shop unchanged");
    assertThat(kept.changesNothing()).isTrue();
    applyWithoutPruning(fixture, services(inStack("shop_more", 1)));
    assertThat(fixture.stack().revisions().getLast().services())
        .containsOnlyKeys("shop_web", "shop_more");
    assertThat(AdmissionFixture.describeChanges(fixture.apply(services(inStack("shop_more", 1)))))
        .contains(
            "service shop_web removed", "network shop_net removed", "secret shop_key removed");
  }

  @Test
  void conflictsWhenReaddedResourceIsDeletedConcurrently() {
    AdmissionFixture fixture = withFullStack();
    fixture.apply(EMPTY_STACK);
    AdmittedRequest again =
        fixture.evaluate(
            AdmissionFixture.applyOperation(
                AdmissionFixture.stack(List.of(), fullStack().networks(), List.of(), List.of()),
                StagedPayloads.none()));
    fixture.and(
        List.of(new Mutation.Delete(Kind.NETWORK, fixture.stack().pruned().getFirst().id())));
    assertThat(fixture.commit(again.transaction()))
        .isInstanceOf(TransactionOutcome.Conflicted.class);
  }
}
