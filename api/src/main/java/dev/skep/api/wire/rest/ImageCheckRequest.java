package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;

/**
 * Asks which layers of an image must be uploaded.
 *
 * @param architecture (required) the image's CPU architecture, such as {@code amd64}
 * @param layers (required) the diff IDs of the layers, each in the form {@code sha256:HEX}
 * @param bytes (required) the size of the whole image, or 0 if unknown
 */
public record ImageCheckRequest(String architecture, List<String> layers, long bytes) {
  public ImageCheckRequest {
    architecture = Immutable.string(architecture);
    layers = Immutable.list(layers);
  }
}
