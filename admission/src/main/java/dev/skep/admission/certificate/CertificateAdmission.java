package dev.skep.admission.certificate;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Bytes;
import dev.skep.api.model.AcmeAccount;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Route;
import dev.skep.api.model.RouteCertificate;
import dev.skep.api.model.RouteCertificate.Failure;
import dev.skep.api.model.RouteCertificate.Issued;
import dev.skep.api.state.CertificateNames;
import dev.skep.api.state.CertificateSource;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.value.SealedValue;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Admits renewal requests, and records the results of the leader's certificate task. */
public final class CertificateAdmission {
  private CertificateAdmission() {}

  /**
   * Makes the leader renew a host's certificate, or retry a failed attempt, without further delay.
   *
   * @throws RejectedException if skep does not issue the host's certificate, or a rate limit
   *     applies
   */
  public static AdmittedRequest requestRenewal(ClusterState state, Request request, String host) {
    TransactionBuilder tx = new TransactionBuilder(request, "renew");
    CertificateAttempt attempt = CertificateAttempt.of(state, renewable(state, host)).orElseThrow();
    Instant now = request.receivedAt();
    attempt.failure().ifPresent(failure -> requireNoRateLimit(host, failure, now));
    RouteCertificate before = attempt.before();
    if (before != null) {
      @Nullable Issued due =
          attempt
              .issued()
              .map(it -> it.renewAt().isAfter(now) ? it.withRenewAt(now) : it)
              .orElse(null);
      tx.update(before, before.withIssued(due).withFailure(null));
      tx.event(before, EventReason.CERTIFICATE_RENEWAL_REQUESTED, "requested a new certificate");
    }
    return tx.build();
  }

  /** Returns the name of a host's certificate. A host of the DNS-01 challenge needs no route. */
  private static String renewable(ClusterState state, String host) {
    if (state.routes(host).isEmpty() && state.ingress().acme().dnsHosts().contains(host)) {
      return CertificateNames.forDns(host);
    }
    Route route =
        CertificateSource.route(state, host)
            .orElseThrow(() ->
                Rejection.notFound(
                    "no route has the host %s; list the routes with 'skep route ls'"
                        .formatted(host)));
    if (route.issuer() == Route.Issuer.NONE) {
      throw Rejection.failedPrecondition(
          "host %s has no certificate because its routes set 'tls: none'".formatted(host));
    } else if (route.issuer() == Route.Issuer.USER) {
      throw Rejection.failedPrecondition(
          ("skep cannot renew the certificate of %s because it comes from a secret; update the"
                  + " secrets in tls_certificate and tls_key, and deploy the stack again")
              .formatted(host));
    } else if (CertificateSource.lacksDnsProvider(state, route)) {
      throw Rejection.failedPrecondition(CertificateSource.describeMissingProvider(host));
    }
    return CertificateNames.neededBy(state, route);
  }

  private static void requireNoRateLimit(String host, Failure failure, Instant now) {
    Instant retryAt = failure.retryAt();
    if (failure.reason().equals(Failure.RATE_LIMITED) && retryAt != null && retryAt.isAfter(now)) {
      throw Rejection.failedPrecondition(
          "the ACME server's rate limit for %s lasts until %s; skep retries automatically then"
              .formatted(host, retryAt.truncatedTo(ChronoUnit.SECONDS)));
    }
  }

  /** Stores the cluster's ACME account key, unless it already has one. */
  public static AdmittedRequest createAccount(
      ClusterState state, Request request, Bytes publicKey, SealedValue key, String thumbprint) {
    TransactionBuilder tx = new TransactionBuilder(request, RouteCertificate.EVENT_SOURCE);
    if (state.acmeAccount().isEmpty()) {
      tx.create(
          new AcmeAccount(
              tx.newMetadata(Kind.ACME_ACCOUNT, AcmeAccount.NAME, Map.of()),
              publicKey,
              key,
              thumbprint));
    }
    return tx.build();
  }

  /** Records a new ACME order, so that the next leader can continue it. */
  public static AdmittedRequest ordered(
      ClusterState state,
      Request request,
      CertificateAttempt attempt,
      RouteCertificate.Order order) {
    return write(
        state,
        request,
        attempt,
        (_, record) -> record.withOrder(order).withFailure(attempt.failure().orElse(null)));
  }

  /** Replaces the served certificate, and ends the order and the backoff. */
  public static AdmittedRequest issued(
      ClusterState state, Request request, CertificateAttempt attempt, Issued issued) {
    return write(
        state,
        request,
        attempt,
        (tx, record) -> {
          tx.event(
              record,
              EventReason.CERTIFICATE_ISSUED,
              "issued by %s, valid until %s".formatted(issued.issuer(), issued.notAfter()));
          return new RouteCertificate(record.meta(), issued, null, null);
        });
  }

  /**
   * Records a failure. It emits an event only if the reason has changed.
   *
   * @param keepOrder whether the next attempt can continue the order
   */
  public static AdmittedRequest failed(
      ClusterState state,
      Request request,
      CertificateAttempt attempt,
      Failure failure,
      boolean keepOrder) {
    return write(
        state,
        request,
        attempt,
        (tx, record) -> {
          if (attempt.failure().filter(old -> old.reason().equals(failure.reason())).isEmpty()) {
            tx.event(
                record,
                EventReason.CERTIFICATE_FAILED,
                failure.reason() + ": " + failure.message());
          }
          return record
              .withOrder(attempt.order().filter(_ -> keepOrder).orElse(null))
              .withFailure(failure);
        });
  }

  /** Records the times that follow from the ACME server's renewal information. */
  public static AdmittedRequest rescheduled(
      ClusterState state,
      Request request,
      CertificateAttempt attempt,
      Instant renewAt,
      @Nullable Instant checkAt) {
    Issued issued = attempt.issued().orElseThrow().withRenewAt(renewAt).withCheckAt(checkAt);
    return write(state, request, attempt, (_, record) -> record.withIssued(issued));
  }

  /** Reports that the served certificate expires soon. */
  public static AdmittedRequest expiring(
      ClusterState state, Request request, CertificateAttempt attempt) {
    Issued issued = attempt.issued().orElseThrow();
    return write(
        state,
        request,
        attempt,
        (tx, record) -> {
          boolean user = CertificateSource.issuer(state, attempt.name()) == Route.Issuer.USER;
          String advice =
              attempt
                  .failure()
                  .map(failure -> "its replacement failed: " + failure.message())
                  .orElse(
                      user
                          ? "update the secrets in tls_certificate and tls_key"
                          : "check that the service " + ProxyService.NAME + " is running");
          tx.event(
              record,
              EventReason.CERTIFICATE_EXPIRING,
              "valid only until %s; %s".formatted(issued.notAfter(), advice));
          return record.withIssued(issued.withWarnAt(null));
        });
  }

  /** Removes the order and the failure of a source that the host no longer needs. */
  public static AdmittedRequest discardOutdated(
      ClusterState state, Request request, CertificateAttempt attempt) {
    return write(
        state,
        request,
        attempt,
        (_, record) ->
            record
                .withOrder(attempt.order().orElse(null))
                .withFailure(attempt.failure().orElse(null)));
  }

  /** Creates or updates a host's record, unless the attempt is outdated. */
  private static AdmittedRequest write(
      ClusterState state,
      Request request,
      CertificateAttempt attempt,
      BiFunction<TransactionBuilder, RouteCertificate, RouteCertificate> change) {
    TransactionBuilder tx = new TransactionBuilder(request, RouteCertificate.EVENT_SOURCE);
    if (!attempt.isCurrent(state)) {
      return tx.build();
    }
    RouteCertificate before = attempt.before();
    if (before == null) {
      RouteCertificate empty =
          new RouteCertificate(
              tx.newMetadata(Kind.CERTIFICATE, attempt.name(), Map.of()), null, null, null);
      tx.create(change.apply(tx, empty));
    } else {
      tx.update(before, change.apply(tx, before));
    }
    return tx.build();
  }
}
