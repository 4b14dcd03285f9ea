package dev.skep.controllers.certificate;

import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Route;
import dev.skep.api.model.RouteCertificate;
import dev.skep.api.model.RouteCertificate.Failure;
import dev.skep.api.model.RouteCertificate.Issued;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.CertificateNames;
import dev.skep.api.state.CertificateSource;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.certificate.CertificateProblem.Reason;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Decides what the leader must do so that every routed host has a valid certificate. */
public final class CertificatePlanner {
  /** The work for one host. */
  public enum Action {
    /** Creates the ACME account key, which all hosts share. */
    CREATE_ACCOUNT,
    /** Creates or continues an ACME order. */
    ORDER,
    /** Runs lego, which completes a new order with the DNS-01 challenge. */
    ORDER_WITH_DNS,
    /** Requests the ACME server's renewal information. */
    CHECK_RENEWAL,
    /** Issues a certificate from the cluster's CA. */
    SIGN,
    /** Validates and copies the user's certificate. */
    IMPORT,
    /** Reports that the certificate expires soon. */
    WARN,
    /** Removes the order and the failure of a previous source. */
    DISCARD_OUTDATED
  }

  /**
   * The result of planning for one host.
   *
   * @param due the action to perform now, if any
   * @param wakeAt when the next action becomes due, or empty if only a change can cause one
   */
  public record Agenda(Optional<Action> due, Optional<Instant> wakeAt) {}

  /**
   * A certificate that an action has obtained, and whose chain, key and names are valid.
   *
   * @param subject the start of an error message, such as {@code secret shop-crt}
   * @param hasRenewalInfo whether its issuer suggests a time for the renewal (RFC 9773)
   */
  public record Candidate(
      Route.Issuer issuer, String subject, CertificateLifetime lifetime, boolean hasRenewalInfo) {}

  /** The decision about a candidate. */
  public sealed interface Verdict {
    /** Replaces the served certificate. The times are those of {@link Issued}. */
    record Serve(Instant renewAt, @Nullable Instant checkAt, Instant warnAt) implements Verdict {}

    /** Keeps the served certificate, and records a failure. */
    record Reject(CertificateProblem problem) implements Verdict {}
  }

  /** An action and the time from which it is due. */
  private record Step(Action action, Instant dueAt) {}

  /** The due time of a step that has no reason to wait. */
  private static final Instant IMMEDIATELY = Instant.EPOCH;

  /**
   * How long after the proxy's creation an order waits for the nodes that are still starting it.
   */
  private static final Duration PROXY_START_TIMEOUT = Duration.ofMinutes(2);

  private final ClusterState state;
  private final boolean proxyRunning;

  /**
   * The earliest time of an order. A host can resolve to any node, so its validation can fail until
   * every node has pulled the proxy's image and started it.
   */
  private final Instant proxyStartedAt;

  private CertificatePlanner(ClusterState state) {
    this.state = state;
    Optional<Service> proxy = state.serviceByName(ProxyService.NAME);
    List<TaskState> proxies =
        proxy.stream()
            .flatMap(service -> state.tasksOfService(service.id()))
            .filter(task -> task.shouldRun() && !state.awaitsNode(task))
            .map(Task::state)
            .toList();
    this.proxyRunning = proxies.contains(TaskState.RUNNING);
    this.proxyStartedAt =
        proxy
            .filter(_ -> proxies.stream().anyMatch(TaskState.RUNNING::isAfter))
            .map(service -> service.meta().createdAt().plus(PROXY_START_TIMEOUT))
            .orElse(IMMEDIATELY);
  }

  /**
   * Returns the action that is due for a certificate, and the time of the next one.
   *
   * @param name one of the {@link CertificateNames}
   */
  public static Agenda plan(ClusterState state, String name, Instant now) {
    List<Step> steps = new CertificatePlanner(state).stepsOf(name);
    return new Agenda(
        steps.stream().filter(step -> !step.dueAt().isAfter(now)).map(Step::action).findFirst(),
        steps.stream().map(Step::dueAt).filter(now::isBefore).min(Instant::compareTo));
  }

  /**
   * Decides whether a candidate replaces a host's certificate. A certificate that clients accept is
   * never replaced by one that they would reject.
   *
   * @param served the certificate that the proxies serve, which can be from another source
   */
  public static Verdict review(Candidate candidate, Optional<Issued> served, Instant now) {
    CertificateLifetime lifetime = candidate.lifetime();
    boolean fromUser = candidate.issuer() == Route.Issuer.USER;
    if (!lifetime.notAfter().isAfter(now)) {
      return new Verdict.Reject(
          new CertificateProblem(
              fromUser ? Reason.INVALID_CERTIFICATE : Reason.ORDER_FAILED,
              candidate.subject() + ": the certificate expired at " + lifetime.notAfter(),
              null));
    }
    // Without a valid certificate, there is nothing to lose if only the leader's clock is behind.
    boolean servesValid = served.map(Issued::notAfter).filter(now::isBefore).isPresent();
    if (lifetime.notBefore().isAfter(now) && (fromUser || servesValid)) {
      return new Verdict.Reject(
          new CertificateProblem(
              fromUser ? Reason.INVALID_CERTIFICATE : Reason.ACME_UNAVAILABLE,
              "%s: the certificate is not valid until %s; skep starts to use it then"
                  .formatted(candidate.subject(), lifetime.notBefore()),
              lifetime.notBefore()));
    }
    return fromUser
        ? new Verdict.Serve(lifetime.replaceAt(), null, lifetime.replaceAt())
        : new Verdict.Serve(
            lifetime.renewAt(now),
            candidate.hasRenewalInfo() ? lifetime.firstCheckAt(now) : null,
            lifetime.warnAt());
  }

  /**
   * Returns whether an order has failed with settings that have changed since it began. Such a
   * failure must not be stored, because its backoff would delay the corrected order.
   *
   * @param planned the state in which the order began
   */
  public static boolean isOutdated(
      Failure failure, String name, ClusterState planned, ClusterState state) {
    return CertificateSource.isAcme(failure.source())
        && !failure.reason().equals(Failure.RATE_LIMITED)
        && !settingsOf(planned, name).toList().equals(settingsOf(state, name).toList());
  }

  /**
   * Returns whether a certificate's settings have changed since its order failed. The next order
   * then begins immediately, and a failure of that order restarts the backoff.
   */
  public static boolean mayBeFixed(ClusterState state, String name) {
    RouteCertificate record = state.certificate(name).orElse(null);
    return record != null
        && record.failure() != null
        && CertificateSource.isAcme(record.failure().source())
        && !record.failure().reason().equals(Failure.RATE_LIMITED)
        && settingsOf(state, name).anyMatch(it -> it.meta().version() > record.meta().version());
  }

  /** Returns the current and future steps of a certificate, in order of precedence. */
  private List<Step> stepsOf(String name) {
    String source = CertificateSource.of(state, name).orElse(null);
    if (source == null) {
      return List.of();
    }
    Route.Issuer issuer = CertificateSource.issuer(state, name);
    boolean usesDns = CertificateNames.usesDns(name);
    if (issuer == Route.Issuer.ACME && state.acmeAccount().isEmpty()) {
      return List.of(new Step(Action.CREATE_ACCOUNT, IMMEDIATELY));
    }
    Optional<RouteCertificate> record = state.certificate(name);
    if (record.filter(it -> hasOutdatedProgress(it, source)).isPresent()) {
      return List.of(new Step(Action.DISCARD_OUTDATED, IMMEDIATELY));
    }
    Optional<Issued> issued = record.map(RouteCertificate::issued);
    Optional<Instant> obtainAt =
        record.isEmpty()
            ? Optional.of(IMMEDIATELY)
            : Optional.ofNullable(obtainAt(record.get(), source, issuer));
    Optional<Instant> checkAt =
        record
            .filter(it -> it.failure() == null && it.order() == null)
            .map(RouteCertificate::issued)
            .filter(it -> it.source().equals(source))
            .map(Issued::checkAt);
    return Stream.of(
            usesDns
                ? obtainAt.map(at -> new Step(Action.ORDER_WITH_DNS, at))
                : obtainAt.flatMap(at -> obtainStep(issuer, at)),
            issued.map(Issued::warnAt).map(at -> new Step(Action.WARN, at)),
            checkAt
                .filter(_ -> proxyRunning || usesDns)
                .map(at -> new Step(Action.CHECK_RENEWAL, at)))
        .flatMap(Optional::stream)
        .toList();
  }

  private static boolean hasOutdatedProgress(RouteCertificate record, String source) {
    return (record.order() != null && !record.order().source().equals(source))
        || (record.failure() != null && !record.failure().source().equals(source));
  }

  private Optional<Step> obtainStep(Route.Issuer issuer, Instant at) {
    return switch (issuer) {
      case ACME ->
          Optional.of(new Step(Action.ORDER, at.isBefore(proxyStartedAt) ? proxyStartedAt : at))
              .filter(_ -> proxyRunning);
      case CLUSTER_CA -> Optional.of(new Step(Action.SIGN, at));
      case USER -> Optional.of(new Step(Action.IMPORT, at));
      case NONE -> Optional.empty();
    };
  }

  /** Returns when to obtain the next certificate, or null if only a new source can supply one. */
  private @Nullable Instant obtainAt(RouteCertificate record, String source, Route.Issuer issuer) {
    Failure failure = record.failure();
    Issued issued = record.issued();
    if (failure != null) {
      boolean mayBeFixed = mayBeFixed(state, record.meta().name());
      return mayBeFixed ? IMMEDIATELY : failure.retryAt();
    } else if (record.order() != null || issued == null || !issued.source().equals(source)) {
      return IMMEDIATELY;
    }
    return issuer == Route.Issuer.USER ? null : issued.renewAt();
  }

  /** Returns the objects whose change can correct a failed order. */
  private static Stream<Resource> settingsOf(ClusterState state, String name) {
    Stream<Resource> credentials =
        state.ingress().acme().secrets().stream()
            .filter(_ -> CertificateNames.usesDns(name))
            .flatMap(secret -> state.idByName(Kind.SECRET, secret).stream())
            .flatMap(id -> state.resource(Kind.SECRET, id).stream());
    return Stream.concat(state.resources(Kind.INGRESS), credentials);
  }
}
