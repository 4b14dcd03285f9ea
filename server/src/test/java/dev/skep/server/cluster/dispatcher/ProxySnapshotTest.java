package dev.skep.server.cluster.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.node.ClusterAdmission;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.api.model.DashboardSpec;
import dev.skep.api.model.Route;
import dev.skep.api.state.Samples;
import dev.skep.api.store.CommitResult;
import dev.skep.api.wire.agent.ProxyConfig.VirtualHost;
import dev.skep.server.cluster.membership.Await;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.cluster.pki.TemporaryCertificate;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.rest.InMemoryManager;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ProxySnapshotTest {
  @Test
  void wildcardDoesNotServeTheHostOfTheDashboard() {
    try (InMemoryManager manager = new InMemoryManager()) {
      Await.on(manager.init(InitRequest.defaults()));
      ClusterAccess access = manager.cluster();
      Route route = Route.of("*.example.com", 80).withTls(Route.Tls.NONE);
      DashboardSpec dashboard =
          new DashboardSpec(2443, List.of("skep.example.com", "skep.other.test"), "", "");
      Await.on(
          access.submit(
              "test",
              (state, request) ->
                  ServiceAdmission.create(
                      state, request, Samples.spec("web", 1).withRoutes(List.of(route)))));

      CommitResult enabled =
          Await.on(
                  access.submit(
                      "test",
                      (state, request) ->
                          ClusterAdmission.update(
                              state,
                              request,
                              it -> it.withSpec(it.spec().withDashboard(dashboard)))))
              .committed();

      assertThat(enabled.changes()).anyMatch(it -> ProxySnapshot.isAffectedBy(it, enabled.state()));
      ProxySnapshot snapshot =
          ProxySnapshot.of(
              enabled.state(), access, Map.of(), () -> TemporaryCertificate.create(Instant.now()));
      assertThat(snapshot.config().hosts())
          .hasSize(2)
          .endsWith(new VirtualHost("skep.example.com", Route.Issuer.NONE, "", List.of()));
    }
  }
}
