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
 * Carries Atomix's Raft messages between members. Only what members say to each other is carried:
 * commands, queries and sessions exist on the leader alone, where {@link AtomixLeader} calls them
 * directly.
 */
final class PeerProtocol {
  /** Atomix's own namespace lacks the two messages that hand over leadership. */
  static final Namespace MESSAGES =
      Namespace.builder()
          .register(RaftNamespaces.RAFT_PROTOCOL)
          .nextId(Namespaces.BEGIN_USER_CUSTOM_ID + 200)
          .register(TransferRequest.class)
          .register(TransferResponse.class)
          .build("skep-raft");

  private final PeerTransport transport;
  private final Duration timeout;
  private final Consumer<JoinResponse> joined;
  private final Serializer serializer = Serializer.using(MESSAGES);
  private final Complaints complaints;
  private final Acknowledgements acknowledgements;
  private final MemberTraffic traffic;
  private final Supplier<Heartbeats> heartbeats;
  private volatile @Nullable PeerGuard guard;
  private volatile @Nullable RaftThread raftThread;

  /**
   * @param timeout of every request
   * @param complaints told how followers answer
   * @param acknowledgements told that they do
   * @param traffic told what a leader sends
   * @param heartbeats told what followers hear of commits; they are made after this
   * @param joined told how the leader answered when this member asked to join
   */
  PeerProtocol(
      PeerTransport transport,
      Duration timeout,
      Complaints complaints,
      Acknowledgements acknowledgements,
      MemberTraffic traffic,
      Supplier<Heartbeats> heartbeats,
      Consumer<JoinResponse> joined) {
    this.transport = transport;
    this.timeout = timeout;
    this.complaints = complaints;
    this.acknowledgements = acknowledgements;
    this.traffic = traffic;
    this.heartbeats = heartbeats;
    this.joined = joined;
  }

  /**
   * Begins to answer peers.
   *
   * @param barrier completes when this member has committed something, and so leads
   */
  void serve(PeerGuard peerGuard, RaftThread thread, Supplier<CompletableFuture<Long>> barrier) {
    guard = peerGuard;
    raftThread = thread;
    transport.handle(
        RaftMessage.BEGIN_ANEW.kind(),
        (peer, body) ->
            barrier
                .get()
                .thenCompose(index -> thread.compose(() -> peerGuard.beginAnew(peer)))
                .thenApply(term -> ByteBuffer.allocate(Long.BYTES).putLong(0, term).array()));
    serve(thread, RaftMessage.POLL, peerGuard::poll);
    serve(thread, RaftMessage.VOTE, peerGuard::vote);
    serve(thread, RaftMessage.APPEND, peerGuard::append);
    serve(thread, RaftMessage.INSTALL, peerGuard::install);
    serve(thread, RaftMessage.CONFIGURE, peerGuard::configure);
    serve(thread, RaftMessage.TRANSFER, peerGuard::transfer);
    serve(thread, RaftMessage.JOIN, (peer, request) -> peerGuard.join((JoinRequest) request));
    serve(
        thread,
        RaftMessage.RECONFIGURE,
        (peer, request) -> peerGuard.reconfigure((ReconfigureRequest) request));
  }

  private <Q, R> void serve(
      RaftThread thread, RaftMessage message, BiFunction<String, Q, CompletableFuture<R>> answer) {
    transport.handle(
        message.kind(),
        (peer, body) -> {
          Q request = serializer.decode(body);
          return thread.compose(() -> answer.apply(peer, request)).thenApply(serializer::encode);
        });
  }

  /** Stops to answer peers. */
  void stop() {
    for (RaftMessage message : RaftMessage.values()) {
      transport.unhandle(message.kind());
    }
  }

  private <Q, R> CompletableFuture<R> send(MemberId member, RaftMessage message, Q request) {
    return transport
        .request(member.id(), message.kind(), serializer.encode(request), timeout)
        .thenApply(serializer::decode);
  }

  /**
   * What Atomix is given to reach the others. It also registers its own handlers there; they are
   * not used, since everything passes the {@link PeerGuard}.
   */
  RaftServerProtocol forAtomix() {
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
        heartbeats.get().sent(member, request.commitIndex());
        yield traffic.sent(member, append(member, request), () -> heartbeats.get().ended(member));
      }
      case InstallRequest request -> traffic.sent(member, install(member, request));
      case JoinRequest request -> join(member, request);
      case ConfigureRequest request ->
          traffic.sent(member, send(member, RaftMessage.CONFIGURE, request));
      case ReconfigureRequest request -> send(member, RaftMessage.RECONFIGURE, request);
      case TransferRequest request -> send(member, RaftMessage.TRANSFER, request);
      default ->
          CompletableFuture.failedFuture(
              new UnsupportedOperationException("commands and sessions do not leave their leader"));
    };
  }

  private CompletableFuture<PollResponse> poll(MemberId member, PollRequest request) {
    PeerGuard present = guard;
    if (present == null || !present.mayLead()) {
      return PeerGuard.noPoll(request.term());
    }
    return send(member, RaftMessage.POLL, request);
  }

  private CompletableFuture<VoteResponse> vote(MemberId member, VoteRequest request) {
    PeerGuard present = guard;
    if (present == null || !present.mayLead()) {
      return PeerGuard.noVote(request.term());
    }
    try {
      present.ownVote(request.term());
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
    return send(member, RaftMessage.VOTE, request);
  }

  private CompletableFuture<AppendResponse> append(MemberId member, AppendRequest request) {
    PeerGuard present = guard;
    if (present != null && !present.isSound()) {
      return CompletableFuture.failedFuture(
          new IllegalStateException("this manager cannot write its log"));
    }
    CompletableFuture<AppendResponse> response = send(member, RaftMessage.APPEND, request);
    return response.thenApply(answer -> {
      complaints.note(member.id(), request, answer);
      if (answer.error() != null && answer.error().type() == PeerGuard.LACKS_SNAPSHOT) {
        resendSnapshot(member);
      }
      if (answer.status() == RaftResponse.Status.OK && answer.succeeded()) {
        acknowledgements.heard(member.id(), request.term());
      }
      return answer;
    });
  }

  private void resendSnapshot(MemberId follower) {
    PeerGuard present = guard;
    RaftThread thread = raftThread;
    if (present != null && thread != null) {
      thread.execute(() -> present.resendSnapshot(follower));
    }
  }

  private CompletableFuture<InstallResponse> install(MemberId member, InstallRequest request) {
    CompletableFuture<InstallResponse> response = send(member, RaftMessage.INSTALL, request);
    return response.thenApply(answer -> {
      if (answer.status() == RaftResponse.Status.OK) {
        acknowledgements.heard(member.id(), request.term());
      }
      return answer;
    });
  }

  private CompletableFuture<JoinResponse> join(MemberId member, JoinRequest request) {
    return admission(member)
        .thenCompose(
            done -> this.<JoinRequest, JoinResponse>send(member, RaftMessage.JOIN, request))
        .thenApply(answer -> {
          joined.accept(answer);
          return answer;
        });
  }

  /** Completes when nobody counts on what this member may have lost; at once if it is sound. */
  private CompletableFuture<Boolean> admission(MemberId member) {
    PeerGuard present = guard;
    RaftThread thread = raftThread;
    if (present == null || thread == null || present.isAdmitted()) {
      return CompletableFuture.completedFuture(true);
    }
    return transport
        .request(member.id(), RaftMessage.BEGIN_ANEW.kind(), new byte[0], timeout)
        .thenCompose(answer ->
            thread.call(() -> {
              present.admitted(ByteBuffer.wrap(answer).getLong());
              return true;
            }));
  }
}
