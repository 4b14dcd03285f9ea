package dev.skep.agent.floating;

import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.wire.agent.AssignedAddress;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Probes one address on one interface in the background. Thread-safe. */
final class NeighborMonitor {
  private final AddressHost host;
  private final Timing timing;
  private final Runnable onProbed;
  private NeighborState state;
  private @Nullable Reason failure;
  private boolean probing;
  private long dueAtNanos = System.nanoTime();

  NeighborMonitor(AddressHost host, Timing timing, NeighborState initial, Runnable onProbed) {
    this.host = host;
    this.timing = timing;
    this.state = initial;
    this.onProbed = onProbed;
  }

  /**
   * The results so far.
   *
   * @param conflict why the address may belong to a foreign machine, or null
   */
  record Findings(boolean probed, @Nullable Reason conflict, boolean yielding) {
    /** The findings for an address that needs no probe. */
    static final Findings NONE = new Findings(true, null, false);
  }

  /** Starts a probe if one is due, and returns the results of the earlier ones. */
  synchronized Findings poll(
      AssignedAddress address,
      String interfaceName,
      boolean holding,
      boolean hasLeader,
      boolean isolated) {
    if (!probing && System.nanoTime() - dueAtNanos >= 0) {
      probing = true;
      Thread.ofVirtual()
          .name("skep-address-probe")
          .start(() -> {
            try {
              Set<String> responders = host.probe(address, interfaceName);
              finish(
                  it ->
                      it.next(
                          responders, address.hardwareAddresses(), holding, hasLeader, isolated),
                  null);
            } catch (InterruptedException | RuntimeException e) {
              finish(
                  it -> it,
                  ReasonCode.ADDRESS_NETWORK_FAILED.of(
                      "cannot probe the address: " + e.getMessage()));
            }
          });
    }
    return new Findings(
        state.probed(),
        state
            .findForeign(address.hardwareAddresses())
            .map(machine -> ReasonCode.ADDRESS_IN_USE.of(address.address(), machine))
            .orElse(failure),
        state.probed() && state.yielding() && (isolated || !hasLeader));
  }

  private synchronized void finish(UnaryOperator<NeighborState> update, @Nullable Reason error) {
    NeighborState before = state;
    state = update.apply(state);
    failure = error;
    probing = false;
    // Without jitter, two holders could yield and return together indefinitely.
    long mean = timing.neighborProbe().toNanos();
    dueAtNanos = System.nanoTime() + mean / 2 + ThreadLocalRandom.current().nextLong(mean);
    if (!state.equals(before)) {
      onProbed.run();
    }
  }
}
