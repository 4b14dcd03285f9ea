package dev.skep.store.atomix;

import dev.skep.api.Id;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Transaction;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.store.Leadership;
import dev.skep.api.util.Futures;
import dev.skep.api.wire.codec.StoreCodec;
import dev.skep.store.atomix.PeerRequest.Response;
import dev.skep.store.atomix.PeerRequest.Status;
import dev.skep.store.atomix.log.RaftSettings;
import dev.skep.store.atomix.proposal.ProposalException;
import dev.skep.store.atomix.proposal.ProposalResult;
import dev.skep.store.atomix.raft.RaftNode;
import dev.skep.store.atomix.transport.PeerException;
import dev.skep.store.atomix.transport.PeerTransport;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Sends commit and barrier requests to the leader, which may be local or remote. Also serves these
 * requests for followers while this manager is the leader.
 */
final class LeaderRpc {
  /**
   * Timeout for one attempt, after which the request is retried, possibly on a new leader. A leader
   * whose host loses power does not close its connections, but it is replaced within this time.
   * Retries are idempotent. The timeout for a large commit is extended by {@link
   * RaftSettings#extraTimeoutFor}.
   */
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(2);

  private final Id self;
  private final InstantSource clock;
  private final PeerTransport transport;
  private final RaftNode raft;
  private final StoreStateMachine machine;
  private final LocalEntryCache localEntries;
  private final Supplier<Leadership.View> view;
  private final Supplier<String> notReadyReason;
  private final Executor executor;

  /**
   * In-flight commits forwarded by followers, keyed by transaction ID. A retry shares the result of
   * the original request.
   */
  private final Map<Id, CompletableFuture<Response>> inFlight = new ConcurrentHashMap<>();

  /**
   * Creates the RPC endpoint.
   *
   * @param executor decodes large forwarded commits so that the network threads stay free for
   *     heartbeats
   */
  LeaderRpc(
      Id self,
      InstantSource clock,
      PeerTransport transport,
      RaftNode raft,
      StoreStateMachine machine,
      LocalEntryCache localEntries,
      Supplier<Leadership.View> view,
      Supplier<String> notReadyReason,
      Executor executor) {
    this.self = self;
    this.clock = clock;
    this.transport = transport;
    this.raft = raft;
    this.machine = machine;
    this.localEntries = localEntries;
    this.view = view;
    this.notReadyReason = notReadyReason;
    this.executor = executor;
  }

  /** Registers the handlers for requests from followers. */
  void registerHandlers() {
    transport.registerHandler(
        PeerRequest.COMMIT,
        (peer, body) -> commitForwarded(body).thenApply(this::encodeForFollower));
    transport.registerHandler(
        PeerRequest.BARRIER, (peer, body) -> localBarrier().thenApply(this::encodeForFollower));
  }

  /**
   * Encodes a response for a follower and announces the commit index. The follower cannot proceed
   * until it has applied the entry, so it must learn that the entry is committed.
   */
  private byte[] encodeForFollower(Response response) {
    raft.announceCommitIndex();
    return response.encode();
  }

  /**
   * Sends a commit request to the leader. The response body is the encoded outcome.
   *
   * @param entry the log entry, timestamped with this manager's clock
   * @param encoded the encoded form of the entry
   */
  CompletableFuture<Response> commit(LogEntry entry, byte[] encoded) {
    if (!view.get().isSelf()) {
      return sendToLeader(PeerRequest.COMMIT, encoded);
    }
    // An entry from before this term may be ahead of the cluster's time, and would advance it.
    return entry.proposedAt().isAfter(clock.instant())
        ? commitForwarded(encoded)
        : propose(entry, encoded);
  }

  /**
   * Requests the log index that must be applied locally before all acknowledged commits are
   * visible.
   */
  CompletableFuture<Response> barrier() {
    return view.get().isSelf() ? localBarrier() : sendToLeader(PeerRequest.BARRIER, new byte[0]);
  }

  private CompletableFuture<Response> sendToLeader(byte requestType, byte[] body) {
    Optional<Id> leader = view.get().leader().filter(id -> !id.equals(self));
    if (leader.isEmpty()) {
      return notLeaderResponse();
    }
    return transport
        .request(
            leader.get().toString(),
            requestType,
            body,
            ATTEMPT_TIMEOUT.plus(RaftSettings.extraTimeoutFor(body.length)))
        .handle((bytes, error) ->
            error == null ? Response.decode(bytes) : fromTransportError(Futures.unwrap(error)));
  }

  private CompletableFuture<Response> notLeaderResponse() {
    return CompletableFuture.completedFuture(
        Response.of(Status.NOT_PROPOSED, notReadyReason.get()));
  }

  private static Response fromTransportError(Throwable error) {
    boolean possiblyCommitted =
        !(error instanceof PeerException peer)
            || peer.deliveryStatus() == PeerException.DeliveryStatus.NO_RESPONSE;
    return Response.of(possiblyCommitted ? Status.UNKNOWN : Status.NOT_PROPOSED, message(error));
  }

  /**
   * Proposes an entry on this manager. The entry stays cached until the proposal completes, so that
   * it need not be decoded when it is applied.
   */
  private CompletableFuture<Response> propose(LogEntry entry, byte[] encoded) {
    localEntries.add(encoded, entry);
    return toResponse(raft.propose(encoded), ProposalResult::result)
        .whenComplete((_, _) -> localEntries.remove(encoded));
  }

  private static <T> CompletableFuture<Response> toResponse(
      CompletableFuture<T> proposed, Function<T, byte[]> body) {
    return proposed.handle((value, error) ->
        error == null
            ? new Response(Status.OK, body.apply(value))
            : fromProposalError(Futures.unwrap(error)));
  }

  private static Response fromProposalError(Throwable error) {
    Status status =
        switch (error) {
          case ProposalException.Rejected ignored -> Status.REJECTED;
          case ProposalException.NotLeader ignored -> Status.NOT_PROPOSED;
          case ProposalException.NoQuorum ignored -> Status.NOT_PROPOSED;
          default -> Status.UNKNOWN;
        };
    return Response.of(status, message(error));
  }

  /** Commits a transaction forwarded by a follower, timestamping it with the leader's clock. */
  private CompletableFuture<Response> commitForwarded(byte[] encoded) {
    return encoded.length <= RaftSettings.MAX_ENTRY_BYTES
        ? commitOnce(encoded)
        : CompletableFuture.supplyAsync(() -> commitOnce(encoded), executor)
            .thenCompose(Function.identity());
  }

  private CompletableFuture<Response> commitOnce(byte[] encoded) {
    if (!view.get().isSelf()) {
      return notLeaderResponse();
    }
    Transaction transaction = StoreCodec.decodeEntry(encoded).transaction();
    Optional<TransactionOutcome> known = machine.state().outcomeOf(transaction.id());
    if (known.isPresent()) {
      return CompletableFuture.completedFuture(
          new Response(Status.OK, StoreCodec.encode(known.get())));
    }
    CompletableFuture<Response> created = new CompletableFuture<>();
    CompletableFuture<Response> existing = inFlight.putIfAbsent(transaction.id(), created);
    if (existing != null) {
      return existing;
    }
    LogEntry entry = new LogEntry(transaction, clock.instant());
    return propose(entry, StoreCodec.encode(entry))
        .whenComplete((response, error) -> {
          inFlight.remove(transaction.id());
          if (error == null) {
            created.complete(response);
          } else {
            created.completeExceptionally(error);
          }
        });
  }

  private CompletableFuture<Response> localBarrier() {
    if (!view.get().isSelf()) {
      return notLeaderResponse();
    }
    return toResponse(
        raft.barrier(), index -> ByteBuffer.allocate(Long.BYTES).putLong(index).array());
  }

  static String message(Throwable error) {
    return String.valueOf(error.getMessage());
  }
}
