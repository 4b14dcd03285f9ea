package dev.skep.server.cluster.pki;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Id;
import dev.skep.api.model.Node.Role;
import dev.skep.api.pki.ClusterTrustManager;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import org.junit.jupiter.api.Test;

/** Covers the checks that {@link ClusterTlsTest} does not reach with real handshakes. */
class ClusterTrustManagerTest {
  private static final Id CLUSTER = new Id(1, 1);

  private final Credentials manager =
      new TestCertificateAuthority(CLUSTER).credentials(new Id(2, 2), Role.MANAGER);
  private final X509Certificate[] chain = {manager.certificate(), manager.root()};

  @Test
  void clientOfOneClusterRejectsAnotherClusterIdAndAllClients() throws CertificateException {
    ClusterTrustManager trust = ClusterTrustManager.forManagersOf(CLUSTER, manager.root());
    trust.checkServerTrusted(chain, "EC");
    assertThatThrownBy(() -> trust.checkClientTrusted(chain, "EC"))
        .isInstanceOf(CertificateException.class);
    assertThatThrownBy(() ->
            ClusterTrustManager.forManagersOf(new Id(9, 9), manager.root())
                .checkServerTrusted(chain, "EC"))
        .hasMessage("the peer is not a manager of this cluster");
  }

  @Test
  void rootCertificateIsNotANodeCertificate() {
    X509Certificate[] root = {manager.root()};
    assertThatThrownBy(
            () -> ClusterTrustManager.of(_ -> manager.root()).checkClientTrusted(root, "EC"))
        .hasMessageStartingWith("not a node certificate");
  }

  @Test
  void inspectionAcceptsAnyServerButNoClient() throws CertificateException {
    ClusterTrustManager trust = ClusterTrustManager.forInspectionOnly();
    trust.checkServerTrusted(chain, "EC");
    assertThatThrownBy(() -> trust.checkClientTrusted(chain, "EC"))
        .isInstanceOf(CertificateException.class);
  }
}
