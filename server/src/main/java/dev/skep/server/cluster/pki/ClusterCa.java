package dev.skep.server.cluster.pki;

import dev.skep.api.model.Cluster;
import dev.skep.api.pki.CaPin;
import dev.skep.api.pki.NodeIdentity;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.Period;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * The cluster's certificate authority (CA). The root signs node certificates directly. Its private
 * key is stored encrypted in the cluster store, and managers decrypt it only to sign a certificate.
 *
 * @param root the root certificate
 * @param key the root's private key
 */
public record ClusterCa(X509Certificate root, PrivateKey key) {
  static final String SIGNATURE_ALGORITHM = "SHA256withECDSA";

  /** Validity period of the root certificate, as in Docker Swarm. */
  static final Period ROOT_VALIDITY = Period.ofYears(20);

  /** How far certificates are backdated to tolerate clock skew, as in Docker Swarm. */
  static final Duration BACKDATE = Duration.ofHours(1);

  /**
   * Minimum validity of a node certificate, as in Docker Swarm. A shorter validity would leave no
   * time for renewal.
   */
  public static final Duration MIN_VALIDITY = Duration.ofHours(1);

  private static final int SERIAL_BYTES = 16;
  private static final Pattern IP_ADDRESS =
      Pattern.compile("[0-9.]+|[0-9a-fA-F:.]*:[0-9a-fA-F:.]*");

  /**
   * Creates a CA with a new key pair and a self-signed root certificate.
   *
   * @param now the current time, from which the validity period is calculated
   * @param random the generator for the serial number
   */
  public static ClusterCa create(Instant now, RandomGenerator random) {
    KeyPair pair = EcKeys.generate();
    X500Principal name = new X500Principal("CN=swarm-ca");
    Date notAfter = Date.from(now.atOffset(ZoneOffset.UTC).plus(ROOT_VALIDITY).toInstant());
    X509v3CertificateBuilder builder =
        new JcaX509v3CertificateBuilder(
            name,
            randomSerial(random),
            Date.from(now.minus(BACKDATE)),
            notAfter,
            name,
            pair.getPublic());
    byte[] keyId = keyId(pair.getPublic());
    return new ClusterCa(signCa(builder, keyId, keyId, pair.getPrivate()), pair.getPrivate());
  }

  /** Decrypts the CA that signs new node certificates, which is the new root during a rotation. */
  public static ClusterCa signing(Cluster.Trust trust, EnvelopeCipher cipher) {
    return new ClusterCa(
        Pem.certificate(trust.signingCertificate()),
        Pem.privateKey(cipher.decryptString(trust.signingKey())));
  }

  /** Returns the certificates that follow a newly issued node certificate in its chain. */
  public static List<X509Certificate> issuerChain(Cluster.Trust trust) {
    return Stream.concat(trust.crossCertificates().stream(), Stream.of(trust.caCertificate()))
        .distinct()
        .map(Pem::certificate)
        .toList();
  }

  /**
   * Signs another root's name and key, so that peers that trust this root accept its certificates.
   *
   * @param random the generator for the serial number
   */
  public X509Certificate crossSign(X509Certificate other, RandomGenerator random) {
    X509v3CertificateBuilder builder =
        new JcaX509v3CertificateBuilder(
            root.getSubjectX500Principal(),
            randomSerial(random),
            other.getNotBefore(),
            other.getNotAfter(),
            other.getSubjectX500Principal(),
            other.getPublicKey());
    return signCa(builder, keyId(other), keyId(root), key);
  }

  /**
   * Signs a CA certificate. It has no path length limit, because each rotation extends the path.
   * All generated roots have the same name, so clients need the key identifiers to find an issuer.
   */
  private static X509Certificate signCa(
      X509v3CertificateBuilder builder, byte[] keyId, byte[] issuerKeyId, PrivateKey issuerKey) {
    try {
      builder
          .addExtension(Extension.basicConstraints, true, new BasicConstraints(true))
          .addExtension(
              Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign))
          .addExtension(Extension.subjectKeyIdentifier, false, new SubjectKeyIdentifier(keyId))
          .addExtension(
              Extension.authorityKeyIdentifier, false, new AuthorityKeyIdentifier(issuerKeyId));
      return sign(builder, issuerKey);
    } catch (IOException e) {
      throw new IllegalStateException("cannot encode the certificate extensions", e);
    }
  }

  private static byte[] keyId(X509Certificate ca) {
    byte[] extension = ca.getExtensionValue(Extension.subjectKeyIdentifier.getId());
    return extension == null
        ? keyId(ca.getPublicKey())
        : SubjectKeyIdentifier.getInstance(ASN1OctetString.getInstance(extension).getOctets())
            .getKeyIdentifier();
  }

  private static byte[] keyId(PublicKey key) {
    try {
      return new JcaX509ExtensionUtils().createSubjectKeyIdentifier(key).getKeyIdentifier();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("SHA-1 is not available in this Java runtime", e);
    }
  }

  /**
   * Issues a certificate for a node.
   *
   * @param key the node's public key, already verified by {@link SigningRequest}
   * @param identity the identity to put in the certificate subject
   * @param addresses the hostnames and IP addresses at which the node is reachable
   * @param now the current time, from which the validity period is calculated
   * @param validity the validity period, raised to {@link #MIN_VALIDITY} if it is shorter
   * @param random the generator for the serial number
   */
  public X509Certificate issueCertificate(
      PublicKey key,
      NodeIdentity identity,
      List<String> addresses,
      Instant now,
      Duration validity,
      RandomGenerator random) {
    X500Principal subject =
        new X500Principal(
            "CN=%s,OU=%s,O=%s"
                .formatted(identity.node(), identity.organizationalUnit(), identity.cluster()));
    Duration effectiveValidity = validity.compareTo(MIN_VALIDITY) < 0 ? MIN_VALIDITY : validity;
    try {
      X509v3CertificateBuilder builder =
          new JcaX509v3CertificateBuilder(
                  root.getSubjectX500Principal(),
                  randomSerial(random),
                  Date.from(now.minus(BACKDATE)),
                  Date.from(now.plus(effectiveValidity)),
                  subject,
                  key)
              .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
              .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
              .addExtension(Extension.extendedKeyUsage, false, usages(identity))
              .addExtension(
                  Extension.authorityKeyIdentifier, false, new AuthorityKeyIdentifier(keyId(root)))
              .addExtension(Extension.subjectAlternativeName, false, names(identity, addresses));
      return sign(builder, this.key);
    } catch (IOException e) {
      throw new IllegalStateException("cannot encode the certificate extensions", e);
    }
  }

  /**
   * Issues the server certificate of a routed host. Its subject is neither a {@link NodeIdentity}
   * nor a user's identity, so it grants no access to the cluster.
   *
   * @param random the generator for the serial number
   */
  public X509Certificate issueRouteCertificate(
      PublicKey key, String host, Instant now, Duration validity, RandomGenerator random) {
    GeneralNames names = new GeneralNames(new GeneralName(GeneralName.dNSName, host));
    return issueServerCertificate(key, "OU=skep-route", names, now, validity, random);
  }

  /**
   * Issues a manager's certificate for the dashboard, which grants no access to the cluster either.
   *
   * @param hosts the hostnames and IP addresses that browsers use
   * @param random the generator for the serial number
   */
  public X509Certificate issueDashboardCertificate(
      PublicKey key, List<String> hosts, Instant now, Duration validity, RandomGenerator random) {
    GeneralNames names =
        new GeneralNames(hosts.stream().map(ClusterCa::name).toArray(GeneralName[]::new));
    return issueServerCertificate(key, "OU=skep-dashboard", names, now, validity, random);
  }

  private X509Certificate issueServerCertificate(
      PublicKey key,
      String subject,
      GeneralNames names,
      Instant now,
      Duration validity,
      RandomGenerator random) {
    try {
      X509v3CertificateBuilder builder =
          new JcaX509v3CertificateBuilder(
                  root.getSubjectX500Principal(),
                  randomSerial(random),
                  Date.from(now.minus(BACKDATE)),
                  Date.from(now.plus(validity)),
                  new X500Principal(subject),
                  key)
              .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
              .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
              .addExtension(
                  Extension.extendedKeyUsage,
                  false,
                  new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth))
              .addExtension(
                  Extension.authorityKeyIdentifier, false, new AuthorityKeyIdentifier(keyId(root)))
              .addExtension(Extension.subjectAlternativeName, false, names);
      return sign(builder, this.key);
    } catch (IOException e) {
      throw new IllegalStateException("cannot encode the certificate extensions", e);
    }
  }

  /**
   * Only managers can act as servers. A node chooses the addresses in its certificate, so a worker
   * could otherwise impersonate a manager to the Docker CLI, which does not check the role.
   */
  private static ExtendedKeyUsage usages(NodeIdentity identity) {
    return identity.isManager()
        ? new ExtendedKeyUsage(
            new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth})
        : new ExtendedKeyUsage(KeyPurposeId.id_kp_clientAuth);
  }

  private static GeneralNames names(NodeIdentity identity, List<String> addresses) {
    List<GeneralName> names = new ArrayList<>();
    names.add(new GeneralName(GeneralName.dNSName, identity.organizationalUnit()));
    names.add(new GeneralName(GeneralName.dNSName, identity.node().toString()));
    addresses.forEach(address -> names.add(name(address)));
    return new GeneralNames(names.toArray(GeneralName[]::new));
  }

  private static GeneralName name(String address) {
    boolean ip = IP_ADDRESS.matcher(address).matches();
    return new GeneralName(ip ? GeneralName.iPAddress : GeneralName.dNSName, address);
  }

  static X509Certificate sign(X509v3CertificateBuilder builder, PrivateKey key) {
    try {
      return new JcaX509CertificateConverter()
          .getCertificate(
              builder.build(new JcaContentSignerBuilder(SIGNATURE_ALGORITHM).build(key)));
    } catch (OperatorCreationException | GeneralSecurityException e) {
      throw new IllegalStateException("cannot sign the certificate with ECDSA P-256", e);
    }
  }

  private static BigInteger randomSerial(RandomGenerator random) {
    byte[] bytes = new byte[SERIAL_BYTES];
    random.nextBytes(bytes);
    // RFC 5280 requires a positive serial number.
    return new BigInteger(1, bytes).add(BigInteger.ONE);
  }

  /** Returns a description that contains the pin of the root and omits the private key. */
  @Override
  public String toString() {
    return "ClusterCa[" + CaPin.of(root) + "]";
  }
}
