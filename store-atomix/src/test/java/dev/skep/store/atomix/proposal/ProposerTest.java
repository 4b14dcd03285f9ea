package dev.skep.store.atomix.proposal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.store.atomix.log.RaftSettings;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@link Proposer} with a direct executor and a manual clock. */
class ProposerTest {
  private static final Duration DEADLINE = Duration.ofSeconds(5);

  /** A fake leader whose responses are triggered by the test. */
  private static final class FakeLeader implements LeaderOperations {
    record SentEntry(
        long session, long sequence, RaftCommand entry, CompletableFuture<ProposalResult> result) {}

    final Deque<CompletableFuture<Long>> sessions = new ArrayDeque<>();
    final Deque<SentEntry> sent = new ArrayDeque<>();
    final List<Long> keepAlives = new ArrayList<>();
    boolean sessionExists = true;
    long index;

    @Override
    public CompletableFuture<Long> openSession(long term) {
      CompletableFuture<Long> opened = new CompletableFuture<>();
      sessions.add(opened);
      return opened;
    }

    @Override
    public CompletableFuture<ProposalResult> append(
        long session, long term, long sequence, byte[] entry) {
      SentEntry next =
          new SentEntry(session, sequence, RaftCommand.decode(entry), new CompletableFuture<>());
      sent.add(next);
      return next.result;
    }

    @Override
    public CompletableFuture<Boolean> keepAlive(
        long session, long term, long acknowledgedSequence) {
      keepAlives.add(acknowledgedSequence);
      return CompletableFuture.completedFuture(sessionExists);
    }

    @Override
    public String followerErrors() {
      return "";
    }

    /** Commits the in-flight entry. The result of each command is its content in upper case. */
    RaftCommand commit() {
      SentEntry next = sent.remove();
      List<byte[]> results = new ArrayList<>();
      if (next.entry instanceof RaftCommand.Batch batch) {
        batch.commands().forEach(c -> results.add(bytes(text(c).toUpperCase(Locale.ROOT))));
      } else if (next.entry instanceof RaftCommand.Fragment part
          && part.part() + 1 == part.parts()) {
        results.add(bytes("whole"));
      }
      next.result.complete(new ProposalResult(++index, BatchResults.encode(results)));
      return next.entry;
    }
  }

  private final FakeLeader leader = new FakeLeader();
  private final List<Long> readyTerms = new ArrayList<>();
  private long now;
  private Proposer proposer;

  @BeforeEach
  void create() {
    proposer = new Proposer(leader, Runnable::run, () -> now, DEADLINE, readyTerms::add);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.UTF_8);
  }

  private CompletableFuture<ProposalResult> propose(String command) {
    return proposer.propose(new Proposal.Command(bytes(command)));
  }

  private void becomeLeader(long term, long session) {
    proposer.becomeLeader(term);
    leader.sessions.remove().complete(session);
  }

  private void advance(Duration time) {
    now += time.toNanos();
    proposer.tick();
  }

  private static String result(CompletableFuture<ProposalResult> proposed) {
    return text(proposed.join().result());
  }

  private static void assertFailed(
      CompletableFuture<ProposalResult> proposed, Class<? extends ProposalException> type) {
    assertThatThrownBy(proposed::join).cause().isInstanceOf(type);
  }

  @Test
  void drainWaitsForInFlightEntryWithoutAppending() {
    assertThatThrownBy(() -> proposer.drained().join())
        .cause()
        .isInstanceOf(ProposalException.NotLeader.class);
    becomeLeader(1, 100);
    assertThat(proposer.drained()).isCompleted();
    propose("a");
    propose("b");
    CompletableFuture<Void> drained = proposer.drained();
    assertThat(drained).isNotDone();
    leader.commit();
    assertThat(drained).isCompleted();
    assertThat(leader.sent).as("b was proposed later and is still in flight").hasSize(1);
  }

  @Test
  void drainFailsWhenInFlightEntryTimesOut() {
    becomeLeader(1, 100);
    propose("a");
    CompletableFuture<Void> drained = proposer.drained();
    advance(DEADLINE.plusMillis(1));
    assertThat(drained).isCompletedExceptionally();
    assertThat(proposer.drained()).isCompletedExceptionally();
    leader.sessions.remove().complete(101L);
    assertThat(proposer.drained())
        .as("a new session starts after the abandoned entry")
        .isCompleted();
  }

  @Test
  void batchesCommandsQueuedWhileEntryIsInFlight() {
    becomeLeader(1, 100);
    CompletableFuture<ProposalResult> first = propose("a");
    List<CompletableFuture<ProposalResult>> more = List.of(propose("b"), propose("c"));
    CompletableFuture<ProposalResult> barrier = proposer.propose(new Proposal.Barrier());
    assertThat(leader.sent).hasSize(1);
    leader.commit();
    assertThat(result(first)).isEqualTo("A");
    assertThat(leader.sent).hasSize(1);
    RaftCommand.Batch batch = (RaftCommand.Batch) leader.commit();
    assertThat(batch.commands()).hasSize(2);
    assertThat(more).extracting(ProposerTest::result).containsExactly("B", "C");
    assertThat(barrier.join()).satisfies(b -> assertThat(b.index()).isEqualTo(2));
    assertThat(leader.sent).isEmpty();
  }

  @Test
  void limitsBatchSizeInBytes() {
    becomeLeader(1, 100);
    propose("first");
    String big = "x".repeat(100_000);
    List<CompletableFuture<ProposalResult>> all = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      all.add(propose(big));
    }
    leader.commit();
    for (int expected : new int[] {2, 2, 1}) {
      assertThat(((RaftCommand.Batch) leader.commit()).commands()).hasSize(expected);
    }
    assertThat(all).allMatch(CompletableFuture::isDone);
  }

  private CompletableFuture<ProposalResult> proposeLarge() {
    return propose("x".repeat(2 * RaftCommand.MAX_BYTES));
  }

  private void commitFragment(int expected) {
    assertThat(leader.sent).hasSize(1);
    assertThat(leader.commit())
        .isInstanceOfSatisfying(
            RaftCommand.Fragment.class,
            part -> {
              assertThat(part.part()).isEqualTo(expected);
              assertThat(part.parts()).isEqualTo(3);
            });
  }

  @Test
  void sendsLargeCommandAsSequentialFragments() {
    becomeLeader(1, 100);
    CompletableFuture<ProposalResult> large = proposeLarge();
    for (int part = 0; part < 3; part++) {
      assertThat(large.isDone()).isFalse();
      commitFragment(part);
    }
    assertThat(result(large)).isEqualTo("whole");
    assertThat(leader.sent).isEmpty();
  }

  @Test
  void smallCommandsWaitForAtMostOneFragment() {
    becomeLeader(1, 100);
    CompletableFuture<ProposalResult> large = proposeLarge();
    CompletableFuture<ProposalResult> secondLarge = proposeLarge();
    for (int part = 0; part < 3; part++) {
      CompletableFuture<ProposalResult> small = propose("small");
      commitFragment(part);
      RaftCommand.Batch batch = (RaftCommand.Batch) leader.commit();
      assertThat(batch.interleaved()).as("more fragments follow").isTrue();
      assertThat(result(small)).isEqualTo("SMALL");
    }
    assertThat(result(large)).isEqualTo("whole");
    for (int part = 0; part < 3; part++) {
      commitFragment(part);
    }
    assertThat(result(secondLarge)).isEqualTo("whole");
  }

  @Test
  void largeCommandFailsWhenSessionIsLost() {
    becomeLeader(1, 100);
    CompletableFuture<ProposalResult> large = proposeLarge();
    CompletableFuture<ProposalResult> small = propose("small");
    commitFragment(0);
    leader.sent.remove().result().completeExceptionally(new IllegalStateException("lost"));
    assertFailed(small, ProposalException.OutcomeUnknown.class);
    assertFailed(large, ProposalException.NoQuorum.class);
    leader.sessions.remove().complete(200L);
    CompletableFuture<ProposalResult> again = proposeLarge();
    for (int part = 0; part < 3; part++) {
      commitFragment(part);
    }
    assertThat(result(again)).isEqualTo("whole");
  }

  @Test
  void extendsDeadlineForEachFragment() {
    becomeLeader(1, 100);
    CompletableFuture<ProposalResult> large = propose("x".repeat(RaftSettings.MAX_COMMAND_BYTES));
    for (int part = 0; part < 150; part++) {
      leader.commit();
      advance(Duration.ofMillis(50));
    }
    assertThat(large).as("after the initial deadline has passed").isNotDone();
    advance(DEADLINE);
    assertFailed(large, ProposalException.OutcomeUnknown.class);
  }

  @Test
  void rejectsCommandsWhenNotLeader() {
    assertFailed(propose("a"), ProposalException.NotLeader.class);
    becomeLeader(1, 100);
    CompletableFuture<ProposalResult> inFlight = propose("b");
    CompletableFuture<ProposalResult> waiting = propose("c");
    proposer.becomeFollower(Optional.of("other"));
    assertThatThrownBy(waiting::join)
        .cause()
        .isInstanceOfSatisfying(
            ProposalException.NotLeader.class, e -> assertThat(e.leader()).contains("other"));
    assertThat(inFlight).isNotDone();
    leader.sent.remove().result().completeExceptionally(new IllegalStateException("closed"));
    assertFailed(inFlight, ProposalException.OutcomeUnknown.class);
  }

  @Test
  void timeoutDistinguishesUnsentCommandsFromUnknownOutcomes() {
    becomeLeader(1, 100);
    CompletableFuture<ProposalResult> inFlight = propose("a");
    CompletableFuture<ProposalResult> waiting = propose("b");
    advance(DEADLINE.minusMillis(1));
    assertThat(inFlight).isNotDone();
    advance(Duration.ofMillis(2));
    assertFailed(inFlight, ProposalException.OutcomeUnknown.class);
    assertFailed(waiting, ProposalException.NoQuorum.class);
    leader.sessions.remove().complete(200L);
    CompletableFuture<ProposalResult> later = propose("c");
    assertThat(leader.sent.getLast().session()).isEqualTo(200);
    assertThat(leader.sent.getLast().sequence()).isEqualTo(1);
    leader.sent.removeFirst().result().complete(new ProposalResult(1, new byte[0]));
    assertThat(later).isNotDone();
    leader.commit();
    assertThat(result(later)).isEqualTo("C");
  }

  @Test
  void rejectedAppendLeavesNoSequenceGap() {
    becomeLeader(1, 100);
    CompletableFuture<ProposalResult> rejected = propose("a");
    leader
        .sent
        .remove()
        .result()
        .completeExceptionally(
            new LeaderOperations.NotAppendedException(
                LeaderOperations.FailureReason.NO_SPACE, "disk full"));
    assertFailed(rejected, ProposalException.NoQuorum.class);
    assertThatThrownBy(rejected::join).hasMessageContaining("disk full");
    propose("b");
    assertThat(leader.sent.peek().sequence()).isEqualTo(1);
    assertThat(leader.sessions).isEmpty();
  }

  @Test
  void becomesReadyOnceSessionOpensAndReplacesLostSession() {
    proposer.becomeLeader(1);
    proposer.becomeLeader(1);
    assertThat(readyTerms).isEmpty();
    assertThat(leader.sessions).hasSize(1);
    leader.sessions.remove().complete(100L);
    assertThat(readyTerms).containsExactly(1L);
    leader.sessionExists = false;
    advance(Duration.ofSeconds(5));
    assertThat(leader.keepAlives).containsExactly(0L);
    leader.sessions.remove().complete(101L);
    propose("a");
    assertThat(leader.sent.peek().session()).isEqualTo(101);
  }

  @Test
  void retriesOpeningSession() {
    proposer.becomeLeader(3);
    leader
        .sessions
        .remove()
        .completeExceptionally(
            new LeaderOperations.NotAppendedException(
                LeaderOperations.FailureReason.NOT_LEADER, "not applied yet"));
    CompletableFuture<ProposalResult> waiting = propose("a");
    advance(Duration.ofMillis(50));
    leader.sessions.remove().complete(100L);
    leader.commit();
    assertThat(result(waiting)).isEqualTo("A");
  }

  @Test
  void isIdleUnlessEntryOrSessionIsPending() {
    assertThat(proposer.isIdle()).isTrue();
    proposer.becomeLeader(1);
    assertThat(proposer.isIdle()).isFalse();
    leader.sessions.remove().complete(100L);
    assertThat(proposer.isIdle()).isTrue();
    propose("a");
    assertThat(proposer.isIdle()).isFalse();
    leader.commit();
    assertThat(proposer.isIdle()).isTrue();
  }

  /**
   * When the proposer is drained (no entry is in flight), the leader can use its local state
   * without waiting.
   */
  @Test
  void isDrainedOnlyWhenLeaderHasNothingInFlight() {
    assertThat(proposer.isDrained()).isFalse();
    becomeLeader(1, 100);
    assertThat(proposer.isDrained()).isTrue();
    propose("a");
    assertThat(proposer.isDrained()).isFalse();
    leader.commit();
    assertThat(proposer.isDrained()).isTrue();
    proposer.becomeFollower(Optional.of("b"));
    assertThat(proposer.isDrained()).isFalse();
  }

  @Test
  void doesNotBatchMembershipChanges() {
    becomeLeader(1, 100);
    propose("a");
    CompletableFuture<ProposalResult> change =
        proposer.propose(new Proposal.Control(new RaftCommand.MemberChange("m", true)));
    propose("b");
    leader.commit();
    assertThat(leader.commit()).isEqualTo(new RaftCommand.MemberChange("m", true));
    assertThat(change).isDone();
    assertThat(leader.sent).hasSize(1);
  }

  @Test
  void queueIsBounded() {
    proposer.becomeLeader(1);
    byte[] large = new byte[RaftSettings.MAX_COMMAND_BYTES];
    List<CompletableFuture<ProposalResult>> all = new ArrayList<>();
    int capacity = (int) (ProposalQueue.MAX_BYTES / large.length);
    for (int i = 0; i <= capacity; i++) {
      all.add(proposer.propose(new Proposal.Command(large)));
    }
    assertThat(all.subList(0, capacity)).hasSize(2).noneMatch(CompletableFuture::isDone);
    assertFailed(all.getLast(), ProposalException.Rejected.class);
    assertFailed(
        proposer.propose(new Proposal.Command(new byte[RaftSettings.MAX_COMMAND_BYTES + 1])),
        ProposalException.Rejected.class);
  }
}
