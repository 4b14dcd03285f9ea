package dev.skep.api.wire.rest;

import org.jspecify.annotations.Nullable;

/**
 * A request to change the cluster's settings. A null component leaves the setting unchanged.
 *
 * @param encryptNetworks whether to encrypt all networks, regardless of their options
 * @param autoRebalance whether to rebalance services after a node has joined or returned
 */
public record SwarmUpdateRequest(
    @Nullable Boolean encryptNetworks, @Nullable Boolean autoRebalance) {}
