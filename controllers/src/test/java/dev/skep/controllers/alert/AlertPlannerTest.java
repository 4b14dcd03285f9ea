package dev.skep.controllers.alert;

import static dev.skep.api.model.HealthReason.BACKUP_FAILED;
import static dev.skep.api.model.HealthReason.CERTIFICATE_EXPIRING;
import static dev.skep.api.model.HealthReason.CRASH_LOOP;
import static dev.skep.api.model.HealthReason.DOWN;
import static dev.skep.api.model.HealthReason.ENGINE_SETTING;
import static dev.skep.api.model.HealthReason.IMAGE_ERROR;
import static dev.skep.api.model.HealthReason.MANAGER_UNREACHABLE;
import static dev.skep.api.model.HealthReason.QUORUM_AT_RISK;
import static dev.skep.api.model.HealthReason.REQUESTS_FAILING;
import static dev.skep.api.model.HealthReason.STANDBY_STALE;
import static dev.skep.api.model.HealthReason.STARTING;
import static dev.skep.api.model.HealthReason.VOLUME_UNAVAILABLE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.AlertMessage;
import dev.skep.api.model.AlertMessage.AffectedObject;
import dev.skep.api.model.AlertState;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.FloatingAddressStatus;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.Notification;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.RouteFailure;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Revision;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.StatusView.Problem;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.volume.FailoverCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests which messages and events a sequence of problems causes. The planner has no memory besides
 * the state.
 */
class AlertPlannerTest {
  private static final Notification.Spec SPEC =
      new Notification.Spec(
              "https://chat.example", List.of(), List.of(), List.of(), "", Map.of(), "", "")
          .withAlerts(true);

  private final FailoverCluster database = new FailoverCluster();
  private final ClusterFixture cluster = database.fixture;
  private final List<AlertMessage> received = new ArrayList<>();
  private HealthEventPlanner events = new HealthEventPlanner(cluster.state());
  private Set<String> unchecked = Set.of();
  private boolean receiving = true;

  AlertPlannerTest() {
    cluster.finalizeUpgrade();
    cluster.updateService("db", SpecModifier.networks("back"));
    cluster.service("web", 1, SpecModifier.networks("back"));
    cluster.service("blog", 1, SpecModifier.labels(Map.of(Stack.NAMESPACE_LABEL, "press")));
    cluster.put(Samples.backup("nightly", "data"));
    create(SPEC);
  }

  private void create(Notification.Spec spec) {
    cluster.put(new Notification(Metadata.of(Samples.id("chat"), "chat", Map.of()), spec, 0, ""));
  }

  private Notification stored() {
    return AlertPlanner.notifications(cluster.state()).getFirst();
  }

  private static Problem degraded(String kind, String name, HealthReason reason) {
    return new Problem(
        kind,
        Samples.id(name).toString(),
        name,
        HealthView.degraded(reason, "text", Instant.EPOCH));
  }

  private static Problem service(String name, HealthReason reason) {
    return degraded("service", name, reason);
  }

  private static Problem progressing(Problem problem) {
    return new Problem(
        problem.kind(),
        problem.id(),
        problem.name(),
        HealthView.progressing(STARTING, "", Instant.EPOCH));
  }

  private Problem standby() {
    return new Problem(
        "volume",
        database.volume("data").id().toString(),
        "data",
        HealthView.degraded(STANDBY_STALE, "", Instant.EPOCH));
  }

  private Problem fail(String node) {
    database.setState(node, Node.State.DOWN);
    return degraded("node", node, DOWN);
  }

  /** Evaluates the same problems for some time, and returns the messages of that time. */
  private List<String> run(int seconds, Problem... problems) {
    int before = received.size();
    for (int time = 0; time < seconds; time += 10) {
      ProblemIndex index =
          new ProblemIndex(cluster.state(), cluster.now(), List.of(problems), unchecked);
      AlertPlanner.plan(index).forEach(cluster::put);
      events.plan(index).forEach(event -> cluster.apply(new Mutation.EmitEvent(event)));
      AlertState alerts = AlertState.of(stored());
      if (receiving && !alerts.outbox().isEmpty()) {
        received.addAll(alerts.outbox());
        cluster.put(alerts.withOutbox(List.of()).applyTo(stored()));
      }
      cluster.advanceTime(Duration.ofSeconds(10));
    }
    return received.stream().skip(before).map(it -> it.status() + " " + it.reason()).toList();
  }

  @Test
  void alertsAfterAMinuteAndWritesOnlyOnTransitions() {
    Problem crash = service("web", CRASH_LOOP);
    assertThat(run(60, crash)).isEmpty();
    assertThat(run(10, crash)).containsExactly("FIRING CrashLoop");
    Revision revision = cluster.state().revision();
    events = new HealthEventPlanner(cluster.state());
    run(600, crash);
    run(600, progressing(crash));
    assertThat(cluster.state().revision()).isEqualTo(revision);
    assertThat(run(70)).containsExactly("RESOLVED CrashLoop");
    assertThat(received.getLast().id()).isEqualTo(received.getFirst().id());
    run(300);
    assertThat(stored().alertState()).isNull();

    List<Event> health =
        cluster
            .state()
            .events()
            .filter(it -> it.source().equals(HealthEventPlanner.SOURCE))
            .toList();
    assertThat(health).extracting(Event::reason).containsExactly("Degraded", "Recovered");
    assertThat(health)
        .noneMatch(SPEC.withAlerts(false)::accepts)
        .anyMatch(SPEC.withAlerts(false).withReasons(List.of("Degraded"))::accepts);
  }

  @Test
  void healthEventDoesNotCountAsProgress() {
    cluster.service("agent", 1, SpecModifier.mode(new ServiceSpec.Mode.Global()));
    cluster.advanceTime(Duration.ofHours(1));
    run(70, degraded("node", "c", ENGINE_SETTING));
    assertThat(
            new ClusterHealth(cluster.state(), cluster.now())
                .of(cluster.service("agent"))
                .knownReason())
        .isEqualTo(HealthReason.STALLED);
  }

  @Test
  void shortProblemsSendNothing() {
    for (int i = 0; i < 10; i++) {
      run(30, degraded("node", "b", MANAGER_UNREACHABLE));
      run(70);
    }
    assertThat(received).isEmpty();
  }

  @Test
  void flappingAlertsOnceAndRecoversOnce() {
    for (int i = 0; i < 20; i++) {
      run(10, service("web", CRASH_LOOP));
      run(30, progressing(service("web", CRASH_LOOP)));
      run(40);
    }
    assertThat(received).hasSize(1);
    assertThat(run(100)).containsExactly("RESOLVED CrashLoop");
  }

  @Test
  void slowFlappingKeepsTheSecondAlertOpen() {
    for (int i = 0; i < 10; i++) {
      run(90, service("web", CRASH_LOOP));
      run(120);
    }
    assertThat(received).hasSize(3);
  }

  @Test
  void changingReasonDoesNotPostponeTheAlert() {
    run(40, service("web", IMAGE_ERROR));
    assertThat(run(30, service("web", CRASH_LOOP))).containsExactly("FIRING CrashLoop");
  }

  @Test
  void oldAlertDoesNotHideANewReasonOfItsObject() {
    Problem setting = degraded("node", "c", ENGINE_SETTING);
    run(600, setting);
    assertThat(run(600, fail("c"))).containsExactly("FIRING Down");
    cluster.node("c", Node.State.READY);
    assertThat(run(70, setting)).containsExactly("RESOLVED Down");
    assertThat(received.getLast().summary())
        .isEqualTo("node c is still degraded (EngineSetting), but no longer because of Down");
  }

  @Test
  void alertNamesTheCauseEvenIfAnEffectIsOlder() {
    cluster.service("migrate", 1, SpecModifier.labels(Map.of(Stack.NAMESPACE_LABEL, "press")));
    Problem waiting = service("blog", HealthReason.DEPENDENCY_FAILED);
    run(40, waiting);

    assertThat(run(600, service("migrate", HealthReason.JOB_FAILED), waiting))
        .containsExactly("FIRING JobFailed");
    assertThat(run(70)).containsExactly("RESOLVED JobFailed");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void waitingServicesShareAnAlertOnlyIfTheirStacksAreRelated(boolean related) {
    cluster.service(
        "shop",
        1,
        SpecModifier.labels(Map.of(Stack.NAMESPACE_LABEL, "shop")),
        spec -> spec.withStackDependencies(related ? List.of("press") : List.of()));

    assertThat(
            run(
                600,
                service("blog", HealthReason.DEPENDENCY_FAILED),
                service("shop", HealthReason.DEPENDENCY_FAILED)))
        .hasSize(related ? 1 : 2);
  }

  @Test
  void timeThatFailedRequestsHaveWaitedCountsTowardTheAlert() {
    RouteFailure hanging =
        new RouteFailure("shop.test", cluster.now(), false, cluster.now(), 9, 9, 50_000);
    cluster.apply(new Mutation.ReportRoutes(cluster.service("web").id(), List.of(hanging)));
    Problem failing = service("web", HealthReason.REQUESTS_FAILING);

    assertThat(run(10, failing)).isEmpty();
    assertThat(run(10, failing)).containsExactly("FIRING RequestsFailing");
  }

  @Test
  void summaryNamesAFailingRoute() {
    run(70, fail("c"), degraded("route", "shop.test", HealthReason.SERVICE_UNAVAILABLE));

    assertThat(received.getFirst().summary())
        .isEqualTo("node c is degraded (Down), with 1 related problem; route shop.test is failing");
  }

  @ParameterizedTest
  @CsvSource({
    "PROXY_UNAVAILABLE, failing",
    "CERTIFICATE_EXPIRED, failing",
    "RENEWAL_FAILED, degraded"
  })
  void summaryOfARouteShowsWhetherItsClientsGetErrors(HealthReason reason, String expected) {
    run(70, degraded("route", "shop.test", reason));

    assertThat(received.getFirst().summary())
        .isEqualTo("route shop.test is %s (%s)", expected, reason.wireName());
  }

  @Test
  void proxyAndTheAddressThatNeedsItShareAnAlert() {
    cluster.service(ProxyService.NAME, 1);
    Problem proxy = service(ProxyService.NAME, IMAGE_ERROR);
    run(10, proxy);

    assertThat(run(600, proxy, degraded("floatingaddress", "public", HealthReason.HOLDER_DEGRADED)))
        .containsExactly("FIRING ImageError");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void backupThatRunsAgainAfterAnOutageAlertsOnlyIfItFails(boolean succeeds) {
    Problem backup = degraded("backup", "nightly", BACKUP_FAILED);
    assertThat(run(70, fail("a"), backup)).containsExactly("FIRING Down");
    cluster.node("a", Node.State.READY);
    ScheduledBackup idle = Samples.backup("nightly", "data");
    cluster.put(idle.withHistory(idle.history().enqueue(null)));
    assertThat(run(600, backup)).isEmpty();

    cluster.put(idle);

    assertThat(succeeds ? run(70) : run(70, backup))
        .isEqualTo(
            succeeds ? List.of("RESOLVED Down") : List.of("FIRING BackupFailed", "RESOLVED Down"));
  }

  @Test
  void unrelatedSitesHaveSeparateAlertsAndRecoveries() {
    Problem blog = service("blog", REQUESTS_FAILING);
    assertThat(run(70, service("web", REQUESTS_FAILING), blog)).hasSize(2);
    assertThat(run(70, blog)).containsExactly("RESOLVED RequestsFailing");
  }

  @Test
  void recoveryHasTheSubjectOfItsAlert() {
    run(30, service("blog", IMAGE_ERROR), service("web", IMAGE_ERROR));
    run(40, service("web", IMAGE_ERROR), service("blog", IMAGE_ERROR));
    run(70);
    assertThat(received).hasSize(2).allMatch(it -> it.summary().startsWith("service web"));
  }

  @Test
  void lostNodeExplainsLaterEffectsButNoUnrelatedProblem() {
    Problem node = fail("a");
    Problem quorum = degraded("cluster", "default", QUORUM_AT_RISK);
    Problem db = service("db", VOLUME_UNAVAILABLE);
    Problem web = service("web", REQUESTS_FAILING);
    assertThat(run(70, quorum, node, db)).containsExactly("FIRING Down");
    assertThat(received.getFirst().objects())
        .extracting(AffectedObject::name)
        .containsExactly("a", "default", "db");
    assertThat(
            run(
                900,
                quorum,
                node,
                db,
                web,
                standby(),
                degraded("backup", "nightly", BACKUP_FAILED)))
        .isEmpty();

    Problem blog = service("blog", CRASH_LOOP);
    assertThat(run(70, node, db, web, blog)).containsExactly("FIRING CrashLoop");
    cluster.updateService("web", SpecModifier.image("web:2"));
    assertThat(run(190, node, db, web, blog)).containsExactly("FIRING RequestsFailing");
  }

  @Test
  void effectThatOutlastsItsCauseGetsItsOwnAlert() {
    Problem web = service("web", CRASH_LOOP);
    run(100, fail("a"), service("db", VOLUME_UNAVAILABLE), web);
    cluster.node("a", Node.State.READY);
    assertThat(run(170, web)).isEmpty();
    assertThat(run(30, web)).containsExactly("FIRING CrashLoop", "RESOLVED Down");
  }

  @Test
  void unreportedNodeOutageDoesNotPostponeTheAlertForFailingRequests() {
    Problem web = service("web", REQUESTS_FAILING);
    assertThat(run(50, fail("a"), service("db", VOLUME_UNAVAILABLE), web)).isEmpty();
    cluster.node("a", Node.State.READY);
    assertThat(run(20, web)).containsExactly("FIRING RequestsFailing");
    assertThat(run(70)).containsExactly("RESOLVED RequestsFailing");
  }

  @Test
  void shortRecurringProblemDoesNotKeepAnAlertOpen() {
    Problem web = service("web", REQUESTS_FAILING);
    for (int outages = 1; outages <= 2; outages++) {
      run(100, web);
      run(50);
      for (int i = 0; i < 5; i++) {
        run(20, web);
        run(100);
      }
      assertThat(received).hasSize(2 * outages);
    }
  }

  @Test
  void sharedAlertDoesNotHideTheReturnOfOneCause() {
    Problem blog = service("blog", IMAGE_ERROR);
    assertThat(run(70, blog, service("web", IMAGE_ERROR))).hasSize(1);
    assertThat(run(900, blog)).isEmpty();
    assertThat(run(70, blog, service("web", IMAGE_ERROR))).containsExactly("FIRING ImageError");
    assertThat(run(600)).hasSize(2);
  }

  @Test
  void maintenanceIsSilentUnlessTheNodeDoesNotReturn() {
    cluster.node("b", Node.Availability.DRAIN);
    run(600, fail("b"), degraded("cluster", "default", QUORUM_AT_RISK), standby());
    cluster.node("b", Node.State.READY).node("b", Node.Availability.ACTIVE);
    run(120, standby());
    run(120);
    assertThat(received).isEmpty();
    cluster.node("c", Node.Availability.DRAIN);
    assertThat(run(920, fail("c"))).containsExactly("FIRING Down");
  }

  @Test
  void maintenanceThatStopsAServiceAlerts() {
    cluster.node("a", Node.Availability.DRAIN);
    assertThat(run(70, fail("a"), service("db", VOLUME_UNAVAILABLE)))
        .containsExactly("FIRING Down");
  }

  @Test
  void missingNodeCheckIsNotARecovery() {
    Problem expiring = degraded("certificate", "b", CERTIFICATE_EXPIRING);
    run(70, expiring);
    unchecked = Set.of(expiring.id());
    assertThat(run(600)).isEmpty();
    unchecked = Set.of();
    assertThat(run(70)).containsExactly("RESOLVED CertificateExpiring");
  }

  @Test
  void filtersSelectProblemsAndKeepTheirCause() {
    Problem[] problems = {
      fail("a"), service("db", VOLUME_UNAVAILABLE), service("blog", CRASH_LOOP)
    };
    create(SPEC.withKinds(List.of(Kind.STACK)).withNames(List.of("press")));
    assertThat(run(600, problems)).containsExactly("FIRING CrashLoop");
    create(SPEC.withNames(List.of("d*")));
    assertThat(run(600, problems)).containsExactly("FIRING Down");
    create(SPEC.withKinds(List.of(Kind.BACKUP)));
    assertThat(run(600, problems)).isEmpty();
  }

  @Test
  void backlogIsBoundedAndKeepsEveryOpenAlert() {
    receiving = false;
    for (int i = 0; i < 30; i++) {
      run(70, service("short" + i, CRASH_LOOP));
    }
    Problem[] lasting =
        IntStream.range(0, 30)
            .mapToObj(i -> service("long" + i, IMAGE_ERROR))
            .toArray(Problem[]::new);
    for (int i = 1; i <= lasting.length; i++) {
      run(70, Arrays.copyOf(lasting, i));
    }
    assertThat(AlertState.of(stored()).outbox()).hasSize(AlertOutbox.MAX_MESSAGES);
    receiving = true;
    assertThat(run(70, lasting)).endsWith("NOTICE AlertsDropped");
    assertThat(received)
        .flatExtracting(AlertMessage::objects)
        .filteredOn(it -> it.name().startsWith("long"))
        .hasSize(lasting.length);
  }

  @Test
  void problemsBeyondTheLimitStillAlert() {
    Problem[] many =
        IntStream.range(0, AlertPlanner.MAX_CAUSES + 50)
            .mapToObj(i -> service("s" + i, IMAGE_ERROR))
            .toArray(Problem[]::new);
    assertThat(run(70, many)).hasSize(2);
    assertThat(AlertState.of(stored()).causes()).hasSize(AlertPlanner.MAX_CAUSES + 1);
  }

  @Test
  void clockThatIsSetBackDoesNotPostponeAnAlert() {
    Problem crash = service("web", CRASH_LOOP);
    AlertPlanner.plan(
            new ProblemIndex(
                cluster.state(), cluster.now().plus(Duration.ofDays(1)), List.of(crash), Set.of()))
        .forEach(cluster::put);
    assertThat(run(70, crash)).containsExactly("FIRING CrashLoop");
  }

  @Test
  void lossesThatAreCloseTogetherShareOneNotice() {
    for (EventReason reason : List.of(EventReason.CLUSTER_FORCED, EventReason.QUORUM_RESTORED)) {
      cluster.apply(new Mutation.EmitEvent(Event.of("test", Samples.cluster(), reason, "text")));
      run(10);
    }
    assertThat(run(600)).containsExactly("NOTICE ClusterForced");
    assertThat(received.getFirst().objects()).hasSize(2);
  }

  @Test
  void lostNodeExplainsAMissingStandbyButNotAnAddressWithoutAHolder() {
    cluster.floatingAddress("front", spec -> spec);
    cluster.reportNetwork(
        "c",
        it ->
            it.withFloatingAddresses(List.of(FloatingAddressStatus.ready(Samples.id("front"), 1))));
    Problem node = fail("c");

    assertThat(
            run(300, node, degraded("floatingaddress", "front", HealthReason.FAILOVER_UNAVAILABLE)))
        .containsExactly("FIRING Down");
    assertThat(run(300, node, degraded("floatingaddress", "front", HealthReason.NO_HOLDER)))
        .containsExactly("FIRING NoHolder");
  }
}
