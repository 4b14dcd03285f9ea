package dev.skep.api.wire.rest;

import dev.skep.api.model.HealthReason;
import dev.skep.api.value.Immutable;
import dev.skep.api.wire.json.Tree;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A floating address and its holder.
 *
 * @param id the ID of the floating address
 * @param name the name of the floating address
 * @param labels the labels of the floating address
 * @param spec the spec of the manifest. Only administrators see the hook's command and variable
 *     values
 * @param createdAt the commit time of the creation
 * @param address the IP address, or empty if the holder only runs a hook
 * @param holder the name of the node that holds the address, or empty if there is none or the
 *     cluster has no quorum
 * @param heldSince the time since which the holder has reported the address, if there is a holder
 * @param hook the state of the holder's hook, which is {@code none}, {@code pending}, {@code
 *     succeeded}, or {@code failed}
 * @param nodes the state on each node by name, or empty without a quorum
 * @param health the health condition
 */
public record FloatingAddressView(
    String id,
    String name,
    Map<String, String> labels,
    Tree spec,
    Instant createdAt,
    String address,
    String holder,
    @Nullable Instant heldSince,
    String hook,
    List<Candidate> nodes,
    HealthView health) {
  public FloatingAddressView {
    labels = Immutable.map(labels);
    nodes = Immutable.list(nodes);
  }

  /** Returns whether an address with this condition serves clients, even if it cannot fail over. */
  public static boolean isServing(HealthView health) {
    return health.is(HealthView.HEALTHY) || health.is(HealthReason.FAILOVER_UNAVAILABLE);
  }

  /**
   * The state of a floating address on one node.
   *
   * @param name the name of the node
   * @param state one of {@code holding}, {@code ready}, {@code leaving}, {@code degraded}, {@code
   *     unable}, {@code excluded}, {@code down}, and {@code unknown}
   * @param interfaceName the interface that has or would get the address, or empty
   * @param message why the node can or cannot hold the address
   */
  public record Candidate(String name, String state, String interfaceName, String message) {}
}
