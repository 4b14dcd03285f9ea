package dev.skep.server.cluster.pki;

import java.math.BigInteger;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;

/**
 * A self-signed certificate for no host, which no client trusts. It lets the proxy complete the TLS
 * handshake of a CDN that forwards an HTTP-01 challenge over HTTPS. It is never stored, so it
 * cannot affect the condition of a route.
 *
 * @param certificate the PEM certificate
 * @param key its PEM private key
 */
public record TemporaryCertificate(String certificate, String key) {
  private static final X500Principal SUBJECT = new X500Principal("CN=skep temporary certificate");

  /** Longer than any leader's term, because the certificate is not renewed. */
  private static final Duration VALIDITY = Duration.ofDays(3_650);

  /** Creates a certificate with a new key. */
  public static TemporaryCertificate create(Instant now) {
    KeyPair key = EcKeys.generate();
    X509v3CertificateBuilder builder =
        new JcaX509v3CertificateBuilder(
            SUBJECT,
            new BigInteger(Long.SIZE, new SecureRandom()).add(BigInteger.ONE),
            Date.from(now.minus(Duration.ofDays(1))),
            Date.from(now.plus(VALIDITY)),
            SUBJECT,
            key.getPublic());
    return new TemporaryCertificate(
        Pem.of(ClusterCa.sign(builder, key.getPrivate())), Pem.of(key.getPrivate()));
  }

  /** Returns a description that omits the key. */
  @Override
  public String toString() {
    return "TemporaryCertificate";
  }
}
