package dev.skep.server.gateway;

import dev.skep.api.model.Cluster;
import dev.skep.api.model.DashboardSpec;
import dev.skep.api.model.HealthReason;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.controllers.certificate.CertificateLifetime;
import dev.skep.server.cluster.pki.ClusterCa;
import dev.skep.server.cluster.pki.EcKeys;
import dev.skep.server.cluster.pki.Pem;
import dev.skep.server.cluster.store.Decryptor;
import dev.skep.server.leader.certificate.ServerCertificate;
import dev.skep.server.leader.certificate.UserCertificateCheck;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Provides a manager's certificate for the dashboard. Without a user's certificate, the manager
 * issues one from the cluster's CA, whose key exists only in its memory. It is not thread-safe.
 */
final class DashboardCertificate {
  /** The validity period of an issued certificate. Browsers reject very long ones. */
  private static final Duration VALIDITY = Duration.ofDays(90);

  private final Decryptor secrets;
  private final RandomGenerator random;
  private @Nullable Cached cached;

  /** Everything that determines a certificate: the user's secrets, or the cluster's roots. */
  private record Source(List<String> hosts, List<PayloadVersion> secrets, List<String> roots) {}

  private record Cached(Source source, ServerCertificate certificate, Instant renewAt) {}

  DashboardCertificate(Decryptor secrets, RandomGenerator random) {
    this.secrets = secrets;
    this.random = random;
  }

  /**
   * Returns the certificate for a state's settings.
   *
   * @throws IllegalArgumentException if the user's certificate cannot be used
   */
  ServerCertificate current(ClusterState state, List<String> hosts, Instant now) {
    DashboardSpec spec = state.settings().effectiveDashboard();
    Cluster.Trust trust = state.cluster().orElseThrow().trust();
    Source source =
        new Source(
            hosts,
            spec.secrets().stream().map(name -> latestVersion(state, name)).toList(),
            List.of(trust.caCertificate(), trust.signingCertificate()));
    if (cached == null || !cached.source().equals(source) || isDue(cached, now)) {
      ServerCertificate certificate =
          source.secrets().isEmpty()
              ? issue(trust, hosts, now)
              : UserCertificateCheck.forDashboard(
                  spec, source.secrets().stream().map(secrets::decrypt).toList());
      cached = new Cached(source, certificate, certificate.lifetime().renewAt(now));
    }
    return cached.certificate();
  }

  /** A certificate is also replaced if it was issued while the host's clock was ahead. */
  private static boolean isDue(Cached cached, Instant now) {
    return cached.source().secrets().isEmpty()
        && (now.isAfter(cached.renewAt())
            || now.isBefore(cached.certificate().lifetime().notBefore()));
  }

  private static PayloadVersion latestVersion(ClusterState state, String name) {
    return state
        .idByName(Kind.SECRET, name)
        .flatMap(state::secret)
        .orElseThrow(() -> new IllegalArgumentException("secret " + name + " does not exist"))
        .versions()
        .getLast();
  }

  /** The chain has the cross-signed roots, so a browser that trusts an earlier root accepts it. */
  private ServerCertificate issue(Cluster.Trust trust, List<String> hosts, Instant now) {
    ClusterCa ca =
        new ClusterCa(
            Pem.certificate(trust.signingCertificate()),
            Pem.privateKey(secrets.decryptString(trust.signingKey())));
    KeyPair key = EcKeys.generate();
    List<X509Certificate> chain = new ArrayList<>(ClusterCa.issuerChain(trust));
    chain.addFirst(ca.issueDashboardCertificate(key.getPublic(), hosts, now, VALIDITY, random));
    return new ServerCertificate(List.copyOf(chain), key.getPrivate());
  }

  /** Returns a condition if the user must replace their certificate. It is still served. */
  static Optional<HealthView> findProblem(
      DashboardSpec spec, ServerCertificate certificate, Instant now) {
    CertificateLifetime lifetime = certificate.lifetime();
    if (spec.secrets().isEmpty() || now.isBefore(lifetime.replaceAt())) {
      return Optional.empty();
    }
    boolean expired = now.isAfter(lifetime.notAfter());
    return Optional.of(
        HealthView.degraded(
                expired ? HealthReason.CERTIFICATE_EXPIRED : HealthReason.CERTIFICATE_EXPIRING,
                "the dashboard's certificate %s at %s; replace it with 'skep secret update %s FILE'"
                    .formatted(
                        expired ? "expired" : "expires",
                        lifetime.notAfter(),
                        spec.tlsCertificate()),
                expired ? lifetime.notAfter() : lifetime.replaceAt())
            .withRemedy(
                "skep secret update " + spec.tlsCertificate() + " FILE",
                "replace the certificate"));
  }
}
