package dev.skep.server.leader.webhook;

import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.server.cluster.pki.ClusterCa;
import dev.skep.server.cluster.pki.EcKeys;
import dev.skep.server.cluster.pki.Pem;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;

/** An HTTPS webhook receiver whose certificate is signed by a private CA. */
public final class TlsReceiver implements AutoCloseable {
  private static final SecureRandom RANDOM = new SecureRandom();

  /**
   * The private CA that signs the receiver's certificate. It reuses the cluster CA class for
   * convenience.
   */
  @SuppressWarnings("TimeInStaticInitializer") // TLS validates against the real clock.
  private static final ClusterCa PRIVATE_CA = ClusterCa.create(Instant.now(), RANDOM);

  private final HttpsServer server;

  private TlsReceiver(int port, HttpsConfigurator tls, HttpHandler handler) {
    this(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), tls, handler);
  }

  private TlsReceiver(InetSocketAddress address, HttpsConfigurator tls, HttpHandler handler) {
    try {
      server = HttpsServer.create(address, 0);
      server.setHttpsConfigurator(tls);
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
    server.createContext("/", handler);
    server.start();
  }

  /**
   * Starts a receiver with a valid certificate.
   *
   * @param port the port to listen on, or 0 for any free port
   * @param name the hostname or IP address in the certificate
   */
  public static TlsReceiver named(int port, String name, HttpHandler handler) {
    return new TlsReceiver(port, new HttpsConfigurator(context(name, Instant.now())), handler);
  }

  /** Starts a receiver on a free port of an IPv4 address, with a valid certificate. */
  public static TlsReceiver at(String address, HttpHandler handler) {
    return new TlsReceiver(
        new InetSocketAddress(address, 0),
        new HttpsConfigurator(context(address, Instant.now())),
        handler);
  }

  /** Starts a receiver whose certificate has expired. */
  static TlsReceiver expired(HttpHandler handler) {
    Instant issuedAt = Instant.now().minus(Duration.ofDays(9));
    return new TlsReceiver(0, new HttpsConfigurator(context("127.0.0.1", issuedAt)), handler);
  }

  /** Starts a receiver that requires a client certificate. */
  static TlsReceiver requiringClientCertificate(HttpHandler handler) {
    SSLContext context = context("127.0.0.1", Instant.now());
    HttpsConfigurator requiringClientCertificate =
        new HttpsConfigurator(context) {
          @Override
          public void configure(HttpsParameters parameters) {
            SSLParameters sslParameters = context.getDefaultSSLParameters();
            sslParameters.setNeedClientAuth(true);
            parameters.setSSLParameters(sslParameters);
          }
        };
    return new TlsReceiver(0, requiringClientCertificate, handler);
  }

  /** Writes {@code cert.pem} and {@code key.pem} for another server on the loopback address. */
  public static void writeCertificate(Path directory) throws IOException {
    KeyPair pair = EcKeys.generate();
    Files.writeString(
        directory.resolve("cert.pem"), Pem.of(issue(pair, "127.0.0.1", Instant.now())));
    Files.writeString(directory.resolve("key.pem"), Pem.of(pair.getPrivate()));
  }

  private static X509Certificate issue(KeyPair pair, String name, Instant issuedAt) {
    NodeIdentity identity = new NodeIdentity(new Id(0, 1), new Id(0, 2), Node.Role.MANAGER);
    return PRIVATE_CA.issueCertificate(
        pair.getPublic(), identity, List.of(name), issuedAt, Duration.ofDays(1), RANDOM);
  }

  private static SSLContext context(String name, Instant issuedAt) {
    KeyPair pair = EcKeys.generate();
    Certificate certificate = issue(pair, name, issuedAt);
    try {
      KeyStore store = KeyStore.getInstance("JKS");
      store.load(null, null);
      store.setKeyEntry(
          "receiver", pair.getPrivate(), new char[0], new Certificate[] {certificate});
      KeyManagerFactory keys =
          KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      keys.init(store, new char[0]);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(keys.getKeyManagers(), null, RANDOM);
      return context;
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  /**
   * Returns the PEM certificate of the private CA, which clients need in order to trust the
   * receiver.
   */
  public static String ca() {
    return Pem.of(PRIVATE_CA.root());
  }

  public String address() {
    return "https://"
        + server.getAddress().getAddress().getHostAddress()
        + ":"
        + server.getAddress().getPort();
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
