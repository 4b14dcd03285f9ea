package dev.skep.controllers.preview;

import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.api.value.Kind;
import dev.skep.controllers.placement.AddressHandover;
import dev.skep.controllers.runtime.Speculation;
import java.time.Instant;
import java.util.List;

/** Finds the floating addresses from which a change to nodes takes the last node that can serve. */
public final class StrandedAddressCheck {
  private StrandedAddressCheck() {}

  /** Returns the names of those addresses, sorted. */
  public static List<String> of(ClusterState before, Transaction transaction, Instant now) {
    if (before.count(Kind.FLOATINGADDRESS) == 0
        || transaction.mutations().stream().noneMatch(StrandedAddressCheck::changesNode)) {
      return List.of();
    }
    ClusterState after = Speculation.apply(before, transaction.mutations(), now).state();
    // No node has reported on a spec that the same transaction changes.
    List<FloatingAddress> unchanged = after.floatingAddresses().toList();
    return before
        .floatingAddresses()
        .filter(unchanged::contains)
        .filter(address -> hasNode(before, address) && !hasNode(after, address))
        .map(address -> address.meta().name())
        .toList();
  }

  private static boolean changesNode(Mutation mutation) {
    return mutation instanceof Mutation.Put(Node _)
        || (mutation instanceof Mutation.Delete delete && delete.kind() == Kind.NODE);
  }

  private static boolean hasNode(ClusterState state, FloatingAddress address) {
    return AddressHandover.of(state, address)
        .successors()
        .anyMatch(it -> it.status().holding() || !it.node().status().isAbsent());
  }
}
