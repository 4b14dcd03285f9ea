package dev.skep.store.atomix.transport;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;

/**
 * Authorizes peers. The TLS trust manager has already validated the certificate chain. The verifier
 * checks that the certificate belongs to a manager and extracts its node ID.
 */
@FunctionalInterface
public interface PeerVerifier {
  /**
   * Returns the node ID of the peer that presented a certificate chain.
   *
   * @param chain the peer's certificate chain, leaf first; never empty
   * @throws CertificateException if the peer is not a current manager; the message is logged
   */
  String verify(List<X509Certificate> chain) throws CertificateException;
}
