package dev.skep.api.pki;

import dev.skep.api.Id;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Trusts the certificates of a single cluster. Any node is accepted as a client, but a server must
 * be a manager so that a worker cannot impersonate one. Hostnames and addresses are not verified,
 * because a node's address can change and its identity is in the certificate subject.
 */
public final class ClusterTrustManager extends X509ExtendedTrustManager {
  private final Verifier clientVerifier;
  private final Verifier serverVerifier;

  private ClusterTrustManager(Verifier clientVerifier, Verifier serverVerifier) {
    this.clientVerifier = clientVerifier;
    this.serverVerifier = serverVerifier;
  }

  private interface Verifier {
    void verify(X509Certificate[] chain) throws CertificateException;
  }

  /** Selects the trusted root certificate for a peer's certificate chain. */
  public interface RootSelector {
    /**
     * Returns the root to which the chain must lead.
     *
     * @throws CertificateException if no root is trusted for this chain
     */
    X509Certificate select(X509Certificate[] chain) throws CertificateException;
  }

  /** Returns a trust manager for a node. The root is selected on every handshake. */
  public static ClusterTrustManager of(RootSelector root) {
    return of(root, () -> false);
  }

  /**
   * Returns a trust manager for a node that can temporarily accept expired certificates.
   *
   * @param acceptExpired returns whether expired certificates are currently accepted
   */
  public static ClusterTrustManager of(RootSelector root, BooleanSupplier acceptExpired) {
    return new ClusterTrustManager(
        chain -> verify(chain, root.select(chain), acceptExpired.getAsBoolean()),
        chain -> verifyManager(chain, root.select(chain), acceptExpired.getAsBoolean()));
  }

  /**
   * Returns a client's trust manager that also requires the server to have the given cluster ID.
   */
  public static ClusterTrustManager forManagersOf(Id cluster, X509Certificate root) {
    return new ClusterTrustManager(
        ClusterTrustManager::rejectClient,
        chain -> {
          if (!verifyManager(chain, root, false).cluster().equals(cluster)) {
            throw new CertificateException("the peer is not a manager of this cluster");
          }
        });
  }

  /**
   * Returns a client's trust manager that accepts only managers whose chain leads to a pinned CA.
   *
   * @param caPin the {@linkplain CaPin pin} from an access token
   */
  public static ClusterTrustManager forPin(String caPin) {
    return of(chain -> CaPin.find(chain, caPin));
  }

  /**
   * Returns a server's trust manager that also lets any certificate with a {@link UserIdentity}
   * complete the handshake. The server must look up such a certificate for each request.
   */
  public ClusterTrustManager withUserCertificates() {
    return new ClusterTrustManager(
        chain -> {
          if (UserIdentity.of(chain[0]).isEmpty()) {
            clientVerifier.verify(chain);
          }
        },
        serverVerifier);
  }

  /**
   * Returns a trust manager that also accepts a worker as the server. The caller must check the
   * node ID of the peer.
   */
  public ClusterTrustManager withWorkerServers() {
    return new ClusterTrustManager(clientVerifier, clientVerifier);
  }

  /**
   * Returns a client's trust manager that accepts any server, so that the caller can inspect its
   * certificate. The handshake proves only that the server holds the private key. Never send
   * application data over such a connection.
   */
  public static ClusterTrustManager forInspectionOnly() {
    return new ClusterTrustManager(ClusterTrustManager::rejectClient, _ -> {});
  }

  private static void rejectClient(X509Certificate[] chain) throws CertificateException {
    throw new CertificateException("client certificates are not accepted");
  }

  private static NodeIdentity verify(
      X509Certificate[] chain, X509Certificate root, boolean acceptExpired)
      throws CertificateException {
    checkValidity(root, acceptExpired);
    List<X509Certificate> path =
        CertificateChains.pathTo(root, List.of(chain))
            .orElseThrow(() ->
                new CertificateException("the certificate was not signed by this cluster's CA"));
    for (X509Certificate certificate : path) {
      checkValidity(certificate, acceptExpired);
    }
    return NodeIdentity.of(chain[0]);
  }

  private static void checkValidity(X509Certificate certificate, boolean acceptExpired)
      throws CertificateException {
    try {
      certificate.checkValidity();
    } catch (CertificateExpiredException | CertificateNotYetValidException e) {
      if (acceptExpired && e instanceof CertificateExpiredException) {
        return;
      }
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

  /**
   * Returns the error message if a connection failed because a certificate has expired or is not
   * yet valid, or empty if it failed for another reason.
   */
  public static Optional<String> findValidityError(Throwable failure) {
    for (Throwable error = failure; error != null; error = error.getCause()) {
      if (error.getCause() instanceof CertificateExpiredException
          || error.getCause() instanceof CertificateNotYetValidException) {
        return Optional.ofNullable(error.getMessage());
      }
    }
    return Optional.empty();
  }

  private static NodeIdentity verifyManager(
      X509Certificate[] chain, X509Certificate root, boolean acceptExpired)
      throws CertificateException {
    NodeIdentity identity = verify(chain, root, acceptExpired);
    if (!identity.isManager()) {
      throw new CertificateException("node " + identity.node() + " is not a manager");
    }
    return identity;
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    clientVerifier.verify(chain);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    serverVerifier.verify(chain);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    clientVerifier.verify(chain);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    serverVerifier.verify(chain);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    clientVerifier.verify(chain);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    serverVerifier.verify(chain);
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
