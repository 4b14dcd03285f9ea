package dev.skep.agent.proxy;

import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.net.DataPlane;
import java.util.concurrent.CompletionStage;

/**
 * Passes the node's networks to the proxy after the kernel has applied them, so that a new server
 * is reachable before it receives requests.
 *
 * @param delegate the underlying data plane, which is closed when this one is closed
 * @param ports the monitor that checks the routed ports of the same networks
 */
public record ProxyDataPlane(DataPlane delegate, ProxyManager proxy, RoutedPortMonitor ports)
    implements DataPlane {
  @Override
  public CompletionStage<DataPlane.Drift> reconcile(NodeNetworks desired) {
    ports.setNetworks(desired);
    return delegate.reconcile(desired).whenComplete((_, _) -> proxy.setNetworks(desired));
  }

  @Override
  public void restore(NodeNetworks networks) {
    delegate.restore(networks);
  }

  @Override
  public boolean hasResourceConflict() {
    return delegate.hasResourceConflict();
  }

  @Override
  public void close() {
    delegate.close();
  }
}
