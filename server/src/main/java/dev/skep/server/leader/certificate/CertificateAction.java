package dev.skep.server.leader.certificate;

import dev.skep.admission.certificate.CertificateAdmission;
import dev.skep.admission.certificate.CertificateAttempt;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.AcmeAccount;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Route;
import dev.skep.api.model.RouteCertificate;
import dev.skep.api.model.RouteCertificate.Failure;
import dev.skep.api.model.RouteCertificate.Issued;
import dev.skep.api.state.CertificateNames;
import dev.skep.api.state.CertificateSource;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.StoreException;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.SealedValue;
import dev.skep.controllers.certificate.CertificateLifetime;
import dev.skep.controllers.certificate.CertificatePlanner;
import dev.skep.controllers.certificate.CertificatePlanner.Action;
import dev.skep.controllers.certificate.CertificatePlanner.Candidate;
import dev.skep.controllers.certificate.CertificatePlanner.Verdict;
import dev.skep.controllers.certificate.CertificateProblem;
import dev.skep.controllers.certificate.CertificateProblem.Reason;
import dev.skep.server.cluster.pki.ClusterCa;
import dev.skep.server.cluster.pki.EcKeys;
import dev.skep.server.cluster.pki.Pem;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.runtime.TermContext;
import dev.skep.server.leader.volume.NodeVolumes;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Performs one planned action for one certificate and records its result. It blocks. */
final class CertificateAction {
  private static final Logger LOG = LoggerFactory.getLogger(CertificateAction.class);

  private static final Set<Action> OBTAINING =
      Set.of(Action.ORDER, Action.ORDER_WITH_DNS, Action.SIGN, Action.IMPORT);

  private static final String CLUSTER_CA = "cluster CA";
  private static final Duration CLUSTER_CA_VALIDITY = Duration.ofDays(90);

  /** How long the proxies get to load a new route if no self-check confirms that they have. */
  private static final Duration PROPAGATION_DELAY = Duration.ofSeconds(3);

  /**
   * How long to wait for the start of a validity period that lego's certificate has not reached.
   */
  private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(5);

  /**
   * The objects that all actions share.
   *
   * @param node this manager
   */
  record Dependencies(
      InstantSource clock,
      RandomGenerator random,
      HostSelfCheck check,
      HttpProxySettings httpProxy,
      Id node,
      NodeVolumes.Connector engines) {}

  private final Dependencies dependencies;
  private final TermContext context;
  private final ClusterAccess cluster;
  private final ClusterState planned;
  private final String host;
  private CertificateAttempt attempt;

  /**
   * @param planned the state on which the plan was based, in which the certificate is needed
   * @param name one of the {@link CertificateNames}
   */
  CertificateAction(
      Dependencies dependencies, TermContext context, ClusterState planned, String name) {
    this.dependencies = dependencies;
    this.context = context;
    this.cluster = context.cluster();
    this.planned = planned;
    this.host = CertificateNames.hostOf(name);
    this.attempt = CertificateAttempt.of(planned, name).orElseThrow();
  }

  /**
   * Performs an action.
   *
   * @throws StoreException if its result cannot be stored
   */
  void run(Action action) throws InterruptedException {
    try {
      switch (action) {
        case CREATE_ACCOUNT -> createAccount();
        case ORDER -> order();
        case ORDER_WITH_DNS -> orderWithDns();
        case CHECK_RENEWAL -> checkRenewal();
        case SIGN -> sign();
        case IMPORT -> importSecrets();
        case WARN ->
            submit((state, request) -> CertificateAdmission.expiring(state, request, attempt));
        case DISCARD_OUTDATED ->
            submit(
                (state, request) -> CertificateAdmission.discardOutdated(state, request, attempt));
      }
    } catch (IssuanceException e) {
      fail(e.problem());
    } catch (RuntimeException e) {
      if (e instanceof StoreException || !OBTAINING.contains(action)) {
        throw e;
      }
      LOG.error("failed to obtain a certificate for {}", host, e);
      fail(
          new CertificateProblem(
              Reason.INTERNAL_ERROR,
              "internal error; see the leader's daemon log for details",
              null));
    }
  }

  private void fail(CertificateProblem problem) throws InterruptedException {
    Optional<Failure> previous =
        attempt.failure().filter(_ -> !CertificatePlanner.mayBeFixed(planned, attempt.name()));
    Failure failure = problem.toFailure(attempt.source(), previous, attempt.issued(), now());
    submit((state, request) ->
        CertificatePlanner.isOutdated(failure, attempt.name(), planned, state)
            ? new TransactionBuilder(request, RouteCertificate.EVENT_SOURCE).build()
            : CertificateAdmission.failed(state, request, attempt, failure, problem.keepsOrder()));
  }

  private void createAccount() throws InterruptedException {
    if (context.state().acmeAccount().isEmpty()) {
      KeyPair key = EcKeys.generate();
      Bytes publicKey = Bytes.of(key.getPublic().getEncoded());
      SealedValue encrypted = encrypt(key.getPrivate());
      String thumbprint = AcmeClient.thumbprint(key.getPublic());
      submit((state, request) ->
          CertificateAdmission.createAccount(state, request, publicKey, encrypted, thumbprint));
    }
  }

  private void order() throws IssuanceException, InterruptedException {
    try (AcmeClient acme = connect()) {
      RouteCertificate.Order order = attempt.order().orElse(null);
      if (order == null || acme.isPending(order.url())) {
        awaitProxy();
      }
      if (order == null) {
        order = createOrder(acme);
      }
      if (order == null) {
        return;
      }
      KeyPair key = decrypt(order.publicKey(), order.key());
      offerOrdered(acme, acme.complete(order.url(), key), key);
    }
  }

  /** lego cannot continue an order, so the key is stored only with its certificate. */
  private void orderWithDns() throws IssuanceException, InterruptedException {
    LegoClient lego = new LegoClient(cluster, planned, dependencies.engines(), dependencies.node());
    try (AcmeClient acme = connect()) {
      acme.register();
      KeyPair key = EcKeys.generate();
      List<X509Certificate> chain = lego.order(host, key, accountKey().getPrivate());
      Duration skew = Duration.between(now(), chain.getFirst().getNotBefore().toInstant());
      if (skew.isPositive() && skew.compareTo(MAX_CLOCK_SKEW) < 0) {
        context.sleep(skew.plusSeconds(1));
      }
      offerOrdered(acme, chain, key);
    }
  }

  private void offerOrdered(AcmeClient acme, List<X509Certificate> chain, KeyPair key)
      throws IssuanceException, InterruptedException {
    String subject = "the ACME server returned an unusable certificate";
    ServerCertificate certificate =
        checked(
            Reason.ORDER_FAILED,
            subject,
            () -> ServerCertificate.validate(chain, key.getPrivate(), host));
    offer(certificate, certificate.issuer(), subject, acme.hasRenewalInfo(chain.getFirst()));
  }

  private void awaitProxy() throws IssuanceException, InterruptedException {
    Ingress.Spec ingress = planned.ingress();
    if (ingress.acme().selfCheck()) {
      String thumbprint = planned.acmeAccount().orElseThrow().thumbprint();
      dependencies.check().verify(host, ingress.httpPort(), ingress.httpsPort(), thumbprint);
    } else {
      context.sleep(PROPAGATION_DELAY);
    }
  }

  /** Creates and commits an order, or returns null if the attempt has become outdated. */
  private RouteCertificate.@Nullable Order createOrder(AcmeClient acme)
      throws IssuanceException, InterruptedException {
    if (!attempt.isCurrent(context.state())) {
      return null;
    }
    Optional<X509Certificate> replaced =
        attempt
            .issued()
            .filter(issued -> issued.source().equals(attempt.source()))
            .map(CertificateAction::leaf);
    KeyPair key = EcKeys.generate();
    RouteCertificate.Order order =
        new RouteCertificate.Order(
            attempt.source(),
            acme.createOrder(host, replaced),
            Bytes.of(key.getPublic().getEncoded()),
            encrypt(key.getPrivate()));
    submit((state, request) -> CertificateAdmission.ordered(state, request, attempt, order));
    Optional<CertificateAttempt> next =
        CertificateAttempt.of(context.confirmedState(), host)
            .filter(current -> current.order().filter(order::equals).isPresent());
    attempt = next.orElse(attempt);
    return next.isPresent() ? order : null;
  }

  private void checkRenewal() throws InterruptedException {
    Issued issued = attempt.issued().orElseThrow();
    X509Certificate leaf = leaf(issued);
    try (AcmeClient acme = connect()) {
      if (!acme.hasRenewalInfo(leaf)) {
        reschedule(issued.renewAt(), null);
        return;
      }
      AcmeClient.RenewalWindow window = acme.renewalWindow(leaf);
      reschedule(
          new CertificateLifetime(leaf.getNotBefore().toInstant(), issued.notAfter())
              .renewAt(
                  issued.renewAt(),
                  window.start(),
                  window.end(),
                  dependencies.random().nextDouble()),
          CertificateLifetime.nextCheckAt(window.retryAfter(), now()));
    } catch (IssuanceException e) {
      // The planned renewal does not depend on this request.
      LOG.info("cannot get the renewal information of {}: {}", host, e.getMessage());
      Optional<Instant> retryAfter = Optional.ofNullable(e.problem().notBefore());
      reschedule(issued.renewAt(), CertificateLifetime.nextCheckAt(retryAfter, now()));
    }
  }

  private void reschedule(Instant renewAt, @Nullable Instant checkAt) throws InterruptedException {
    submit((state, request) ->
        CertificateAdmission.rescheduled(state, request, attempt, renewAt, checkAt));
  }

  private void sign() throws InterruptedException {
    Cluster.Trust trust = planned.cluster().orElseThrow().trust();
    ClusterCa ca =
        new ClusterCa(
            Pem.certificate(trust.signingCertificate()),
            Pem.privateKey(cluster.decryptString(trust.signingKey())));
    KeyPair key = EcKeys.generate();
    List<X509Certificate> chain = new ArrayList<>(ClusterCa.issuerChain(trust));
    chain.addFirst(
        ca.issueRouteCertificate(
            key.getPublic(), host, now(), CLUSTER_CA_VALIDITY, dependencies.random()));
    offer(new ServerCertificate(chain, key.getPrivate()), CLUSTER_CA, CLUSTER_CA, false);
  }

  private void importSecrets() throws IssuanceException, InterruptedException {
    Route route = CertificateSource.route(planned, host).orElseThrow();
    FileReference chainSecret = Objects.requireNonNull(route.tlsCertificate());
    FileReference keySecret = Objects.requireNonNullElse(route.tlsKey(), chainSecret);
    String subject = "secret " + chainSecret.name();
    Reason invalid = Reason.INVALID_CERTIFICATE;
    List<X509Certificate> chain =
        checked(invalid, subject, () -> ServerCertificate.parseChain(read(chainSecret)));
    PrivateKey key =
        checked(
            invalid,
            "secret " + keySecret.name(),
            () -> ServerCertificate.parseKey(read(keySecret)));
    ServerCertificate certificate =
        checked(invalid, subject, () -> ServerCertificate.validate(chain, key, host));
    offer(certificate, certificate.issuer(), subject, false);
  }

  private String read(FileReference secret) {
    PayloadVersion version =
        Optional.ofNullable(secret.object())
            .flatMap(planned::secret)
            .flatMap(found -> found.version(secret.digest()))
            .orElseThrow(() -> new IllegalStateException("secret not found: " + secret.name()));
    return new String(cluster.decrypt(version).toArray(), StandardCharsets.UTF_8);
  }

  private static <T> T checked(Reason reason, String subject, Supplier<T> check)
      throws IssuanceException {
    try {
      return check.get();
    } catch (IllegalArgumentException e) {
      throw new IssuanceException(reason, subject + ": " + e.getMessage());
    }
  }

  /** Stores a certificate, or the reason why the planner does not let it replace the served one. */
  private void offer(
      ServerCertificate certificate, String issuerName, String subject, boolean hasRenewalInfo)
      throws InterruptedException {
    Route.Issuer issuer = CertificateSource.issuer(planned, attempt.name());
    Candidate candidate = new Candidate(issuer, subject, certificate.lifetime(), hasRenewalInfo);
    switch (CertificatePlanner.review(candidate, attempt.issued(), now())) {
      case Verdict.Reject reject -> fail(reject.problem());
      case Verdict.Serve serve -> {
        Issued issued =
            new Issued(
                attempt.source(),
                certificate.chainPem(),
                encrypt(certificate.key()),
                issuerName,
                certificate.lifetime().notAfter(),
                serve.renewAt(),
                serve.checkAt(),
                serve.warnAt());
        context.commitWithRetry(
            RouteCertificate.EVENT_SOURCE,
            (state, request) -> CertificateAdmission.issued(state, request, attempt, issued));
      }
    }
  }

  private AcmeClient connect() throws IssuanceException {
    return new AcmeClient(planned.ingress().acme(), dependencies.httpProxy(), accountKey());
  }

  private KeyPair accountKey() {
    AcmeAccount account = planned.acmeAccount().orElseThrow();
    return decrypt(account.publicKey(), account.privateKey());
  }

  private static X509Certificate leaf(Issued issued) {
    return Pem.certificates(issued.chain()).getFirst();
  }

  private SealedValue encrypt(PrivateKey key) {
    return cluster.encrypt(Pem.of(key));
  }

  private KeyPair decrypt(Bytes publicKey, SealedValue key) {
    return new KeyPair(
        EcKeys.publicKey(publicKey.toArray()), Pem.privateKey(cluster.decryptString(key)));
  }

  private Instant now() {
    return dependencies.clock().instant();
  }

  private void submit(AdmissionFunction admission) throws InterruptedException {
    context.commit(RouteCertificate.EVENT_SOURCE, admission);
  }
}
