package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;

/**
 * A request to delete objects that were created by an apply set. For nodes and the cluster, only
 * the labels that the apply set owns are removed.
 *
 * @param objects (required) the objects to delete; objects that do not exist are ignored
 * @param dryRun whether to report the changes without applying them
 */
public record ApplySetDeleteRequest(List<Item> objects, boolean dryRun) {
  public ApplySetDeleteRequest {
    objects = Immutable.list(objects);
  }

  /**
   * A reference to an object to delete.
   *
   * @param kind (required) the manifest kind in lowercase, for example {@code stack}
   * @param name (required) the object's name; a node can also be specified by ID
   */
  public record Item(String kind, String name) {
    public Item {
      kind = Immutable.string(kind);
      name = Immutable.string(name);
    }
  }
}
