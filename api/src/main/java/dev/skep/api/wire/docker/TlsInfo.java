package dev.skep.api.wire.docker;

import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Base64;

/**
 * Builds Swarm's {@code TLSInfo} JSON object, which describes the CA that signs node certificates.
 */
public final class TlsInfo {
  private TlsInfo() {}

  /**
   * Describes a root certificate.
   *
   * @param root the PEM-encoded certificate; if it cannot be parsed, the result contains only the
   *     PEM string
   */
  public static Mapping of(String root) {
    JsonObjectBuilder info = new JsonObjectBuilder().put("TrustRoot", Tree.of(root));
    byte[] pem = root.getBytes(StandardCharsets.US_ASCII);
    try {
      if (CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(pem))
          instanceof X509Certificate certificate) {
        info.put("CertIssuerSubject", base64(certificate.getSubjectX500Principal().getEncoded()))
            .put("CertIssuerPublicKey", base64(certificate.getPublicKey().getEncoded()));
      }
    } catch (CertificateException e) {
      // Return only the PEM string, which lets the user diagnose the problem.
    }
    return info.build();
  }

  private static Tree base64(byte[] bytes) {
    return Tree.of(Base64.getEncoder().encodeToString(bytes));
  }
}
