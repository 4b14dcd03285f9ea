package dev.skep.api.wire.rest;

import dev.skep.api.model.DashboardSpec;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request to change the cluster's settings. A null component leaves the setting unchanged.
 *
 * @param encryptNetworks whether to encrypt all networks, regardless of their options
 * @param autoRebalance whether to rebalance services after a node has joined or returned
 * @param dashboard the change to the dashboard's settings
 */
public record SwarmUpdateRequest(
    @Nullable Boolean encryptNetworks,
    @Nullable Boolean autoRebalance,
    @Nullable Dashboard dashboard) {
  /**
   * A change to a {@link DashboardSpec}. A null component keeps its value.
   *
   * @param enabled whether the managers serve the dashboard; false discards all other settings
   * @param tlsKey the key's secret; if it is null, a new {@code tlsCertificate} resets it
   */
  public record Dashboard(
      boolean enabled,
      @Nullable Integer port,
      @Nullable List<String> hosts,
      @Nullable String tlsCertificate,
      @Nullable String tlsKey) {}
}
