package dev.skep.server.cluster.pki;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.pki.NodeIdentity;
import java.io.IOException;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.pkcs.CertificationRequest;
import org.junit.jupiter.api.Test;

class ClusterCaTest {
  private static final Instant NOW = Instant.parse("2026-06-01T12:00:00Z");
  private static final Duration VALIDITY = Duration.ofDays(90);

  private final SecureRandom random = new SecureRandom();
  private final ClusterCa ca = ClusterCa.create(NOW, random);
  private final NodeIdentity worker =
      new NodeIdentity(Id.random(random), Id.random(random), Node.Role.WORKER);

  @Test
  void rootIsValidForTwentyYears() throws CertificateException {
    X509Certificate root = ca.root();

    root.checkValidity(Date.from(Instant.parse("2046-05-31T00:00:00Z")));
    assertThat(root.getNotAfter()).isBefore(Instant.parse("2046-06-02T00:00:00Z"));
    assertThat(root.getBasicConstraints()).as("no path length limit").isEqualTo(Integer.MAX_VALUE);
  }

  @Test
  void certificateIdentifiesNodeInSwarmFormat() throws Exception {
    KeyPair pair = EcKeys.generate();
    SigningRequest request = SigningRequest.parse(SigningRequest.pem(pair));

    X509Certificate certificate = issueCertificate(request, worker);

    certificate.verify(ca.root().getPublicKey());
    assertThat(NodeIdentity.of(certificate)).isEqualTo(worker);
    assertThat(certificate.getSubjectX500Principal().getName())
        .contains("CN=" + worker.node(), "OU=swarm-worker", "O=" + worker.cluster());
    assertThat(certificate.getSubjectAlternativeNames())
        .extracting(name -> String.valueOf(name.get(1)))
        .containsExactlyInAnyOrder(
            "swarm-worker",
            worker.node().toString(),
            "10.0.0.7",
            "host-7.example",
            "fe80:0:0:0:0:0:0:1");
    assertThat(certificate.getNotAfter()).isEqualTo(NOW.plus(VALIDITY));
    assertThat(certificate.getNotBefore()).isEqualTo(NOW.minus(Duration.ofHours(1)));
    assertThat(certificate.getBasicConstraints()).isEqualTo(-1);
  }

  @Test
  void nodeIdIsDerivedFromPublicKey() {
    KeyPair pair = EcKeys.generate();

    assertThat(SigningRequest.parse(SigningRequest.pem(pair)).nodeId())
        .isEqualTo(SigningRequest.nodeId(pair.getPublic()))
        .isNotEqualTo(SigningRequest.nodeId(EcKeys.generate().getPublic()));
  }

  @Test
  void rejectsSigningRequestWithoutValidSignature() {
    String request = SigningRequest.pem(EcKeys.generate());
    KeyPair mixed = new KeyPair(EcKeys.generate().getPublic(), EcKeys.generate().getPrivate());

    assertThatThrownBy(() -> SigningRequest.parse(SigningRequest.pem(mixed)))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> SigningRequest.parse(request.substring(0, request.length() / 2)))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> SigningRequest.parse("nonsense"))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void rejectsSigningRequestWithMalformedEncoding() throws IOException {
    String type = "CERTIFICATE REQUEST";
    String pem = SigningRequest.pem(EcKeys.generate());
    CertificationRequest valid =
        CertificationRequest.getInstance(Pem.decodeBlocks(type, pem).getFirst());
    byte[] unsigned =
        new CertificationRequest(
                valid.getCertificationRequestInfo(),
                valid.getSignatureAlgorithm(),
                new DERBitString(new byte[1]))
            .getEncoded();
    assertThatThrownBy(() -> SigningRequest.parse(Pem.encodeBlock(type, unsigned)))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void rejectsOversizedSigningRequestBeforeDecodingIt() {
    String pem = Pem.encodeBlock("CERTIFICATE REQUEST", new byte[2_000]);
    assertThatThrownBy(() -> SigningRequest.parse(pem)).hasMessageContaining("larger than");
  }

  @Test
  void credentialsRejectCertificateFromAnotherRoot() {
    KeyPair pair = EcKeys.generate();
    X509Certificate certificate = issueCertificate(new SigningRequest(pair.getPublic()), worker);
    X509Certificate otherRoot = ClusterCa.create(NOW, random).root();

    assertThatThrownBy(() -> Credentials.of(pair.getPrivate(), certificate, otherRoot))
        .isInstanceOf(CertificateException.class);
  }

  @Test
  void credentialsRoundTripThroughText() throws Exception {
    Credentials credentials = credentials();

    assertThat(Credentials.parse(credentials.text())).isEqualTo(credentials);
    assertThat(credentials.toString()).doesNotContain("PRIVATE");
  }

  @Test
  void renewsCertificateBetween50And80PercentOfLifetime() throws Exception {
    Credentials credentials = credentials();

    assertThat(credentials.renewAt(0))
        .isBetween(
            NOW.plus(VALIDITY.dividedBy(2)).minusSeconds(3600), NOW.plus(VALIDITY.dividedBy(2)));
    assertThat(credentials.renewAt(1)).isBefore(NOW.plus(VALIDITY.multipliedBy(4).dividedBy(5)));
  }

  private Credentials credentials() throws CertificateException {
    KeyPair pair = EcKeys.generate();
    X509Certificate certificate = issueCertificate(new SigningRequest(pair.getPublic()), worker);
    return Credentials.of(pair.getPrivate(), certificate, ca.root());
  }

  private X509Certificate issueCertificate(SigningRequest request, NodeIdentity identity) {
    List<String> addresses = List.of("10.0.0.7", "host-7.example", "fe80::1");
    return ca.issueCertificate(request.publicKey(), identity, addresses, NOW, VALIDITY, random);
  }
}
