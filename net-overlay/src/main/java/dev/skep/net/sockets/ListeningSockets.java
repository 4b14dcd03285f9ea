package dev.skep.net.sockets;

import dev.skep.net.netlink.FileDescriptors;
import dev.skep.net.netlink.FileDescriptors.Binding;
import dev.skep.net.netlink.KernelException;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.nio.channels.DatagramChannel;
import java.nio.channels.NetworkChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the listening sockets of one component, and keeps them open across a restart of skepd. If
 * the previous process listened on a requested address, its socket is returned together with
 * everything that is queued on it.
 *
 * <p>The caller owns the returned channels, and calls {@link #commit} after opening or closing
 * some. A channel for an inherited socket reports a wrong local address. This class is thread-safe.
 */
public final class ListeningSockets implements AutoCloseable {
  /** Maximum number of queued TCP connections. The kernel limits it to net.core.somaxconn. */
  private static final int BACKLOG = 4096;

  /** Size of the UDP receive buffer, in bytes. It can queue about 10,000 DNS queries. */
  private static final int RECEIVE_BUFFER_BYTES = 4 << 20;

  private static final Logger LOG = LoggerFactory.getLogger(ListeningSockets.class);

  private final Path marker;

  /** Whether the sockets and their holder belong to another process. */
  private final boolean borrowed;

  /** The descriptors of the channels that were returned. */
  private final Map<NetworkChannel, Integer> channels = new HashMap<>();

  /** The descriptors of the previous process's sockets that have not been requested yet. */
  private final Map<Binding, Integer> inherited = new HashMap<>();

  private List<SocketHolder> holders = List.of();
  private boolean started;
  private boolean changed;
  private boolean warned;

  /**
   * Creates an instance that has no effect until it is used.
   *
   * @param marker a file in the runtime directory that identifies this component's holder process;
   *     created if necessary
   */
  public ListeningSockets(Path marker) {
    this(marker, false);
  }

  private ListeningSockets(Path marker, boolean borrowed) {
    this.marker = marker;
    this.borrowed = borrowed;
  }

  /**
   * Returns an instance that shares the sockets of another process, which may still be running. It
   * cannot listen on other addresses, and leaves the holder to that process and its successor.
   *
   * @throws IOException if the holder exits in the meantime
   * @throws KernelException if the kernel does not permit copying the sockets
   */
  public static ListeningSockets borrow(Path marker) throws IOException {
    ListeningSockets sockets = new ListeningSockets(marker, true);
    sockets.started = true;
    sockets.copyFromHolders();
    return sockets;
  }

  /** Returns whether the holder runs. That of borrowed sockets exits when they are taken over. */
  public synchronized boolean isHeld() {
    return holders.stream().anyMatch(SocketHolder::isRunning);
  }

  /**
   * Returns a TCP socket that listens in the calling thread's network namespace.
   *
   * @param address an IPv4 or IPv6 address, or the wildcard address for both IPv4 and IPv6
   * @param shared whether a wildcard and a specific address can use the same port (SO_REUSEPORT)
   * @throws IOException if the address does not exist or is in use
   */
  public synchronized ServerSocketChannel openTcp(InetSocketAddress address, boolean shared)
      throws IOException {
    inherit();
    int expectedFd = FileDescriptors.lowestUnused();
    ServerSocketChannel channel =
        isIpv4Only(address)
            ? ServerSocketChannel.open(StandardProtocolFamily.INET)
            : ServerSocketChannel.open();
    bind(channel, expectedFd, new Binding(true, address), shared);
    return channel;
  }

  /**
   * Returns a UDP socket that is bound in the calling thread's network namespace. The parameters
   * are those of {@link #openTcp}.
   *
   * @throws IOException if the address does not exist or is in use
   */
  public synchronized DatagramChannel openUdp(InetSocketAddress address, boolean shared)
      throws IOException {
    inherit();
    int expectedFd = FileDescriptors.lowestUnused();
    DatagramChannel channel =
        isIpv4Only(address)
            ? DatagramChannel.open(StandardProtocolFamily.INET)
            : DatagramChannel.open();
    int fd = bind(channel, expectedFd, new Binding(false, address), shared);
    try {
      FileDescriptors.forceReceiveBuffer(fd, RECEIVE_BUFFER_BYTES);
    } catch (KernelException e) {
      LOG.debug("using the default receive buffer for {}: {}", address, e.getMessage());
    }
    return channel;
  }

  /** Returns the file descriptor of an open channel that this instance has returned. */
  public synchronized int descriptor(NetworkChannel channel) {
    return Objects.requireNonNull(channels.get(channel));
  }

  private static boolean isIpv4Only(InetSocketAddress address) {
    return address.getAddress() instanceof Inet4Address
        && !address.getAddress().isAnyLocalAddress();
  }

  /**
   * Binds a channel and returns its descriptor. The JDK cannot create a channel from a descriptor,
   * so an inherited socket replaces the socket of a channel that is bound to an arbitrary port.
   */
  private int bind(NetworkChannel channel, int expectedFd, Binding binding, boolean shared)
      throws IOException {
    @Nullable Integer previous = inherited.get(binding);
    @Nullable InetSocketAddress address = previous == null ? binding.address() : null;
    try {
      if (borrowed && previous == null) {
        throw new IOException("the holder has no socket for " + binding.address());
      }
      channel.setOption(StandardSocketOptions.SO_REUSEPORT, shared && previous == null);
      if (channel instanceof ServerSocketChannel server) {
        server.bind(address, BACKLOG);
      } else {
        channel.bind(address);
      }
      Binding bound = new Binding(binding.tcp(), (InetSocketAddress) channel.getLocalAddress());
      int fd = findDescriptor(bound, expectedFd);
      if (previous != null) {
        FileDescriptors.replace(fd, previous);
        FileDescriptors.close(previous);
        inherited.remove(binding);
      }
      channels.put(channel, fd);
      changed |= previous == null;
      return fd;
    } catch (IOException | RuntimeException e) {
      channel.close();
      throw e;
    }
  }

  /** Finds the descriptor of a new channel, which the JDK does not expose, by its address. */
  private static int findDescriptor(Binding binding, int expectedFd) throws IOException {
    Optional<Binding> wanted = Optional.of(binding);
    if (FileDescriptors.binding(expectedFd).equals(wanted)) {
      return expectedFd;
    }
    List<Integer> matches =
        FileDescriptors.list(ProcessHandle.current().pid()).stream()
            .filter(fd -> FileDescriptors.binding(fd).equals(wanted))
            .toList();
    if (matches.size() != 1) {
      throw new IOException("cannot identify the socket that is bound to " + binding.address());
    }
    return matches.getFirst();
  }

  /** Takes over the sockets of the previous process on first use. */
  private void inherit() {
    if (started) {
      return;
    }
    started = true;
    try {
      copyFromHolders();
    } catch (IOException | KernelException e) {
      LOG.warn(
          "cannot take over the sockets of the previous skepd process, so requests that arrived"
              + " during the restart are lost (this requires Linux 5.6 and ptrace access): {}",
          e.getMessage());
    }
    replaceHolder();
  }

  private void copyFromHolders() throws IOException {
    holders = SocketHolder.find(marker);
    for (SocketHolder holder : holders) {
      holder.copySockets().forEach(this::addInherited);
    }
  }

  private void addInherited(int fd) {
    Optional<Binding> binding = FileDescriptors.binding(fd);
    if (binding.isEmpty() || inherited.putIfAbsent(binding.get(), fd) != null) {
      FileDescriptors.close(fd);
    }
  }

  /**
   * Makes the channels that are now open the ones that survive a restart. When this method returns,
   * the addresses of closed channels and of inherited sockets that were not requested are free.
   */
  public synchronized void commit() {
    inherit();
    changed |= channels.keySet().removeIf(channel -> !channel.isOpen());
    changed |= !inherited.isEmpty();
    closeInherited();
    if (!borrowed && (changed || (!channels.isEmpty() && !isHeld()))) {
      replaceHolder();
    }
  }

  private void replaceHolder() {
    List<SocketHolder> previous = holders;
    List<Integer> sockets = new ArrayList<>(channels.values());
    sockets.addAll(inherited.values());
    holders = List.of();
    changed = false;
    try {
      if (!sockets.isEmpty()) {
        holders = List.of(SocketHolder.start(marker, sockets));
      }
    } catch (IOException | KernelException e) {
      if (!warned) {
        LOG.warn(
            "cannot start the socket holder for {}, so requests will be lost while skepd restarts:"
                + " {}",
            marker,
            e.toString());
      }
      warned = true;
    }
    previous.forEach(SocketHolder::stop);
  }

  private void closeInherited() {
    inherited.values().forEach(FileDescriptors::close);
    inherited.clear();
  }

  /** Leaves the committed sockets open for one minute, for the next process to take over. */
  @Override
  public synchronized void close() {
    closeInherited();
    holders.forEach(SocketHolder::detach);
  }
}
