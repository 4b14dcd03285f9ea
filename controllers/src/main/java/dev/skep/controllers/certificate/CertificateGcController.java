package dev.skep.controllers.certificate;

import dev.skep.api.model.Ingress;
import dev.skep.api.model.RouteCertificate;
import dev.skep.api.model.RouteSuspension;
import dev.skep.api.model.Service;
import dev.skep.api.state.CertificateNames;
import dev.skep.api.state.CertificateSource;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.Kind;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Deletes the certificate records of hosts that no longer need one. An ACME record is kept until
 * its certificate expires and its backoff ends, so that a redeployment does not order again.
 */
public final class CertificateGcController
    implements Controller<CertificateGcController.Scope, List<RouteCertificate>> {
  /** How long orders and failures are kept, which is the period of the limit on validations. */
  static final Duration RETENTION = Duration.ofHours(1);

  /** The single reconciliation key, because a deleted service no longer names its hosts. */
  public enum Scope {
    CERTIFICATES
  }

  @Override
  public Stream<Scope> allKeys(ClusterState state, Observations observations) {
    return Stream.of(Scope.CERTIFICATES);
  }

  @Override
  public Set<Scope> affectedKeys(Change change, ClusterState state) {
    boolean relevant =
        change.resource() instanceof Service
            || (change.resource() instanceof RouteCertificate record
                && mayCauseDeletion(state, record.meta().name()))
            || change.resource() instanceof Ingress
            || change.resource() instanceof RouteSuspension;
    return relevant && state.count(Kind.CERTIFICATE) > 0 ? Set.of(Scope.CERTIFICATES) : Set.of();
  }

  /** Issuing the certificates of many hosts must not cause a scan of all records for each. */
  private static boolean mayCauseDeletion(ClusterState state, String name) {
    return CertificateNames.usesDns(name) || CertificateSource.of(state, name).isEmpty();
  }

  @Override
  public Optional<List<RouteCertificate>> observe(
      ClusterState state, Observations observations, Scope key) {
    List<RouteCertificate> unused =
        state
            .resources(Kind.CERTIFICATE)
            .map(RouteCertificate.class::cast)
            .filter(record -> CertificateSource.of(state, record.meta().name()).isEmpty())
            .filter(record -> !awaitsReplacement(state, record))
            // A suspended host is still served after its routes were removed.
            .filter(record -> state.suspension(record.meta().name()).isEmpty())
            .sorted(Comparator.comparing(RouteCertificate::id))
            .toList();
    return unused.isEmpty() ? Optional.empty() : Optional.of(unused);
  }

  /** Returns whether a host is served its own certificate until the DNS-01 challenge has one. */
  private static boolean awaitsReplacement(ClusterState state, RouteCertificate record) {
    return CertificateSource.route(state, record.meta().name())
        .flatMap(route -> CertificateNames.servedFor(state, route))
        .filter(record::equals)
        .isPresent();
  }

  @Override
  public Plan plan(List<RouteCertificate> unused, Instant now) {
    List<Precondition> preconditions = new ArrayList<>();
    List<Mutation> mutations = new ArrayList<>();
    List<Instant> deadlines = new ArrayList<>();
    for (RouteCertificate record : unused) {
      Optional<Instant> deadline = keepUntil(record).filter(now::isBefore);
      if (deadline.isPresent()) {
        deadlines.add(deadline.get());
      } else {
        preconditions.add(Precondition.unchanged(record));
        mutations.add(new Mutation.Delete(Kind.CERTIFICATE, record.id()));
      }
    }
    return Plan.of(preconditions, mutations)
        .withRequeueAt(deadlines.stream().min(Instant::compareTo));
  }

  private static Optional<Instant> keepUntil(RouteCertificate record) {
    return Stream.of(
            Optional.ofNullable(record.issued())
                .filter(issued -> CertificateSource.isAcme(issued.source()))
                .map(RouteCertificate.Issued::notAfter),
            Optional.ofNullable(record.order()).map(_ -> record.meta().updatedAt().plus(RETENTION)),
            Optional.ofNullable(record.failure())
                .filter(failure -> CertificateSource.isAcme(failure.source()))
                .map(RouteCertificate.Failure::retryAt)
                .map(retryAt -> retryAt.plus(RETENTION)))
        .flatMap(Optional::stream)
        .max(Instant::compareTo);
  }
}
