package dev.skep.controllers.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.FloatingAddressStatus.HookState;
import dev.skep.api.model.FloatingAddressStatus.Readiness;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Node;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.state.AddressReports;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.Kind;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Plan;
import dev.skep.controllers.service.GlobalServiceController;
import dev.skep.controllers.task.EvictionController;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FloatingAddressControllerTest {
  private static final Id ID = Samples.id("x");
  private static final FloatingAddress.Hook HOOK =
      new FloatingAddress.Hook("hook:1", List.of(), Map.of(), Map.of(), Duration.ofMinutes(1));

  private final ClusterFixture cluster =
      ClusterFixture.nodes("a", "b").floatingAddress("x", it -> it.withOnMove(HOOK));
  private int seenEvents;

  @BeforeEach
  void establishHolder() {
    hold("a", HookState.SUCCEEDED);
    cluster.reportAddress("b", "x", it -> it);
    assertThat(newEvents()).containsExactly("AddressMoved x: taken by a");
  }

  private void hold(String node, HookState hook) {
    cluster.reportAddress(node, "x", it -> it.withHeldSince(Instant.EPOCH).withHook(hook));
  }

  /** Reconciles under two leaders, of which the second must add nothing. */
  private List<String> newEvents() {
    FloatingAddressController controller = new FloatingAddressController();
    cluster.reconcile(controller, ID).newLeader();
    assertThat(cluster.plan(controller, ID).mutations()).isEmpty();
    List<String> added = cluster.events().stream().skip(seenEvents).toList();
    seenEvents += added.size();
    return added;
  }

  private void startProxy() {
    cluster.commit(Plan.of(Samples.create(ProxyService.spec(Ingress.Spec.DEFAULTS))));
    cluster.tasks(ProxyService.NAME, "a running@a", "b running@b");
  }

  private boolean keepsProxy(String node) {
    newEvents();
    cluster.reconcile(new GlobalServiceController(), Samples.id(ProxyService.NAME));
    cluster.reconcile(new EvictionController(), Samples.id(ProxyService.NAME));
    return cluster.newestTask(ProxyService.NAME, node).shouldRun();
  }

  @Test
  void moveIsRecordedWhenItsCauseIsKnown() {
    hold("b", HookState.SUCCEEDED);
    assertThat(newEvents()).isEmpty();

    cluster.reportAddress(
        "a", "x", it -> it.withProblem(ReasonCode.ADDRESS_PROXY_UNAVAILABLE.of()));
    assertThat(newEvents())
        .containsExactly(
            "AddressMoved x: moved from a to b, because a is not ready: the proxy is not serving");
  }

  @Test
  void moveNamesARemovedNode() {
    hold("b", HookState.SUCCEEDED);
    cluster.apply(new Mutation.Delete(Kind.NODE, Samples.id("a")));

    assertThat(newEvents())
        .containsExactly("AddressMoved x: moved from a to b, because a was removed");
  }

  @Test
  void recordingAMoveDoesNotOutdateTheReports() {
    AddressReports reports =
        AddressReports.of(
            cluster.state(), cluster.state().floatingAddresses().findAny().orElseThrow());

    assertThat(reports.reports()).hasSize(2).allMatch(reports::isCurrent);
  }

  @Test
  void conflictThatSeveralNodesFindIsRecordedOnce() {
    Reason conflict = ReasonCode.ADDRESS_IN_USE.of("10.9.0.1", "02:00:00:00:00:01");
    cluster.reportAddress("b", "x", it -> it.withProblem(conflict));
    assertThat(newEvents()).singleElement().asString().startsWith("AddressConflict x: on node b");

    cluster.reportAddress("a", "x", it -> it.withProblem(conflict));
    assertThat(newEvents()).isEmpty();
  }

  @Test
  void retriesOfAHookAreRecordedOnce() {
    List<String> events = new ArrayList<>();
    for (String error : List.of("first", "second")) {
      cluster.reportAddress(
          "a",
          "x",
          it ->
              it.withHeldSince(Instant.EPOCH)
                  .withHook(HookState.FAILED)
                  .withHookFailure(ReasonCode.MOVE_HOOK_FAILED.of(error)));
      events.addAll(newEvents());
    }

    assertThat(events).singleElement().asString().contains("MoveHookFailed", "first");
  }

  @ParameterizedTest
  @ValueSource(strings = {"drain", "shutdown", "constraint"})
  void oldProxyRunsUntilTheHookOfTheNewHolderHasSucceeded(String cause) {
    startProxy();
    switch (cause) {
      case "drain" -> cluster.node("a", Node.Availability.DRAIN);
      case "shutdown" -> cluster.node("a", Node.Departure.Kind.SHUTDOWN);
      default ->
          cluster.updateService(ProxyService.NAME, SpecModifier.constraints("node.hostname==b"));
    }
    assertThat(keepsProxy("a")).isTrue();

    cluster.reportAddress("a", "x", it -> it.withReadiness(Readiness.LEAVING));
    hold("b", HookState.FAILED);
    assertThat(keepsProxy("a")).isTrue();

    hold("b", HookState.SUCCEEDED);
    assertThat(keepsProxy("a")).isFalse();
  }

  @Test
  void oldProxyAlsoWaitsForASuccessorThatIsNotReadyYet() {
    startProxy();
    cluster
        .reportAddress("b", "x", it -> it.withReadiness(Readiness.DEGRADED))
        .node("a", Node.Availability.DRAIN);
    assertThat(keepsProxy("a")).isTrue();

    cluster.reportAddress("b", "x", it -> it.withReadiness(Readiness.UNABLE));
    assertThat(keepsProxy("a")).isFalse();
  }

  @Test
  void oldProxyRunsWhileTheHookFailsOnEveryNode() {
    startProxy();
    cluster
        .reportAddress("b", "x", it -> it.withReadiness(Readiness.DEGRADED))
        .reportAddress(
            "a",
            "x",
            it ->
                it.withHeldSince(Instant.EPOCH)
                    .withHook(HookState.FAILED)
                    .withReadiness(Readiness.DEGRADED))
        .node("a", Node.Availability.DRAIN);

    assertThat(keepsProxy("a")).isTrue();
  }

  @Test
  void shutdownOfAllNodesDoesNotWait() {
    startProxy();
    cluster.node("a", Node.Departure.Kind.SHUTDOWN).node("b", Node.Departure.Kind.SHUTDOWN);

    assertThat(keepsProxy("a")).isFalse();
  }
}
