package dev.skep.admission.service;

import static dev.skep.admission.AdmissionFixture.inStack;
import static dev.skep.admission.AdmissionFixture.services;
import static dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode.HOST;
import static dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode.INGRESS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.api.Id;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Samples;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.Protocol;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the conflict rules for published ports. */
class PortRulesTest {
  private static PublishedPort tcp(int published, PublishMode mode) {
    return new PublishedPort(Protocol.TCP, 80, published, mode);
  }

  private static Optional<Id> owner(ClusterState state, int port) {
    return state.ingressPortOwner(Protocol.TCP, port);
  }

  private static boolean conflicts(PublishedPort one, PublishedPort other) {
    Id first = Samples.id("one");
    Id second = Samples.id("other");
    PortRules rules =
        new PortRules(
            new TreeMap<>(
                Map.of(
                    first, Samples.spec("one", 1, one), second, Samples.spec("other", 1, other))));
    boolean conflicts = isRejected(rules, first);
    assertThat(isRejected(rules, second)).isEqualTo(conflicts);
    return conflicts;
  }

  private static boolean isRejected(PortRules rules, Id service) {
    return catchThrowable(() -> rules.check(service)) instanceof RejectedException;
  }

  @ParameterizedTest(name = "{0} {1} and {2} {3}: conflict={4}")
  @CsvSource({
    "TCP, INGRESS, TCP, INGRESS, true",
    "TCP, INGRESS, TCP, HOST, true",
    "TCP, HOST, TCP, INGRESS, true",
    "TCP, HOST, TCP, HOST, false",
    "TCP, INGRESS, UDP, INGRESS, false",
  })
  void samePortConflictsUnlessProtocolsDifferOrBothUseHostMode(
      Protocol one, PublishMode mode, Protocol other, PublishMode otherMode, boolean conflicts) {
    PublishedPort port = new PublishedPort(one, 80, 8080, mode);
    assertThat(conflicts(port, new PublishedPort(other, 81, 8080, otherMode))).isEqualTo(conflicts);
    assertThat(conflicts(port, new PublishedPort(one, 81, 8081, mode))).isFalse();
  }

  @Test
  void rejectsPortInUseAndNamesItsOwner() {
    AdmissionFixture fixture =
        AdmissionFixture.empty().and(Samples.create(Samples.spec("lonely", 1, tcp(8080, INGRESS))));
    String owner = "'lonely' (" + Samples.id("lonely") + ")";
    assertThat(fixture.applyRejection(services(inStack("shop_web", 1, tcp(8080, INGRESS)))))
        .isEqualTo(
            new Rejection.Invalid(
                "port '8080' is already in use by service " + owner + " as an ingress port"));
    fixture =
        AdmissionFixture.empty().and(Samples.create(Samples.spec("lonely", 1, tcp(8080, HOST))));
    assertThat(fixture.applyRejection(services(inStack("shop_web", 1, tcp(8080, INGRESS)))))
        .isEqualTo(
            new Rejection.Invalid(
                "port '8080' is already in use by service " + owner + " as a host-published port"));
  }

  @Test
  void rejectsDuplicatePortWithinStack() {
    assertThat(
            AdmissionFixture.empty()
                .applyRejection(
                    services(
                        inStack("shop_web", 1, tcp(8080, INGRESS)),
                        inStack("shop_api", 1, tcp(8080, INGRESS)))))
        .isInstanceOf(Rejection.Invalid.class);
  }

  @Test
  void dynamicPortsNeverConflict() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(
        services(inStack("shop_web", 1, tcp(0, INGRESS)), inStack("shop_api", 1, tcp(0, INGRESS))));
    assertThat(fixture.state().services()).hasSize(2);
  }

  @Test
  void newServiceCanReusePortOfServiceRemovedInSameApply() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(services(inStack("shop_old", 1, tcp(8080, INGRESS))));
    fixture.apply(services(inStack("shop_new", 1, tcp(8080, INGRESS))));
    assertThat(owner(fixture.state(), 8080)).contains(fixture.service("shop_new").id());
  }

  @Test
  void movesPortBetweenServicesRegardlessOfOrder() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(services(inStack("shop_a", 1, tcp(8080, INGRESS)), inStack("shop_b", 1)));
    fixture.apply(services(inStack("shop_b", 1, tcp(8080, INGRESS)), inStack("shop_a", 1)));
    assertThat(owner(fixture.state(), 8080)).contains(fixture.service("shop_b").id());
    fixture.apply(
        services(
            inStack("shop_b", 1, tcp(8081, INGRESS)), inStack("shop_a", 1, tcp(8080, INGRESS))));
    assertThat(owner(fixture.state(), 8080)).contains(fixture.service("shop_a").id());
    assertThat(owner(fixture.state(), 8081)).contains(fixture.service("shop_b").id());
  }

  @Test
  void rejectsPortSwapInOneTransaction() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(
        services(
            inStack("shop_a", 1, tcp(8080, INGRESS)), inStack("shop_b", 1, tcp(8081, INGRESS))));
    AdmittedRequest swap =
        fixture.evaluateApply(
            services(
                inStack("shop_a", 1, tcp(8081, INGRESS)),
                inStack("shop_b", 1, tcp(8080, INGRESS))));
    assertThat(fixture.commit(swap.transaction())).isInstanceOf(TransactionOutcome.Rejected.class);
    assertThat(owner(fixture.state(), 8080)).contains(fixture.service("shop_a").id());
  }

  @Test
  void rejectsCommitWhenPortWasTakenAfterAdmission() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    AdmittedRequest stale =
        fixture.evaluateApply(services(inStack("shop_web", 1, tcp(8080, INGRESS))));
    fixture.and(Samples.create(Samples.spec("lonely", 1, tcp(8080, INGRESS))));
    assertThat(fixture.commit(stale.transaction()))
        .isInstanceOfSatisfying(
            TransactionOutcome.Rejected.class,
            rejected ->
                assertThat(rejected.reason()).startsWith("port '8080' is already in use by"));
  }
}
