package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.time.Instant;
import java.util.List;

/**
 * The API representation of an apply set, which tracks the objects that were applied under one
 * name.
 *
 * @param name the apply set's name
 * @param members the objects that the apply set owns
 * @param createdAt the commit time of the first apply
 * @param updatedAt the commit time of the last apply that changed the members
 */
public record ApplySetView(
    String name, List<Member> members, Instant createdAt, Instant updatedAt) {
  public ApplySetView {
    members = Immutable.list(members);
  }

  /**
   * An object that an apply set owns.
   *
   * @param kind the manifest kind in lowercase, for example {@code stack}
   * @param name the object's name, or its ID if it has been deleted
   * @param fields the owned fields of a node or the cluster; empty if the apply set owns the entire
   *     object
   * @param pendingDeletion whether the object will be deleted as soon as it is no longer in use
   */
  public record Member(String kind, String name, List<String> fields, boolean pendingDeletion) {
    public Member {
      fields = Immutable.list(fields);
    }
  }
}
