package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;

/**
 * Completes the push of an image whose layers were uploaded.
 *
 * @param config (required) the exact bytes of the image configuration in Base64, or empty to use
 *     the configuration that the cluster already stores under any name
 */
public record ImagePushRequest(String config) {
  public ImagePushRequest {
    config = Immutable.string(config);
  }
}
