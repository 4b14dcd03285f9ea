package dev.skep.api.wire.rest;

import dev.skep.api.wire.json.Tree;
import java.util.Map;

/**
 * The API representation of the settings of the proxy that serves all routes.
 *
 * @param id the ID of the Ingress, or empty if the cluster has none and uses the default settings
 * @param name the name, which is always {@code default}
 * @param labels the labels of the Ingress
 * @param spec the effective settings, in the format of a manifest
 */
public record IngressView(String id, String name, Map<String, String> labels, Tree spec) {
  public IngressView {
    labels = WireDefaults.map(labels);
  }
}
