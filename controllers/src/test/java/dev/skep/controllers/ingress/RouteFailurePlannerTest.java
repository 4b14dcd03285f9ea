package dev.skep.controllers.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.Route;
import dev.skep.api.model.RouteSuspension;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SimulatedProxy;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.InMemoryStore;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Kind;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.rest.ProgressView;
import dev.skep.api.wire.rest.RecentRequestsView;
import dev.skep.api.wire.rest.RouteView;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.health.ServiceProgress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Sends traffic through two proxies, with the real intervals of samples and rounds. */
class RouteFailurePlannerTest {
  private static final String HOST = "wiki.test";
  private static final Id NODE = Samples.id("n");

  private Instant now = Instant.parse("2026-11-20T12:00:00Z");
  private final InMemoryStore store = new InMemoryStore(NODE, () -> now, Runnable::run);
  private final List<SimulatedProxy> proxies =
      new ArrayList<>(List.of(new SimulatedProxy(HOST, now), new SimulatedProxy(HOST, now)));
  private final Random random = new Random(1);
  private Optional<Duration> missingFor = Optional.empty();
  private List<String> unanswered = List.of();
  private double due;
  private int sequence;
  private int writes;

  RouteFailurePlannerTest() {
    var node = Samples.node("n");
    commit(
        new Mutation.RaiseFeatureLevel(2),
        new Mutation.Put(Samples.cluster()),
        new Mutation.Put(node.withDescription(node.description().withFeatureLevel(2))));
    var overlay =
        new Network.Spec("overlay", false, false, false, Map.of(), List.of(), List.of(), List.of());
    Id ingress = Samples.id(Network.INGRESS);
    commit(new Mutation.Put(new Network(Metadata.of(ingress, Network.INGRESS, Map.of()), overlay)));
    commit(
        new Mutation.AllocateNetwork(
            ingress, 4097, List.of(Network.Subnet.of(Cidr.parse("10.0.0.0/24")))));
    commit(
        Samples.create(Samples.spec("web", 1).withRoutes(List.of(Route.of(HOST, 80))))
            .toArray(Mutation[]::new));
    replaceTask();
    now = now.plusSeconds(600);
  }

  private void commit(Mutation... mutations) {
    store
        .commit(Transaction.of(Samples.id("commit " + ++sequence), List.of(mutations)))
        .toCompletableFuture()
        .join();
  }

  private Service web() {
    return store.state().serviceByName("web").orElseThrow();
  }

  private void replaceTask() {
    store.state().tasks().forEach(old -> commit(new Mutation.Delete(Kind.TASK, old.id())));
    Id task = Samples.id("task " + sequence);
    commit(
        new Mutation.Put(
            Task.pending(
                task, web().id(), web().revision(), SlotKey.numbered(1), TaskState.RUNNING)));
    commit(
        new Mutation.AllocateTask(task, List.of(Ipv4.parse("10.0.0." + (10 + sequence)))),
        new Mutation.AssignTask(task, NODE, "assigned"),
        new Mutation.ReportTask(task, NODE, Task.Status.of(TaskState.RUNNING, "")));
  }

  private RouteFailurePlanner planner() {
    return new RouteFailurePlanner(
        store.state(),
        proxies.stream()
            .map(it -> it.report(now))
            .map(it -> new RecentRequestsView(it.measuredSeconds(), it.routes(), unanswered))
            .toList(),
        missingFor,
        now);
  }

  private void run(int seconds, double rate, double errorRate) {
    for (int i = 0; i < seconds; i++) {
      now = now.plusSeconds(1);
      long interval = RouteFailurePlanner.interval(store.state(), now).toSeconds();
      Instant sampledAt =
          now.plusSeconds(interval == 1 ? 0 : Math.floorMod(1 - now.getEpochSecond(), 5));
      for (due += rate; due >= 1; due--) {
        proxies
            .get(random.nextInt(proxies.size()))
            .record(sampledAt, 1, random.nextDouble() < errorRate ? 1 : 0);
      }
      if (now.getEpochSecond() % interval == 0) {
        planner()
            .plan()
            .forEach(report -> {
              commit(report);
              writes++;
            });
      }
    }
  }

  private String reason() {
    return new ClusterHealth(store.state(), now).of(web()).reason();
  }

  private String progress() {
    return ServiceProgress.of(
            store.state(),
            web(),
            Optional.empty(),
            false,
            _ -> {
              throw new AssertionError("no task has failed");
            })
        .state();
  }

  @ParameterizedTest
  @CsvSource({"100, 30, 45", "1, 30, 45", "0.05, 140, 200"})
  void outageAndRecoveryAreDetectedInTimeWithOneWriteEach(
      double rate, int detection, int recovery) {
    long version = web().meta().version();
    for (int offset = 0; offset < 10; offset++) {
      run(300 + Math.floorMod(offset - now.getEpochSecond(), 10), rate, 0);
      run(detection, rate, 1);
      assertThat(reason()).as("offset %d", offset).isEqualTo("RequestsFailing");
      assertThat(new ClusterHealth(store.state(), now).ofTasks(web()).reason())
          .isEqualTo("Running");
      run(400, rate, 1);
      run(recovery, rate, 0);
      assertThat(reason()).isEqualTo("Running");
    }
    assertThat(writes).isEqualTo(20);
    assertThat(web().meta().version()).isEqualTo(version);
  }

  @ParameterizedTest
  @CsvSource({"0.05, 0.1, 0", "1, 0.1, 0", "20, 0.3, 0", "0.05, 0.7, 1", "1, 0.6, 1", "20, 0.5, 1"})
  void steadyErrorRateDoesNotFlap(double rate, double errorRate, int expectedWrites) {
    run(7_200, rate, errorRate);
    assertThat(writes).isEqualTo(expectedWrites);
  }

  @Test
  void burstOfErrorsOnAQuietSiteIsNotAFailure() {
    run(2, 20, 1);
    run(400, 0, 0);
    assertThat(writes).isZero();
  }

  @Test
  void failureOfAQuietSiteEndsOnlyWithASuccess() {
    run(60, 1, 1);
    run(3_600, 0, 0);
    run(1, 1, 1);
    run(600, 0, 0);
    assertThat(reason()).isEqualTo("RequestsFailing");
    assertThat(writes).isEqualTo(1);
    run(1, 1, 0);
    run(15, 0, 0);
    assertThat(reason()).isEqualTo("Running");
  }

  @Test
  void lostCountsAndMissingProxiesAreNotARecovery() {
    run(400, 1, 1);
    proxies.replaceAll(_ -> new SimulatedProxy(HOST, now));
    run(100, 0, 0);
    missingFor = Optional.of(Duration.ZERO);
    run(50, 1, 0);
    assertThat(writes).isEqualTo(1);

    missingFor = Optional.of(RouteFailurePlanner.REPORT_TIMEOUT);
    run(10, 1, 0);
    assertThat(reason()).isEqualTo("Running");
  }

  @Test
  void badReleaseIsSuspectedWithinItsMonitorPeriodAndThenFails() {
    run(300, 1, 0);
    replaceTask();
    run(3, 1, 1);
    for (int second = 3; second < 30; second++) {
      assertThat(progress()).isEqualTo(ProgressView.MONITORING);
      run(1, 1, 1);
    }
    assertThat(progress()).isEqualTo(ProgressView.FAILED);
  }

  @ParameterizedTest
  @CsvSource({"1, RequestsFailing", "0, Running"})
  void releaseThatHasAnsweredNoRequestWaitsForResponsesOrTimeouts(int errorRate, String outcome) {
    replaceTask();
    unanswered = List.of(HOST);
    run(65, 0, 0);
    assertThat(progress()).isEqualTo(ProgressView.MONITORING);

    unanswered = errorRate == 0 ? List.of() : unanswered;
    run(30, 1, errorRate);

    assertThat(reason()).isEqualTo(outcome);
  }

  @Test
  void releaseWhoseOnlyResponseFailedWaitsForMoreRequests() {
    replaceTask();
    run(2, 0.5, 1);
    assertThat(progress()).isEqualTo(ProgressView.MONITORING);
    run(30, 0, 0);
    assertThat(progress()).isEqualTo(ProgressView.DONE);
  }

  @Test
  void errorsWhileAnApplicationStartsDoNotDegradeIt() {
    replaceTask();
    run(8, 5, 1);
    assertThat(reason()).isEqualTo("VerifyingRequests");
    run(4, 5, 0);
    assertThat(progress()).isEqualTo(ProgressView.DONE);
    run(300, 0, 0);
    assertThat(writes).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource({
    "100, 0, 5, done",
    "1, 0, 6, done",
    "0.05, 0, 80, done",
    "0, 0, 80, done",
    "20, 0.35, 80, done",
    "1, 1, 30, failed",
    "0.05, 1, 80, failed"
  })
  void fixIsJudgedOnlyByItsOwnRequests(double rate, double errorRate, int seconds, String outcome) {
    run(300, Math.max(rate, 0.05), 1);
    assertThat(progress()).isEqualTo(ProgressView.FAILED);
    replaceTask();
    assertThat(progress()).isEqualTo(ProgressView.MONITORING);
    assertThat(reason()).isEqualTo("RequestsFailing");
    run(seconds, rate, errorRate);
    assertThat(progress()).isEqualTo(outcome);
    run(300, rate, errorRate);
    assertThat(writes).isEqualTo(2);
  }

  @Test
  void trafficIsSummedWithoutInvalidReports() {
    proxies.getFirst().record(now, 10, 1);
    proxies.getLast().record(now, 5, 2);
    proxies.add(new SimulatedProxy(HOST, now));
    proxies.getLast().record(now, 1, 50);
    assertThat(planner().traffic().routes()).containsEntry(HOST, new RouteView.Traffic(15, 3, 12));
  }

  @Test
  void suspensionNeitherStartsNorEndsAFailure() {
    Mutation suspend =
        new Mutation.Put(
            new RouteSuspension(Metadata.of(Samples.id(HOST), HOST, Map.of()), List.of()));
    commit(suspend);
    run(60, 1, 1);
    assertThat(reason()).isEqualTo("Running");

    commit(new Mutation.Delete(Kind.ROUTE_SUSPENSION, Samples.id(HOST)));
    run(60, 1, 1);
    commit(suspend);
    replaceTask();
    run(400, 0, 0);
    assertThat(reason()).isEqualTo("RequestsFailing");

    run(30, 1, 0);
    assertThat(reason()).isEqualTo("Running");
  }
}
