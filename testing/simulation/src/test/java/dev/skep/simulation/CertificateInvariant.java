package dev.skep.simulation;

import dev.skep.admission.certificate.CertificateAttempt;
import dev.skep.api.model.RouteCertificate;
import dev.skep.api.model.RouteCertificate.Failure;
import dev.skep.api.model.RouteCertificate.Issued;
import dev.skep.api.state.CertificateNames;
import dev.skep.api.state.CertificateSource;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Checks that no host loses a valid certificate, and that the leader respects the ACME server's
 * limits. A write is judged by the state on which it was based, because a route can change while
 * the write is in flight. The next plan then corrects it.
 */
final class CertificateInvariant implements Invariant {
  private static final String KEPT = "a valid certificate is not deleted";
  private static final String NOT_WORSE = "a valid certificate is not replaced by a worse one";
  private static final String BACKOFF = "orders wait for the backoff";

  private final SimCertificateAuthority authority;
  private final Set<String> observed = new TreeSet<>();

  CertificateInvariant(SimCertificateAuthority authority) {
    this.authority = authority;
  }

  /** Returns the outcomes that have occurred. */
  Set<String> observed() {
    return observed;
  }

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      switch (change) {
        case Change.Deleted(RouteCertificate record) -> checkDeletion(record, commit);
        case Change.Updated(RouteCertificate before, RouteCertificate after) ->
            checkUpdate(before, after, commit);
        default -> {}
      }
    }
  }

  private void checkDeletion(RouteCertificate record, Commit commit) {
    observed.add("deleted");
    Instant now = commit.committed().at();
    require(neededSource(record, commit).isEmpty(), KEPT, record);
    ClusterState base = commit.planned().orElseThrow().baseState();
    require(
        base.routes(record.meta().name()).stream()
            .flatMap(entry -> CertificateNames.servedFor(base, entry.route()).stream())
            .noneMatch(served -> served.id().equals(record.id())),
        KEPT,
        record);
    // A redeployment must not cost an order, or avoid a backoff.
    @Nullable Issued issued = record.issued();
    require(
        issued == null
            || !CertificateSource.isAcme(issued.source())
            || !issued.notAfter().isAfter(now),
        KEPT,
        record);
    @Nullable Failure failure = record.failure();
    require(
        failure == null || !CertificateSource.isAcme(failure.source()) || !waits(failure, now),
        BACKOFF,
        record);
  }

  private void checkUpdate(RouteCertificate before, RouteCertificate after, Commit commit) {
    @Nullable Issued old = before.issued();
    @Nullable Issued next = after.issued();
    Instant now = commit.committed().at();
    if (after.failure() != null) {
      observed.add(after.failure().reason());
    }
    require(old == null || next != null, KEPT, before);
    if (next == null || (old != null && next.chain().equals(old.chain()))) {
      return;
    }
    require(
        neededSource(after, commit).equals(Optional.of(next.source())),
        "a new certificate is from the source that its host needs",
        after);
    if (CertificateNames.usesDns(after.meta().name())) {
      observed.add("shared");
    }
    if (old != null) {
      observed.add(old.source().equals(next.source()) ? "renewed" : "new source");
      boolean startsLater = authority.lifetimeOf(next.chain()).notBefore().isAfter(now);
      require(!startsLater || !old.notAfter().isAfter(now), NOT_WORSE, after);
    }
  }

  private static Optional<String> neededSource(RouteCertificate record, Commit commit) {
    return CertificateSource.of(commit.planned().orElseThrow().baseState(), record.meta().name());
  }

  /** Checks that a leader has a reason to contact the ACME server, and may do so. */
  void onOrderAttempt(ClusterState state, CertificateAttempt attempt, Instant now) {
    @Nullable RouteCertificate record = attempt.before();
    @Nullable Failure failure = attempt.failure().orElse(null);
    if (record != null && failure != null) {
      boolean reconfigured =
          !failure.reason().equals(Failure.RATE_LIMITED)
              && state
                  .resources(Kind.INGRESS)
                  .anyMatch(ingress -> ingress.meta().version() > record.meta().version());
      require(reconfigured || !waits(failure, now), BACKOFF, attempt);
    } else if (attempt.order().isEmpty()) {
      require(
          attempt
              .issued()
              .filter(it -> it.source().equals(attempt.source()) && it.renewAt().isAfter(now))
              .isEmpty(),
          "a certificate is not ordered before its renewal is due",
          attempt);
    }
  }

  private static boolean waits(Failure failure, Instant now) {
    return failure.retryAt() != null && failure.retryAt().isAfter(now);
  }

  private static void require(boolean condition, String invariant, Object subject) {
    if (!condition) {
      throw new InvariantViolation(invariant, subject.toString());
    }
  }
}
