package dev.skep.api.wire.docker;

import dev.skep.api.pki.CertificateChains;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import java.util.Base64;

/**
 * Builds Swarm's {@code TLSInfo} JSON object, which describes the CA that signs node certificates.
 */
public final class TlsInfo {
  private TlsInfo() {}

  /**
   * Describes the trusted root and the issuer of certificates, which differ during a rotation.
   *
   * @param root the PEM-encoded trusted root certificate
   * @param issuer the PEM-encoded certificate of the issuer, which is omitted if it is invalid
   */
  public static Mapping of(String root, String issuer) {
    JsonObjectBuilder info = new JsonObjectBuilder().put("TrustRoot", Tree.of(root));
    CertificateChains.parse(issuer)
        .ifPresent(certificate ->
            info.put(
                    "CertIssuerSubject", base64(certificate.getSubjectX500Principal().getEncoded()))
                .put("CertIssuerPublicKey", base64(certificate.getPublicKey().getEncoded())));
    return info.build();
  }

  private static Tree base64(byte[] bytes) {
    return Tree.of(Base64.getEncoder().encodeToString(bytes));
  }
}
