package dev.skep.server.cluster.pki;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.pki.NodeIdentity;
import java.math.BigInteger;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** A cluster CA for tests that issues certificates for any node and role. */
public final class TestCertificateAuthority {
  private final SecureRandom random = new SecureRandom();
  private final Id cluster;
  private final ClusterCa ca;

  public TestCertificateAuthority(Id cluster) {
    this(cluster, Instant.now());
  }

  /** Creates a CA whose root certificate is issued at the given time. */
  public TestCertificateAuthority(Id cluster, Instant issuedAt) {
    this.cluster = cluster;
    this.ca = ClusterCa.create(issuedAt, random);
  }

  public Credentials credentials(Id node, Node.Role role) {
    KeyPair pair = EcKeys.generate();
    NodeIdentity identity = new NodeIdentity(node, cluster, role);
    try {
      return Credentials.of(
          pair.getPrivate(),
          ca.issueCertificate(
              pair.getPublic(),
              identity,
              List.of("127.0.0.1"),
              Instant.now(),
              Duration.ofDays(1),
              random),
          ca.root());
    } catch (CertificateException e) {
      throw new AssertionError(e);
    }
  }

  /** Returns a copy of a certificate that has the given validity period and no extensions. */
  public static X509Certificate reissue(
      ClusterCa ca, X509Certificate certificate, Instant from, Instant until) throws Exception {
    JcaX509v3CertificateBuilder builder =
        new JcaX509v3CertificateBuilder(
            ca.root(),
            BigInteger.valueOf(System.nanoTime()).abs(),
            Date.from(from),
            Date.from(until),
            certificate.getSubjectX500Principal(),
            certificate.getPublicKey());
    return new JcaX509CertificateConverter()
        .getCertificate(
            builder.build(
                new JcaContentSignerBuilder(ClusterCa.SIGNATURE_ALGORITHM).build(ca.key())));
  }

  public ClusterTls tls(Id node, Node.Role role) {
    Credentials credentials = credentials(node, role);
    return new ClusterTls(() -> credentials);
  }

  public SwarmJoinToken token() {
    return SwarmJoinToken.of(ca.root(), SwarmJoinToken.newSecret(random));
  }
}
