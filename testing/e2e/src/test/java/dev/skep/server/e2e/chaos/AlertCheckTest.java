package dev.skep.server.e2e.chaos;

import static dev.skep.server.e2e.chaos.Event.Message.Type.FIRING;
import static dev.skep.server.e2e.chaos.Event.Message.Type.NOTICE;
import static dev.skep.server.e2e.chaos.Event.Message.Type.RESOLVED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.e2e.chaos.Check.Violation;
import dev.skep.server.e2e.chaos.Event.Disturbance;
import dev.skep.server.e2e.chaos.Event.Drill;
import dev.skep.server.e2e.chaos.Event.Heartbeat;
import dev.skep.server.e2e.chaos.Event.Message;
import dev.skep.server.e2e.chaos.Event.Request;
import dev.skep.server.e2e.chaos.Event.ResolutionWait;
import dev.skep.server.e2e.chaos.Event.Status;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Gives each rule of {@link AlertCheck} a history that it accepts, and one that it rejects. */
class AlertCheckTest {
  private static final String SILENT =
      "no alert was open and no heartbeat was missing although web through node-1 failed";
  private static final int END = 600;

  private final List<Event> events = new ArrayList<>();

  @BeforeEach
  void sendHeartbeats() {
    for (int second = 0; second <= END; second += 5) {
      events.add(new Heartbeat(at(second)));
    }
  }

  private static Instant at(int second) {
    return Instant.EPOCH.plusSeconds(second);
  }

  private void dropHeartbeats(int after, int before) {
    events.removeIf(it ->
        it instanceof Heartbeat
            && it.start().isAfter(at(after))
            && it.start().isBefore(at(before)));
  }

  private void request(int second, Request.Outcome outcome) {
    events.add(new Request(at(second), at(second), "web through node-1", outcome, "500"));
  }

  private void outage(int from, int to) {
    request(from, Request.Outcome.FAILED);
    request(to, Request.Outcome.TIMED_OUT);
  }

  private void healthy(int from, int to) {
    for (int second = from; second <= to; second++) {
      events.add(new Status(at(second), at(second), "node-1", List.of()));
    }
  }

  private void receive(int second, Message.Type type, String id) {
    events.add(new Message(at(second), id, type, List.of("node node-1"), type.name()));
  }

  private List<String> violations() {
    History saved = SavedHistory.parse(SavedHistory.format(new History(events)));
    return Check.runAll(saved).stream().map(Violation::message).toList();
  }

  private void assertViolation(String text) {
    assertThat(violations()).singleElement().asString().contains("AlertCheck", text);
  }

  @Test
  void onlyAnUninterruptedOutageOfMoreThanTwoMinutesNeedsAnAlert() {
    outage(100, 220);
    assertThat(violations()).isEmpty();

    request(221, Request.Outcome.FAILED);
    assertViolation(SILENT);

    request(150, Request.Outcome.SUCCEEDED);
    assertThat(violations()).isEmpty();
  }

  @Test
  void earlierAlertLateAlertAndNoticeDoNotReportAnOutage() {
    outage(100, 400);
    receive(10, FIRING, "earlier");
    receive(90, RESOLVED, "earlier");
    receive(160, NOTICE, "failover");
    receive(251, FIRING, "late");
    assertViolation(SILENT);

    receive(250, FIRING, "in time");
    assertThat(violations()).isEmpty();
  }

  @Test
  void alertMustStayOpenWhileTheOutageLasts() {
    outage(100, 400);
    receive(170, FIRING, "a");
    assertThat(violations()).isEmpty();

    receive(240, RESOLVED, "a");
    assertViolation(SILENT);
  }

  @Test
  void alertMayBeInTransitWhenTheHistoryEnds() {
    outage(END - 130, END);
    assertThat(violations()).isEmpty();
  }

  @Test
  void missingHeartbeatReportsAnOutageButAnElectionDoesNot() {
    outage(100, 250);
    dropHeartbeats(150, 170);
    assertViolation(SILENT);

    dropHeartbeats(150, 200);
    assertThat(violations()).isEmpty();
  }

  @Test
  void heartbeatThatNeverArrivedReportsNothing() {
    events.clear();
    outage(100, 400);
    assertViolation(SILENT);
  }

  @Test
  void onlyMaintenanceOfTheRequestedNodeIsExempt() {
    outage(100, 250);
    events.add(new Disturbance(at(100), at(150), "drain (node-2, 45 s)"));
    events.add(new Disturbance(at(100), at(150), "power loss (node-1, 45 s)"));
    events.add(new Disturbance(at(100), at(120), "drain (node-1, 15 s)"));
    assertViolation(SILENT);

    events.add(new Disturbance(at(120), at(150), "reboot (node-1, 15 s)"));
    assertThat(violations()).isEmpty();
  }

  @Test
  void alertNeedsItsOwnRecoveryOnceTheTestHasWaited() {
    receive(100, FIRING, "a");
    receive(110, FIRING, "b");
    receive(250, RESOLVED, "b");
    assertThat(violations()).isEmpty();

    events.add(new ResolutionWait(at(200), at(560)));
    assertViolation("did not resolve message a");

    receive(260, RESOLVED, "a");
    assertThat(violations()).isEmpty();
  }

  @Test
  void recoveryNeedsAnEarlierAlert() {
    receive(100, RESOLVED, "a");
    receive(110, FIRING, "a");
    assertViolation("no alert preceded message a");

    receive(90, FIRING, "a");
    assertThat(violations()).isEmpty();
  }

  @Test
  void healthyClusterOpensNoAlert() {
    healthy(100, 200);
    receive(110, FIRING, "delayed");
    receive(170, RESOLVED, "delayed");
    assertThat(violations()).isEmpty();

    receive(140, FIRING, "a");
    assertViolation("a healthy cluster sent message a");
  }

  @Test
  void healthyClusterSendsHeartbeats() {
    healthy(100, 200);
    dropHeartbeats(0, 120);
    assertThat(violations()).isEmpty();

    dropHeartbeats(150, END + 1);
    assertViolation("sent no heartbeat for 50 s");
  }

  @Test
  void quietPeriodHasNoMessage() {
    events.add(new Drill(at(100), at(240), Drill.Kind.QUIET_PERIOD, ""));
    receive(99, NOTICE, "a");
    receive(241, NOTICE, "b");
    assertThat(violations()).isEmpty();

    receive(200, NOTICE, "c");
    assertViolation("the quiet period had 1 messages");
  }

  @Test
  void lossOfOneNodeCausesAtMostThreeMessages() {
    loseNode();
    assertThat(violations()).isEmpty();

    receive(180, FIRING, "a");
    assertViolation("the loss of one node had 4 messages");
  }

  @Test
  void drillNeedsALongOutageAndAnAlertAboutItsObject() {
    events.add(new Drill(at(100), at(400), Drill.Kind.BAD_RELEASE, "route web"));
    receive(170, FIRING, "a");
    assertViolation("the bad release caused no long outage");

    outage(100, 250);
    assertViolation("the bad release had no alert that names route web");

    events.add(new Message(at(180), "b", FIRING, List.of("service web", "route web"), ""));
    assertThat(violations()).isEmpty();
  }

  @Test
  void reportHasEveryMessageAndTheCounts() {
    loseNode();
    assertThat(AlertCheck.report(new History(events)))
        .containsExactly(
            "00:02:50.0  message a: FIRING",
            "00:03:00.0  message b: NOTICE",
            "00:05:20.0  message a: RESOLVED",
            "00:01:40.0  outage of 150 s: 1 alerts, 0 heartbeat gaps",
            "00:01:40.0  loss of one node, observed for 300 s: 3 messages, at most 3 allowed",
            "1 drills, 1 outages of more than 120 s, 3 messages, 1 alerts (1 resolved), 121 heartbeats (0 gaps)");
  }

  private void loseNode() {
    events.add(new Drill(at(100), at(400), Drill.Kind.NODE_LOSS, "node node-1"));
    outage(100, 250);
    receive(170, FIRING, "a");
    receive(180, NOTICE, "b");
    receive(320, RESOLVED, "a");
  }
}
