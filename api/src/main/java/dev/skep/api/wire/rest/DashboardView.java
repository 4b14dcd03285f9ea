package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;

/**
 * The status of the dashboard on one manager.
 *
 * @param node the manager's hostname
 * @param version the version of the cluster settings that the manager has applied, or 0 if unknown
 * @param urls the addresses at which the manager serves the dashboard, or empty if it does not
 * @param health {@code Degraded} if the manager cannot serve the dashboard or the user's
 *     certificate must be replaced, and {@code Progressing} if the manager has not responded
 */
public record DashboardView(String node, long version, List<String> urls, HealthView health) {
  public DashboardView {
    urls = Immutable.list(urls);
  }
}
