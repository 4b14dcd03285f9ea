package dev.skep.simulation;

import dev.skep.controllers.certificate.CertificateLifetime;
import dev.skep.controllers.certificate.CertificateProblem;
import dev.skep.controllers.certificate.CertificateProblem.Reason;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * A simulated ACME server that also acts as the cluster's CA. Its certificates last only minutes,
 * so that a seed contains renewals. A certificate's chain is only its name.
 */
final class SimCertificateAuthority {
  static final Duration LIFETIME = Duration.ofMinutes(4);

  private final SimWorld world;
  private final Map<String, CertificateLifetime> certificates = new HashMap<>();
  private final Set<String> invalidOrders = new HashSet<>();
  private int serial;

  SimCertificateAuthority(SimWorld world) {
    this.world = world;
  }

  /** Returns the problem of a request that fails before it has any effect. */
  Optional<CertificateProblem> disruption(Instant now) {
    if (isUnlucky(0.1)) {
      return Optional.of(new CertificateProblem(Reason.ACME_UNAVAILABLE, "unreachable", null));
    }
    return isUnlucky(0.05)
        ? Optional.of(new CertificateProblem(Reason.RATE_LIMITED, "slow down", now.plusSeconds(40)))
        : Optional.empty();
  }

  /** Creates an order and returns its URL. */
  String createOrder() {
    String url = "order-" + ++serial;
    if (isUnlucky(0.15)) {
      invalidOrders.add(url);
    }
    return url;
  }

  /**
   * Returns the certificate of an order, which is named after it, or empty if the validation has
   * failed. Some certificates are not valid yet, as if the server's clock were ahead.
   */
  Optional<CertificateLifetime> complete(String order, Instant now) {
    if (invalidOrders.contains(order)) {
      return Optional.empty();
    }
    return Optional.of(
        certificates.computeIfAbsent(
            order, _ -> from(isUnlucky(0.25) ? now.plusSeconds(30) : now)));
  }

  /** Issues a certificate without an order, and returns its name. */
  String sign(Instant now) {
    String name = "signed-" + ++serial;
    certificates.put(name, from(now));
    return name;
  }

  CertificateLifetime lifetimeOf(String certificate) {
    return Objects.requireNonNull(certificates.get(certificate), certificate);
  }

  private static CertificateLifetime from(Instant start) {
    return new CertificateLifetime(start, start.plus(LIFETIME));
  }

  boolean isUnlucky(double probability) {
    return !world.isFaultFree() && world.failureRandom().withProbability(probability);
  }
}
