package dev.skep.server.cluster.pki;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Trusts the certificates of a single cluster. Any node is accepted as a client, but a server must
 * be a manager so that a worker cannot impersonate one. Hostnames and addresses are not verified,
 * because a node's address can change and its identity is in the certificate subject.
 */
final class ClusterTrust extends X509ExtendedTrustManager {
  private final RootSelector rootSelector;

  private ClusterTrust(RootSelector rootSelector) {
    this.rootSelector = rootSelector;
  }

  /** Selects the trusted root certificate for a certificate chain. */
  private interface RootSelector {
    X509Certificate select(X509Certificate[] chain) throws CertificateException;
  }

  /** Creates a trust manager that trusts the root in a cluster member's credentials. */
  static ClusterTrust of(Supplier<Credentials> credentials) {
    return new ClusterTrust(chain -> credentials.get().root());
  }

  /**
   * Creates a trust manager that trusts the root whose digest is in the join token. A new node
   * knows only this digest, so the root certificate is taken from the server's chain.
   */
  static ClusterTrust of(SwarmJoinToken token) {
    return new ClusterTrust(chain -> {
      X509Certificate root = chain[chain.length - 1];
      if (chain.length < 2 || !token.matchesRoot(root)) {
        // This message matches Docker Swarm.
        throw new CertificateException(
            "remote CA does not match fingerprint. Expected: " + token.rootDigest());
      }
      return root;
    });
  }

  private NodeIdentity check(X509Certificate[] chain) throws CertificateException {
    X509Certificate root = rootSelector.select(chain);
    X509Certificate leaf = chain[0];
    checkValidity(root);
    checkValidity(leaf);
    try {
      leaf.verify(root.getPublicKey());
    } catch (java.security.GeneralSecurityException e) {
      throw new CertificateException("the certificate was not signed by this cluster's CA", e);
    }
    if (!leaf.getIssuerX500Principal().equals(root.getSubjectX500Principal())) {
      throw new CertificateException("the certificate issuer does not match this cluster's CA");
    }
    return NodeIdentity.of(leaf);
  }

  private static void checkValidity(X509Certificate certificate) throws CertificateException {
    try {
      certificate.checkValidity();
    } catch (CertificateExpiredException | CertificateNotYetValidException e) {
      throw new CertificateException(
          "the certificate "
              + certificate.getSubjectX500Principal()
              + " is only valid from "
              + certificate.getNotBefore().toInstant()
              + " to "
              + certificate.getNotAfter().toInstant()
              + "; check that the hosts' clocks are in sync",
          e);
    }
  }

  private void checkManager(X509Certificate[] chain) throws CertificateException {
    NodeIdentity identity = check(chain);
    if (!identity.isManager()) {
      throw new CertificateException("node " + identity.node() + " is not a manager");
    }
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    check(chain);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    checkManager(chain);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    check(chain);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    checkManager(chain);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    check(chain);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    checkManager(chain);
  }

  /**
   * Returns an empty array. Each node has only one certificate, so TLS clients do not need a list
   * of issuers to choose one.
   */
  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return new X509Certificate[0];
  }
}
