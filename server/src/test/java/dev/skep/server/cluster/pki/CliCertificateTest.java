package dev.skep.server.cluster.pki;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Node.Role;
import dev.skep.api.pki.CaPin;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.value.AccessToken;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.client.DaemonHost;
import dev.skep.cli.client.DaemonTarget;
import dev.skep.testbed.process.Command;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerOptions;
import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that the CLI accepts the same servers with and without native cryptography. The servers use
 * only the JDK, like managers of 0.1.0.
 */
class CliCertificateTest {
  private static final NodeIdentity MANAGER =
      new NodeIdentity(new Id(2, 2), new Id(1, 1), Role.MANAGER);
  private static final String ACCEPTED = "accepted";
  private static final String NOT_SIGNED = "not signed by this cluster's CA";
  private static final String BAD_HANDSHAKE = "Invalid CertificateVerify signature";

  private final Vertx vertx = Vertx.vertx();
  private final SecureRandom random = new SecureRandom();
  private final Instant now = Instant.now();
  private final ClusterCa ca = ClusterCa.create(now, random);
  private final KeyPair keys = EcKeys.generate();
  private final List<Server> servers = new ArrayList<>();

  private record Server(
      String name, String expected, int port, String pin, AtomicInteger requests) {}

  @AfterEach
  void close() {
    vertx.close().await();
  }

  @ParameterizedTest
  @CsvSource({"'', SunEC", "lazy, skep"})
  void sendsRequestsOnlyToValidManagers(String mode, String provider) throws Exception {
    serveValidChains();
    serveInvalidCertificates();
    serveInvalidSignaturesAndKeys();

    List<String> results = runClient(mode);

    assertThat(results).hasSize(servers.size() + 1).endsWith(provider);
    for (int i = 0; i < servers.size(); i++) {
      Server server = servers.get(i);
      assertThat(results.get(i)).as(server.name).contains(server.expected);
      assertThat(server.requests)
          .as(server.name)
          .hasValue(server.expected.equals(ACCEPTED) ? 1 : 0);
    }
  }

  private void serveValidChains() throws Exception {
    serve("manager", ACCEPTED, issue(ca, keys.getPublic(), MANAGER));
    for (String curve : List.of("secp384r1", "secp521r1")) {
      ClusterCa custom = customCa(curve);
      X509Certificate certificate = issue(custom, keys.getPublic(), MANAGER);
      serve("CA on " + curve, ACCEPTED, keys.getPrivate(), certificate, custom, custom);
    }
  }

  private void serveInvalidCertificates() throws Exception {
    ClusterCa other = ClusterCa.create(now, random);
    X509Certificate foreign = issue(other, keys.getPublic(), MANAGER);
    serve("another CA", "does not match the token", keys.getPrivate(), foreign, other, ca);
    NodeIdentity worker = new NodeIdentity(MANAGER.node(), MANAGER.cluster(), Role.WORKER);
    serve("worker", "is not a manager", issue(ca, keys.getPublic(), worker));
    for (int days : List.of(-1, 1)) {
      Instant from = now.plus(Duration.ofDays(days));
      serve(
          days < 0 ? "expired" : "not yet valid",
          "is only valid from",
          TestCertificateAuthority.reissue(ca, foreign, from, from.plusSeconds(60)));
    }
  }

  private void serveInvalidSignaturesAndKeys() throws Exception {
    X509Certificate valid = issue(ca, keys.getPublic(), MANAGER);
    PrivateKey otherKey = EcKeys.generate().getPrivate();
    serve(
        "forged signature",
        NOT_SIGNED,
        issue(new ClusterCa(ca.root(), otherKey), keys.getPublic(), MANAGER));
    byte[] signature = valid.getSignature();
    serve("truncated signature", NOT_SIGNED, withSignature(valid, Arrays.copyOf(signature, 40)));
    serve("text as signature", NOT_SIGNED, withSignature(valid, "signed".getBytes(US_ASCII)));
    serve("copied certificate", BAD_HANDSHAKE, otherKey, valid, ca, ca);
    byte[] damaged = keys.getPublic().getEncoded();
    damaged[damaged.length - 1] ^= 1;
    serve("damaged key", BAD_HANDSHAKE, issue(ca, EcKeys.publicKey(damaged), MANAGER));
  }

  private X509Certificate issue(ClusterCa issuer, PublicKey key, NodeIdentity identity) {
    return issuer.issueCertificate(key, identity, List.of(), now, Duration.ofDays(1), random);
  }

  private ClusterCa customCa(String curve) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(new ECGenParameterSpec(curve));
    KeyPair pair = generator.generateKeyPair();
    X509Certificate model = ca.root();
    var builder =
        new JcaX509v3CertificateBuilder(
            model,
            BigInteger.ONE,
            model.getNotBefore(),
            model.getNotAfter(),
            model.getSubjectX500Principal(),
            pair.getPublic());
    var signer = new JcaContentSignerBuilder("SHA384withECDSA").build(pair.getPrivate());
    return new ClusterCa(parse(builder.build(signer).getEncoded()), pair.getPrivate());
  }

  private static X509Certificate withSignature(X509Certificate certificate, byte[] signature)
      throws Exception {
    ASN1Encodable[] fields = ASN1Sequence.getInstance(certificate.getEncoded()).toArray();
    fields[2] = new DERBitString(signature);
    return parse(new DERSequence(fields).getEncoded());
  }

  private static X509Certificate parse(byte[] encoded) throws Exception {
    return (X509Certificate)
        CertificateFactory.getInstance("X.509")
            .generateCertificate(new ByteArrayInputStream(encoded));
  }

  private void serve(String name, String expected, X509Certificate certificate) {
    serve(name, expected, keys.getPrivate(), certificate, ca, ca);
  }

  private void serve(
      String name,
      String expected,
      PrivateKey key,
      X509Certificate certificate,
      ClusterCa presented,
      ClusterCa pinned) {
    Credentials credentials = new Credentials(key, certificate, presented.root(), MANAGER);
    AtomicInteger requests = new AtomicInteger();
    int port =
        vertx
            .createHttpServer(
                new ClusterTls(() -> credentials).configureServer(new HttpServerOptions()))
            .requestHandler(request -> {
              requests.incrementAndGet();
              request.response().end('"' + ACCEPTED + '"');
            })
            .listen(0, "127.0.0.1")
            .await()
            .actualPort();
    servers.add(new Server(name, expected, port, CaPin.of(pinned.root()), requests));
  }

  private List<String> runClient(String mode) {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED",
                "-Dskep.cryptography=" + mode,
                "-cp",
                System.getProperty("java.class.path"),
                Client.class.getName()));
    servers.forEach(
        server -> command.addAll(List.of("https://127.0.0.1:" + server.port, server.pin)));
    return Command.of(command).run(Duration.ofMinutes(2)).orThrow().stdout().lines().toList();
  }

  /**
   * Sends a request for each pair of a URL and a pin. Prints the results, and then the provider.
   */
  static final class Client {
    private Client() {}

    public static void main(String[] arguments) throws Exception {
      for (int i = 0; i < arguments.length; i += 2) {
        var token = Optional.of(new AccessToken(arguments[i + 1], "s".repeat(25)));
        var target = new DaemonTarget(DaemonHost.parseList(arguments[i]), token, Map.of());
        try {
          System.out.println(new DaemonClient(target).get("/info").text());
        } catch (DaemonException e) {
          System.out.println(e.getMessage());
        }
      }
      System.out.println(Signature.getInstance("SHA256withECDSA").getProvider().getName());
    }
  }
}
