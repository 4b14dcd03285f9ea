package dev.skep.server.leader.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.value.PushedImage;
import dev.skep.api.value.Quantities;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.LayerStoreView;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/** An image configuration that matches the digest and the platform in its image's name. */
final class ImageConfig {
  /** Maximum size of a configuration, which is held in memory. */
  static final int MAX_BYTES = 512 * 1024;

  private final PushedImage image;
  private final byte[] bytes;
  private final List<String> layers;

  /**
   * Verifies and parses an untrusted configuration.
   *
   * @throws IOException if it is invalid or belongs to another image
   */
  ImageConfig(PushedImage image, byte[] bytes) throws IOException {
    if (bytes.length > MAX_BYTES) {
      throw new IOException("its configuration is larger than " + Quantities.bytes(MAX_BYTES));
    } else if (!BlobVerifier.digestOf(bytes).equals(image.configDigest())) {
      throw new IOException("the configuration belongs to a different image");
    }
    Tree parsed;
    try {
      parsed = JsonReader.read(new String(bytes, UTF_8));
    } catch (IllegalArgumentException e) {
      throw new IOException("its configuration is not valid JSON", e);
    }
    if (!parsed.at("os").text().equals("linux")
        || !parsed.at("architecture").text().equals(image.architecture())) {
      throw new IOException("it was not built for linux/" + image.architecture());
    }
    this.image = image;
    this.bytes = bytes.clone();
    this.layers = parsed.at("rootfs").at("diff_ids").items().stream().map(Tree::text).toList();
    if (layers.size() > LayerStoreView.MAX_LAYERS
        || !layers.stream().allMatch(LayerStoreView::isDigest)) {
      throw new IOException(
          "its configuration must list at most " + LayerStoreView.MAX_LAYERS + " SHA-256 diff IDs");
    }
  }

  PushedImage image() {
    return image;
  }

  byte[] bytes() {
    return bytes.clone();
  }

  /** Returns the diff IDs, from the base to the top. */
  List<String> layers() {
    return layers;
  }

  /** Returns the distinct digests of the configuration and the layers. */
  List<String> digests() {
    return Stream.concat(Stream.of(image.configDigest()), layers.stream()).distinct().toList();
  }
}
