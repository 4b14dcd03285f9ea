package dev.skep.controllers.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Ingress;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Route;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.Transaction;
import dev.skep.api.validation.rules.ServiceRules;
import dev.skep.api.value.Kind;
import dev.skep.api.value.Protocol;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Plan;
import dev.skep.controllers.preview.EligibilityCheck;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ProxyControllerTest {

  private static final SpecModifier ROUTED =
      spec -> spec.withRoutes(List.of(Route.of("shop.example.com", 80)));

  private final ProxyController controller = new ProxyController();
  private final ClusterFixture cluster = ClusterFixture.nodes("a", "b");

  private Optional<ServiceSpec> reconcile() {
    cluster.reconcile(controller, ProxyService.NAME).assertSettled(controller, ProxyService.NAME);
    return cluster.state().idByName(Kind.SERVICE, ProxyService.NAME).flatMap(cluster.state()::spec);
  }

  private long rollout() {
    return cluster.state().serviceByName(ProxyService.NAME).orElseThrow().rollout();
  }

  private static Ingress ingress(Ingress.Spec spec) {
    return new Ingress(Metadata.of(Samples.id("ingress"), Ingress.NAME, Map.of()), spec);
  }

  @Test
  void withoutAnIngressTheProxyExistsOnlyWhileThereIsARoute() {
    cluster.service("web", 1);
    assertThat(reconcile()).isEmpty();

    cluster.updateService("web", ROUTED);
    assertThat(reconcile()).contains(ProxyService.spec(Ingress.Spec.DEFAULTS));

    cluster.removeService("web");
    assertThat(reconcile()).isEmpty();

    cluster.service("shop", 1, ROUTED);
    assertThat(reconcile()).isPresent();
  }

  @Test
  void proxySpecIsValid() {
    assertThat(ServiceRules.check(ProxyService.spec(Ingress.Spec.DEFAULTS))).isEmpty();
  }

  @Test
  void newImageReplacesTheTasksButNewPortsDoNot() {
    cluster.service("web", 1, ROUTED);
    reconcile();
    long first = rollout();

    cluster.put(ingress(Ingress.Spec.DEFAULTS.withHttpsPort(8443)));
    assertThat(reconcile().orElseThrow().endpoint().publishesExplicitly(Protocol.TCP, 8443))
        .isTrue();
    assertThat(rollout()).isEqualTo(first);

    cluster.put(ingress(Ingress.Spec.DEFAULTS.withImage("haproxy:3.0")));
    assertThat(reconcile().orElseThrow().task().container().image()).isEqualTo("haproxy:3.0");
    assertThat(rollout()).isGreaterThan(first);
  }

  @Test
  void forcedUpdateIsKept() {
    ServiceSpec spec = ProxyService.spec(Ingress.Spec.DEFAULTS);
    ServiceSpec forced = spec.withTask(spec.task().withForceUpdate(1));
    cluster.service("web", 1, ROUTED).commit(Plan.of(Samples.create(forced)));

    assertThat(reconcile()).contains(forced);
  }

  @Test
  void proxyWaitsUntilItsPortIsFree() {
    cluster
        .service("other", 1, SpecModifier.ports(SpecModifier.ingressPort(443, 443)))
        .service("web", 1, ROUTED);
    assertThat(reconcile()).isEmpty();

    cluster.removeService("other");
    assertThat(reconcile()).isPresent();
  }

  @Test
  void constraintThatMatchesNoNodeIsFoundBeforeItIsApplied() {
    cluster.service("web", 1, ROUTED);
    reconcile();
    Ingress typo =
        ingress(Ingress.Spec.DEFAULTS.withConstraints(List.of("node.labels.egde==true")));
    Transaction request = Transaction.of(Samples.id("request"), List.of(new Mutation.Put(typo)));

    assertThat(EligibilityCheck.of(cluster.state(), request, cluster.now()))
        .extracting(EligibilityCheck.Finding::service)
        .containsExactly(ProxyService.NAME);
  }

  @Test
  void ingressFromBeforeAnUpgradeKeepsAProxyButStartsNone() {
    cluster.put(ingress(Ingress.Spec.DEFAULTS));
    assertThat(reconcile()).isEmpty();

    cluster.service("web", 1, ROUTED);
    reconcile();
    cluster.removeService("web");
    assertThat(reconcile()).isPresent();

    cluster.apply(new Mutation.Delete(Kind.INGRESS, Samples.id("ingress")));
    assertThat(reconcile()).isEmpty();

    cluster.put(ingress(Ingress.Spec.DEFAULTS).withStartsProxy(true));
    assertThat(reconcile()).isPresent();
  }
}
