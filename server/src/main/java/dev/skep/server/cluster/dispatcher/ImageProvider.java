package dev.skep.server.cluster.dispatcher;

import dev.skep.api.model.Node;
import dev.skep.api.value.PushedImage;
import java.util.List;
import java.util.function.Consumer;

/** Copies pushed images to the nodes that need them. */
@FunctionalInterface
public interface ImageProvider {
  /**
   * Starts a copy without blocking. The request can be ignored, because the node repeats it.
   *
   * @param owner the stack or stack group that needs the image, or empty if it has none
   * @param onDone receives the error message, or an empty string on success
   * @return the owners of the transfers that the request must wait for, or an empty list if the
   *     node is receiving the image
   */
  List<String> provide(Node node, PushedImage image, String owner, Consumer<String> onDone);
}
