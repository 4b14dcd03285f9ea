package dev.skep.admission.gitsync;

import static dev.skep.admission.gitsync.SourceFixture.stacks;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.admission.stack.StackAdmission;
import dev.skep.api.intent.DesiredIngress;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Kind;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

class DriftReportTest {
  private final SourceFixture sources = new SourceFixture();
  private final AdmissionFixture cluster = sources.cluster();

  DriftReportTest() {
    sources.add("prod", stacks("shop"));
  }

  private List<String> drift(DesiredObjects inGit) {
    AdmittedRequest dryRun = cluster.evaluate(SourceFixture.apply("prod", inGit, Set.of()));
    return new DriftReport(cluster.state(), sources.source("prod"))
        .of(dryRun.changes()).stream().map(GitSource.Difference::describe).toList();
  }

  private void scale() {
    cluster.request((state, request) -> ServiceAdmission.scale(state, request, "shop_web", 5));
  }

  private void changeContainer(ContainerSpec container, ServiceRevision.Cause cause) {
    Service web = cluster.service("shop_web");
    ServiceSpec spec = AdmissionFixture.withContainer(cluster.spec("shop_web"), container);
    ServiceRevision next =
        ServiceRevision.of(Samples.id("next"), web.id(), web.number() + 1, spec).withCause(cause);
    cluster.and(
        List.of(
            new Mutation.Put(next),
            new Mutation.Put(web.withRevision(next.id()).withNumber(next.number()))));
  }

  @Test
  void reportsValuesAndAuthorOfManualChange() {
    assertThat(drift(stacks("shop"))).isEmpty();

    scale();

    assertThat(drift(stacks("shop")))
        .singleElement()
        .asString()
        .contains("service shop_web", "replicas 1 → 5", "(root@test: ");
  }

  @Test
  void reportsWhoRemovedService() {
    cluster.request((state, request) -> ServiceAdmission.remove(state, request, "shop_web"));

    assertThat(drift(stacks("shop")))
        .singleElement()
        .asString()
        .startsWith("service shop_web: removed (root@test: ");
  }

  @Test
  void restoredStackBelongsToItsSourceAgain() {
    cluster.and(List.of(new Mutation.RaiseFeatureLevel(FeatureLevel.RESTORED_STACK_IDS)));
    Service web = cluster.service("shop_web");
    cluster.request((state, request) -> StackAdmission.remove(state, request, "shop"));
    cluster.and(
        List.of(
            new Mutation.Delete(Kind.SERVICE, web.id()),
            new Mutation.Delete(Kind.STACK, cluster.stack().id())));

    cluster.request(
        (state, request) -> StackAdmission.rollback(state, request, "shop", OptionalLong.empty()));

    assertThat(cluster.state().gitSourceOf(cluster.stack())).isPresent();
  }

  @Test
  void reportsChangedIngressField() {
    DesiredObjects inGit =
        DesiredObjects.of(new DesiredIngress(Map.of(), Ingress.Spec.DEFAULTS))
            .withStacks(stacks("shop").stacks());
    sources.sync("prod", inGit, Set.of());
    assertThat(drift(inGit)).isEmpty();

    Ingress stored = (Ingress) cluster.state().resources(Kind.INGRESS).findFirst().orElseThrow();
    cluster.and(List.of(new Mutation.Put(stored.withSpec(stored.spec().withHttpsPort(8443)))));

    assertThat(drift(inGit))
        .singleElement()
        .asString()
        .contains("ingress default", "httpsPort 443 → 8443");
  }

  @Test
  void hidesValuesThatMayBeConfidential() {
    changeContainer(
        ContainerSpec.of("web:1").env(List.of("PASSWORD=hunter2")).build(),
        ServiceRevision.Cause.request("anna", "service update"));

    assertThat(drift(stacks("shop")))
        .singleElement()
        .asString()
        .endsWith("changed (anna: service update)")
        .doesNotContain("hunter2");
  }

  @Test
  void automaticRollbackIsNotDriftButLaterChangeIs() {
    changeContainer(
        ContainerSpec.of("web:0").build(),
        ServiceRevision.Cause.failure(
            ReasonCode.UPDATE_ROLLED_BACK.of().causedBy(ReasonCode.TASK_FAILED.of("t1", ""))));
    assertThat(drift(stacks("shop"))).isEmpty();

    scale();

    assertThat(drift(stacks("shop"))).singleElement().asString().contains("replicas");
  }
}
