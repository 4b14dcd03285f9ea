package dev.skep.net.netlink;

import dev.skep.net.netlink.NetlinkSocket.Family;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives the kernel's notifications about devices, addresses, routes, neighbor entries and
 * nftables rules, like {@code ip monitor all-nsid} and {@code nft monitor}.
 */
public final class KernelMonitor implements AutoCloseable {
  /** The groups for links, neighbors, IPv4 addresses, routes and settings (linux/rtnetlink.h). */
  private static final int[] ROUTE_GROUPS = {1, 3, 5, 7, 24};

  private static final int NFNLGRP_NFTABLES = 7;
  private static final int RTM_NEWLINK = 16;
  private static final int RTM_DELLINK = 17;
  private static final int RTM_NEWADDR = 20;
  private static final int RTM_NEWNEIGH = 28;
  private static final int RTM_GETNEIGH = 30;
  private static final int BUFFER_BYTES = 64 << 10;
  private static final Logger LOG = LoggerFactory.getLogger(KernelMonitor.class);

  private final Consumer<KernelEvent> listener;
  private volatile boolean closed;

  /**
   * Starts monitoring a namespace.
   *
   * @param listener called on the monitor's threads; must not block
   * @throws KernelException if the subscription fails
   */
  public KernelMonitor(NetworkNamespace namespace, Consumer<KernelEvent> listener) {
    this.listener = listener;
    start(
        NetlinkSocket.open(namespace, Family.ROUTE),
        InterfaceAddresses.list(),
        KernelMonitor::parseRouteEvent,
        ROUTE_GROUPS);
    start(
        NetlinkSocket.open(namespace, Family.NETFILTER),
        NftablesNetlink.generation(),
        NftablesNetlink::parseEvent,
        NFNLGRP_NFTABLES);
  }

  private void start(
      NetlinkSocket socket,
      NetlinkQuery<?> first,
      Function<NetlinkMessage, Optional<KernelEvent>> parser,
      int... groups) {
    try {
      socket.query(first);
      socket.subscribe(groups);
    } catch (KernelException e) {
      socket.close();
      throw e;
    }
    Thread.ofPlatform().name("skep-monitor").daemon().start(() -> receive(socket, parser));
  }

  private void receive(
      NetlinkSocket socket, Function<NetlinkMessage, Optional<KernelEvent>> parser) {
    try (socket;
        Arena arena = Arena.ofConfined()) {
      MemorySegment buffer = arena.allocate(BUFFER_BYTES, Long.BYTES);
      while (!closed) {
        try {
          socket
              .receive("receive kernel events", buffer)
              .forEach(message -> parser.apply(message).ifPresent(listener));
        } catch (RuntimeException e) {
          if (!(e instanceof KernelException failure && failure.errno() == Errno.EAGAIN)) {
            LOG.debug("lost kernel events", e);
            listener.accept(new KernelEvent.Overflow());
          }
        }
      }
    }
  }

  private static Optional<KernelEvent> parseRouteEvent(NetlinkMessage message) {
    return switch (message.type()) {
      case RTM_NEWLINK, RTM_DELLINK ->
          Links.parse(message.body()).map(link -> new KernelEvent.LinkChanged(link.name()));
      // The lifetime of a floating address is renewed every second.
      case RTM_NEWADDR ->
          HostAddress.parse(message.body())
              .filter(address -> !address.floating() || address.permanent())
              .map(_ -> new KernelEvent.ConfigChanged());
      default ->
          message.type() >= RTM_NEWNEIGH && message.type() <= RTM_GETNEIGH
              ? Neighbors.parseEvent(message)
              : Optional.of(new KernelEvent.ConfigChanged());
    };
  }

  /** Stops monitoring. The threads exit after the next event or receive timeout. */
  @Override
  public void close() {
    closed = true;
  }
}
