package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;

/**
 * The result of a push.
 *
 * @param name the reference to use in a service
 * @param nodes the names of the nodes that have the whole image on disk; empty if the image is not
 *     stored, because its configuration or some layers must be uploaded first
 * @param missing the diff IDs of the layers to upload; empty if the configuration is unknown
 * @param warnings messages for the user, for example that only one node has the image
 */
public record PushedImageView(
    String name, List<String> nodes, List<String> missing, List<String> warnings) {
  public PushedImageView {
    nodes = Immutable.list(nodes);
    missing = Immutable.list(missing);
    warnings = Immutable.list(warnings);
  }
}
