package dev.skep.net.netlink;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A netlink socket in one network namespace. It can be used from any thread, but not concurrently.
 *
 * <p>All requests are acknowledged, so a call returns only after the kernel has applied or rejected
 * them.
 */
public final class NetlinkSocket implements AutoCloseable {
  /** The netlink protocol family, which selects the kernel subsystem (linux/netlink.h). */
  public enum Family {
    /** Devices, addresses, routes and neighbor entries (rtnetlink(7)). */
    ROUTE(0),
    /** Netfilter subsystems, including connection tracking. */
    NETFILTER(12),
    /**
     * Generic netlink, used by subsystems such as IPVS that have no dedicated family
     * (linux/genetlink.h).
     */
    GENERIC(16);

    private final int number;

    Family(int number) {
      this.number = number;
    }
  }

  /**
   * Maximum number of requests per system call. The kernel acknowledges each request immediately,
   * and all acknowledgments must fit in the receive buffer. Larger batches are not faster.
   */
  private static final int MAX_BATCH_SIZE = 256;

  /**
   * Maximum number of attempts for a netlink dump that is interrupted by concurrent changes. If the
   * last result is still inconsistent, a later reconciliation corrects any resulting errors.
   */
  private static final int MAX_DUMP_ATTEMPTS = 5;

  private static final int SOCKET_BUFFER_BYTES = 4 << 20;
  private static final int READ_BUFFER_BYTES = 256 << 10;
  private static final int ALIGNMENT = 8;
  private static final int RECEIVE_TIMEOUT_SECONDS = 10;

  private static final int SOL_SOCKET = 1;
  private static final int SO_RCVTIMEO = 20;
  private static final int SO_RCVBUFFORCE = 33;
  private static final int SOL_NETLINK = 270;
  private static final int NETLINK_ADD_MEMBERSHIP = 1;
  private static final int NETLINK_LISTEN_ALL_NSID = 8;
  private static final int NETLINK_GET_STRICT_CHK = 12;
  private static final int NETLINK_CAP_ACK = 10;
  private static final int NETLINK_EXT_ACK = 11;

  private static final int REQUEST = 1;
  private static final int ACKNOWLEDGE = 4;
  private static final int DUMP = 0x300;

  private final int socket;
  private int sequence;

  private NetlinkSocket(Family family) {
    socket = Libc.openNetlinkSocket(family.number);
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment enabled = arena.allocateFrom(JAVA_INT, 1);
      Libc.setOption(socket, SOL_NETLINK, NETLINK_EXT_ACK, enabled);
      Libc.setOption(socket, SOL_NETLINK, NETLINK_CAP_ACK, enabled);
      Libc.setOption(
          socket, SOL_SOCKET, SO_RCVBUFFORCE, arena.allocateFrom(JAVA_INT, SOCKET_BUFFER_BYTES));
      // This is a struct timeval. The kernel responds immediately, so the timeout only applies if a
      // response is lost.
      MemorySegment timeout = arena.allocateFrom(JAVA_LONG, RECEIVE_TIMEOUT_SECONDS, 0);
      Libc.setOption(socket, SOL_SOCKET, SO_RCVTIMEO, timeout);
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  /**
   * Opens a socket in the given namespace.
   *
   * @throws KernelException if the namespace does not exist or the operation is not permitted
   */
  public static NetlinkSocket open(NetworkNamespace namespace, Family family) {
    return namespace.call(() -> open(family));
  }

  /**
   * Opens a socket in the calling thread's namespace.
   *
   * @throws KernelException if the kernel does not support the family or the process has run out of
   *     file descriptors
   */
  public static NetlinkSocket open(Family family) {
    return new NetlinkSocket(family);
  }

  /** Makes the kernel apply the filters in dump requests. Requires Linux 4.20. */
  public void enableStrictChecks() {
    setOption(NETLINK_GET_STRICT_CHK, 1);
  }

  /**
   * Joins multicast groups in this namespace and in all namespaces that its devices lead to. The
   * socket must have sent a request, because the kernel assigns its address only then.
   */
  void subscribe(int... groups) {
    setOption(NETLINK_LISTEN_ALL_NSID, 1);
    for (int group : groups) {
      setOption(NETLINK_ADD_MEMBERSHIP, group);
    }
  }

  private void setOption(int option, int value) {
    try (Arena arena = Arena.ofConfined()) {
      Libc.setOption(socket, SOL_NETLINK, option, arena.allocateFrom(JAVA_INT, value));
    }
  }

  /** Executes the requests in order. */
  public void run(NetlinkRequest... requests) {
    run(List.of(requests));
  }

  /**
   * Executes the requests in order.
   *
   * @throws KernelException for the first request that fails. The other requests in the same batch
   *     are still attempted.
   */
  public void run(List<NetlinkRequest> requests) {
    for (int from = 0; from < requests.size(); from += MAX_BATCH_SIZE) {
      runBatch(requests.subList(from, Math.min(from + MAX_BATCH_SIZE, requests.size())));
    }
  }

  /**
   * Executes nftables requests atomically.
   *
   * @param requests at most {@link NftablesNetlink#MAX_TRANSACTION_SIZE} requests
   * @throws KernelException if a request fails, in which case none is applied
   */
  public void runTransaction(List<NetlinkRequest> requests) {
    List<NetlinkRequest> batch = new ArrayList<>(List.of(NftablesNetlink.BEGIN));
    batch.addAll(requests);
    batch.add(NftablesNetlink.END);
    runBatch(batch);
  }

  /** Kernels before 6.10 acknowledge the delimiters of a transaction only if it fails. */
  private static boolean isAcknowledged(NetlinkRequest request) {
    return !NftablesNetlink.isDelimiter(request);
  }

  private void runBatch(List<NetlinkRequest> batch) {
    int firstSequence = sequence;
    int size = batch.stream().mapToInt(request -> NetlinkMessage.totalLength(request.body())).sum();
    ByteBuffer message = ByteBuffer.allocate(size).order(ByteOrder.nativeOrder());
    int pending = 0;
    for (NetlinkRequest request : batch) {
      int acknowledge = isAcknowledged(request) ? ACKNOWLEDGE : 0;
      pending += acknowledge == 0 ? 0 : 1;
      NetlinkMessage.write(
          message,
          request.type(),
          REQUEST | acknowledge | request.flags(),
          sequence++,
          request.body());
    }
    send(batch.getFirst().operation(), message);
    List<KernelException> errors = new ArrayList<>();
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment buffer = arena.allocate(READ_BUFFER_BYTES, ALIGNMENT);
      while (pending > 0) {
        for (NetlinkMessage response : receive(batch.getLast().operation(), buffer)) {
          int index = response.sequence() - firstSequence;
          if (index >= 0 && index < batch.size() && response.isAck()) {
            pending = isAcknowledged(batch.get(index)) ? pending - 1 : 0;
            toException(batch.get(index), response).ifPresent(errors::add);
          } // Any other message is a late response to an earlier, abandoned request.
        }
      }
    }
    if (!errors.isEmpty()) {
      throw errors.getFirst();
    }
  }

  private static Optional<KernelException> toException(
      NetlinkRequest request, NetlinkMessage response) {
    int errno = response.errno();
    return errno == 0 || request.ignoredErrors().contains(Errno.of(errno))
        ? Optional.empty()
        : Optional.of(new KernelException(request.operation(), errno, response.errorMessage()));
  }

  /**
   * Runs a query and returns all of its results.
   *
   * @throws KernelException if the kernel rejects the query
   */
  public <T> List<T> query(NetlinkQuery<T> query) {
    for (int attempt = 1; ; attempt++) {
      List<T> results = new ArrayList<>();
      if (dump(query, results) || attempt == MAX_DUMP_ATTEMPTS) {
        return results;
      }
    }
  }

  /**
   * Runs a query once, without retrying. Returns false if the kernel state changed during the dump.
   */
  private <T> boolean dump(NetlinkQuery<T> query, List<T> results) {
    int requestSequence = sequence++;
    ByteBuffer message =
        ByteBuffer.allocate(NetlinkMessage.totalLength(query.body()))
            .order(ByteOrder.nativeOrder());
    NetlinkMessage.write(
        message,
        query.type(),
        REQUEST | (query.dump() ? DUMP : ACKNOWLEDGE),
        requestSequence,
        query.body());
    send(query.operation(), message);
    boolean consistent = true;
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment buffer = arena.allocate(READ_BUFFER_BYTES, ALIGNMENT);
      while (true) {
        for (NetlinkMessage response : receive(query.operation(), buffer)) {
          if (response.sequence() != requestSequence) {
            continue;
          }
          consistent &= !response.isInterrupted();
          if (response.isAck() || response.isDone()) {
            if (response.errno() != 0) {
              throw new KernelException(
                  query.operation(), response.errno(), response.errorMessage());
            }
            return consistent;
          }
          query.parser().apply(response.body()).ifPresent(results::add);
        }
      }
    }
  }

  @SuppressWarnings("ByteBufferBackingArray") // Callers allocate the whole buffer.
  private void send(String operation, ByteBuffer message) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment copy = arena.allocate(message.capacity(), ALIGNMENT);
      copy.copyFrom(MemorySegment.ofArray(message.array()));
      Libc.send(operation, socket, copy);
    }
  }

  List<NetlinkMessage> receive(String operation, MemorySegment buffer) {
    int length = Libc.receive(operation, socket, buffer);
    return NetlinkMessage.parse(
        buffer.asSlice(0, length).asByteBuffer().order(ByteOrder.nativeOrder()));
  }

  @Override
  public void close() {
    Libc.close(socket);
  }
}
