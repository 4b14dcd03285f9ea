package dev.skep.store.atomix.raft;

import dev.skep.store.atomix.transport.PeerTransport;
import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.partition.impl.RaftNamespaces;
import io.atomix.protocols.raft.protocol.*;
import io.atomix.utils.serializer.Namespace;
import io.atomix.utils.serializer.Namespaces;
import io.atomix.utils.serializer.Serializer;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends and receives Atomix Raft messages over the peer transport. Only member-to-member messages
 * are supported. Commands, queries and sessions stay local to the leader, where {@link
 * AtomixLeader} invokes them directly.
 */
final class PeerProtocol {
  /**
   * The serialization namespace. It adds the two leadership transfer messages, which are missing
   * from the Atomix namespace.
   */
  static final Namespace MESSAGES =
      Namespace.builder()
          .register(RaftNamespaces.RAFT_PROTOCOL)
          .nextId(Namespaces.BEGIN_USER_CUSTOM_ID + 200)
          .register(TransferRequest.class)
          .register(TransferResponse.class)
          .build("skep-raft");

  private final PeerTransport transport;
  private final Duration timeout;
  private final Consumer<JoinResponse> onJoinResponse;
  private final Serializer serializer = Serializer.using(MESSAGES);
  private final AppendRejections rejections;
  private final FollowerAcks followerAcks;
  private final InFlightRequestTracker requestTracker;
  private final Supplier<HeartbeatSender> heartbeats;
  private volatile @Nullable PeerRequestFilter requestFilter;
  private volatile @Nullable RaftThread raftThread;

  /**
   * Creates the protocol adapter.
   *
   * @param timeout the timeout for each request
   * @param rejections records the followers' rejections
   * @param followerAcks records the followers' acknowledgments
   * @param requestTracker tracks the leader's in-flight requests
   * @param heartbeats supplies the heartbeat sender, which is created later and tracks the commit
   *     index sent to each follower
   * @param onJoinResponse receives the leader's response to this member's join request
   */
  PeerProtocol(
      PeerTransport transport,
      Duration timeout,
      AppendRejections rejections,
      FollowerAcks followerAcks,
      InFlightRequestTracker requestTracker,
      Supplier<HeartbeatSender> heartbeats,
      Consumer<JoinResponse> onJoinResponse) {
    this.transport = transport;
    this.timeout = timeout;
    this.rejections = rejections;
    this.followerAcks = followerAcks;
    this.requestTracker = requestTracker;
    this.heartbeats = heartbeats;
    this.onJoinResponse = onJoinResponse;
  }

  /**
   * Registers the handlers for requests from peers.
   *
   * @param barrier commits a barrier entry to confirm that this member is the leader
   */
  void registerHandlers(
      PeerRequestFilter filter, RaftThread thread, Supplier<CompletableFuture<Long>> barrier) {
    requestFilter = filter;
    raftThread = thread;
    transport.registerHandler(
        RaftMessage.READMIT.kind(),
        (peer, body) ->
            barrier
                .get()
                .thenCompose(index -> thread.compose(() -> filter.handleReadmission(peer)))
                .thenApply(term -> ByteBuffer.allocate(Long.BYTES).putLong(0, term).array()));
    registerHandlers(thread, RaftMessage.POLL, filter::poll);
    registerHandlers(thread, RaftMessage.VOTE, filter::vote);
    registerHandlers(thread, RaftMessage.APPEND, filter::append);
    registerHandlers(thread, RaftMessage.INSTALL, filter::install);
    registerHandlers(thread, RaftMessage.CONFIGURE, filter::configure);
    registerHandlers(thread, RaftMessage.TRANSFER, filter::transfer);
    registerHandlers(
        thread, RaftMessage.JOIN, (peer, request) -> filter.join((JoinRequest) request));
    registerHandlers(
        thread,
        RaftMessage.RECONFIGURE,
        (peer, request) -> filter.reconfigure((ReconfigureRequest) request));
  }

  private <Q, R> void registerHandlers(
      RaftThread thread, RaftMessage message, BiFunction<String, Q, CompletableFuture<R>> handler) {
    transport.registerHandler(
        message.kind(),
        (peer, body) -> {
          Q request = serializer.decode(body);
          return thread.compose(() -> handler.apply(peer, request)).thenApply(serializer::encode);
        });
  }

  /** Unregisters the request handlers. */
  void stop() {
    for (RaftMessage message : RaftMessage.values()) {
      transport.unregisterHandler(message.kind());
    }
  }

  private <Q, R> CompletableFuture<R> send(MemberId member, RaftMessage message, Q request) {
    return transport
        .request(member.id(), message.kind(), serializer.encode(request), timeout)
        .thenApply(serializer::decode);
  }

  /**
   * Returns the protocol implementation that Atomix uses to reach other members. The handlers that
   * Atomix registers on it are ignored, because all incoming requests go through {@link
   * PeerRequestFilter}.
   */
  RaftServerProtocol asRaftServerProtocol() {
    return (RaftServerProtocol)
        Proxy.newProxyInstance(
            RaftServerProtocol.class.getClassLoader(),
            new Class<?>[] {RaftServerProtocol.class},
            (proxy, method, arguments) ->
                method.getReturnType().equals(CompletableFuture.class)
                    ? send((MemberId) arguments[0], arguments[1])
                    : null);
  }

  private CompletableFuture<?> send(MemberId member, Object message) {
    return switch (message) {
      case PollRequest request -> poll(member, request);
      case VoteRequest request -> vote(member, request);
      case AppendRequest request -> {
        heartbeats.get().onRequestSent(member, request.commitIndex());
        yield requestTracker.track(
            member, append(member, request), () -> heartbeats.get().onRequestCompleted(member));
      }
      case InstallRequest request -> requestTracker.track(member, install(member, request));
      case JoinRequest request -> join(member, request);
      case ConfigureRequest request ->
          requestTracker.track(member, send(member, RaftMessage.CONFIGURE, request));
      case ReconfigureRequest request -> send(member, RaftMessage.RECONFIGURE, request);
      case TransferRequest request -> send(member, RaftMessage.TRANSFER, request);
      default ->
          CompletableFuture.failedFuture(
              new UnsupportedOperationException(
                  "commands and sessions cannot be forwarded to another member"));
    };
  }

  private CompletableFuture<PollResponse> poll(MemberId member, PollRequest request) {
    PeerRequestFilter filter = requestFilter;
    if (filter == null || !filter.canBecomeLeader()) {
      return PeerRequestFilter.rejectPoll(request.term());
    }
    return send(member, RaftMessage.POLL, request);
  }

  private CompletableFuture<VoteResponse> vote(MemberId member, VoteRequest request) {
    PeerRequestFilter filter = requestFilter;
    if (filter == null || !filter.canBecomeLeader()) {
      return PeerRequestFilter.rejectVote(request.term());
    }
    try {
      filter.recordOwnVote(request.term());
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
    return send(member, RaftMessage.VOTE, request);
  }

  private CompletableFuture<AppendResponse> append(MemberId member, AppendRequest request) {
    PeerRequestFilter filter = requestFilter;
    if (filter != null && !filter.isLogWritable()) {
      return CompletableFuture.failedFuture(
          new IllegalStateException("this manager cannot write to its Raft log"));
    }
    CompletableFuture<AppendResponse> future = send(member, RaftMessage.APPEND, request);
    return future.thenApply(response -> {
      rejections.recordResponse(member.id(), request, response);
      if (response.error() != null
          && response.error().type() == PeerRequestFilter.SNAPSHOT_REQUIRED) {
        resendSnapshot(member);
      }
      if (response.status() == RaftResponse.Status.OK && response.succeeded()) {
        followerAcks.recordAck(member.id(), request.term());
      }
      return response;
    });
  }

  private void resendSnapshot(MemberId follower) {
    PeerRequestFilter filter = requestFilter;
    RaftThread thread = raftThread;
    if (filter != null && thread != null) {
      thread.execute(() -> filter.resendSnapshot(follower));
    }
  }

  private CompletableFuture<InstallResponse> install(MemberId member, InstallRequest request) {
    CompletableFuture<InstallResponse> future = send(member, RaftMessage.INSTALL, request);
    return future.thenApply(response -> {
      if (response.status() == RaftResponse.Status.OK) {
        followerAcks.recordAck(member.id(), request.term());
      }
      return response;
    });
  }

  private CompletableFuture<JoinResponse> join(MemberId member, JoinRequest request) {
    return requestAdmission(member)
        .thenCompose(
            done -> this.<JoinRequest, JoinResponse>send(member, RaftMessage.JOIN, request))
        .thenApply(response -> {
          onJoinResponse.accept(response);
          return response;
        });
  }

  /**
   * Completes when the cluster no longer relies on data that this member may have lost. Completes
   * immediately if the member is already admitted.
   */
  private CompletableFuture<Boolean> requestAdmission(MemberId member) {
    PeerRequestFilter filter = requestFilter;
    RaftThread thread = raftThread;
    if (filter == null || thread == null || filter.isAdmitted()) {
      return CompletableFuture.completedFuture(true);
    }
    return transport
        .request(member.id(), RaftMessage.READMIT.kind(), new byte[0], timeout)
        .thenCompose(response ->
            thread.call(() -> {
              filter.onAdmitted(ByteBuffer.wrap(response).getLong());
              return true;
            }));
  }
}
