package dev.skep.net.vrrp;

import java.util.List;
import java.util.Optional;
import java.util.Set;

/** This node's part in the elections of the holders of floating addresses. */
public interface AddressElection extends AutoCloseable {
  /**
   * Takes part in exactly the given elections. Call this method every second, also after a failure,
   * because the calls are skepd's heartbeat. It can block for a few seconds.
   *
   * @param instances the elections. An empty list removes all addresses, processes and files,
   *     including those of a previous skepd process.
   * @throws VrrpException if the node cannot take part
   */
  void apply(List<VrrpInstance> instances);

  /**
   * Returns the router IDs of the addresses that this node holds, without blocking. Before the
   * first call to {@link #apply}, these are the addresses that it has kept since the previous skepd
   * process.
   */
  Set<Integer> held();

  /** Returns the router IDs of the elections in which the node has begun to take part. */
  Set<Integer> joined();

  /**
   * Returns why the node has recently failed to configure an address that it had won, or empty. The
   * node loses that election to every other candidate in the meantime.
   */
  Optional<String> error(int routerId);

  /** Stops the notifications. The node keeps its addresses and stays in the elections. */
  @Override
  void close();

  /** Receives notifications on any thread, and must not block. */
  interface Listener {
    /** Called after the result of {@link AddressElection#held} has changed. */
    void holdersChanged();

    /** Called when this node has won against another holder, after a partition or a handover. */
    void metOtherHolder(int routerId);
  }
}
