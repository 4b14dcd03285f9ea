package dev.skep.server.cluster.membership;

import dev.skep.api.Id;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.rest.DashboardView;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.store.Decryptor;
import java.util.List;

/** Serves the dashboard on a manager. It exists only while the cluster's settings enable it. */
public interface DashboardService extends AutoCloseable {
  /**
   * Applies a state's dashboard settings, and returns the result. The caller repeats the call every
   * few seconds, which retries failures, renews the certificate, and ends expired sessions. Blocks.
   */
  DashboardView update(ClusterState state);

  /** Closes the port and ends all sessions. Blocks. */
  @Override
  void close();

  /** Creates the service when the dashboard is enabled. */
  @FunctionalInterface
  interface Factory {
    /**
     * Creates a service that does not listen yet.
     *
     * @param node the manager's node ID
     * @param listen the manager's listen addresses: first for the API, then for Raft
     */
    DashboardService create(Id node, List<HostPort> listen, Decryptor secrets);
  }
}
