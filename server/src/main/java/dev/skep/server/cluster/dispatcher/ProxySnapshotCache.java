package dev.skep.server.cluster.dispatcher;

import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.ProxyService;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Revision;
import dev.skep.api.value.Kind;
import dev.skep.api.value.SlotKey;
import dev.skep.server.cluster.pki.TemporaryCertificate;
import dev.skep.server.cluster.store.Decryptor;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes the proxy configuration once per change, and only when a node needs it. Any thread may
 * record a change. All other methods must be called from a single thread.
 */
final class ProxySnapshotCache {

  private final Decryptor decryptor;
  private final AtomicLong changedRevision = new AtomicLong();
  private @Nullable ProxySnapshot snapshot;
  private @Nullable TemporaryCertificate temporary;

  ProxySnapshotCache(Decryptor decryptor) {
    this.decryptor = decryptor;
  }

  /** Records that the configuration may have changed at a revision. */
  void markChanged(Revision revision) {
    changedRevision.accumulateAndGet(revision.value(), Math::max);
  }

  /** Returns the nodes that need the configuration. */
  static Stream<Id> proxyNodes(ClusterState state) {
    return state.idByName(Kind.SERVICE, ProxyService.NAME).stream()
        .flatMap(state::tasksOfService)
        .flatMap(task -> Stream.ofNullable(task.node()));
  }

  /** Returns the configuration, or empty if the node runs no proxy and must not get the keys. */
  Optional<ProxySnapshot> forNode(ClusterState state, Id node) {
    Optional<Id> proxy = state.idByName(Kind.SERVICE, ProxyService.NAME);
    if (proxy.isEmpty()) {
      snapshot = null;
      return Optional.empty();
    }
    if (state
        .tasksInSlot(proxy.get(), SlotKey.forNode(node))
        .noneMatch(task -> node.equals(task.node()) && !task.state().isTerminal())) {
      return Optional.empty();
    }
    if (snapshot == null || snapshot.revision() < changedRevision.get()) {
      Map<String, Bytes> known = snapshot == null ? Map.of() : snapshot.certificates();
      snapshot = ProxySnapshot.of(state, decryptor, known, () -> temporary(state));
    }
    return Optional.of(snapshot);
  }

  private TemporaryCertificate temporary(ClusterState state) {
    if (temporary == null) {
      temporary = TemporaryCertificate.create(state.time());
    }
    return temporary;
  }
}
