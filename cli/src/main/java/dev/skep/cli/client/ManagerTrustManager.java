package dev.skep.cli.client;

import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * A trust manager that accepts only the managers of one cluster. Addresses are not verified,
 * because a node's address can change and its identity is in the certificate subject.
 */
final class ManagerTrustManager extends X509ExtendedTrustManager {
  private final X509Certificate localCertificate;
  private final X509Certificate root;

  /**
   * Creates a trust manager for the cluster of the local manager.
   *
   * @param localCertificate the local manager's certificate
   * @param root the CA certificate that signed it
   */
  ManagerTrustManager(X509Certificate localCertificate, X509Certificate root) {
    this.localCertificate = localCertificate;
    this.root = root;
  }

  private void check(X509Certificate[] chain) throws CertificateException {
    X509Certificate peerCertificate = chain[0];
    root.checkValidity();
    peerCertificate.checkValidity();
    try {
      peerCertificate.verify(root.getPublicKey());
    } catch (GeneralSecurityException e) {
      throw new CertificateException("the certificate was not issued by this cluster", e);
    }
    if (!roleAndCluster(peerCertificate).equals(roleAndCluster(localCertificate))) {
      throw new CertificateException("the peer is not a manager of this cluster");
    }
  }

  /** Returns the subject without the node ID, which is the first component in RFC 2253 format. */
  private static String roleAndCluster(X509Certificate certificate) {
    String subject = certificate.getSubjectX500Principal().getName();
    return subject.substring(subject.indexOf(',') + 1);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    check(chain);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    check(chain);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    check(chain);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    throw new CertificateException("client certificates are not accepted");
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    checkClientTrusted(chain, authType);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    checkClientTrusted(chain, authType);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return new X509Certificate[0];
  }
}
