package dev.skep.api.wire.rest;

/**
 * A request to leave the cluster.
 *
 * @param force whether to leave even if this breaks quorum or removes the last manager
 */
public record SwarmLeaveRequest(boolean force) {}
