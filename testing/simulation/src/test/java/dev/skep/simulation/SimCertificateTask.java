package dev.skep.simulation;

import dev.skep.admission.certificate.CertificateAdmission;
import dev.skep.admission.certificate.CertificateAttempt;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.api.Bytes;
import dev.skep.api.model.Route;
import dev.skep.api.model.RouteCertificate;
import dev.skep.api.model.RouteCertificate.Failure;
import dev.skep.api.model.RouteCertificate.Issued;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Samples;
import dev.skep.api.store.Leadership;
import dev.skep.controllers.certificate.CertificateLifetime;
import dev.skep.controllers.certificate.CertificatePlanner;
import dev.skep.controllers.certificate.CertificatePlanner.Action;
import dev.skep.controllers.certificate.CertificatePlanner.Candidate;
import dev.skep.controllers.certificate.CertificatePlanner.Verdict;
import dev.skep.controllers.certificate.CertificateProblem;
import dev.skep.controllers.certificate.CertificateProblem.Reason;
import java.time.Instant;
import java.util.Optional;
import java.util.function.BiFunction;

/**
 * Performs the actions of {@link CertificatePlanner} for one certificate on one manager during one
 * term. An action continues even if its manager has been deposed or its route has changed, so only
 * the admission and the term protect the state.
 */
final class SimCertificateTask {
  private static final long TICK = 1_000;

  /** Maximum duration of a slow request in milliseconds, which is longer than many terms. */
  private static final long SLOW_REQUEST = 30_000;

  private final SimWorld world;
  private final SimManager manager;
  private final SimCertificateAuthority authority;
  private final CertificateInvariant invariant;
  private final String name;
  private final long term;
  private final SimProcess process;

  SimCertificateTask(
      SimWorld world,
      SimManager manager,
      SimCertificateAuthority authority,
      CertificateInvariant invariant,
      String name) {
    this.world = world;
    this.manager = manager;
    this.authority = authority;
    this.invariant = invariant;
    this.name = name;
    term = manager.store().leadership().view().term();
    process = manager.store().process();
  }

  void step() {
    Leadership.View view = manager.store().leadership().view();
    if (view.term() > term) {
      return;
    }
    ClusterState state = manager.store().state();
    Optional<Action> due =
        CertificatePlanner.plan(state, name, now())
            .due()
            .filter(_ -> view.isSelf() && state.term() == term);
    due.ifPresentOrElse(action -> perform(action, state), this::stepLater);
  }

  private void perform(Action action, ClusterState planned) {
    CertificateAttempt attempt = CertificateAttempt.of(planned, name).orElseThrow();
    switch (action) {
      case CREATE_ACCOUNT ->
          commit((state, request) ->
              CertificateAdmission.createAccount(
                  state, request, Bytes.EMPTY, Samples.encrypted("account"), "thumbprint"));
      case ORDER -> {
        invariant.onOrderAttempt(planned, attempt, now());
        request(attempt, () -> order(attempt));
      }
      case ORDER_WITH_DNS -> {
        invariant.onOrderAttempt(planned, attempt, now());
        request(attempt, () -> complete(attempt, authority.createOrder()));
      }
      case CHECK_RENEWAL -> afterLatency(() -> checkRenewal(attempt));
      case SIGN -> offer(attempt, Route.Issuer.CLUSTER_CA, authority.sign(now()));
      case WARN ->
          commit((state, request) -> CertificateAdmission.expiring(state, request, attempt));
      case DISCARD_OUTDATED ->
          commit((state, request) -> CertificateAdmission.discardOutdated(state, request, attempt));
      case IMPORT -> throw new IllegalStateException("no route has its own certificate");
    }
  }

  private void order(CertificateAttempt attempt) {
    if (attempt.order().isPresent()) {
      invariant.observed().add("continued");
      complete(attempt);
      return;
    }
    RouteCertificate.Order order =
        new RouteCertificate.Order(
            attempt.source(), authority.createOrder(), Bytes.EMPTY, Samples.encrypted("key"));
    commit(
        (state, request) -> CertificateAdmission.ordered(state, request, attempt, order),
        () ->
            CertificateAttempt.of(manager.store().state(), name)
                .filter(next -> next.order().filter(order::equals).isPresent())
                .ifPresentOrElse(next -> request(next, () -> complete(next)), this::stepLater));
  }

  private void complete(CertificateAttempt attempt) {
    complete(attempt, attempt.order().orElseThrow().url());
  }

  private void complete(CertificateAttempt attempt, String url) {
    if (authority.complete(url, now()).isPresent()) {
      offer(attempt, Route.Issuer.ACME, url);
    } else {
      fail(attempt, new CertificateProblem(Reason.ORDER_FAILED, "validation failed", null));
    }
  }

  private void offer(CertificateAttempt attempt, Route.Issuer issuer, String certificate) {
    CertificateLifetime lifetime = authority.lifetimeOf(certificate);
    Candidate candidate = new Candidate(issuer, certificate, lifetime, issuer == Route.Issuer.ACME);
    switch (CertificatePlanner.review(candidate, attempt.issued(), now())) {
      case Verdict.Reject reject -> {
        invariant.observed().add("withheld");
        fail(attempt, reject.problem());
      }
      case Verdict.Serve serve -> {
        Issued issued =
            new Issued(
                attempt.source(),
                certificate,
                Samples.encrypted("key"),
                "CA",
                lifetime.notAfter(),
                serve.renewAt(),
                serve.checkAt(),
                serve.warnAt());
        commit((state, request) -> CertificateAdmission.issued(state, request, attempt, issued));
      }
    }
  }

  /** The server sometimes suggests an immediate renewal, as it does before a revocation. */
  private void checkRenewal(CertificateAttempt attempt) {
    Issued issued = attempt.issued().orElseThrow();
    Instant start = authority.isUnlucky(0.3) ? now() : issued.renewAt();
    Instant renewAt =
        authority
            .lifetimeOf(issued.chain())
            .renewAt(issued.renewAt(), start, start.plusSeconds(10), 0.5);
    Instant checkAt = CertificateLifetime.nextCheckAt(Optional.empty(), now());
    commit((state, request) ->
        CertificateAdmission.rescheduled(state, request, attempt, renewAt, checkAt));
  }

  private void request(CertificateAttempt attempt, Runnable onResponse) {
    afterLatency(() ->
        authority.disruption(now()).ifPresentOrElse(problem -> fail(attempt, problem), onResponse));
  }

  private void afterLatency(Runnable action) {
    long max = authority.isUnlucky(0.4) ? SLOW_REQUEST : 2_000;
    process.schedule(world.latencyRandom().between(10, max), action);
  }

  private void fail(CertificateAttempt attempt, CertificateProblem problem) {
    Failure failure =
        problem.toFailure(attempt.source(), attempt.failure(), attempt.issued(), now());
    commit((state, request) ->
        CertificateAdmission.failed(state, request, attempt, failure, problem.keepsOrder()));
  }

  private void commit(BiFunction<ClusterState, Request, AdmittedRequest> admission) {
    commit(admission, this::stepLater);
  }

  /** Commits in this term. After any failure, including an unknown outcome, it plans again. */
  private void commit(
      BiFunction<ClusterState, Request, AdmittedRequest> admission, Runnable onCommitted) {
    Request request = new Request(world.newId(), now(), RouteCertificate.EVENT_SOURCE);
    AdmittedRequest admitted = admission.apply(manager.store().state(), request);
    if (admitted.changesNothing()) {
      stepLater();
      return;
    }
    manager
        .store()
        .commit(admitted.transaction().withTerm(term))
        .whenComplete(
            (_, failure) -> process.schedule(0, failure == null ? onCommitted : this::stepLater));
  }

  private void stepLater() {
    process.schedule(TICK, this::step);
  }

  private Instant now() {
    return manager.clock().instant();
  }
}
