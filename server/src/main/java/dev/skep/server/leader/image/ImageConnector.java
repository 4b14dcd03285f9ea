package dev.skep.server.leader.image;

import dev.skep.agent.runtime.ImageArchiveStore;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import java.util.Optional;
import java.util.function.Function;

/**
 * Connects a manager to the images of any node. The functions may block, and throw {@link
 * dev.skep.server.cluster.tunnel.UnreachableException} if the node is unknown or down.
 *
 * @param remoteLayers connects to another node's layer store
 * @param engines connects to a node's engine
 * @param local this node's layer store, if it has one
 */
public record ImageConnector(
    Function<Id, LayerStore> remoteLayers,
    Function<Id, ImageArchiveStore> engines,
    Optional<LocalLayers> local) {

  boolean isSelf(Node node) {
    return local.filter(it -> it.isSelf().test(node.id())).isPresent();
  }

  LayerStore layers(Node node) {
    return isSelf(node) ? local.orElseThrow().store() : remoteLayers.apply(node.id());
  }
}
