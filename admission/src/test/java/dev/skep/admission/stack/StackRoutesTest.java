package dev.skep.admission.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.diff.FieldChange;
import dev.skep.admission.diff.FieldDiff;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.api.Bytes;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Route;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.Kind;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests that routes and their secrets are kept through the life of a stack. */
class StackRoutesTest {
  private static final String USERS = "shop_users";
  private static final Route ROUTE =
      Route.of("shop.example.com", 8000).withPath("/api").withBasicAuth(Route.secret(USERS));
  private static final AdmissionFixture.Operation ROLLBACK =
      (state, request) ->
          StackAdmission.rollback(state, request, AdmissionFixture.STACK, OptionalLong.empty());

  private final AdmissionFixture fixture = AdmissionFixture.empty();

  private AdmittedRequest apply(Route route, String users) {
    return fixture.apply(
        AdmissionFixture.stack(
            List.of(AdmissionFixture.inStack("shop_web", 1).withRoutes(List.of(route))),
            List.of(),
            List.of(new DesiredPayload(USERS, AdmissionFixture.stackLabels(), false, Bytes.EMPTY)),
            List.of()),
        new StagedPayloads(Map.of(USERS, fixture.stage(users)), Map.of()));
  }

  private ServiceSpec spec() {
    return fixture.spec("shop_web");
  }

  @Test
  void diffShowsOnlyKeysThatDifferFromTheDefaults() {
    apply(ROUTE.withAllow(List.of("::1", "10.0.0.0/8")).withTimeout(Duration.ofMinutes(5)), "a");

    assertThat(FieldDiff.created(spec()))
        .filteredOn(change -> change.path().startsWith("x-skep"))
        .extracting(change -> change.path() + " " + change.after())
        .containsExactly(
            "x-skep.routes[shop.example.com/api].allow [::1, 10.0.0.0/8]",
            "x-skep.routes[shop.example.com/api].basic_auth shop_users",
            "x-skep.routes[shop.example.com/api].basic_auth.content digest digest of a",
            "x-skep.routes[shop.example.com/api].port 8000",
            "x-skep.routes[shop.example.com/api].timeout 5m");
  }

  @Test
  void rotatingASecretChangesTheRouteButNotTheTasks() {
    apply(ROUTE, "a");
    ServiceSpec before = spec();

    assertThat(apply(ROUTE, "a").changesNothing()).isTrue();
    apply(ROUTE, "b");

    assertThat(FieldDiff.changed(fixture.state(), fixture.service("shop_web"), before, null))
        .extracting(FieldChange::path)
        .containsExactly("x-skep.routes[shop.example.com/api].basic_auth.content");
    assertThat(spec().hasSameTaskConfig(before)).isTrue();
  }

  @Test
  void rollbackRestoresTheRouteAndTheVersionOfItsSecret() {
    apply(ROUTE, "a");
    List<Route> first = spec().routes();
    fixture.converge();
    apply(ROUTE.withPort(81), "b");

    fixture.request(ROLLBACK);

    assertThat(spec().routes()).isEqualTo(first);
  }

  @Test
  void restoringADeletedStackRestoresItsRoutes() {
    apply(ROUTE, "a");
    fixture.request(
        (state, request) -> StackAdmission.remove(state, request, AdmissionFixture.STACK));
    fixture.and(
        Stream.of(Kind.SERVICE, Kind.SERVICE_REVISION, Kind.SECRET, Kind.STACK)
            .flatMap(fixture.state()::resources)
            .<Mutation>map(resource -> new Mutation.Delete(resource.kind(), resource.id()))
            .toList());

    fixture.request(ROLLBACK);

    assertThat(fixture.state().routedHosts()).containsExactly("shop.example.com");
    FileReference secret = spec().secrets().getFirst();
    assertThat(secret.digest()).isEqualTo("digest of a");
    assertThat(secret.object())
        .isEqualTo(fixture.state().idByName(Kind.SECRET, USERS).orElseThrow());
  }
}
