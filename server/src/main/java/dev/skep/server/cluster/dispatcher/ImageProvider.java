package dev.skep.server.cluster.dispatcher;

import dev.skep.api.model.Node;
import dev.skep.api.value.PushedImage;
import java.util.function.Consumer;

/** Copies pushed images to the nodes that need them. */
@FunctionalInterface
public interface ImageProvider {
  /**
   * Starts a copy without blocking. The request can be ignored, because the node repeats it.
   *
   * @param onDone receives the error message, or an empty string on success
   */
  void provide(Node node, PushedImage image, Consumer<String> onDone);
}
