package dev.skep.api.intent;

import dev.skep.api.model.Resource;
import dev.skep.api.value.Kind;

/**
 * A reference to an object in a manifest. Nodes are referenced by ID or hostname, and all other
 * objects by name.
 */
public record ObjectName(Kind kind, String name) {
  /** Returns the name of a stored object. */
  public static ObjectName of(Resource resource) {
    return new ObjectName(resource.kind(), resource.meta().name());
  }

  @Override
  public String toString() {
    return kind.displayName() + " " + name;
  }
}
