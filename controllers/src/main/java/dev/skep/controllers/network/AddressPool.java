package dev.skep.controllers.network;

import dev.skep.api.model.Network;
import dev.skep.api.model.Network.LoadBalancer;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.state.index.NetworkUsage;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Allocates the IP addresses of one network during a reconciliation pass. Individual addresses are
 * allocated from the start of the subnet, and blocks for standalone containers from the end, which
 * avoids fragmenting the blocks.
 */
final class AddressPool {
  private final String network;
  private final Network.Status status;
  private final Set<Ipv4> reserved;
  private final NetworkUsage committed;
  private NetworkUsage usage;
  private final Set<Ipv4> standalone;

  /** The addresses that are allocated or {@linkplain RetainedAddresses retained}. */
  private NetworkUsage avoided;

  /** The number of addresses that new blocks for standalone containers can still use. */
  private long blockAddressesLeft;

  /**
   * Creates a pool for one network.
   *
   * @param reserved the static virtual IPs of services, which are never allocated automatically
   * @param standalone the addresses that standalone containers use, which are never allocated
   */
  AddressPool(
      String network,
      Network.Status status,
      NetworkUsage committed,
      Set<Ipv4> reserved,
      Set<Ipv4> standalone) {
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
    this.avoided = usage;
    avoid(
        status.loadBalancers().stream().flatMap(it -> it.retained().stream()).distinct().toList());
  }

  /** Makes the pool allocate from the given blocks only if no other address is free. */
  void avoid(List<Cidr> blocks) {
    blocks.forEach(block -> avoided = avoided.with(block));
  }

  /** Returns whether a free address is available. */
  boolean hasFree() {
    return lowestFree(usage).isPresent();
  }

  /**
   * Allocates the lowest free address that is not avoided, or else any. The pool must not be
   * exhausted.
   */
  Ipv4 allocate() {
    Ipv4 allocated = lowestFree(avoided).or(() -> lowestFree(usage)).orElseThrow();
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

  private Optional<Ipv4> lowestFree(NetworkUsage taken) {
    return status.subnets().stream()
        .flatMap(subnet -> lowestFree(taken, subnet).stream())
        .findFirst();
  }

  private static Optional<Ipv4> lowestFree(NetworkUsage taken, Network.Subnet subnet) {
    Ipv4 last = subnet.allocationRange().last();
    Optional<Ipv4> found = taken.firstFree(subnet.allocationRange().first(), last);
    // A subnet has at most three unassignable addresses, so this loop ends quickly.
    while (found.isPresent() && !subnet.isAllocatable(found.get())) {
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
      if (subnet.isAllocatable(block) && !usage.isAllocated(block)) {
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
