package dev.skep.server.leader.webhook;

import io.vertx.core.net.TrustOptions;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The certificate authorities trusted for webhooks: those in Java's trust store plus those in the
 * host's CA bundle, including any added with {@code update-ca-certificates}. They are loaded once,
 * on first use. The Java runtime of a release has no trust store.
 */
public final class TrustedCertificateAuthorities {
  /** Locations of the CA bundle on Debian, Red Hat, SUSE and their derivatives. */
  private static final List<Path> BUNDLES =
      List.of(
          Path.of("/etc/ssl/certs/ca-certificates.crt"),
          Path.of("/etc/pki/tls/certs/ca-bundle.crt"),
          Path.of("/etc/ssl/ca-bundle.pem"));

  private static final Logger LOG = LoggerFactory.getLogger(TrustedCertificateAuthorities.class);

  private final Optional<Path> bundle;
  private @Nullable TrustOptions trust;

  /**
   * @param bundle a file of PEM-encoded certificates
   */
  TrustedCertificateAuthorities(Optional<Path> bundle) {
    this.bundle = bundle;
  }

  static TrustedCertificateAuthorities forLocalHost() {
    return new TrustedCertificateAuthorities(
        BUNDLES.stream().filter(Files::isReadable).findFirst());
  }

  /** Returns the trust options. The first call blocks while it reads the certificates. */
  synchronized TrustOptions trust() throws GeneralSecurityException, IOException {
    @Nullable TrustOptions cached = trust;
    if (cached == null) {
      cached = TrustOptions.wrap(createTrustManager());
      trust = cached;
    }
    return cached;
  }

  private X509TrustManager createTrustManager() throws GeneralSecurityException, IOException {
    List<Certificate> all = new ArrayList<>(List.of(trustManagerFor(null).getAcceptedIssuers()));
    all.addAll(loadHostCertificates());
    if (all.isEmpty()) {
      LOG.warn("this host trusts no CA; install the ca-certificates package, and restart skepd");
    }
    return trusting(all);
  }

  /**
   * Returns a trust manager for other HTTPS clients of the leader.
   *
   * @param ca PEM-encoded CA certificates, or an empty string to trust those of Java and the host
   */
  public static X509TrustManager of(String ca) throws GeneralSecurityException, IOException {
    InputStream pem = new ByteArrayInputStream(ca.getBytes(StandardCharsets.UTF_8));
    return ca.isEmpty()
        ? forLocalHost().createTrustManager()
        : trusting(List.copyOf(CertificateFactory.getInstance("X.509").generateCertificates(pem)));
  }

  /** Returns a trust manager for the authorities of several others. */
  public static X509TrustManager union(List<X509TrustManager> all)
      throws GeneralSecurityException, IOException {
    return trusting(
        all.stream().<Certificate>flatMap(it -> Stream.of(it.getAcceptedIssuers())).toList());
  }

  private static X509TrustManager trusting(List<Certificate> all)
      throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    for (int i = 0; i < all.size(); i++) {
      store.setCertificateEntry("authority-" + i, all.get(i));
    }
    return trustManagerFor(store);
  }

  /**
   * @param store the trust store, or null for Java's default trust store
   */
  private static X509TrustManager trustManagerFor(@Nullable KeyStore store)
      throws GeneralSecurityException {
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(store);
    return Stream.<TrustManager>of(factory.getTrustManagers())
        .filter(X509TrustManager.class::isInstance)
        .map(X509TrustManager.class::cast)
        .findFirst()
        .orElseThrow();
  }

  /**
   * Loads the host's CA bundle. A corrupt bundle is ignored so that it does not prevent all
   * deliveries.
   */
  private List<Certificate> loadHostCertificates() {
    if (bundle.isEmpty()) {
      return List.of();
    }
    try (InputStream file = Files.newInputStream(bundle.get())) {
      return List.copyOf(CertificateFactory.getInstance("X.509").generateCertificates(file));
    } catch (GeneralSecurityException | IOException e) {
      LOG.warn("cannot read the host's CA bundle {}: {}", bundle.get(), e.getMessage());
      return List.of();
    }
  }
}
