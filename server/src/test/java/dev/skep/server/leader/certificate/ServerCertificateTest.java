package dev.skep.server.leader.certificate;

import static dev.skep.server.leader.certificate.TestCertificate.SHA256;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.skep.server.cluster.pki.EcKeys;
import dev.skep.server.cluster.pki.Pem;
import java.io.IOException;
import java.io.StringWriter;
import java.security.KeyPair;
import java.util.List;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.sec.SECObjectIdentifiers;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemWriter;
import org.junit.jupiter.api.Test;

/** Tests the validation of the certificates that users supply. */
class ServerCertificateTest {
  private static final String HOST = "shop.example.com";

  private final TestCertificate root = TestCertificate.of("root");
  private final TestCertificate intermediate = root.sign("issuer", EcKeys.generate(), SHA256);
  private final TestCertificate leaf = intermediate.sign(HOST, EcKeys.generate(), SHA256);

  @Test
  void combinedFileIsEncodedAgainWithoutCommentsAndRoots() {
    String file = "comment\n" + leaf.keyPem() + leaf.pem() + intermediate.pem() + root.pem();
    ServerCertificate result = validate(file.replace("\n", "\r\n"), file);

    assertThat(result.chainPem()).isEqualTo(leaf.pem() + intermediate.pem());
    assertThat(result.issuer()).isEqualTo("issuer");
    assertThat(result).asString().doesNotContain("PRIVATE");
  }

  @Test
  void acceptsRsaKeysInPkcs1Format() throws Exception {
    KeyPair key = TestCertificate.generate("RSA", 2048);
    byte[] pkcs1 =
        PrivateKeyInfo.getInstance(key.getPrivate().getEncoded()).getPrivateKey().getOctets();
    TestCertificate rsa = root.sign(HOST, key, SHA256);

    assertThat(Pem.of(validate(rsa.pem(), block("RSA PRIVATE KEY", pkcs1)).key()))
        .isEqualTo(rsa.keyPem());
    assertThat(ServerCertificate.parseKey(rsa.keyPem())).isEqualTo(key.getPrivate());
  }

  @Test
  void acceptsEcKeysInSec1FormatAfterTheirParameters() throws Exception {
    KeyPair key = TestCertificate.generate("EC", 384);
    var scalar = ((java.security.interfaces.ECPrivateKey) key.getPrivate()).getS();
    String pem =
        block("EC PARAMETERS", SECObjectIdentifiers.secp384r1.getEncoded())
            + block(
                "EC PRIVATE KEY",
                new ECPrivateKey(384, scalar, SECObjectIdentifiers.secp384r1).getEncoded());

    assertThat(validate(root.sign(HOST, key, SHA256).pem(), pem).chain()).hasSize(1);
  }

  @Test
  void wildcardCoversExactlyOneLabel() {
    TestCertificate wildcard = TestCertificate.of("*.Example.com");
    assertThat(validate(wildcard.pem(), wildcard.keyPem()).chain()).hasSize(1);

    for (String name : List.of("*.com", "*.shop.example.com", "example.com")) {
      assertRejected(TestCertificate.of(name), "", "not valid for " + HOST);
    }
  }

  @Test
  void rejectsWeakKeysAndSignaturesAnywhereInTheChain() throws Exception {
    KeyPair small = TestCertificate.generate("RSA", 1024);
    assertRejected(
        root.sign(HOST, small, SHA256), "", "the certificate has a weak or unsupported key");
    assertRejected(root.sign(HOST, leaf.key(), "SHA1withECDSA"), "", "(SHA1withECDSA)");

    TestCertificate weakKey = root.sign("issuer", small, SHA256);
    assertRejected(weakKey.sign(HOST, leaf.key(), "SHA256withRSA"), weakKey.pem(), "intermediate");
    TestCertificate weakSignature = root.sign("issuer", intermediate.key(), "SHA1withECDSA");
    assertRejected(leaf, weakSignature.pem(), "intermediate");
  }

  @Test
  void rejectsAnUnusableChain() {
    assertRejected(leaf, root.sign("other", root.key(), SHA256).pem() + leaf.pem(), "out of order");
    assertRejected(leaf, intermediate.pem().repeat(40), "exceed 16384 bytes");
    assertRejected(leaf.keyPem(), leaf.keyPem(), "no PEM certificate");
    assertRejected(leaf.pem().substring(0, 100), leaf.keyPem(), "malformed");
  }

  @Test
  void rejectsAnUnusableKey() throws Exception {
    assertRejected(leaf.pem(), root.keyPem(), "does not belong");
    assertRejected(leaf.pem(), leaf.pem(), "no valid RSA or ECDSA private key");
    assertRejected(leaf.pem(), block("ENCRYPTED PRIVATE KEY", new byte[8]), "openssl pkey");
    assertRejected(leaf.pem(), block("PRIVATE KEY", new byte[8]), "no valid RSA or ECDSA");
    String ed25519 = Pem.of(TestCertificate.generate("Ed25519", 255).getPrivate());
    assertRejected(leaf.pem(), ed25519, "no valid RSA or ECDSA");
  }

  private static void assertRejected(TestCertificate first, String issuers, String message) {
    assertRejected(first.pem() + issuers, first.keyPem(), message);
  }

  private static void assertRejected(String chain, String key, String message) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> validate(chain, key))
        .withMessageContaining(message);
  }

  private static ServerCertificate validate(String chain, String key) {
    return ServerCertificate.validate(
        ServerCertificate.parseChain(chain), ServerCertificate.parseKey(key), HOST);
  }

  private static String block(String type, byte[] content) throws IOException {
    StringWriter text = new StringWriter();
    try (PemWriter writer = new PemWriter(text)) {
      writer.writeObject(new PemObject(type, content));
    }
    return text.toString();
  }
}
