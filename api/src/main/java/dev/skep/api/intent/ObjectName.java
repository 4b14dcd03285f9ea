package dev.skep.api.intent;

import dev.skep.api.model.Resource;
import dev.skep.api.value.Kind;
import java.util.Set;

/**
 * A reference to an object in a manifest. Nodes are referenced by ID or hostname, and all other
 * objects by name.
 */
public record ObjectName(Kind kind, String name) {
  /** The kinds of objects that an apply set can own. */
  public static final Set<Kind> KINDS =
      Set.of(
          Kind.CLUSTER,
          Kind.NODE,
          Kind.NETWORK,
          Kind.SECRET,
          Kind.CONFIG,
          Kind.POLICY,
          Kind.NOTIFICATION,
          Kind.GITSOURCE,
          Kind.BACKUP,
          Kind.INGRESS,
          Kind.STACK);

  /** Returns the name of a stored object. */
  public static ObjectName of(Resource resource) {
    return new ObjectName(resource.kind(), resource.meta().name());
  }

  @Override
  public String toString() {
    return kind.displayName() + " " + name;
  }
}
