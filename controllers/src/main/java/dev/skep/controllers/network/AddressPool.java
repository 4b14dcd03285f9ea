package dev.skep.controllers.network;

import dev.skep.api.Id;
import dev.skep.api.model.Network;
import dev.skep.api.model.Network.LoadBalancer;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Task;
import dev.skep.api.state.index.NetworkUsage;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Allocates the IP addresses of one network during a reconciliation pass. Clients remember
 * addresses, so those that were never used come first, followed by the one that has been free for
 * the longest time. Individual addresses are allocated from the start of the subnet, and blocks for
 * standalone containers from the end, which avoids fragmenting the blocks.
 */
final class AddressPool {
  private final String network;
  private final Network.Status status;
  private final Set<Ipv4> reserved;
  private final NetworkUsage committed;
  private NetworkUsage usage;
  private final Set<Ipv4> standalone;

  private final Set<Ipv4> released = new HashSet<>();

  /** The addresses that slots keep for their next tasks. */
  private final Set<Ipv4> kept = new HashSet<>();

  /** The addresses that are allocated, kept, or {@linkplain RetainedAddresses retained}. */
  private NetworkUsage avoided;

  /** The number of addresses that new blocks for standalone containers can still use. */
  private long blockAddressesLeft;

  /** Whether a node that joins would get a block for standalone containers. */
  private final boolean needsBlocks;

  /**
   * Creates a pool for one network.
   *
   * @param reserved the static virtual IPs of services, which are never allocated automatically
   * @param standalone the addresses that standalone containers use, which are never allocated
   * @param serviceExists tests whether the slots of a service can still use their addresses
   */
  AddressPool(
      String network,
      Network.Status status,
      NetworkUsage committed,
      Set<Ipv4> reserved,
      Set<Ipv4> standalone,
      Predicate<Id> serviceExists) {
    this.network = network;
    this.status = status;
    this.committed = committed;
    this.reserved = new HashSet<>(reserved);
    this.usage = committed;
    reserved.forEach(address -> usage = usage.with(address));
    this.standalone = standalone;
    standalone.stream()
        .filter(status::isAllocatable)
        .forEach(address -> usage = usage.with(address));
    this.blockAddressesLeft =
        status.subnets().stream().mapToLong(Network.Subnet::standaloneCapacity).sum()
            - status.standaloneBlocks().stream().mapToLong(Cidr::size).sum();
    this.needsBlocks =
        !status.standaloneBlocks().isEmpty() && blockAddressesLeft >= LoadBalancer.MIN_BLOCK_SIZE;
    this.avoided = usage;
    for (Network.ReleasedAddress entry : status.released()) {
      released.add(entry.address());
      if (entry.service() != null && serviceExists.test(entry.service())) {
        kept.add(entry.address());
        avoided = avoided.with(entry.address());
      }
    }
    avoid(
        status.loadBalancers().stream().flatMap(it -> it.retained().stream()).distinct().toList());
  }

  /** Makes the pool allocate from the given blocks only if no other address is free. */
  void avoid(List<Cidr> blocks) {
    blocks.forEach(block -> avoided = avoided.with(block));
  }

  /** Returns whether a free address is available. */
  boolean hasFree() {
    return lowestFree(usage, Set.of()).isPresent();
  }

  /** Allocates the address that a task's slot has kept if it is free, or else any address. */
  Ipv4 allocate(Task task) {
    return status
        .findSlotAddress(task)
        .filter(address -> !usage.isAllocated(address))
        .map(this::take)
        .orElseGet(this::allocate);
  }

  /** Allocates an address that is not avoided, or else any. The pool must not be exhausted. */
  Ipv4 allocate() {
    return take(leastRecentlyUsed(avoided).or(() -> leastRecentlyUsed(usage)).orElseThrow());
  }

  private Optional<Ipv4> leastRecentlyUsed(NetworkUsage taken) {
    Optional<Ipv4> unused = lowestFree(taken, released);
    return unused
        .filter(_ -> leavesRoomForBlocks())
        .or(() ->
            status.released().stream()
                .map(Network.ReleasedAddress::address)
                .filter(address -> !taken.isAllocated(address))
                .findFirst())
        .or(() -> unused);
  }

  /**
   * Returns whether one more unused address can be taken. The blocks of future nodes need
   * contiguous addresses, so at most half of the free addresses of an attachable network rotate.
   */
  private boolean leavesRoomForBlocks() {
    return !needsBlocks
        || 2 * released.stream().filter(address -> !avoided.isAllocated(address)).count()
            < status.capacity() - avoided.allocatedCount();
  }

  private Ipv4 take(Ipv4 allocated) {
    usage = usage.with(allocated);
    avoided = avoided.with(allocated);
    return allocated;
  }

  /** Returns whether a static virtual IP is available. */
  boolean isStaticAvailable(Ipv4 address) {
    return reserved.contains(address)
        && status.isAllocatable(address)
        && !committed.isAllocated(address)
        && !standalone.contains(address);
  }

  /** Allocates a static virtual IP, which must be available. */
  Ipv4 allocateStatic(Ipv4 address) {
    if (!reserved.remove(address)) {
      throw new IllegalArgumentException(address + " of network " + network + " is not reserved");
    }
    return address;
  }

  /** Returns the wait reason for a service whose static virtual IP is unavailable. */
  Reason staticUnavailable(Ipv4 address) {
    return status.isAllocatable(address)
        ? ReasonCode.STATIC_ADDRESS_IN_USE.of(address, network)
        : ReasonCode.STATIC_ADDRESS_INVALID.of(address, network);
  }

  private Optional<Ipv4> lowestFree(NetworkUsage taken, Set<Ipv4> excluded) {
    return status.subnets().stream()
        .flatMap(subnet -> lowestFree(taken, excluded, subnet).stream())
        .findFirst();
  }

  private static Optional<Ipv4> lowestFree(
      NetworkUsage taken, Set<Ipv4> excluded, Network.Subnet subnet) {
    Ipv4 last = subnet.allocationRange().last();
    Optional<Ipv4> found = taken.firstFree(subnet.allocationRange().first(), last);
    while (found.isPresent()
        && (excluded.contains(found.get()) || !subnet.isAllocatable(found.get()))) {
      Ipv4 skipped = found.get();
      found = skipped.equals(last) ? Optional.empty() : taken.firstFree(skipped.plus(1), last);
    }
    return found;
  }

  /** Returns the number of addresses per block if the given number of nodes need a block. */
  int blockSize(int nodes) {
    return LoadBalancer.standaloneBlockSize(status.subnets().getFirst(), blockAddressesLeft, nodes);
  }

  /**
   * Allocates an address block for standalone containers, or returns empty if none is available.
   * The block is smaller than requested if the subnet has no free block of that size.
   *
   * @param preferredSize the number of addresses, which is a power of two
   */
  Optional<Cidr> allocateBlock(int preferredSize) {
    for (int size = preferredSize; size >= LoadBalancer.MIN_BLOCK_SIZE; size /= 2) {
      int prefix = Integer.SIZE - Integer.numberOfTrailingZeros(size);
      Optional<Cidr> free =
          size > blockAddressesLeft
              ? Optional.empty()
              : status.subnets().stream()
                  .flatMap(subnet -> highestFree(subnet, prefix).stream())
                  .findFirst();
      if (free.isPresent()) {
        usage = usage.with(free.get());
        avoided = avoided.with(free.get());
        blockAddressesLeft -= size;
        return free;
      }
    }
    return Optional.empty();
  }

  private Optional<Cidr> highestFree(Network.Subnet subnet, int prefix) {
    Cidr block = Cidr.containing(subnet.allocationRange().last(), prefix);
    while (subnet.allocationRange().contains(block)) {
      if (subnet.isAllocatable(block)
          && !usage.isAllocated(block)
          && kept.stream().noneMatch(block::contains)) {
        return Optional.of(block);
      }
      block = Cidr.containing(block.first().plus(-1), prefix);
    }
    return Optional.empty();
  }

  /** Returns the wait reason for a network that has no free address blocks. */
  Reason blocksExhausted(int nodes) {
    return ReasonCode.ADDRESS_BLOCKS_EXHAUSTED.of(network, LoadBalancer.MIN_BLOCK_SIZE, nodes);
  }

  /** Returns the wait reason for a network that has no free addresses. */
  Reason exhausted() {
    ReasonCode code =
        network.equals(Network.INGRESS)
            ? ReasonCode.INGRESS_ADDRESSES_EXHAUSTED
            : ReasonCode.ADDRESSES_EXHAUSTED;
    return code.of(network, usage.allocatedCount(), status.capacity());
  }
}
