package dev.skep.server.leader.certificate;

import dev.skep.api.model.Route;
import dev.skep.api.model.RouteCertificate;
import dev.skep.api.pki.CertificateChains;
import dev.skep.api.value.Strings;
import dev.skep.controllers.certificate.CertificateLifetime;
import dev.skep.server.cluster.pki.Pem;
import java.io.IOException;
import java.io.StringReader;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.ECPrivateKeySpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.PSSParameterSpec;
import java.security.spec.RSAPrivateCrtKeySpec;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.SECObjectIdentifiers;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;

/**
 * A certificate chain and its key. The checks throw {@link IllegalArgumentException} with a message
 * that never contains the key.
 *
 * @param chain the certificates, leaf first
 */
public record ServerCertificate(List<X509Certificate> chain, PrivateKey key) {
  /** The smallest RSA key that OpenSSL accepts at security level 2. */
  private static final int MIN_RSA_BITS = 2_048;

  private static final Set<ASN1Encodable> CURVES =
      Set.of(
          SECObjectIdentifiers.secp256r1,
          SECObjectIdentifiers.secp384r1,
          SECObjectIdentifiers.secp521r1);

  /** Maximum length of the issuer's name, which is only displayed. */
  private static final int MAX_ISSUER_LENGTH = 100;

  /** Maximum size of a secret, which may contain comments and a root in addition to the chain. */
  private static final int MAX_INPUT_LENGTH = 4 * RouteCertificate.MAX_PEM_BYTES;

  /** Parses the certificates in a PEM string, and ignores other blocks. */
  static List<X509Certificate> parseChain(String pem) {
    require(pem.length() <= MAX_INPUT_LENGTH, "it is too large for a certificate chain");
    List<X509Certificate> chain;
    try {
      chain = Pem.certificates(pem);
    } catch (RuntimeException e) {
      // Drop the cause, because its message could quote the secret.
      throw new IllegalArgumentException("it contains a malformed PEM block or certificate");
    }
    require(!chain.isEmpty(), "it contains no PEM certificate (BEGIN CERTIFICATE)");
    return chain;
  }

  /** Parses the first private key in a PEM string, in PKCS #8, PKCS #1 or SEC 1 format. */
  static PrivateKey parseKey(String pem) {
    require(pem.length() <= MAX_INPUT_LENGTH, "it is too large for a private key");
    require(
        !pem.contains("BEGIN ENCRYPTED PRIVATE KEY") && !pem.contains("Proc-Type: 4,ENCRYPTED"),
        "the private key is encrypted; remove its passphrase with 'openssl pkey -in KEY'");
    String error = "it contains no valid RSA or ECDSA private key in PEM format";
    try (PEMParser parser = new PEMParser(new StringReader(pem))) {
      for (Object block = parser.readObject(); block != null; block = parser.readObject()) {
        Object key = block instanceof PEMKeyPair pair ? pair.getPrivateKeyInfo() : block;
        if (key instanceof PrivateKeyInfo info) {
          return decode(info);
        }
      }
    } catch (IOException | GeneralSecurityException | RuntimeException e) {
      // Drop the cause, because its message could contain a part of the key.
      throw new IllegalArgumentException(error);
    }
    throw new IllegalArgumentException(error);
  }

  /** Rebuilds the key from its numbers, so that its encoding contains nothing that is unchecked. */
  private static PrivateKey decode(PrivateKeyInfo info)
      throws GeneralSecurityException, IOException {
    ASN1ObjectIdentifier algorithm = info.getPrivateKeyAlgorithm().getAlgorithm();
    KeyFactory factory =
        KeyFactory.getInstance(
            algorithm.equals(PKCSObjectIdentifiers.rsaEncryption) ? "RSA" : "EC");
    PrivateKey key = factory.generatePrivate(new PKCS8EncodedKeySpec(info.getEncoded()));
    return factory.generatePrivate(
        key instanceof ECPrivateKey ec
            ? new ECPrivateKeySpec(ec.getS(), ec.getParams())
            : factory.getKeySpec(key, RSAPrivateCrtKeySpec.class));
  }

  /**
   * Returns a certificate that HAProxy can load and that is valid for a host. Roots are omitted,
   * because clients do not need them and old ones have weak signatures. The caller checks the
   * validity period.
   */
  static ServerCertificate validate(List<X509Certificate> all, PrivateKey key, String host) {
    X509Certificate leaf = all.getFirst();
    List<X509Certificate> chain = new ArrayList<>(List.of(leaf));
    all.stream()
        .skip(1)
        .filter(issuer -> !CertificateChains.isSignedBy(issuer, issuer))
        .forEach(chain::add);
    ServerCertificate result = new ServerCertificate(List.copyOf(chain), key);
    require(
        result.chainPem().length() + Pem.of(key).length() <= RouteCertificate.MAX_PEM_BYTES,
        "the chain and the key exceed %d bytes; remove unneeded certificates"
            .formatted(RouteCertificate.MAX_PEM_BYTES));
    try {
      for (int i = 0; i < chain.size(); i++) {
        checkStrength(chain.get(i), i == 0 ? "the certificate" : "an intermediate certificate");
      }
      require(
          matches(key, leaf.getPublicKey()),
          "the private key does not belong to the first certificate; check the key, and put the"
              + " server's certificate before the intermediates");
      checkUsage(leaf, host);
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException("the certificate has a malformed field", e);
    }
    for (int i = 1; i < chain.size(); i++) {
      require(
          CertificateChains.isSignedBy(chain.get(i - 1), chain.get(i)),
          "the chain is out of order or incomplete; each certificate must be followed by its issuer");
    }
    return result;
  }

  private static void checkStrength(X509Certificate certificate, String subject)
      throws GeneralSecurityException {
    require(
        isStrong(certificate.getPublicKey()),
        subject
            + " has a weak or unsupported key; use RSA with at least 2048 bits, or ECDSA with"
            + " P-256, P-384 or P-521");
    String algorithm = certificate.getSigAlgName();
    if (algorithm.equals("RSASSA-PSS")) {
      algorithm = pssDigest(certificate);
    }
    require(
        algorithm.matches("SHA-?(256|384|512)(with(RSA|ECDSA))?|Ed25519|Ed448"),
        "%s has a weak or unsupported signature (%s); use SHA-256 or stronger"
            .formatted(subject, algorithm));
  }

  private static String pssDigest(X509Certificate certificate) throws GeneralSecurityException {
    byte[] encoded = certificate.getSigAlgParams();
    if (encoded == null) {
      return "SHA-1";
    }
    AlgorithmParameters parameters = AlgorithmParameters.getInstance("RSASSA-PSS");
    try {
      parameters.init(encoded);
    } catch (IOException e) {
      throw new CertificateParsingException(e);
    }
    return parameters.getParameterSpec(PSSParameterSpec.class).getDigestAlgorithm();
  }

  private static boolean isStrong(PublicKey key) {
    if (key instanceof ECPublicKey) {
      return CURVES.contains(
          SubjectPublicKeyInfo.getInstance(key.getEncoded()).getAlgorithm().getParameters());
    }
    return key instanceof RSAPublicKey rsa
        && key.getAlgorithm().equals("RSA")
        && rsa.getModulus().bitLength() >= MIN_RSA_BITS;
  }

  private static boolean matches(PrivateKey key, PublicKey publicKey) {
    if (key instanceof RSAPrivateCrtKey rsa
        && !(publicKey instanceof RSAPublicKey other
            && rsa.getModulus().equals(other.getModulus())
            && rsa.getPublicExponent().equals(other.getPublicExponent()))) {
      return false;
    }
    try {
      Signature signature =
          Signature.getInstance(key instanceof ECPrivateKey ? "SHA256withECDSA" : "SHA256withRSA");
      signature.initSign(key);
      byte[] signed = signature.sign();
      signature.initVerify(publicKey);
      return signature.verify(signed);
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  private static void checkUsage(X509Certificate leaf, String host)
      throws CertificateParsingException {
    Collection<List<?>> alternatives = leaf.getSubjectAlternativeNames();
    List<String> names =
        Stream.ofNullable(alternatives)
            .flatMap(Collection::stream)
            .filter(name ->
                name.getFirst().equals(GeneralName.dNSName)
                    || name.getFirst().equals(GeneralName.iPAddress))
            .map(name -> String.valueOf(name.get(1)).toLowerCase(Locale.ROOT))
            .toList();
    require(
        names.contains(host) || names.contains(Route.wildcardOf(host)),
        "the certificate is not valid for %s; its subject alternative names are: %s"
            .formatted(host, names.isEmpty() ? "none" : String.join(", ", names)));
    List<String> usages = leaf.getExtendedKeyUsage();
    require(
        usages == null || usages.contains(KeyPurposeId.id_kp_serverAuth.getId()),
        "the certificate is not for TLS servers; its extended key usage must include serverAuth");
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalArgumentException(message);
    }
  }

  String chainPem() {
    return Pem.of(chain);
  }

  /** Returns the validity period of the first certificate. */
  public CertificateLifetime lifetime() {
    X509Certificate leaf = chain.getFirst();
    return new CertificateLifetime(leaf.getNotBefore().toInstant(), leaf.getNotAfter().toInstant());
  }

  /** Returns the issuer's organization, or its common name if it has none. */
  String issuer() {
    X500Name name = X500Name.getInstance(chain.getFirst().getIssuerX500Principal().getEncoded());
    return Stream.of(BCStyle.O, BCStyle.CN)
        .flatMap(type -> Stream.of(name.getRDNs(type)))
        .map(part -> Strings.storedLine(part.getFirst().getValue().toString(), MAX_ISSUER_LENGTH))
        .findFirst()
        .orElse("unknown");
  }

  /** Returns a description that omits the private key. */
  @Override
  public String toString() {
    return "ServerCertificate[" + chain.getFirst().getSubjectX500Principal() + "]";
  }
}
