package dev.skep.server.leader.certificate;

import dev.skep.server.cluster.pki.EcKeys;
import dev.skep.server.cluster.pki.Pem;
import dev.skep.server.httpclient.HttpProxyContract;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;

/** A certificate that is valid for 90 days, and its key. */
public record TestCertificate(X509Certificate certificate, KeyPair key) {
  static final String SHA256 = "SHA256withECDSA";

  /** Returns a self-signed certificate for a DNS name or 127.0.0.1 that is valid now. */
  public static TestCertificate of(String name) {
    return of(name, EcKeys.generate(), null, SHA256, Instant.now().minusSeconds(60));
  }

  /** Returns a self-signed certificate for a DNS name that is valid from the given time. */
  public static TestCertificate of(String name, Instant from) {
    return of(name, EcKeys.generate(), null, SHA256, from);
  }

  /** Returns a certificate that this one has signed. */
  TestCertificate sign(String name, KeyPair subjectKey, String algorithm) {
    return of(name, subjectKey, this, algorithm, certificate.getNotBefore().toInstant());
  }

  static TestCertificate of(
      String name, KeyPair key, @Nullable TestCertificate issuer, String algorithm, Instant from) {
    X500Principal subject = new X500Principal("CN=" + name);
    GeneralName[] names =
        name.equals("127.0.0.1")
            ? new GeneralName[] {
              new GeneralName(GeneralName.iPAddress, name),
              new GeneralName(GeneralName.dNSName, HttpProxyContract.SERVER)
            }
            : new GeneralName[] {new GeneralName(GeneralName.dNSName, name)};
    try {
      var holder =
          new JcaX509v3CertificateBuilder(
                  issuer == null ? subject : issuer.certificate.getSubjectX500Principal(),
                  BigInteger.ONE,
                  Date.from(from),
                  Date.from(from.plus(Duration.ofDays(90))),
                  subject,
                  key.getPublic())
              .addExtension(
                  Extension.authorityKeyIdentifier, false, new AuthorityKeyIdentifier(new byte[20]))
              .addExtension(Extension.subjectAlternativeName, false, new GeneralNames(names))
              .build(
                  new JcaContentSignerBuilder(algorithm)
                      .build((issuer == null ? key : issuer.key).getPrivate()));
      return new TestCertificate(new JcaX509CertificateConverter().getCertificate(holder), key);
    } catch (GeneralSecurityException | IOException | OperatorCreationException e) {
      throw new IllegalStateException(e);
    }
  }

  static KeyPair generate(String algorithm, int bits) throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
    generator.initialize(bits);
    return generator.generateKeyPair();
  }

  public String pem() {
    return Pem.of(certificate);
  }

  public String keyPem() {
    return Pem.of(key.getPrivate());
  }
}
