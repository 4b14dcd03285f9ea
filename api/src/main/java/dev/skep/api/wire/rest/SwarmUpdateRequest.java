package dev.skep.api.wire.rest;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request to change the cluster's settings. A null or omitted field leaves the setting unchanged.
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
   * A change to the dashboard's settings. An omitted field keeps its value, except for {@code
   * enabled}.
   *
   * @param enabled whether the managers serve the dashboard; false discards all other settings
   * @param port the TCP port, which is initially 2443
   * @param hosts the DNS names and IPv4 addresses that browsers use, besides the managers'
   *     advertised addresses
   * @param tlsCertificate the secret with your PEM certificate chain, or empty to use the cluster's
   *     CA
   * @param tlsKey the secret with the private key, or empty for the same secret. A new {@code
   *     tlsCertificate} resets it.
   */
  public record Dashboard(
      boolean enabled,
      @Nullable Integer port,
      @Nullable List<String> hosts,
      @Nullable String tlsCertificate,
      @Nullable String tlsKey) {}
}
