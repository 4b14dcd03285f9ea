package dev.skep.net;

import dev.skep.api.Id;
import dev.skep.api.util.Futures;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.net.DataPlane.Drift;
import dev.skep.net.dns.DnsServer;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A data plane that updates DNS after configuring the kernel, so that names resolve as soon as
 * their addresses are reachable. DNS is updated even if part of the kernel configuration fails,
 * because the remaining networks still need current records.
 *
 * @param kernel the underlying data plane, which is closed when this one is closed
 * @param dnsServer the DNS server, which is closed when this data plane is closed
 */
public record DnsDataPlane(DataPlane kernel, DnsServer dnsServer) implements DataPlane {
  private static final Logger LOG = LoggerFactory.getLogger(DnsDataPlane.class);

  @Override
  public CompletionStage<Drift> reconcile(NodeNetworks desired) {
    return kernel
        .reconcile(desired)
        .handle((drift, failure) -> {
          Map<Id, String> failedNetworks = updateDns(desired);
          Throwable cause = failure == null ? null : Futures.unwrap(failure);
          if (cause instanceof PartialSyncException partial) {
            failedNetworks.putAll(partial.failedNetworks());
            throw new PartialSyncException(
                String.valueOf(partial.getMessage()), failedNetworks, partial);
          }
          if (cause != null) {
            throw new CompletionException(cause);
          }
          if (!failedNetworks.isEmpty()) {
            throw new PartialSyncException(
                failedNetworks.values().iterator().next(), failedNetworks, null);
          }
          return drift;
        });
  }

  /** Updates the DNS server and returns an error message for each network that it cannot serve. */
  private Map<Id, String> updateDns(NodeNetworks desired) {
    Map<Id, String> failedNetworks = new HashMap<>();
    try {
      dnsServer.update(desired);
    } catch (IOException e) {
      desired
          .overlays()
          .forEach(overlay -> failedNetworks.put(overlay.id(), String.valueOf(e.getMessage())));
    }
    return failedNetworks;
  }

  @Override
  public boolean hasResourceConflict() {
    return kernel.hasResourceConflict();
  }

  @Override
  public void restore(NodeNetworks networks) {
    try {
      dnsServer.update(networks);
    } catch (IOException e) {
      LOG.debug("cannot serve DNS yet (expected after a reboot): {}", e.getMessage());
    }
    kernel.restore(networks);
  }

  @Override
  public void close() {
    // DNS stops last, to minimize the time for which queries are queued.
    kernel.close();
    dnsServer.close();
  }
}
