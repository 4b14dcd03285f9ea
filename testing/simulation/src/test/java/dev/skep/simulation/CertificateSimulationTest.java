package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.certificate.CertificateAdmission;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Route;
import dev.skep.api.model.RouteCertificate;
import dev.skep.api.model.RouteCertificate.Failure;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.CertificateNames;
import dev.skep.api.state.CertificateSource;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Samples;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Obtains, renews and deletes certificates while users change routes and the ACME settings, and
 * while faults are injected.
 */
class CertificateSimulationTest implements FeatureSimulation {
  private static final long FAULT_PHASE_DURATION = 420_000;

  /** Time in milliseconds for the proxy to start and for a short backoff to end. */
  private static final long SETTLE_TIME = 180_000;

  private static final List<String> HOSTS =
      List.of("shop.example.com", "blog.example.com", "wiki.example.com");

  private static final String WILDCARD = "*.example.com";

  private static final List<String> NAMES =
      Stream.concat(HOSTS.stream(), Stream.of(CertificateNames.forDns(WILDCARD))).toList();

  @Test
  void routedHostsGetAndKeepValidCertificatesDespiteFaults() {
    checkOutcomes(
        "renewed",
        "new source",
        "continued",
        "shared",
        "withheld",
        "deleted",
        "OrderFailed",
        Failure.RATE_LIMITED);
  }

  @Override
  public Set<String> run(SimWorld world) {
    Scenario scenario = new Scenario(world);
    scenario.run();
    return scenario.invariant.observed();
  }

  private static final class Scenario {
    private static final String WEB = "web";

    private final SimWorld world;
    private final SimCertificateAuthority authority;
    private final CertificateInvariant invariant;

    Scenario(SimWorld world) {
      this.world = world;
      authority = new SimCertificateAuthority(world);
      invariant = new CertificateInvariant(authority);
      world.invariants().add(invariant);
    }

    void run() {
      world.startWithoutOperators();
      ServiceSpec spec =
          Samples.spec(WEB, 0).withRoutes(HOSTS.stream().map(host -> Route.of(host, 80)).toList());
      world.submit(
          Operation.of(
              "create the service",
              (state, request) -> ServiceAdmission.create(state, request, spec),
              expected ->
                  expected.put(OperationInvariant.service(WEB), OperationInvariant.of(spec))));
      world.onEachTerm(this::startTasks);
      scheduleAction();
      world.runFor(FAULT_PHASE_DURATION);
      world.stopFaults();
      world.runFor(SETTLE_TIME);
      // The backoff after repeated failures is longer than a seed.
      NAMES.stream().filter(this::hasFailure).map(CertificateNames::hostOf).forEach(this::renew);
      world.runFor(SETTLE_TIME / 3);
      checkCertificates();
      world.runFor(SimCertificateAuthority.LIFETIME.toMillis());
      checkCertificates();
    }

    private boolean isOrdering(String host) {
      return state()
          .certificate(host)
          .filter(record -> record.order() != null && record.failure() == null)
          .isPresent();
    }

    private boolean hasFailure(String host) {
      return state().certificate(host).map(RouteCertificate::failure).isPresent();
    }

    private void checkCertificates() {
      ClusterState state = state();
      for (String host : NAMES) {
        CertificateSource.of(state, host)
            .ifPresent(source ->
                assertThat(state.certificate(host).map(RouteCertificate::issued))
                    .as("the certificate in %s", state.certificate(host))
                    .hasValueSatisfying(issued -> {
                      assertThat(issued.source()).isEqualTo(source);
                      assertThat(issued.notAfter()).isAfter(leaderTime());
                    }));
      }
    }

    private Instant leaderTime() {
      return world.managers().stream()
          .filter(manager -> manager.store().leadership().view().isSelf())
          .findFirst()
          .orElseThrow()
          .clock()
          .instant();
    }

    private void startTasks(SimManager leader) {
      NAMES.forEach(
          host -> new SimCertificateTask(world, leader, authority, invariant, host).step());
    }

    private void scheduleAction() {
      world.eventQueue().schedule(world.random().between(1_000, 30_000), this::act);
    }

    private void act() {
      if (world.isFaultFree()) {
        return;
      }
      SimRandom random = world.random();
      // Most races need a change while an order is in progress.
      List<String> ordering = HOSTS.stream().filter(this::isOrdering).toList();
      String host = random.pick(ordering.isEmpty() ? HOSTS : ordering);
      switch (random.below(9)) {
        case 0 -> configure("https://ca" + random.below(2) + ".test/directory", false);
        case 8 -> configure("https://ca" + random.below(2) + ".test/directory", true);
        case 1, 2, 3 -> renew(host);
        case 4 -> route(host, List.of());
        default -> {
          Route.Tls tls = random.pick(List.of(Route.Tls.values()));
          route(host, List.of(Route.of(host, 80).withTls(tls)));
        }
      }
      scheduleAction();
    }

    private void route(String host, List<Route> routes) {
      world.submit(
          "set the routes of " + host + " to " + routes.stream().map(Route::tls).toList(),
          (state, request) ->
              ServiceAdmission.update(
                  state,
                  request,
                  WEB,
                  spec ->
                      spec.withRoutes(
                          Stream.concat(
                                  spec.routes().stream().filter(it -> !it.host().equals(host)),
                                  routes.stream())
                              .toList())));
    }

    private void renew(String host) {
      world.submit(
          "renew " + host,
          (state, request) -> CertificateAdmission.requestRenewal(state, request, host));
    }

    private void configure(String directory, boolean withDns) {
      Ingress.DnsChallenge dns =
          new Ingress.DnsChallenge(
              "exec", List.of(WILDCARD), Map.of(), Map.of(), List.of(), "lego");
      Ingress.Acme acme =
          Ingress.Acme.DEFAULTS.withDirectory(directory).withDns(withDns ? dns : null);
      Ingress ingress =
          new Ingress(
              Metadata.of(Samples.id("ingress"), Ingress.NAME, Map.of()),
              Ingress.Spec.DEFAULTS.withAcme(acme));
      world.submit(
          "use the ACME server " + directory + (withDns ? " with a wildcard" : ""),
          (_, request) -> {
            TransactionBuilder tx = new TransactionBuilder(request, "apply");
            tx.create(ingress);
            return tx.build();
          });
    }

    private ClusterState state() {
      return world.consensus().state();
    }
  }
}
