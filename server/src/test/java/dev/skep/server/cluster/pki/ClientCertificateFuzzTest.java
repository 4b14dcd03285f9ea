package dev.skep.server.cluster.pki;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Id;
import dev.skep.api.fuzz.FuzzTarget;
import dev.skep.api.model.Node;
import dev.skep.api.pki.CertificateChains;
import dev.skep.api.pki.ClusterTrustManager;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.pki.UserIdentity;
import io.vertx.core.buffer.Buffer;
import java.io.ByteArrayInputStream;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;

/** Fuzzes the certificate chain that a TLS client presents, as concatenated DER certificates. */
class ClientCertificateFuzzTest implements FuzzTarget {
  private static final Id CLUSTER = new Id(1, 1);

  private final Credentials worker =
      new TestCertificateAuthority(CLUSTER).credentials(new Id(2, 2), Node.Role.WORKER);
  private final ClusterTrustManager trust =
      ClusterTrustManager.of(_ -> worker.root()).withUserCertificates();

  @Override
  public List<byte[]> seeds() throws CertificateException {
    byte[] node = worker.certificate().getEncoded();
    return List.of(
        node,
        Buffer.buffer(node).appendBytes(worker.root().getEncoded()).getBytes(),
        UserCertificate.create(new UserIdentity(new Id(3, 3), CLUSTER)).certificate().getEncoded());
  }

  @Override
  public boolean check(byte[] input) throws CertificateException {
    X509Certificate[] chain = parse(input);
    if (chain.length == 0) {
      return false;
    }
    try {
      trust.checkClientTrusted(chain, "EC");
    } catch (CertificateException e) {
      return false;
    }
    if (UserIdentity.of(chain[0]).isPresent()) {
      // The CA has not signed this certificate, so it must not also identify a node.
      assertThatThrownBy(() -> NodeIdentity.of(chain[0])).isInstanceOf(CertificateException.class);
      assertThat(UserCertificate.hashOf(chain[0])).hasSize(64);
    } else {
      assertThat(chain[0].getTBSCertificate()).isEqualTo(worker.certificate().getTBSCertificate());
    }
    return true;
  }

  /** Returns no certificates if the JDK would end the handshake before it calls skep's code. */
  private static X509Certificate[] parse(byte[] input) {
    List<X509Certificate> chain = new ArrayList<>();
    ByteArrayInputStream in = new ByteArrayInputStream(input);
    try {
      CertificateFactory factory = CertificateFactory.getInstance("X.509");
      while (in.available() > 0 && chain.size() < CertificateChains.MAX_LENGTH) {
        chain.add((X509Certificate) factory.generateCertificate(in));
      }
    } catch (CertificateException | RuntimeException e) {
      chain.clear();
    }
    return chain.toArray(X509Certificate[]::new);
  }
}
