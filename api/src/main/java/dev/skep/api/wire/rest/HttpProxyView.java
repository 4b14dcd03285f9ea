package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.Map;

/**
 * The HTTP proxy of a node.
 *
 * @param environment the variables for the node's helper containers, which can contain credentials;
 *     empty if the node has no proxy
 */
public record HttpProxyView(Map<String, String> environment) {
  public HttpProxyView {
    environment = Immutable.map(environment);
  }
}
