package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.time.Instant;
import java.util.List;

/**
 * A pushed image in the cluster's layer store.
 *
 * @param name the reference to use in a service
 * @param bytes the size of one copy of its layers, as stored, without those that no reachable node
 *     has
 * @param uniqueBytes the part of that size that no other image shares
 * @param pushedAt the time of the latest push
 * @param nodes the names of the reachable nodes that have the whole image
 * @param usedBy the names of the services that use the image, or that a rollback can return to it
 */
public record StoredImageView(
    String name,
    long bytes,
    long uniqueBytes,
    Instant pushedAt,
    List<String> nodes,
    List<String> usedBy) {
  public StoredImageView {
    nodes = Immutable.list(nodes);
    usedBy = Immutable.list(usedBy);
  }
}
