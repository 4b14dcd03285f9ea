package dev.skep.server.leader.image;

import dev.skep.agent.data.DataConnector;
import dev.skep.agent.runtime.ImageArchiveStore;
import dev.skep.api.Id;
import dev.skep.server.cluster.data.DataTickets;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * This node's layer store, and its means to transfer layers.
 *
 * @param isSelf tests whether an ID belongs to this node
 * @param engine connects to this node's engine, or returns empty if it has none
 * @param tickets authorizes data connections while this node is a manager
 */
public record LocalLayers(
    FileLayerStore store,
    Predicate<Id> isSelf,
    Supplier<Optional<ImageArchiveStore>> engine,
    DataConnector connector,
    DataTickets tickets) {

  /** Returns the transfers of this node. */
  public LayerTransfers transfers() {
    return new LocalTransfers(this);
  }
}
