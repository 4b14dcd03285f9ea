package dev.skep.admission.applyset;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.AdmissionFixture.Operation;
import dev.skep.admission.decision.ObjectChange;
import dev.skep.admission.node.AutolockAdmission;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.api.intent.DesiredIngress;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.ObjectName;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Route;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.Kind;
import dev.skep.api.value.Protocol;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the Ingress as a member of an apply set. */
class ApplySetIngressTest {
  private static final Ingress.Spec MOVED = Ingress.Spec.DEFAULTS.withHttpsPort(8443);
  private static final Operation DELETE =
      (state, request) ->
          ApplySetAdmission.remove(
              state, request, "edge", List.of(new ObjectName(Kind.INGRESS, Ingress.NAME)));
  private static final Operation PRUNE = apply("edge", DesiredObjects.of());

  private final AdmissionFixture fixture = AdmissionFixture.empty();

  private static Operation apply(String set, Ingress.Spec spec) {
    return apply(set, DesiredObjects.of(new DesiredIngress(Map.of(), spec)));
  }

  private static Operation apply(String set, DesiredObjects desired) {
    ApplyOptions options = new ApplyOptions(Optional.of(set), true, List.of());
    return (state, request) ->
        ApplySetAdmission.apply(state, request, desired, StagedPayloads.none(), options);
  }

  @Test
  void applyCreatesAndReplacesTheSettings() {
    fixture.request(apply("edge", MOVED));
    assertThat(fixture.state().ingress()).isEqualTo(MOVED);
    assertThat(fixture.evaluate(apply("edge", MOVED)).changes()).noneMatch(ObjectChange::isChange);

    fixture.request(apply("edge", MOVED.withAccessLog(true)));
    assertThat(fixture.state().ingress().accessLog()).isTrue();
  }

  @Test
  void deletingOrPruningRestoresTheDefaults() {
    for (Operation removal : List.of(DELETE, PRUNE)) {
      fixture.request(apply("edge", MOVED));
      fixture.request(removal);
      assertThat(fixture.state().ingress()).isEqualTo(Ingress.Spec.DEFAULTS);
    }
  }

  @Test
  void persistentConfigurationAndAutolockExcludeEachOther() {
    Operation persist = apply("edge", MOVED.withPersistConfig(true));
    Operation lock =
        (state, request) -> AutolockAdmission.setKey(state, request, Samples.encrypted("key"));
    fixture.and(List.of(new Mutation.Put(Samples.cluster())));
    Transaction concurrentPersist = fixture.evaluate(persist).transaction();

    fixture.request(lock);
    assertThat(fixture.rejection(persist).message()).isEqualTo(Ingress.AUTOLOCK_CONFLICT);
    assertThat(fixture.commit(concurrentPersist))
        .isEqualTo(new TransactionOutcome.Rejected(Ingress.AUTOLOCK_CONFLICT));

    fixture.request(AutolockAdmission::disable);
    Transaction concurrentLock = fixture.evaluate(lock).transaction();
    fixture.request(persist);
    assertThat(fixture.rejection(lock).message()).isEqualTo(Ingress.AUTOLOCK_CONFLICT);
    assertThat(fixture.commit(concurrentLock))
        .isEqualTo(new TransactionOutcome.Rejected(Ingress.AUTOLOCK_CONFLICT));
  }

  @Test
  void anotherSetCannotReplaceTheIngress() {
    fixture.request(apply("edge", MOVED));

    assertThat(fixture.rejection(apply("other", MOVED)).message()).contains("belongs to set edge");
  }

  @Test
  void proxyCannotMoveToPortThatServicePublishes() {
    fixture.request(apply("edge", MOVED));
    PublishedPort https =
        new PublishedPort(Protocol.TCP, 443, 443, PublishedPort.PublishMode.INGRESS);
    fixture.apply(
        AdmissionFixture.services(
            AdmissionFixture.inStack("legacy", 1, https),
            AdmissionFixture.inStack("web", 1).withRoutes(List.of(Route.of("shop.test", 80)))));

    for (Operation change : List.of(apply("edge", Ingress.Spec.DEFAULTS), DELETE, PRUNE)) {
      assertThat(fixture.rejection(change).message()).contains("publishes port 443");
    }
  }

  @Test
  void onlyAChangedIngressClaimsThePortsAfterAnUpgrade() {
    fixture.request(apply("edge", Ingress.Spec.DEFAULTS));
    PublishedPort https = new PublishedPort(Protocol.TCP, 443, 443, PublishedPort.PublishMode.HOST);
    fixture.apply(AdmissionFixture.services(AdmissionFixture.inStack("legacy", 1, https)));
    fixture.and(List.of(new Mutation.RaiseFeatureLevel(2)));

    fixture.request(apply("edge", Ingress.Spec.DEFAULTS));
    assertThat(fixture.state().needsProxy()).isFalse();
    assertThat(
            fixture.rejection(apply("edge", Ingress.Spec.DEFAULTS.withAccessLog(true))).message())
        .contains("publishes port 443", "as long as an Ingress");

    fixture.request(apply("edge", MOVED));
    assertThat(fixture.state().needsProxy()).isTrue();
    fixture.request(DELETE);
    assertThat(fixture.state().needsProxy()).isFalse();
  }
}
