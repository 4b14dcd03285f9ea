package dev.skep.net.probe;

import dev.skep.api.value.Ipv4;
import dev.skep.net.TunnelPath;
import dev.skep.net.netlink.Errno;
import dev.skep.net.netlink.IcmpSocket;
import dev.skep.net.netlink.KernelException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Probes paths with pings. A round ends when every peer has sent a full-size reply, or at the
 * timeout. A reply that arrives late counts for the next round. Thread-safe.
 */
final class IcmpProber implements Prober {
  /** The delay before the first check for replies. It doubles after each check. */
  private static final long FIRST_DELAY_NANOS = Duration.ofMillis(2).toNanos();

  /** Limits the work per check if a peer floods this node with replies. */
  private static final int MAX_REPLIES = 20_000;

  private final Duration timeout;

  IcmpProber(Duration timeout) {
    this.timeout = timeout;
  }

  /**
   * {@inheritDoc}
   *
   * @throws KernelException if this process cannot use raw sockets
   */
  @Override
  public Map<PeerPath, Integer> probe(List<PeerPath> paths) throws InterruptedException {
    List<Exchange> exchanges = new ArrayList<>();
    try {
      paths.stream()
          .collect(Collectors.groupingBy(PeerPath::tunnel))
          .forEach((tunnel, group) ->
              open(tunnel).ifPresent(socket -> exchanges.add(new Exchange(socket, group))));
      exchanges.forEach(Exchange::send);
      awaitReplies(exchanges);
      Map<PeerPath, Integer> replies = new HashMap<>();
      for (Exchange exchange : exchanges) {
        exchange.paths.forEach(path -> replies.put(path, exchange.largestReply(path)));
      }
      return replies;
    } finally {
      exchanges.forEach(exchange -> exchange.socket.close());
    }
  }

  private static Optional<IcmpSocket> open(TunnelPath tunnel) {
    try {
      return Optional.of(IcmpSocket.open(tunnel.namespace()));
    } catch (KernelException e) {
      // The namespace was deleted, or its file exists but is not mounted yet.
      if (e.errno() == Errno.ENOENT || e.errno() == Errno.EINVAL) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /** Sleeps between reads, because a blocking system call would pin a virtual thread. */
  private void awaitReplies(List<Exchange> exchanges) throws InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    long remaining = timeout.toNanos();
    for (long delay = FIRST_DELAY_NANOS;
        remaining > 0 && !exchanges.stream().allMatch(Exchange::isComplete);
        delay *= 2) {
      Thread.sleep(Duration.ofNanos(Math.min(delay, remaining)));
      // Read after checking the time, so that replies that arrived during a pause are counted.
      remaining = deadline - System.nanoTime();
      exchanges.forEach(Exchange::receive);
    }
  }

  /** One round on one tunnel. */
  private static final class Exchange {
    private final IcmpSocket socket;
    private final List<PeerPath> paths;
    private final Map<Ipv4, Integer> largestReplies = new HashMap<>();

    Exchange(IcmpSocket socket, List<PeerPath> paths) {
      this.socket = socket;
      this.paths = paths;
    }

    void send() {
      for (PeerPath path : paths) {
        largestReplies.put(path.peer().tunnelAddress(), 0);
        path.sizes().forEach(size -> socket.send(path.peer().tunnelAddress(), size));
      }
    }

    void receive() {
      for (int i = 0; i < MAX_REPLIES; i++) {
        Optional<IcmpSocket.Reply> reply = socket.receive();
        if (reply.isEmpty()) {
          return;
        }
        largestReplies.computeIfPresent(
            reply.get().source(), (_, size) -> Math.max(size, reply.get().size()));
      }
    }

    int largestReply(PeerPath path) {
      return largestReplies.getOrDefault(path.peer().tunnelAddress(), 0);
    }

    boolean isComplete() {
      return paths.stream().allMatch(path -> largestReply(path) >= path.fullSize());
    }
  }
}
