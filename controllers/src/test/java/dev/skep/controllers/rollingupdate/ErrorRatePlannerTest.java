package dev.skep.controllers.rollingupdate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ReleaseDefaults;
import dev.skep.api.model.RolloutReview;
import dev.skep.api.model.RolloutSpec;
import dev.skep.api.model.Route;
import dev.skep.api.model.RouteSuspension;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.UpdateCountsView;
import dev.skep.api.wire.rest.UpdateCountsView.Responses;
import dev.skep.controllers.ClusterFixture;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests which reports count, and when a result is recorded. Nodes a and b run a proxy. */
class ErrorRatePlannerTest {
  private static final Responses GOOD = new Responses(1000, 0);
  private static final Responses BAD = new Responses(1000, 500);

  private final ClusterFixture fixture =
      ClusterFixture.nodes("a", "b", "c")
          .service(ProxyService.NAME, 2)
          .tasks(ProxyService.NAME, "1 running@a", "2 running@b")
          .service("web", 1, spec -> spec.withRollout(new RolloutSpec(0.01, null)));

  private long pending;

  private void update(@Nullable Instant checkRequestedAt) {
    Service web = fixture.service("web");
    UpdateStatus status = UpdateStatus.updating(web.revision(), fixture.now(), 1);
    fixture.apply(
        new Mutation.ReportUpdate(
            web.id(),
            status.withPhase(UpdateStatus.Phase.ROLLING).withCheckRequestedAt(checkRequestedAt)));
  }

  private UpdateCountsView counts(Responses updated, long rolloutOffset, long refused) {
    Service web = fixture.service("web");
    return new UpdateCountsView(
        List.of(
            new UpdateCountsView.Update(
                web.id().toString(),
                web.rollout() + rolloutOffset,
                updated,
                GOOD,
                GOOD,
                refused,
                pending)));
  }

  private String plan(
      Duration waited, UpdateCountsView fromA, String other, UpdateCountsView fromOther) {
    Map<Id, UpdateCountsView> reports =
        Map.of(Samples.id("a"), fromA, Samples.id(other), fromOther);
    return ErrorRatePlanner.plan(
            fixture.state(), fixture.service("web"), reports, waited, fixture.now())
        .map(Reason::code)
        .orElse("");
  }

  @Test
  void onlyAFailureIsRecordedWithoutARequest() {
    update(null);

    assertThat(plan(Duration.ofHours(1), counts(GOOD, 0, 0), "b", counts(GOOD, 0, 0))).isEmpty();
    assertThat(plan(Duration.ZERO, counts(BAD, 0, 0), "c", counts(GOOD, 0, 0)))
        .isEqualTo("ErrorRateExceeded");
  }

  @Test
  void requestWaitsUntilUnansweredRequestsHaveTimedOut() {
    update(fixture.now());
    pending = 30;
    UpdateCountsView hanging = counts(new Responses(30, 0), 0, 0);
    UpdateCountsView busy = counts(GOOD, 0, 0);

    assertThat(plan(Route.DEFAULT_TIMEOUT, hanging, "b", hanging)).isEmpty();
    assertThat(plan(Duration.ofMinutes(2), hanging, "b", hanging)).isEqualTo("ErrorRateUnknown");
    assertThat(plan(Duration.ZERO, busy, "b", busy)).isEqualTo("ErrorRateAccepted");
  }

  @Test
  void requestWaitsForAValidReportFromEveryProxy() {
    update(fixture.now());
    UpdateCountsView good = counts(GOOD, 0, 0);

    assertThat(plan(Duration.ZERO, good, "b", good)).isEqualTo("ErrorRateAccepted");
    assertThat(plan(Duration.ZERO, good, "c", counts(BAD, 0, 0))).isEmpty();
    assertThat(plan(Duration.ZERO, good, "b", counts(BAD, -1, 0))).isEmpty();
    assertThat(plan(Duration.ZERO, good, "b", counts(new Responses(1, 900), 0, 0))).isEmpty();
    assertThat(plan(Duration.ZERO, good, "b", counts(new Responses(Long.MAX_VALUE, 0), 0, 0)))
        .isEmpty();
    assertThat(plan(ErrorRatePlanner.REPORT_TIMEOUT, good, "c", good))
        .isEqualTo("ErrorRateUnknown");
  }

  @Test
  void refusedConnectionsFailOnlyTasksThatHaveNotAnsweredByTheEnd() {
    UpdateCountsView refused = counts(Responses.NONE, 0, 50);
    update(null);
    assertThat(plan(Duration.ZERO, refused, "b", refused)).isEmpty();

    update(fixture.now());
    assertThat(plan(Duration.ZERO, refused, "b", refused)).isEqualTo("ErrorRateExceeded");
    assertThat(plan(Duration.ZERO, refused, "b", counts(GOOD, 0, 50)))
        .isEqualTo("ErrorRateAccepted");
  }

  @Test
  void defaultCheckIgnoresTheRefusalsOfATaskThatStarts() {
    fixture.updateService("web", spec -> spec.withReleaseDefaults(ReleaseDefaults.ALL));
    update(fixture.now());
    UpdateCountsView retried = counts(Responses.NONE, 0, 50);
    UpdateCountsView failed = counts(new Responses(50, 50), 0, 50);

    assertThat(plan(Duration.ZERO, retried, "b", retried)).isEqualTo("ErrorRateUnknown");
    assertThat(plan(Duration.ZERO, failed, "b", failed)).isEqualTo("ErrorRateUnknown");
    assertThat(plan(Duration.ZERO, failed, "b", counts(BAD, 0, 0))).isEqualTo("ErrorRateExceeded");
  }

  @Test
  void refusalsThatOldTasksHaveAnsweredHideNoErrors() {
    fixture.updateService(
        "web",
        spec ->
            spec.withReleaseDefaults(ReleaseDefaults.ALL)
                .withUpdate(spec.update().withOrder(Order.START_FIRST)));
    update(fixture.now());
    UpdateCountsView failed = counts(new Responses(50, 50), 0, 50);

    assertThat(plan(Duration.ZERO, failed, "b", failed)).isEqualTo("ErrorRateExceeded");
  }

  @Test
  void recordedErrorsOutlastTheCountsOfTheProxies() {
    UpdateCountsView none = counts(Responses.NONE, 0, 0);
    UpdateCountsView elevated = counts(new Responses(5, 2), 0, 0);
    update(null);
    assertThat(plan(Duration.ZERO, elevated, "b", none)).isEqualTo("ErrorRateElevated");
    record(ReasonCode.ERROR_RATE_ELEVATED.of(2, 5, 0, 2000));
    assertThat(plan(Duration.ZERO, elevated, "b", none)).isEmpty();

    update(fixture.now());
    assertThat(plan(Duration.ZERO, none, "b", none)).isEqualTo("ErrorRateCheckExtended");
    assertThat(plan(Duration.ZERO, none, "b", counts(GOOD, 0, 0))).isEqualTo("ErrorRateAccepted");
    fixture.advanceTime(ErrorRatePlanner.MIN_EXTENSION);
    assertThat(plan(Duration.ZERO, none, "b", none)).isEqualTo("ErrorRateUndecided");
  }

  @Test
  void fewRefusedConnectionsExtendTheCheckUntilTheTaskResponds() {
    UpdateCountsView refused = counts(Responses.NONE, 0, 3);
    update(fixture.now());
    assertThat(plan(Duration.ZERO, refused, "b", refused)).isEqualTo("ErrorRateCheckExtended");
    record(ReasonCode.ERROR_RATE_ELEVATED.of(6, 6, 0, 2000));

    assertThat(plan(Duration.ZERO, refused, "b", counts(new Responses(1, 0), 0, 3)))
        .isEqualTo("ErrorRateUnknown");
  }

  private void record(Reason result) {
    fixture.put(fixture.service("web").withReview(RolloutReview.NONE.withErrorRate(result)));
  }

  @Test
  void canaryWithoutRequestsRunsAgainAfterASuspension() {
    Duration duration = Duration.ofMinutes(1);
    fixture.updateService(
        "web",
        spec ->
            spec.withRoutes(List.of(Route.of("a.test", 80)))
                .withRollout(new RolloutSpec(0.01, new RolloutSpec.Canary(1, 10, duration))));
    Service web = fixture.service("web");
    UpdateStatus status =
        UpdateStatus.updating(web.revision(), fixture.now(), 1)
            .withPhase(UpdateStatus.Phase.CANARY)
            .withCheckRequestedAt(fixture.now());
    fixture.apply(new Mutation.ReportUpdate(web.id(), status));
    fixture.put(new RouteSuspension(Metadata.of(Samples.id("s"), "a.test", Map.of()), List.of()));
    UpdateCountsView none = counts(Responses.NONE, 0, 0);

    assertThat(plan(Duration.ZERO, none, "b", none)).isEqualTo("CanaryAwaitsRequests");
    Reason waiting = ReasonCode.CANARY_AWAITS_REQUESTS.of("web", "a.test");
    assertThat(RolloutReview.NONE.withResult(waiting, status).answerTo(status)).isEmpty();
    record(waiting);
    assertThat(plan(Duration.ofHours(1), none, "b", none)).isEmpty();
    assertThat(plan(Duration.ZERO, none, "b", counts(BAD, 0, 0))).isEqualTo("ErrorRateExceeded");
    assertThat(plan(Duration.ZERO, none, "b", counts(GOOD, 0, 0))).isEqualTo("ErrorRateAccepted");

    fixture.apply(new Mutation.Delete(Kind.ROUTE_SUSPENSION, Samples.id("s")));
    assertThat(plan(Duration.ZERO, none, "b", none)).isEqualTo("CanaryServing");
    record(ReasonCode.CANARY_SERVING.of("web", 10, fixture.now().plus(duration)));
    assertThat(plan(Duration.ZERO, none, "b", none)).isEmpty();
    fixture.advanceTime(duration);
    assertThat(plan(Duration.ZERO, none, "b", none)).isEqualTo("ErrorRateUnknown");
  }
}
