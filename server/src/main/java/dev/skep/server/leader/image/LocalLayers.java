package dev.skep.server.leader.image;

import dev.skep.api.Id;
import java.util.function.Predicate;

/**
 * This node's layer store.
 *
 * @param isSelf tests whether an ID belongs to this node
 */
public record LocalLayers(FileLayerStore store, Predicate<Id> isSelf) {}
