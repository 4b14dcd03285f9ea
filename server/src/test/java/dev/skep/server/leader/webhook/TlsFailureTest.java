package dev.skep.server.leader.webhook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.skep.server.cluster.pki.ClusterCa;
import dev.skep.server.cluster.pki.EcKeys;
import java.math.BigInteger;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Test;

/** Tests how the JDK's errors for unusual certificates are classified. */
class TlsFailureTest {
  @SuppressWarnings("TimeInStaticInitializer") // TLS validates against the real clock.
  private static final Instant NOW = Instant.now();

  private static final ClusterCa AUTHORITY = ClusterCa.create(NOW, new SecureRandom());

  private static X509Certificate certificate(int usage, KeyPurposeId purpose) throws Exception {
    return new JcaX509CertificateConverter()
        .getCertificate(
            new JcaX509v3CertificateBuilder(
                    AUTHORITY.root().getSubjectX500Principal(),
                    BigInteger.TWO,
                    Date.from(NOW.minus(Duration.ofMinutes(1))),
                    Date.from(NOW.plus(Duration.ofDays(1))),
                    new X500Principal("CN=receiver"),
                    EcKeys.generate().getPublic())
                .addExtension(Extension.keyUsage, true, new KeyUsage(usage))
                .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purpose))
                .build(new JcaContentSignerBuilder("SHA256withECDSA").build(AUTHORITY.key())));
  }

  private static Throwable verificationError(X509Certificate certificate) throws Exception {
    KeyStore trusted = KeyStore.getInstance("PKCS12");
    trusted.load(null, null);
    trusted.setCertificateEntry("authority", AUTHORITY.root());
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(trusted);
    X509TrustManager manager = (X509TrustManager) factory.getTrustManagers()[0];
    X509Certificate[] chain = {certificate};
    return catchThrowable(() -> manager.checkServerTrusted(chain, "ECDHE_ECDSA"));
  }

  @Test
  void wrongKeyUsageIsNotReportedAsUnknownAuthority() throws Exception {
    X509Certificate forClients =
        certificate(KeyUsage.digitalSignature, KeyPurposeId.id_kp_clientAuth);
    X509Certificate forEncryption =
        certificate(KeyUsage.dataEncipherment, KeyPurposeId.id_kp_serverAuth);

    assertThat(TlsFailure.of(verificationError(forClients), true))
        .isEqualTo(TlsFailure.INVALID_KEY_USAGE);
    assertThat(TlsFailure.of(verificationError(forEncryption), false))
        .isEqualTo(TlsFailure.INVALID_KEY_USAGE);
  }
}
