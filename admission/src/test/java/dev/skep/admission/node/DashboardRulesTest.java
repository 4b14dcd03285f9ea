package dev.skep.admission.node;

import static dev.skep.admission.AdmissionFixture.inStack;
import static dev.skep.admission.AdmissionFixture.services;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.AdmissionFixture.Operation;
import dev.skep.admission.access.AccessReview;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.Access;
import dev.skep.api.model.DashboardSpec;
import dev.skep.api.model.Node;
import dev.skep.api.model.Route;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Protocol;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class DashboardRulesTest {
  private static final DashboardSpec ON =
      new DashboardSpec(2443, List.of("skep.corp.test"), "", "");

  private final AdmissionFixture fixture =
      AdmissionFixture.with(
          new Mutation.Put(Samples.cluster()),
          new Mutation.Put(
              Samples.node("a").withManager(new Node.Manager("10.0.0.1:2377", "10.0.0.1:7946"))));

  private static Operation set(DashboardSpec dashboard) {
    return (state, request) ->
        AccessReview.of(
            state,
            Access.ADMIN,
            ClusterAdmission.update(
                state,
                request,
                cluster -> cluster.withSpec(cluster.spec().withDashboard(dashboard))));
  }

  @ParameterizedTest
  @EnumSource
  void portIsEitherPublishedOrTheDashboards(PublishedPort.PublishMode mode) {
    DesiredStack stack =
        services(inStack("shop_web", 1, new PublishedPort(Protocol.TCP, 80, 2443, mode)));
    fixture.request(set(ON));
    assertThat(fixture.applyRejection(stack).message())
        .contains("cannot publish port 2443/tcp, because the managers serve the dashboard on it");

    fixture.request(set(DashboardSpec.OFF));
    fixture.apply(stack);

    assertThat(fixture.state().settings().dashboard()).isNull();
    assertThat(fixture.rejection(set(ON)).message()).contains("service shop_web publishes it");
  }

  @ParameterizedTest
  @ValueSource(strings = {"skep.corp.test", "*.corp.test"})
  void hostIsEitherRoutedOrTheDashboards(String host) {
    DesiredStack stack = services(inStack("shop_web", 1).withRoutes(List.of(Route.of(host, 80))));
    fixture.request(set(ON));
    assertThat(fixture.applyRejection(stack).message()).contains("the dashboard uses that name");

    fixture.request(set(DashboardSpec.OFF));
    fixture.apply(stack);

    assertThat(fixture.rejection(set(ON)).message()).contains("service shop_web has a route");
  }

  @ParameterizedTest
  @CsvSource({
    "2377, skep.test, '', '', the managers use it",
    "7946, skep.test, '', '', the managers use it",
    "443, skep.test, '', '', reserved for routes",
    "30000, skep.test, '', '', are assigned to services",
    "65536, skep.test, '', '', invalid dashboard port",
    "2443, https://skep.test, '', '', without a scheme or port",
    "2443, 10.0.0.256, '', '', invalid dashboard host",
    "2443, skep.test, '', key, a key without a certificate",
    "2443, skep.test, pem, '', secret pem does not exist"
  })
  void unusableSettingsAreRejected(int port, String host, String chain, String key, String error) {
    DashboardSpec spec = new DashboardSpec(port, List.of(host), chain, key);

    assertThat(fixture.rejection(set(spec)).message()).contains(error);
  }

  @Test
  void ownCertificateNeedsAHost() {
    assertThat(fixture.rejection(set(new DashboardSpec(2443, List.of(), "pem", ""))).message())
        .contains("specify the dashboard host");
  }
}
