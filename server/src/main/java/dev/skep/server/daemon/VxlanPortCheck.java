package dev.skep.server.daemon;

import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.net.DataPlane;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.overlay.NetworkSupport;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A {@link DataPlane} decorator that logs a warning if the VXLAN port is already in use on this
 * host. The port number is a cluster setting, so the check runs once, when the first overlay
 * network is configured.
 */
final class VxlanPortCheck implements DataPlane {
  private static final Logger LOG = LoggerFactory.getLogger(VxlanPortCheck.class);

  private final NetworkNamespace node;
  private final DataPlane kernel;
  private boolean checked;

  VxlanPortCheck(NetworkNamespace node, DataPlane kernel) {
    this.node = node;
    this.kernel = kernel;
  }

  @Override
  public synchronized CompletionStage<Drift> reconcile(NodeNetworks desired) {
    if (!checked && !desired.overlays().isEmpty()) {
      checked = true;
      NetworkSupport.checkPortConflict(node, desired.port()).ifPresent(LOG::warn);
    }
    return kernel.reconcile(desired);
  }

  @Override
  public void restore(NodeNetworks networks) {
    kernel.restore(networks);
  }

  @Override
  public void close() {
    kernel.close();
  }
}
