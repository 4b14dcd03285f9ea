package dev.skep.agent.floating;

import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The results of the ARP or NDP probes for one address.
 *
 * @param probed whether a probe has completed
 * @param foreign the hardware addresses that recently responded and belonged to no candidate
 * @param cleanProbes the number of probes since then
 * @param duplicates the number of consecutive probes in which this node and another candidate both
 *     held the address
 * @param yielding whether this node stays out of the election for as long as another candidate
 *     responds. Its advertisements may not arrive, so it would become a second holder.
 */
record NeighborState(
    boolean probed, List<String> foreign, int cleanProbes, int duplicates, boolean yielding) {
  /** The number of probes that a foreign machine must miss, because responses can be lost. */
  static final int PROBES_UNTIL_UNUSED = 3;

  /**
   * Returns the state before the first probe.
   *
   * @param unconfirmed whether the node may have been removed while it was powered off
   */
  static NeighborState initial(boolean unconfirmed) {
    return new NeighborState(false, List.of(), 0, 0, unconfirmed);
  }

  /**
   * Returns the state after a probe.
   *
   * @param responders the hardware addresses of the other machines that have the address
   * @param candidates the hardware addresses of all candidates
   * @param isolated whether no other candidate responds on the data path
   */
  NeighborState next(
      Set<String> responders,
      List<String> candidates,
      boolean holding,
      boolean hasLeader,
      boolean isolated) {
    List<String> unknown =
        responders.stream().filter(it -> !candidates.contains(it)).sorted().toList();
    int clean = unknown.isEmpty() ? Math.min(cleanProbes + 1, PROBES_UNTIL_UNUSED) : 0;
    boolean contested = unknown.size() < responders.size() && (isolated || !hasLeader);
    int count = contested && holding ? duplicates + 1 : 0;
    // The holder with less contact to the cluster yields first. A single duplicate is
    // normal during a move.
    int limit = 2 + (hasLeader ? 3 : 0) + (isolated ? 0 : 6);
    return new NeighborState(
        true,
        unknown.isEmpty() && clean < PROBES_UNTIL_UNUSED ? foreign : unknown,
        clean,
        count,
        contested && (yielding || count >= limit));
  }

  /**
   * Returns a foreign machine's hardware address. A new candidate is foreign until it is listed.
   */
  Optional<String> findForeign(List<String> candidates) {
    return foreign.stream().filter(it -> !candidates.contains(it)).findFirst();
  }
}
