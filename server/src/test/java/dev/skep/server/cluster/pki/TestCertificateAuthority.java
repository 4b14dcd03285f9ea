package dev.skep.server.cluster.pki;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.pki.NodeIdentity;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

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

  public ClusterTls tls(Id node, Node.Role role) {
    Credentials credentials = credentials(node, role);
    return new ClusterTls(() -> credentials);
  }

  public SwarmJoinToken token() {
    return SwarmJoinToken.of(ca.root(), SwarmJoinToken.newSecret(random));
  }
}
