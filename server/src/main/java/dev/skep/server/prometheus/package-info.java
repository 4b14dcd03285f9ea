/**
 * The {@code /metrics} endpoint. It exposes the metrics of the daemon's components ({@code
 * dev.skep.server.metrics}), host metrics and, on the leader only, metrics about the cluster state.
 */
@NullMarked
package dev.skep.server.prometheus;

import org.jspecify.annotations.NullMarked;
