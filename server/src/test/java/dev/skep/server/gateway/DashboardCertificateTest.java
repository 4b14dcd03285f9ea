package dev.skep.server.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.DashboardSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.leader.certificate.ServerCertificate;
import dev.skep.server.leader.certificate.TestCertificate;
import dev.skep.server.rest.InMemoryManager;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DashboardCertificateTest {
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
  private static final List<String> HOSTS = List.of("skep.test");

  private static Instant day(int days) {
    return NOW.plus(Duration.ofDays(days));
  }

  @Test
  void issuedCertificateIsKeptUntilItIsDueOrTheHostsChange() {
    try (InMemoryManager manager = new InMemoryManager()) {
      manager.init(InitRequest.defaults()).toCompletableFuture().join();
      ClusterState state = manager.store().state();
      var certificates = new DashboardCertificate(manager.cluster(), new SecureRandom());
      ServerCertificate first = certificates.current(state, HOSTS, NOW);

      assertThat(certificates.current(state, HOSTS, day(59))).isSameAs(first);
      ServerCertificate renewed = certificates.current(state, HOSTS, day(61));
      assertThat(renewed.lifetime().notAfter()).isEqualTo(day(151));
      assertThat(certificates.current(state, List.of("other.test"), day(61))).isNotSameAs(renewed);
    }
  }

  @ParameterizedTest
  @CsvSource({"59, ''", "61, CertificateExpiring", "91, CertificateExpired"})
  void usersCertificateIsReportedBeforeAndAfterItsExpiry(int days, String reason) {
    TestCertificate own = TestCertificate.of("skep.test", NOW);
    var certificate = new ServerCertificate(List.of(own.certificate()), own.key().getPrivate());
    DashboardSpec spec = new DashboardSpec(2443, HOSTS, "pem", "");

    assertThat(
            DashboardCertificate.findProblem(spec, certificate, day(days))
                .map(HealthView::reason)
                .orElse(""))
        .isEqualTo(reason);
  }
}
