package dev.skep.manifests.docker;

import dev.skep.api.model.Stack;
import dev.skep.api.value.NameRules;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Fields;
import java.util.Map;
import java.util.TreeMap;

/**
 * The namespace of a stack, which provides the name prefix and the label for the stack's resources.
 *
 * @param stack the stack name
 */
public record Namespace(String stack) {
  /** Label that marks a resource as part of a stack. Its value is the stack name. */
  public static final String LABEL = "com.docker.stack.namespace";

  /** Label that stores a service's image reference as the user wrote it. */
  public static final String IMAGE_LABEL = Stack.IMAGE_LABEL;

  /** Name of the network for services that do not specify any networks. */
  public static final String DEFAULT_NETWORK = "default";

  /** Prefixes a name from the file with the stack name to produce its name in the cluster. */
  public String scope(String name) {
    return stack + "_" + name;
  }

  /** Returns a service's name in the cluster. Its key in the file remains its DNS name. */
  public String serviceName(String key, Dialect dialect) {
    return dialect.convertsComposeForms() ? NameRules.toObjectName(scope(key)) : scope(key);
  }

  /**
   * Returns the name that a declared resource has in the cluster: its explicit {@code name} if set,
   * otherwise its key prefixed with the stack name.
   */
  public String nameOf(String key, Fields declared) {
    String name = declared.text("name");
    return name.isEmpty() ? scope(key) : name;
  }

  /** Returns a copy of the labels with the namespace label added. */
  public Map<String, String> withNamespaceLabel(Map<String, String> labels) {
    Map<String, String> result = new TreeMap<>(labels);
    result.put(LABEL, stack);
    return result;
  }
}
