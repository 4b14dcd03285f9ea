package dev.skep.server.leader.certificate;

import dev.skep.api.Id;
import dev.skep.api.model.AcmeAccount;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.RouteCertificate;
import dev.skep.api.model.Secret;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.CertificateNames;
import dev.skep.api.state.CertificateSource;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.controllers.certificate.CertificatePlanner;
import dev.skep.controllers.certificate.CertificatePlanner.Action;
import dev.skep.controllers.certificate.CertificatePlanner.Agenda;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.runtime.ConcurrencyLimit;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import dev.skep.server.leader.volume.NodeVolumes;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/** Performs the actions that {@link CertificatePlanner} chooses for each certificate. */
public final class CertificateTask implements LeaderTask<CertificateTask.Key> {
  /** Maximum number of one stack's hosts for which ACME requests are in progress. */
  static final int MAX_ACME_HOSTS = 4;

  /** Maximum time between plans, which bounds the effect of a change of the clock. */
  private static final Duration MAX_IDLE = Duration.ofMinutes(1);

  /**
   * A certificate that is needed. A new source is a new key, which cancels the requests to the
   * previous one.
   *
   * @param name one of the {@link CertificateNames}
   * @param source the certificate's {@linkplain CertificateSource source}
   */
  public record Key(String name, String source) {
    @Override
    public String toString() {
      return name;
    }
  }

  private final CertificateAction.Dependencies dependencies;
  private final ConcurrencyLimit remote = new ConcurrencyLimit(MAX_ACME_HOSTS);

  /**
   * The other actions never wait for an ACME server. One at a time leaves room for other writes.
   */
  private final ConcurrencyLimit local = new ConcurrencyLimit(1);

  /** A domain and its wildcard use the same DNS record, which lego's providers overwrite. */
  private final ConcurrencyLimit lego = new ConcurrencyLimit(1);

  /**
   * @param node this manager, on whose engine lego runs
   * @param clock the cluster's clock
   * @param random a thread-safe generator for serial numbers and renewal times
   */
  public CertificateTask(
      Id node,
      NodeVolumes.Connector engines,
      HttpProxySettings httpProxy,
      InstantSource clock,
      RandomGenerator random) {
    this(
        new CertificateAction.Dependencies(
            clock, random, HostSelfCheck.system(httpProxy), httpProxy, node, engines));
  }

  CertificateTask(CertificateAction.Dependencies dependencies) {
    this.dependencies = dependencies;
  }

  @Override
  public String name() {
    return "certificate";
  }

  @Override
  public Set<Key> keys(ClusterState state) {
    return CertificateNames.all(state)
        .flatMap(name -> key(state, name).stream())
        .collect(Collectors.toSet());
  }

  @Override
  public boolean affects(Change change, ClusterState state) {
    if (change instanceof Change.Updated(Service before, Service after)) {
      return !before.revision().equals(after.revision())
          || before.isRemoving() != after.isRemoving();
    }
    return switch (change.resource()) {
      case Service _, RouteCertificate _, AcmeAccount _, Ingress _, Cluster _ -> true;
      case Secret secret -> state.ingress().acme().secrets().contains(secret.meta().name());
      case Task task ->
          state
              .service(task.service())
              .filter(it -> ProxyService.isProxy(it.meta().name()))
              .isPresent();
      case null, default -> false;
    };
  }

  @Override
  public Optional<Key> onlyAffectedKey(Change change, ClusterState state) {
    return change.resource() instanceof RouteCertificate record
        ? key(state, record.meta().name())
        : Optional.empty();
  }

  private static Optional<Key> key(ClusterState state, String name) {
    return CertificateSource.of(state, name).map(source -> new Key(name, source));
  }

  @Override
  public Activity start(Key key, TermContext context) {
    return () -> step(key, context);
  }

  private NextStep step(Key key, TermContext context) throws InterruptedException {
    Agenda agenda = plan(context.state(), key);
    if (agenda.due().isEmpty()) {
      return NextStep.after(
          agenda
              .wakeAt()
              .map(time -> Duration.between(dependencies.clock().instant(), time))
              .filter(delay -> delay.compareTo(MAX_IDLE) < 0)
              .orElse(MAX_IDLE));
    }
    Action action = agenda.due().get();
    switch (action) {
      case ORDER, CHECK_RENEWAL -> context.acquire(remote, stackOf(context.state(), key));
      case ORDER_WITH_DNS -> context.acquire(lego);
      case CREATE_ACCOUNT, SIGN, IMPORT, WARN, DISCARD_OUTDATED -> context.acquire(local);
    }
    // A deposed leader must not repeat an order of its successor.
    ClusterState state = context.confirmedState();
    if (!plan(state, key).due().equals(agenda.due())) {
      return NextStep.NOW;
    }
    new CertificateAction(dependencies, context, state, key.name()).run(action);
    // The commit of the result, or the change that has made it outdated, causes a wake-up.
    return NextStep.after(MAX_IDLE);
  }

  /** A deployer chooses the hosts of its routes, and can make their validation slow. */
  private static String stackOf(ClusterState state, Key key) {
    return state.routes(key.name()).stream()
        .flatMap(route -> state.service(route.service()).stream())
        .map(ClusterHealth::stackName)
        .findFirst()
        .orElse("");
  }

  /** The state can be ahead of the runner, which then has yet to replace the key. */
  private Agenda plan(ClusterState state, Key key) {
    return CertificateSource.of(state, key.name()).filter(key.source()::equals).isPresent()
        ? CertificatePlanner.plan(state, key.name(), dependencies.clock().instant())
        : new Agenda(Optional.empty(), Optional.empty());
  }
}
