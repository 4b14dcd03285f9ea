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
 * @param remoteLayers connects to another node's layer store and transfers
 * @param engines connects to a node's engine, for loads below feature level 2
 * @param local this node's layer store, if it has one
 */
public record ImageConnector(
    Function<Id, ImageNode> remoteLayers,
    Function<Id, ImageArchiveStore> engines,
    Optional<LocalLayers> local) {

  boolean isSelf(Node node) {
    return local.filter(it -> it.isSelf().test(node.id())).isPresent();
  }

  ImageNode connect(Node node) {
    return local
        .filter(_ -> isSelf(node))
        .map(self -> new ImageNode(self.store(), self.transfers()))
        .orElseGet(() -> remoteLayers.apply(node.id()));
  }
}
