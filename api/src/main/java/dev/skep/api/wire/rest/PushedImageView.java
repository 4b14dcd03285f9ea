package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;

/**
 * An image that is stored on the nodes instead of in a registry.
 *
 * @param image the reference to use in a service
 * @param nodes the names of nodes that were found to have the image; empty if it must be uploaded
 */
public record PushedImageView(String image, List<String> nodes) {
  public PushedImageView {
    nodes = Immutable.list(nodes);
  }
}
