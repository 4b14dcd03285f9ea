package dev.skep.admission.service;

import static dev.skep.admission.AdmissionFixture.services;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.api.Id;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.ServiceSpec.Dependency.Condition;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import java.util.List;
import org.junit.jupiter.api.Test;

class ForcedUpdatesTest {
  private static final ServiceSpec DB = AdmissionFixture.inStack("shop_db", 1);
  private static final ServiceSpec NEW_DB = SpecModifier.image("db:2").apply(DB);
  private static final ServiceSpec WEB = dependent("shop_web", "shop_db", true);

  private static ServiceSpec dependent(String name, String dependency, boolean restart) {
    return SpecModifier.dependsOn(
            new Dependency(dependency, Condition.SERVICE_HEALTHY, true, restart))
        .apply(AdmissionFixture.inStack(name, 1));
  }

  private static AdmissionFixture applied(ServiceSpec... specs) {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(services(specs));
    return fixture;
  }

  private static long forceUpdateCount(AdmissionFixture fixture, String service) {
    return fixture.spec(service).task().forceUpdate();
  }

  @Test
  void updatingDependencyRestartsDependentsThatOptedIn() {
    ServiceSpec noRestart = dependent("shop_calm", "shop_db", false);
    ServiceSpec transitive = dependent("shop_next", "shop_web", true);
    AdmissionFixture fixture = applied(DB, WEB, noRestart, transitive);

    fixture.apply(services(NEW_DB, WEB, noRestart, transitive));

    assertThat(forceUpdateCount(fixture, "shop_web")).isEqualTo(1);
    assertThat(forceUpdateCount(fixture, "shop_calm")).isZero();
    assertThat(forceUpdateCount(fixture, "shop_next"))
        .as("the restart does not cascade, because the definition of shop_web did not change")
        .isZero();
    assertThat(fixture.apply(services(NEW_DB, WEB, noRestart, transitive)).changesNothing())
        .as("a repeated apply does not restart the service again")
        .isTrue();
  }

  @Test
  void scalingDependencyDoesNotRestartDependents() {
    AdmissionFixture fixture = applied(DB, WEB);
    fixture.apply(services(SpecModifier.replicas(2).apply(DB), WEB));
    assertThat(forceUpdateCount(fixture, "shop_web")).isZero();
  }

  @Test
  void doesNotForceUpdateOfNewOrAlreadyUpdatedDependent() {
    AdmissionFixture fixture = applied(DB);
    fixture.apply(services(NEW_DB, WEB));
    assertThat(forceUpdateCount(fixture, "shop_web")).isZero();
    fixture.apply(services(DB, SpecModifier.applyAll(WEB, SpecModifier.image("web:2"))));
    assertThat(forceUpdateCount(fixture, "shop_web")).isZero();
  }

  @Test
  void singleServiceUpdateAlsoRestartsDependents() {
    ServiceSpec noRestart = dependent("shop_calm", "shop_db", false);
    AdmissionFixture fixture = applied(DB, WEB, noRestart);
    AdmittedRequest admitted =
        fixture.request((state, request) ->
            ServiceAdmission.update(state, request, "shop_db", SpecModifier.image("db:2")::apply));

    assertThat(forceUpdateCount(fixture, "shop_web")).isEqualTo(1);
    assertThat(forceUpdateCount(fixture, "shop_calm")).isZero();
    assertThat(AdmissionFixture.describeChanges(admitted))
        .containsExactly("service shop_db updated", "service shop_web updated");
    assertThat(fixture.state().events().map(event -> event.reason()))
        .endsWith("ServiceRestarted", "ServiceUpdated");

    fixture.request((state, request) -> ServiceAdmission.rollback(state, request, "shop_db"));
    assertThat(forceUpdateCount(fixture, "shop_web")).isEqualTo(2);
    fixture.request((state, request) -> ServiceAdmission.scale(state, request, "shop_db", 3));
    assertThat(forceUpdateCount(fixture, "shop_web")).isEqualTo(2);
  }

  /**
   * If the restart changed the rollback target, a failed update would roll back to the failing
   * spec.
   */
  @Test
  void restartDuringUpdateKeepsRollbackTarget() {
    // Without replicas, the dependency is met. A spec that waits is never the rollback target.
    ServiceSpec db = SpecModifier.replicas(0).apply(DB);
    AdmissionFixture fixture = applied(db, WEB);
    Id good = fixture.service("shop_web").revision();
    ServiceSpec broken = SpecModifier.image("web:2").apply(WEB);
    fixture.apply(services(db, broken));
    Service web = fixture.service("shop_web");
    UpdateStatus update = UpdateStatus.updating(web.revision(), fixture.state().time(), 1);
    fixture.and(
        List.of(
            new Mutation.ReportUpdate(
                web.id(), update.paused(ReasonCode.TASK_FAILED.of(Samples.id("task"), "")))));

    fixture.apply(services(SpecModifier.image("db:2").apply(db), broken));

    assertThat(forceUpdateCount(fixture, "shop_web")).isEqualTo(1);
    assertThat(fixture.service("shop_web").previousRevision()).isEqualTo(good);
  }
}
