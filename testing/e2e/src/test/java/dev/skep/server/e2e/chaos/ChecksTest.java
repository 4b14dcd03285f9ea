package dev.skep.server.e2e.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.e2e.chaos.Check.Violation;
import dev.skep.server.e2e.chaos.Event.AcceptedPost;
import dev.skep.server.e2e.chaos.Event.AddressHolders;
import dev.skep.server.e2e.chaos.Event.Delivery;
import dev.skep.server.e2e.chaos.Event.Deployment;
import dev.skep.server.e2e.chaos.Event.Disturbance;
import dev.skep.server.e2e.chaos.Event.ExpiringStacks;
import dev.skep.server.e2e.chaos.Event.Expiry;
import dev.skep.server.e2e.chaos.Event.FileCopy;
import dev.skep.server.e2e.chaos.Event.FullDisk;
import dev.skep.server.e2e.chaos.Event.ImageRun;
import dev.skep.server.e2e.chaos.Event.JobLogEntry;
import dev.skep.server.e2e.chaos.Event.JournalCopies;
import dev.skep.server.e2e.chaos.Event.JournalEntry;
import dev.skep.server.e2e.chaos.Event.JournalSnapshot;
import dev.skep.server.e2e.chaos.Event.Leftovers;
import dev.skep.server.e2e.chaos.Event.MemberReport;
import dev.skep.server.e2e.chaos.Event.MemberReport.Phase;
import dev.skep.server.e2e.chaos.Event.Note;
import dev.skep.server.e2e.chaos.Event.Page;
import dev.skep.server.e2e.chaos.Event.PortProbe;
import dev.skep.server.e2e.chaos.Event.Prune;
import dev.skep.server.e2e.chaos.Event.Read;
import dev.skep.server.e2e.chaos.Event.RecoveryWait;
import dev.skep.server.e2e.chaos.Event.Remedy;
import dev.skep.server.e2e.chaos.Event.Renewal;
import dev.skep.server.e2e.chaos.Event.RepeatedPush;
import dev.skep.server.e2e.chaos.Event.Request;
import dev.skep.server.e2e.chaos.Event.Restore;
import dev.skep.server.e2e.chaos.Event.Revision;
import dev.skep.server.e2e.chaos.Event.Rewind;
import dev.skep.server.e2e.chaos.Event.ScheduledRun;
import dev.skep.server.e2e.chaos.Event.Snapshot;
import dev.skep.server.e2e.chaos.Event.StandbyReport;
import dev.skep.server.e2e.chaos.Event.Status;
import dev.skep.server.e2e.chaos.Event.UnusableStandby;
import dev.skep.server.e2e.chaos.Event.VolumeDeleted;
import dev.skep.server.e2e.chaos.Event.Write;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntUnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Gives each check histories that it must accept, and histories that it must reject. */
class ChecksTest {
  private static final Problem NODE_DOWN = new Problem("node node-2: Degraded (Down)", "is down");

  private final List<Event> events = new ArrayList<>();

  private static Instant at(int second) {
    return Instant.EPOCH.plusSeconds(second);
  }

  private static Rows rows(String ranges) {
    return Rows.parse("rows={" + ranges + "}").orElseThrow();
  }

  /** Runs the whole list, so that a check that is missing from it fails its tests. */
  private List<String> violations() {
    History history = new History(events);
    assertThat(SavedHistory.parse(SavedHistory.format(history))).isEqualTo(history);
    return Check.runAll(history).stream().map(Violation::message).toList();
  }

  private void assertViolation(String... parts) {
    assertThat(violations()).singleElement().asString().contains(parts);
  }

  /** Acknowledges row 1 at second 10, row 2 at second 20, and so on. */
  private void writeRows(int count) {
    for (int row = 1; row <= count; row++) {
      events.add(new Write(at(row * 10 - 1), at(row * 10), row));
    }
  }

  /** Samples a daemon once a minute for 90 minutes. */
  private void sampleMemory(IntUnaryOperator mebibytesAtMinute) {
    events.clear();
    for (int minute = 0; minute <= 90; minute++) {
      int memory = mebibytesAtMinute.applyAsInt(minute);
      events.add(
          new Event.Footprint(
              at(60 * minute), "node-1", memory, 40, 100, 60, 2, 15L * minute, 500));
    }
  }

  @Test
  void memoryMayGrowEarlyOrBrieflyButNotSteadily() {
    sampleMemory(minute -> 150 + 2 * Math.min(minute, 40) + (minute % 7 == 0 ? 80 : 0));
    assertThat(violations()).isEmpty();

    sampleMemory(minute -> 150 + minute);
    assertViolation("FootprintCheck", "node-1: memory (MiB) from 202 to 232");
  }

  /** Samples a layer store that holds a temporary image ever more often. */
  private void sampleLayers(IntUnaryOperator leakedMebibytesAtMinute) {
    events.clear();
    for (int minute = 0; minute <= 90; minute++) {
      int temporary = minute % 10 < minute / 10 - 1 ? 30 : 0;
      int layers = 2 + temporary + leakedMebibytesAtMinute.applyAsInt(minute);
      events.add(new Event.Footprint(at(60 * minute), "node-1", 150, 40, 100, 60, layers, 0, 500));
    }
  }

  @Test
  void layerStoreMayHoldTemporaryImagesButMustNotLeakALayer() {
    sampleLayers(_ -> 0);
    assertThat(violations()).isEmpty();

    sampleLayers(minute -> minute < 70 ? 0 : 10);
    assertViolation("FootprintCheck", "node-1: layer store (MiB) from 2 to 12");
  }

  @ParameterizedTest
  @CsvSource({"30, from 1560 to 2460", "0, from -1 to -1"})
  void metricHistoryMustBeRecordedWithinItsBudget(long perMinute, String trend) {
    for (int minute = 0; minute <= 90; minute++) {
      long history = perMinute == 0 ? -1 : perMinute * minute;
      events.add(new Event.Footprint(at(60 * minute), "node-1", 150, 40, 100, 60, 2, history, 500));
    }

    assertViolation("FootprintCheck", "node-1: metric history (KiB) " + trend);
  }

  private void read(int second, String ranges) {
    events.add(new Read(at(second), at(second + 1), rows(ranges)));
  }

  private void sampleStatus(int from, int to, Problem... problems) {
    for (int second = from; second <= to; second += 2) {
      events.add(new Status(at(second), at(second), "node-1", List.of(problems)));
    }
  }

  private void sendRequests(int from, int to, Request.Outcome outcome) {
    for (int second = from; second <= to; second += 2) {
      events.add(new Request(at(second), at(second + 1), "web", outcome, "503"));
    }
  }

  /** The first node writes two entries, and the second node writes one after a failover. */
  private void failOver(int reportedSecond, Set<String> diverged, JournalCopies.Copy... copies) {
    events.add(new JournalEntry(at(10), "node-1", "a/1"));
    events.add(new JournalEntry(at(20), "node-1", "a/2"));
    events.add(new StandbyReport(at(30), "node-1", at(reportedSecond)));
    events.add(new StandbyReport(at(50), "node-2", Instant.MIN));
    events.add(new JournalEntry(at(60), "node-2", "b/1"));
    events.add(new StandbyReport(at(70), "node-2", at(65)));
    events.add(new StandbyReport(at(80), "node-1", at(75)));
    events.add(new JournalCopies(at(90), Set.of("a/1", "b/1"), diverged, List.of(copies)));
  }

  @Test
  void failoverMayGiveUpEntriesAfterTheReportedTime() {
    failOver(15, Set.of("a/1", "a/2"));
    assertThat(violations()).isEmpty();
  }

  @Test
  void failoverMustKeepEntriesBeforeTheReportedTime() {
    failOver(25, Set.of("a/1", "a/2"));
    assertViolation("JournalCheck", "a/2", "reported time");
  }

  @Test
  void divergedCopyMustKeepTheEntriesThatAFailoverGaveUp() {
    failOver(15, Set.of());
    assertViolation("JournalCheck", "a/2", "diverged copy");
  }

  @Test
  void noRequestMayFailDuringAnUpgrade() {
    events.add(new Disturbance(at(10), at(20), Upgrade.INSTALL + "this release on node-1"));
    events.add(new Request(at(5), at(6), "web", Request.Outcome.FAILED, "503"));
    events.add(new Request(at(11), at(12), "web", Request.Outcome.SUCCEEDED, ""));
    assertThat(violations()).isEmpty();

    events.add(new Request(at(9), at(13), "web", Request.Outcome.TIMED_OUT, "timed out"));
    assertViolation("RestartCheck", "web failed during");
  }

  private static JournalCopies.Copy copyOn(String node) {
    return new JournalCopies.Copy(node, "copy/entries", Set.of("a/1", "a/2"));
  }

  private void followRemedy(int second, String diagnosis) {
    String advice =
        "; run 'skep volume failover journal_data', or as a last resort, restore s25 on node-3";
    events.add(new Remedy(at(second), new Problem("journal_writer", diagnosis + advice)));
  }

  @Test
  void remedyMayLeaveEntriesOnlyOnTheNodeThatTheStatusNamed() {
    followRemedy(40, "node-1 is down");
    failOver(15, Set.of("a/1", "a/2"), copyOn("node-1"));
    assertThat(violations()).isEmpty();

    events.clear();
    followRemedy(40, "node-1 is down");
    failOver(15, Set.of("a/1", "a/2"), copyOn("node-1"), copyOn("node-3"));
    assertViolation("JournalCheck", "a/2", "skep volume failover", "copy/entries on node-3 has it");
  }

  @Test
  void restoreMayGiveUpEntriesOfTheStandbyOnlyIfItsNodeIsNamed() {
    String advice = "node-1 is down; run 'skep volume restore --force journal_data'";
    events.add(new Remedy(at(40), new Problem("journal_writer", advice)));
    failOver(25, Set.of("a/1", "a/2"), copyOn("node-3"));
    assertViolation("JournalCheck", "a/2", "copy/entries on node-3 has it");

    String named = advice + ", but first check node node-3, which may have more data";
    events.set(0, new Remedy(at(40), new Problem("journal_writer", named)));
    assertThat(violations()).isEmpty();
  }

  @Test
  void lastResortIsNoFirstRemedy() {
    String advice = "wait for node node-3, or as a last resort, run 'skep volume restore data'";

    assertThat(new Problem("journal_writer", advice).remedy()).isEmpty();
  }

  @Test
  void onlyAnAutomaticFailoverMayIgnoreANewerSnapshot() {
    failOver(15, Set.of("a/1", "a/2"));
    snapshotJournal(25, "a/1", "a/2");
    // The journal has continued before this remedy.
    followRemedy(65, "node-2 is down");
    assertThat(violations()).isEmpty();

    followRemedy(40, "node-1 is down");
    assertViolation("JournalCheck", "a/2", "snapshot s25 has it");
  }

  @Test
  void remedyMayIgnoreASnapshotThatTheStatusNamed() {
    failOver(15, Set.of("a/1", "a/2"));
    snapshotJournal(25, "a/1", "a/2");
    followRemedy(40, "node-1 is down, and the newer snapshot s25 is not consistent");
    assertThat(violations()).isEmpty();
  }

  /** The only primary loses its second entry, and continues without it. */
  private void rewind(int copySecond, int reportedSecond) {
    events.clear();
    events.add(new JournalEntry(at(10), "node-1", "a/1"));
    events.add(new JournalEntry(at(20), "node-1", "a/2"));
    events.add(new Rewind(at(copySecond), at(35), "node-1"));
    events.add(new StandbyReport(at(30), "node-1", at(reportedSecond)));
    events.add(new JournalEntry(at(60), "node-1", "b/1"));
    events.add(new StandbyReport(at(70), "node-1", at(65)));
    events.add(new JournalCopies(at(90), Set.of("a/1", "b/1"), Set.of(), List.of()));
  }

  @Test
  void rewoundDiskMayLoseOnlyEntriesAfterItsCopyAndTheReportedTime() {
    rewind(12, 15);
    assertThat(violations()).isEmpty();

    rewind(12, 25);
    assertViolation("JournalCheck", "a/2", "reported time");

    rewind(22, 15);
    assertViolation("JournalCheck", "a/2", "diverged copy");
  }

  @Test
  void snapshotBeforeAReturnToThePrimaryMayLackOnlyEntriesAfterTheReportedTime() {
    events.add(new JournalEntry(at(10), "node-1", "a/1"));
    events.add(new JournalEntry(at(20), "node-1", "a/2"));
    events.add(new UnusableStandby(at(21), at(60)));
    events.add(new StandbyReport(at(30), "node-1", at(15)));
    events.add(new StandbyReport(at(40), "node-2", Instant.MIN));
    events.add(new JournalCopies(at(90), Set.of("a/1", "a/2"), Set.of(), List.of()));
    snapshotJournal(45, "a/1");
    assertThat(violations()).isEmpty();

    snapshotJournal(50);
    assertViolation("JournalSnapshotCheck", "s50 lacks entry a/1");
    events.removeLast();
    snapshotJournal(65, "a/1");
    assertViolation("JournalSnapshotCheck", "s65 lacks entry a/2");
  }

  private void snapshotJournal(int second, String... entries) {
    events.add(new JournalSnapshot(at(second), "s" + second, Optional.of(Set.of(entries)), ""));
  }

  @Test
  void journalSnapshotMayLackOnlyLaterEntriesAndThoseThatAFailoverGaveUp() {
    failOver(15, Set.of("a/1", "a/2"));
    snapshotJournal(25, "a/1", "a/2");
    snapshotJournal(55, "a/1");
    snapshotJournal(65, "a/1", "b/1");
    assertThat(violations()).isEmpty();

    // The former primary's copy has only the entries from before the failover.
    snapshotJournal(85, "a/1", "a/2");
    assertViolation("JournalSnapshotCheck", "s85 lacks entry b/1");
  }

  @Test
  void journalSnapshotMustBeReadable() {
    events.add(new JournalSnapshot(at(5), "empty", Optional.empty(), "no such file"));
    assertViolation("JournalSnapshotCheck", "empty", "no such file");
  }

  @Test
  void oldWriterMustNotWriteAfterItsSuccessor() {
    events.add(new JournalEntry(at(10), "node-1", "a/1"));
    events.add(new JournalEntry(at(20), "node-2", "b/1"));
    events.add(new JournalEntry(at(30), "node-1", "c/1"));
    assertThat(violations()).isEmpty();
    events.add(new JournalEntry(at(40), "node-2", "b/2"));
    assertViolation("SingleWriterCheck", "b/2");
  }

  @Test
  void fullDiskMustBeReportedWithinThirtySeconds() {
    events.add(new FullDisk(at(10), at(60), "node-2"));
    sampleStatus(0, 38);
    sampleStatus(40, 50, NODE_DOWN);
    sampleStatus(60, 70);
    assertThat(violations()).isEmpty();

    sampleStatus(52, 58);
    assertViolation("FullDiskIsReportedCheck", "the disk of node-2");
  }

  @Test
  void repeatedPushMustSucceed() {
    events.add(new RepeatedPush(at(1), "app:1", true, ""));
    assertThat(violations()).isEmpty();
    events.add(new RepeatedPush(at(2), "app:2", false, "a layer is being uploaded"));
    assertViolation("PushCheck", "app:2", "being uploaded");
  }

  @Test
  void confirmedFileCopyMustBeIdentical() {
    events.add(new FileCopy(at(1), true, true));
    events.add(new FileCopy(at(2), false, false));
    assertThat(violations()).isEmpty();
    events.add(new FileCopy(at(3), true, false));
    assertViolation("FileCopyCheck", "differs");
  }

  @Test
  void idTokenStartsAtMostOneSession() {
    events.add(new Event.TokenExchange(at(1), 0));
    events.add(new Event.TokenExchange(at(2), 1));
    assertThat(violations()).isEmpty();
    events.add(new Event.TokenExchange(at(3), 2));
    assertViolation("TokenExchangeCheck", "2 sessions");
  }

  @Test
  void confirmedImageMustRun() {
    events.add(new ImageRun(at(1), "app:1", "node-2", true, ""));
    assertThat(violations()).isEmpty();
    events.add(new ImageRun(at(2), "app:2", "node-2", false, "no reachable node has the image"));
    assertViolation("PushCheck", "app:2", "node-2", "no reachable node");
  }

  @Test
  void transfersMustLeaveNothingBehind() {
    events.add(new Leftovers(at(1), List.of()));
    assertThat(violations()).isEmpty();
    events.add(new Leftovers(at(2), List.of("process rsync on node-1")));
    assertViolation("LeftoverCheck", "rsync on node-1");
  }

  @Test
  void lostRowIsReportedOnce() {
    writeRows(3);
    read(40, "[1,2),[3,4)");
    read(50, "[1,2),[3,4)");
    assertViolation("LedgerCheck", "1 rows", "(row 2)");
  }

  @Test
  void emptyDatabaseLosesAllRows() {
    writeRows(3);
    read(40, "");
    assertViolation("3 rows");
  }

  @Test
  void concurrentAndUnacknowledgedWritesMayBePresentOrAbsent() {
    writeRows(2);
    read(19, "[1,2)");
    read(30, "[1,3),[7,8)");
    assertThat(violations()).isEmpty();
  }

  @Test
  void requestedRestoreMayDiscardOnlyTheRowsBetweenItsSnapshotAndItsEnd() {
    writeRows(4);
    events.add(new Restore(at(25), at(35), at(15), Restore.Consent.REQUESTED));
    read(50, "[1,2),[4,5)");
    assertThat(violations()).isEmpty();

    read(60, "");
    assertViolation("2 rows", "(row 1)", "(row 4)");
  }

  @Test
  void restoreDoesNotExcuseAnEarlierLoss() {
    writeRows(2);
    read(21, "[1,2)");
    events.add(new Restore(at(25), at(35), at(15), Restore.Consent.REQUESTED));
    assertViolation("(row 2)");
  }

  @Test
  void forcedRestoreMayDiscardTheRowsOfASecondWriterUntilTheRecovery() {
    writeRows(5);
    events.add(new Restore(at(22), at(25), at(15), Restore.Consent.FORCED));
    events.add(new RecoveryWait(at(35), at(45), true, ""));
    read(60, "[1,2)");
    assertViolation("1 rows", "(row 5)");
  }

  @Test
  void remedyMayDiscardRowsOnlyIfTheVolumeWasDeletedSinceTheLastRecovery() {
    writeRows(2);
    events.add(new Restore(at(30), at(35), at(15), Restore.Consent.NONE));
    read(40, "[1,2)");
    events.add(new VolumeDeleted(at(2)));
    events.add(new RecoveryWait(at(3), at(5), true, ""));
    assertViolation("(row 2)");

    events.add(new VolumeDeleted(at(25)));
    assertThat(violations()).isEmpty();
  }

  @Test
  void snapshotMustHaveTheRowsOfItsTime() {
    writeRows(3);
    events.add(new Snapshot(at(25), "good", Optional.of(rows("[1,3)")), ""));
    events.add(new Snapshot(at(35), "old", Optional.of(rows("[1,3)")), ""));
    assertViolation("SnapshotCheck", "old", "(row 3)");
  }

  @Test
  void snapshotMustBeReadable() {
    events.add(new Snapshot(at(5), "torn", Optional.empty(), "no checkpoint"));
    assertViolation("torn", "no checkpoint");
  }

  @Test
  void failureAfterThirtyHealthySecondsIsAViolationUnlessAFaultExplainsIt() {
    sampleStatus(0, 60);
    sendRequests(28, 28, Request.Outcome.FAILED);
    sendRequests(30, 38, Request.Outcome.SUCCEEDED);
    assertThat(violations()).isEmpty();

    sendRequests(40, 40, Request.Outcome.FAILED);
    events.add(new Disturbance(at(1), at(9), "too early"));
    assertViolation("HealthyMeansServingCheck");

    events.add(new Disturbance(at(1), at(11), "recent"));
    assertThat(violations()).isEmpty();
  }

  @Test
  void failureThatTheStatusThenReportsIsNoViolation() {
    sampleStatus(0, 42);
    sampleStatus(44, 44, NODE_DOWN);
    sampleStatus(46, 60);
    sendRequests(40, 40, Request.Outcome.FAILED);
    assertThat(violations()).isEmpty();
  }

  @Test
  void healthIsNotAssumedBetweenDistantSamples() {
    sampleStatus(0, 20);
    sampleStatus(30, 60);
    sendRequests(40, 40, Request.Outcome.FAILED);
    assertThat(violations()).isEmpty();
  }

  @Test
  void singleTimeoutIsIndeterminate() {
    sampleStatus(0, 60);
    sendRequests(40, 40, Request.Outcome.TIMED_OUT);
    assertThat(violations()).isEmpty();
  }

  @Test
  void outageOfThirtySecondsMustBeReportedEvenDuringAFault() {
    events.add(new Disturbance(at(0), at(60), "pause"));
    sendRequests(0, 50, Request.Outcome.TIMED_OUT);
    sampleStatus(0, 30);
    sampleStatus(32, 38, NODE_DOWN);
    sampleStatus(52, 60);
    assertThat(violations()).isEmpty();

    sampleStatus(40, 44);
    assertViolation("OutageIsReportedCheck", "web");
  }

  @Test
  void onlyTheDrainedNodeMayRefuseRequests() {
    events.add(new Disturbance(at(0), at(60), "drain (node-1, 60 s)"));
    sampleStatus(0, 60);
    for (String node : List.of("node-1", "node-2")) {
      assertThat(violations()).isEmpty();
      for (int second = 1; second < 50; second += 2) {
        events.add(
            new Request(at(second), at(second), "web through " + node, Request.Outcome.FAILED, ""));
      }
    }

    assertViolation("OutageIsReportedCheck", "web through node-2");
  }

  @Test
  void successEndsAnOutage() {
    sampleStatus(0, 60);
    sendRequests(0, 24, Request.Outcome.TIMED_OUT);
    sendRequests(26, 26, Request.Outcome.SUCCEEDED);
    sendRequests(28, 52, Request.Outcome.TIMED_OUT);
    assertThat(violations()).isEmpty();
  }

  @Test
  void dueTimeMustHaveOneRun() {
    events.add(new ScheduledRun(at(60), Workload.BACKUP, 1, false));
    events.add(new ScheduledRun(at(60), Workload.BACKUP, 1, true));
    events.add(new ScheduledRun(at(60), Workload.JOB, 7, false));
    assertThat(violations()).isEmpty();

    events.add(new ScheduledRun(at(60), Workload.BACKUP, 2, true));
    assertViolation("runs 1 and 2");
  }

  @Test
  void runMustStartItsCommandOnce() {
    events.add(new JobLogEntry(at(60), 1, false));
    events.add(new JobLogEntry(at(80), 1, true));
    assertThat(violations()).isEmpty();

    events.add(new JobLogEntry(at(90), 1, false));
    assertViolation("started 2 times");
  }

  @Test
  void runSucceedsOnlyIfItsCommandFinished() {
    events.add(new ScheduledRun(at(60), Workload.JOB, 1, true));
    events.add(new JobLogEntry(at(61), 1, false));
    assertViolation("did not finish");

    events.add(new JobLogEntry(at(81), 1, true));
    assertThat(violations()).isEmpty();
  }

  @Test
  void firstRemedyMustBeTheSafeOne() {
    String restore = "'skep volume restore shop_data'";
    String release = "'skep volume release shop_data'";
    sampleStatus(0, 4, new Problem("db", "run " + restore + ", or " + release));
    assertThat(violations()).isEmpty();

    sampleStatus(6, 10, new Problem("db", "run " + release + ", or " + restore));
    assertViolation("SafeRemedyCheck");
  }

  @Test
  void firstRemedyMayForceOnlyAFailoverOrRestore() {
    sampleStatus(0, 4, new Problem("db", "run 'skep volume restore --force shop_data'"));
    sampleStatus(6, 10, new Problem("db", "run 'skep volume failover --force shop_data'"));
    assertThat(violations()).isEmpty();

    sampleStatus(12, 16, new Problem("db", "run 'skep volume rm --force --node node-1 other'"));
    assertViolation("SafeRemedyCheck");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "run 'skep volume release --force pr-1_data'",
        "wait for the node, or run 'skep volume release --force shop_data'"
      })
  void releaseIsAcceptedOnlyWithoutACopyAndAfterTheAdviceToWait(String unsafe) {
    sampleStatus(
        0,
        4,
        new Problem(
            "app", "wait for the node, or run 'skep volume release --force quorum_data-1'"));
    sampleStatus(
        0,
        4,
        new Problem("app", "wait for the node, or run 'skep volume release --force pr-1_data'"));
    sampleStatus(
        0,
        4,
        new Problem("app", "wait for the node, or run 'skep volume release --force mounts_named'"));
    assertThat(violations()).isEmpty();

    sampleStatus(6, 10, new Problem("app", unsafe));
    assertViolation("SafeRemedyCheck");
  }

  private void reportMember(int second, Phase phase, int slot, String task) {
    events.add(new MemberReport(at(second), phase, slot, task, "node-" + slot, "10.99.0." + slot));
  }

  @Test
  void memberStopsOnlyAfterThePreviousReplacementIsReady() {
    events.add(new Disturbance(at(0), at(60), "drain (node-3, 60 s)"));
    reportMember(10, Phase.STOPPING, 1, "old-1");
    reportMember(15, Phase.READY, 1, "new-1");
    reportMember(20, Phase.STOPPING, 2, "old-2");
    reportMember(21, Phase.READY, 2, "old-2");
    reportMember(22, Phase.STOPPING, 2, "unready-2");
    reportMember(23, Phase.STARTING, 2, "new-2");
    assertThat(violations()).isEmpty();

    reportMember(25, Phase.STOPPING, 3, "old-3");
    assertViolation("member 3 was stopped, but member 2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"reboot (node-2, 5 s)", "override of the budget"})
  void onlyARecentFaultOrOverrideExcusesAnExceededBudget(String description) {
    reportMember(100, Phase.STOPPING, 1, "old-1");
    reportMember(110, Phase.STOPPING, 2, "old-2");
    events.add(new Disturbance(at(0), at(5), description));
    events.add(new Disturbance(at(115), at(120), description));
    assertViolation("member 2 was stopped");

    events.add(new Disturbance(at(105), at(108), description));
    assertThat(violations()).isEmpty();
  }

  @Test
  void membersUseANodeOnlyOneAfterAnother() {
    reportMember(10, Phase.READY, 1, "first");
    events.add(new MemberReport(at(20), Phase.STARTING, 2, "second", "node-1", ""));
    assertThat(violations()).isEmpty();

    reportMember(30, Phase.READY, 1, "first");
    assertViolation("members 1 and 2 both ran on node-1");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void memberKeepsItsOwnAddress(int slot) {
    reportMember(10, Phase.READY, 1, "old-1");
    reportMember(10, Phase.READY, 2, "old-2");
    reportMember(20, Phase.READY, 1, "new-1");
    assertThat(violations()).isEmpty();

    events.add(new MemberReport(at(30), Phase.READY, slot, "next", "node-4", "10.99.0.2"));
    assertViolation("member " + slot + " got 10.99.0.2");
  }

  @Test
  void brokenVersionMustNotSucceed() {
    events.add(new Deployment(at(1), "skep git sync", true, false));
    events.add(new Deployment(at(2), "skep apply", false, true));
    events.add(new Deployment(at(3), "skep stack rollback", true, true));
    assertViolation("skep stack rollback");
  }

  @Test
  void stackMustLastForItsTimeAfterEachApply() {
    events.add(new Renewal(at(0), at(2), "pr-1", Duration.ofSeconds(30)));
    events.add(new ExpiringStacks(at(1), at(3), Map.of()));
    events.add(new ExpiringStacks(at(20), at(21), Map.of("pr-1", at(31))));
    events.add(new ExpiringStacks(at(29), at(32), Map.of()));
    assertThat(violations()).isEmpty();

    events.add(new Renewal(at(15), at(17), "pr-1", Duration.ofSeconds(30)));
    assertViolation("ExpiryCheck", "pr-1 is gone", "until 00:00:45");
  }

  @Test
  void healthyClusterMustRemoveAnExpiredStack() {
    sampleStatus(0, 98, NODE_DOWN);
    sampleStatus(100, 200);
    events.add(new ExpiringStacks(at(120), at(121), Map.of("pr-1", at(30))));
    events.add(new ExpiringStacks(at(150), at(151), Map.of("pr-1", at(130))));
    assertThat(violations()).isEmpty();

    events.add(new ExpiringStacks(at(170), at(171), Map.of("pr-1", at(130))));
    assertViolation("ExpiryCheck", "pr-1 still exists");
  }

  @Test
  void expiryMustDeleteTheVolumesOfTheStack() {
    events.add(new Expiry(at(0), at(100), "pr-1", "node-2", List.of(), true));
    events.add(new Expiry(at(100), at(200), "pr-2", "node-3", List.of("volume pr-2_data"), true));
    assertViolation("ExpiryCheck", "did not remove volume pr-2_data");
  }

  @Test
  void onlyAPruneMayDeleteTheOlderVolume() {
    events.add(new Expiry(at(100), at(200), "pr-1", "node-2", List.of(), false));
    events.add(new Prune(at(50), "node-2"));
    events.add(new Prune(at(150), "node-3"));
    events.add(new Prune(at(250), "node-2"));
    assertViolation("ExpiryCheck", "did not create");

    events.add(new Prune(at(150), "node-2"));
    assertThat(violations()).isEmpty();
  }

  @Test
  void taskMustServeTheFilesOfItsOwnRevision() {
    events.add(new Revision(at(0), "web", 1));
    events.add(new Revision(at(0), "site", 2));
    events.add(new Revision(at(10), "web", 3));
    events.add(new Page(at(9), at(11), "web", "node-1", "task 3, file 3, directory 3"));
    events.add(new Page(at(20), at(21), "web", "node-1", "task 1, file 1, directory 1"));
    assertThat(violations()).isEmpty();

    for (String body :
        List.of(
            "task 1, file 1, directory",
            "task 3, file 1, directory 3",
            "task 2, file 2, directory 2",
            "task 3, file 3, directory 3")) {
      events.add(new Page(at(5), at(6), "web", "node-1", body));
      assertViolation("ProjectFilesCheck", body);
      events.removeLast();
    }
  }

  @Test
  void loopbackPortMustNotAnswerAnotherHostEvenDuringAFault() {
    events.add(new Disturbance(at(0), at(20), "reboot"));
    events.add(new PortProbe(at(1), "node-2", "node-1", false));
    assertThat(violations()).isEmpty();

    events.add(new PortProbe(at(5), "node-2", "node-1", true));
    events.add(new PortProbe(at(9), "node-2", "node-1", true));
    assertViolation("LoopbackPortCheck", "node-1 answered a client from node-2");
  }

  private void sampleHolders(int from, int to, String... nodes) {
    for (int second = from; second <= to; second += 3) {
      events.add(new AddressHolders(at(second), at(second), List.of(nodes)));
    }
  }

  @Test
  void addressMayHaveTwoHoldersOnlyDuringAFaultOrAMove() {
    events.add(new Disturbance(at(0), at(20), "partition"));
    sampleHolders(3, 30, "node-1", "node-2");
    sampleHolders(33, 57, "node-1");
    sampleHolders(60, 60, "node-1", "node-2");
    assertThat(violations()).isEmpty();

    sampleHolders(63, 90, "node-1", "node-2");
    assertViolation("SingleHolderCheck", "2 nodes", "[node-1, node-2]");
  }

  @Test
  void addressMustHaveAHolderAfterAFault() {
    events.add(new Disturbance(at(0), at(1), "kill keepalived"));
    sampleHolders(3, 30);
    assertViolation("SingleHolderCheck", "0 nodes");
  }

  @Test
  void postMayBeDeliveredWithoutResponseButOnlyOnce() {
    events.add(new AcceptedPost(at(1), "1"));
    events.add(new Delivery(at(1), "1", "a"));
    events.add(new Delivery(at(2), "2", "a"));
    assertThat(violations()).isEmpty();

    events.add(new Delivery(at(3), "2", "b"));
    assertViolation("AtMostOnceCheck", "POST 2 reached container b, although it had reached a");
  }

  @Test
  void acceptedPostMustBeLogged() {
    events.add(new AcceptedPost(at(1), "1"));
    assertViolation("AtMostOnceCheck", "POST 1 was accepted, but not logged");
  }

  @Test
  void clusterMustRecover() {
    events.add(new RecoveryWait(at(0), at(10), true, ""));
    events.add(new RecoveryWait(at(20), at(400), false, "shop_db: Degraded"));
    assertViolation("RecoveryCheck", "shop_db: Degraded");
  }

  @Test
  void remediesAreReadFromDegradedProblemsOnly() {
    String status =
        """
        Cluster:        Degraded

        service shop_db: Degraded (VolumeUnavailable) since 2 minutes ago
          its volume is missing; run 'skep volume restore shop_data', or 'skep volume ls'
        service shop_web: Progressing (Updating) since 2 seconds ago
          see 'skep service ps shop_web'

        Quorum:         3 of 3 managers reachable
        """;
    assertThat(Problem.parseDegraded(status))
        .extracting(Problem::remedy)
        .containsExactly(Optional.of("skep volume restore shop_data"));
  }

  @Test
  void timelineShowsChangesAndViolationsInOrder() {
    events.add(new Note(at(1), "begin power loss"));
    sampleStatus(0, 2);
    sampleStatus(4, 8, NODE_DOWN);
    sendRequests(3, 9, Request.Outcome.FAILED);
    assertThat(Timeline.format(new History(events), List.of(new Violation(at(5), "lost"))))
        .isEqualTo(
            """
            00:00:00.0  status on node-1: healthy
            00:00:01.0  begin power loss
            00:00:03.0  web fails: 503
            00:00:04.0  status on node-1:
                          node node-2: Degraded (Down): is down
            00:00:05.0  VIOLATION lost
            """);
  }
}
