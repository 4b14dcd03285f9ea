package dev.skep.admission.registry;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.admission.stack.StackAdmission;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.ServiceSpec.Dependency.Condition;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.RegistryLogin;
import dev.skep.api.value.RegistryName;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class StagedLoginsTest {
  private static final ServiceSpec DB =
      SpecModifier.image("reg:5000/db:1").apply(AdmissionFixture.inStack("shop_db", 1));
  private static final ServiceSpec WEB =
      SpecModifier.applyAll(
          AdmissionFixture.inStack("shop_web", 1),
          SpecModifier.image("reg:5000/web:1"),
          SpecModifier.dependsOn(new Dependency("shop_db", Condition.SERVICE_HEALTHY, true, true)));

  private final AdmissionFixture fixture = AdmissionFixture.empty();

  private StagedLogins staged(String content) {
    PayloadVersion login = fixture.stage(content);
    return new StagedLogins(Map.of(new RegistryName("reg:5000"), login));
  }

  private List<String> loginScopes(String service) {
    return fixture.service(service).logins().stream().map(RegistryLogin::scope).toList();
  }

  @Test
  void serviceLoginIsNotCopiedToRestartedDependents() {
    fixture.apply(AdmissionFixture.services(DB, WEB));
    StagedLogins logins = staged("login");
    fixture.request((state, request) ->
        logins.applyToSingleService(
            state,
            ServiceAdmission.update(
                state, request, "shop_db", SpecModifier.image("reg:5000/db:2")::apply)));

    assertThat(fixture.spec("shop_web").task().forceUpdate()).isEqualTo(1);
    assertThat(loginScopes("shop_db")).containsExactly("reg:5000/db");
    assertThat(loginScopes("shop_web")).isEmpty();
  }

  @Test
  void stackLoginAppliesToAllItsServices() {
    StagedLogins logins = staged("login");
    fixture.request((state, request) ->
        logins.applyTo(
            state,
            AdmissionFixture.applyOperation(
                    AdmissionFixture.services(DB, WEB), StagedPayloads.none())
                .apply(state, request)));

    assertThat(loginScopes("shop_db")).containsExactly("reg:5000/db");
    assertThat(loginScopes("shop_web")).containsExactly("reg:5000/web");
  }

  @Test
  void serviceRestoredByRollbackInheritsStackLogin() {
    fixture.apply(AdmissionFixture.services(DB, WEB));
    StagedLogins logins = staged("login");
    fixture.request((state, request) ->
        logins.applyTo(
            state,
            AdmissionFixture.applyOperation(AdmissionFixture.services(DB), StagedPayloads.none())
                .apply(state, request)));
    fixture.and(
        List.of(
            new Mutation.Delete(
                Kind.SERVICE,
                fixture
                    .state()
                    .services()
                    .filter(Service::isRemoving)
                    .findFirst()
                    .orElseThrow()
                    .id())));

    fixture.request((state, request) ->
        StackAdmission.rollback(state, request, AdmissionFixture.STACK, OptionalLong.of(1)));

    RegistryLogin existing = fixture.service("shop_db").logins().getFirst();
    assertThat(fixture.service("shop_web").logins())
        .containsExactly(
            new RegistryLogin("reg:5000/web", existing.credentials(), existing.storedAt()));
  }
}
