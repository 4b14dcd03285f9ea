package dev.skep.api.wire.agent;

import dev.skep.api.model.FloatingAddressStatus.Readiness;

/**
 * Computes a node's VRRP priority (RFC 5798) for a floating address. A node takes the address from
 * its holder only if its own priority is higher. Nodes compare these numbers with each other, so
 * their meaning must not change between versions.
 */
public final class AddressPriority {
  /** The numbers of distinct values that fit into VRRP's range of 1 to 254. */
  private static final int LOADS = 4;

  private static final int RANKS = 5;

  private AddressPriority() {}

  /**
   * Returns a priority from 1 to 254, or 0 if the node must not hold the address. Each argument
   * outweighs all later ones.
   *
   * @param holding whether the node holds the address, so that only a more ready node takes it
   * @param hasLeader whether the node has a session, so that the majority wins after a partition
   * @param otherAddressesHeld the number of other addresses on the node; more than 3 count as 3
   * @param rank the node's rank, where 0 is preferred; ranks above 4 count as 4
   */
  public static int of(
      Readiness readiness, boolean holding, boolean hasLeader, int otherAddressesHeld, int rank) {
    int standing = (holding ? 2 : 0) + (hasLeader ? 1 : 0);
    int priority =
        (standing + 1) * LOADS * RANKS
            - Math.clamp(otherAddressesHeld, 0, LOADS - 1) * RANKS
            - Math.clamp(rank, 0, RANKS - 1);
    int band = 4 * LOADS * RANKS;
    return switch (readiness) {
      case UNABLE -> 0;
      case DEGRADED -> priority;
      case LEAVING -> band + priority;
      case READY -> 2 * band + priority;
    };
  }
}
