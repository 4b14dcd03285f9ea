package dev.skep.store.atomix.raft;

import dev.skep.store.atomix.log.DiskSpace;
import dev.skep.store.atomix.proposal.LeaderOperations;
import dev.skep.store.atomix.proposal.ProposalResult;
import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftError;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.ReadConsistency;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.CommandRequest;
import io.atomix.protocols.raft.protocol.CommandResponse;
import io.atomix.protocols.raft.protocol.KeepAliveRequest;
import io.atomix.protocols.raft.protocol.OpenSessionRequest;
import io.atomix.protocols.raft.protocol.RaftResponse.Status;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Implements {@link LeaderOperations} by calling the Atomix leader role directly. Each call runs on
 * the Raft thread and checks the term first, because a member that has just become a follower would
 * forward the command to the next leader.
 */
record AtomixLeader(
    RaftContext raft,
    RaftThread thread,
    PeerRequestFilter requestFilter,
    DiskSpace disk,
    ReplicatedService.Type type,
    Supplier<String> followerErrorSupplier)
    implements LeaderOperations {
  static final String SERVICE_NAME = "store";

  /** Idle time in milliseconds after which Atomix expires a session. */
  private static final long SESSION_TIMEOUT_MILLIS = 30_000;

  @Override
  public String followerErrors() {
    return followerErrorSupplier.get();
  }

  private void requireLeader(long term) {
    if (raft.getRole() != RaftServer.Role.LEADER || raft.getTerm() != term) {
      throw new NotAppendedException(
          FailureReason.NOT_LEADER, "this manager is no longer the leader for term " + term);
    }
    if (raft.getState() != RaftContext.State.READY) {
      String details = followerErrors().isEmpty() ? "" : ": " + followerErrors();
      throw new NotAppendedException(
          FailureReason.NOT_LEADER, "the leader has not applied its Raft log yet" + details);
    }
  }

  private <T> CompletableFuture<T> asLeader(long term, Supplier<CompletableFuture<T>> operation) {
    return thread.compose(() -> {
      requireLeader(term);
      disk.checkFreeSpace()
          .ifPresent(diskError -> {
            throw new NotAppendedException(FailureReason.NO_SPACE, diskError);
          });
      CompletableFuture<T> result = operation.get();
      // Atomix sends the entry to the followers in its next task on this thread. Queue the flush
      // after that task, so that the leader and the followers write in parallel. In a single-member
      // cluster, Atomix flushes as part of the commit.
      thread.execute(requestFilter::flush);
      return result;
    });
  }

  @Override
  public CompletableFuture<Long> openSession(long term) {
    MemberId self = raft.getCluster().getMember().memberId();
    OpenSessionRequest request =
        OpenSessionRequest.builder()
            .withMemberId(self)
            .withServiceName(SERVICE_NAME)
            .withServiceType(type)
            .withServiceConfig(ReplicatedService.Type.encodedConfig())
            .withReadConsistency(ReadConsistency.LINEARIZABLE)
            .withMinTimeout(SESSION_TIMEOUT_MILLIS)
            .withMaxTimeout(SESSION_TIMEOUT_MILLIS)
            .build();
    return asLeader(term, () -> raft.getRaftRole().onOpenSession(request))
        .thenApply(response -> {
          if (response.status() != Status.OK) {
            throw new NotAppendedException(
                FailureReason.NO_SESSION, "failed to open a Raft session: " + response.error());
          }
          return response.session();
        });
  }

  @Override
  public CompletableFuture<ProposalResult> append(
      long session, long term, long sequence, byte[] entry) {
    CommandRequest request =
        CommandRequest.builder()
            .withSession(session)
            .withSequence(sequence)
            .withOperation(ReplicatedService.operation(entry))
            .build();
    return asLeader(term, () -> raft.getRaftRole().onCommand(request))
        .thenApply(AtomixLeader::toProposalResult);
  }

  private static ProposalResult toProposalResult(CommandResponse response) {
    if (response.status() == Status.OK) {
      return new ProposalResult(response.index(), response.result());
    }
    RaftError error = response.error();
    throw switch (error.type()) {
      // Atomix reports this error either before appending the entry or when applying it. In both
      // cases the command has no effect.
      case UNKNOWN_SESSION ->
          new NotAppendedException(FailureReason.NO_SESSION, "the Raft session has expired");
      case ILLEGAL_MEMBER_STATE ->
          new NotAppendedException(
              FailureReason.NOT_LEADER, "a leadership transfer is in progress");
      default -> new IllegalStateException("Raft request failed: " + error);
    };
  }

  @Override
  public CompletableFuture<Boolean> keepAlive(long session, long term, long completedSequence) {
    KeepAliveRequest request =
        KeepAliveRequest.builder()
            .withSessionIds(new long[] {session})
            .withCommandSequences(new long[] {completedSequence})
            // No events are ever published, so any large index acknowledges all of them.
            .withEventIndexes(new long[] {Long.MAX_VALUE / 2})
            .build();
    return asLeader(term, () -> raft.getRaftRole().onKeepAlive(request))
        .thenApply(response -> {
          if (response.status() != Status.OK) {
            throw new IllegalStateException("Raft keep-alive failed: " + response.error());
          }
          return response.sessionIds().length > 0;
        });
  }
}
