package dev.skep.store.atomix;

import dev.skep.api.state.ClusterState;
import dev.skep.api.state.ManagerClocks;
import dev.skep.store.atomix.raft.MemberStatus;
import dev.skep.store.atomix.transport.PeerTransport;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/** Reads the host clocks of the other managers, and serves this host's clock to them. */
final class PeerClockReader {
  /** Timeout for a reading. It delays a new leader only if the other readings have no majority. */
  private static final Duration TIMEOUT = Duration.ofMillis(500);

  private final PeerTransport transport;
  private final Supplier<List<MemberStatus>> members;
  private final InstantSource host;

  /** Creates the reader and registers its request handler. */
  PeerClockReader(
      PeerTransport transport, Supplier<List<MemberStatus>> members, InstantSource host) {
    this.transport = transport;
    this.members = members;
    this.host = host;
    transport.registerHandler(
        PeerRequest.CLOCK,
        (peer, body) ->
            CompletableFuture.completedFuture(
                ByteBuffer.allocate(Long.BYTES).putLong(host.millis()).array()));
  }

  /**
   * Reads the clocks of all voting managers.
   *
   * @return a future that completes when a majority agrees or all requests have ended. It never
   *     fails. Its value supplies the readings as of the time of the call.
   */
  CompletableFuture<Supplier<ManagerClocks>> read(ClusterState state) {
    List<String> peers =
        members.get().stream()
            .filter(MemberStatus::voter)
            .map(MemberStatus::id)
            .filter(id -> !id.equals(transport.nodeId()))
            .toList();
    List<Duration> offsets = new CopyOnWriteArrayList<>(List.of(Duration.ZERO));
    Supplier<ManagerClocks> clocks =
        () -> {
          Instant now = host.instant();
          return new ManagerClocks(offsets.stream().map(now::plus).toList(), peers.size() + 1);
        };
    CompletableFuture<Supplier<ManagerClocks>> result = new CompletableFuture<>();
    CompletableFuture<?>[] requests =
        peers.stream()
            .map(peer ->
                transport
                    .request(peer, PeerRequest.CLOCK, new byte[0], TIMEOUT)
                    .thenAccept(body -> {
                      offsets.add(
                          Duration.ofMillis(ByteBuffer.wrap(body).getLong() - host.millis()));
                      if (clocks.get().majorityTime(state).isPresent()) {
                        result.complete(clocks);
                      }
                    }))
            .toArray(CompletableFuture<?>[]::new);
    // A manager that does not respond contributes no reading.
    var _ = CompletableFuture.allOf(requests).whenComplete((_, _) -> result.complete(clocks));
    return result;
  }
}
