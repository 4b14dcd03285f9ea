package dev.skep.server.cluster.pki;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Id;
import dev.skep.api.model.Node.Role;
import dev.skep.api.pki.CaPin;
import dev.skep.api.pki.ClusterTrustManager;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.pki.UserIdentity;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.junit.jupiter.api.Test;

/** Tests how users verify managers, and how nodes tell users from other nodes. */
class UserTrustTest {
  private static final Id CLUSTER = new Id(1, 1);

  private final TestCertificateAuthority authority = new TestCertificateAuthority(CLUSTER);
  private final Credentials manager = authority.credentials(new Id(2, 2), Role.MANAGER);
  private final Credentials worker = authority.credentials(new Id(3, 3), Role.WORKER);
  private final Credentials foreign =
      new TestCertificateAuthority(CLUSTER).credentials(new Id(2, 2), Role.MANAGER);
  private final ClusterTrustManager pinned = ClusterTrustManager.forPin(CaPin.of(manager.root()));

  private static X509Certificate[] chain(X509Certificate... certificates) {
    return certificates;
  }

  private void assertUntrusted(String message, X509Certificate... chain) {
    assertThatThrownBy(() -> pinned.checkServerTrusted(chain, "EC"))
        .isInstanceOf(CertificateException.class)
        .hasMessageContaining(message);
  }

  @Test
  void pinAcceptsOnlyManagersOfItsCa() throws CertificateException {
    pinned.checkServerTrusted(chain(manager.certificate(), manager.root()), "EC");

    assertUntrusted("another cluster", foreign.certificate(), foreign.root());
    assertUntrusted("another cluster", manager.root());
    assertUntrusted("not signed", foreign.certificate(), manager.root());
    assertUntrusted("not signed", foreign.certificate(), foreign.root(), manager.root());
    assertUntrusted("is not a manager", worker.certificate(), worker.root());
  }

  @Test
  void pinRejectsAManagerCertificateThatAWorkerSigned() {
    X509Certificate forged =
        new ClusterCa(worker.certificate(), worker.key())
            .issueCertificate(
                EcKeys.generate().getPublic(),
                manager.identity(),
                List.of(),
                Instant.now(),
                Duration.ofDays(1),
                new SecureRandom());

    assertUntrusted("", forged, worker.certificate(), worker.root());
  }

  @Test
  void dockerCliCannotMistakeAWorkerForAManager() throws CertificateException {
    String server = KeyPurposeId.id_kp_serverAuth.getId();

    assertThat(manager.certificate().getExtendedKeyUsage()).contains(server);
    assertThat(worker.certificate().getExtendedKeyUsage()).doesNotContain(server);
  }

  @Test
  void userCertificateIsNeverANodeCertificate() throws CertificateException {
    X509Certificate user =
        UserCertificate.create(new UserIdentity(manager.identity().node(), CLUSTER)).certificate();
    ClusterTrustManager nodes = ClusterTrustManager.of(_ -> manager.root());

    nodes.withUserCertificates().checkClientTrusted(chain(user), "EC");

    assertThatThrownBy(() -> NodeIdentity.of(user)).isInstanceOf(CertificateException.class);
    assertThatThrownBy(() -> nodes.checkClientTrusted(chain(user), "EC"))
        .isInstanceOf(CertificateException.class);
    assertThatThrownBy(() -> nodes.withUserCertificates().checkServerTrusted(chain(user), "EC"))
        .isInstanceOf(CertificateException.class);
    assertThatThrownBy(() ->
            nodes.withUserCertificates().checkClientTrusted(chain(foreign.certificate()), "EC"))
        .isInstanceOf(CertificateException.class);
  }
}
