package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;

/**
 * The layers that the cluster does not have.
 *
 * @param missing the distinct diff IDs of the layers to upload, in the order of the request
 */
public record ImageCheckView(List<String> missing) {
  public ImageCheckView {
    missing = Immutable.list(missing);
  }
}
