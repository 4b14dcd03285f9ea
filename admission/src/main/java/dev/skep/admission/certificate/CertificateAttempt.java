package dev.skep.admission.certificate;

import dev.skep.api.model.RouteCertificate;
import dev.skep.api.state.CertificateSource;
import dev.skep.api.state.ClusterState;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The state on which the leader based its work for one certificate.
 *
 * @param name one of the {@link dev.skep.api.state.CertificateNames}
 * @param source the {@linkplain CertificateSource source} that the certificate needed
 * @param before its record, or null if it had none
 */
public record CertificateAttempt(String name, String source, @Nullable RouteCertificate before) {
  /** Returns an attempt that begins in the given state, or empty if none is needed. */
  public static Optional<CertificateAttempt> of(ClusterState state, String name) {
    return CertificateSource.of(state, name)
        .map(source -> new CertificateAttempt(name, source, state.certificate(name).orElse(null)));
  }

  /** Returns whether the attempt's result still applies. */
  public boolean isCurrent(ClusterState state) {
    return of(state, name).filter(this::equals).isPresent();
  }

  /** Returns the served certificate, which may be from another source. */
  public Optional<RouteCertificate.Issued> issued() {
    return Optional.ofNullable(before).map(RouteCertificate::issued);
  }

  /** Returns the unfinished order from this attempt's source. */
  public Optional<RouteCertificate.Order> order() {
    return Optional.ofNullable(before)
        .map(RouteCertificate::order)
        .filter(order -> order.source().equals(source));
  }

  /** Returns the previous failure with this attempt's source. */
  public Optional<RouteCertificate.Failure> failure() {
    return Optional.ofNullable(before)
        .map(RouteCertificate::failure)
        .filter(failure -> failure.source().equals(source));
  }
}
