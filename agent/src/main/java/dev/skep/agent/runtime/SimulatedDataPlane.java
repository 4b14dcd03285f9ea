package dev.skep.agent.runtime;

import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.net.DataPlane;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A data plane that reports success without changing the kernel. It is used for hosts with
 * simulated containers and for clusters without networking.
 */
public final class SimulatedDataPlane implements DataPlane {
  @Override
  public CompletionStage<Drift> reconcile(NodeNetworks desired) {
    return CompletableFuture.completedFuture(new Drift(0, 0, 0));
  }

  @Override
  public void close() {}
}
