package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Kind;
import dev.skep.api.value.SourceLocation;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the objects that a set of manifests created, so that they can be pruned when they are
 * removed from the manifests. An object belongs to at most one apply set. For nodes and the
 * cluster, ownership is tracked per field.
 *
 * @param meta the metadata, including the apply set's name
 * @param members the owned objects, at most {@link #MAX_MEMBERS}
 */
@Withers
public record ApplySet(Metadata meta, List<Member> members)
    implements Resource, ApplySetBuilder.With {
  /** Name of the apply set that is used when the user does not specify one. */
  public static final String DEFAULT_NAME = "default";

  /**
   * Maximum number of objects in an apply set. The whole apply set is rewritten on every change, so
   * it must take up no more than half of a small transaction.
   */
  public static final int MAX_MEMBERS = 5_000;

  public ApplySet {
    members = Immutable.list(members);
  }

  /** Returns the member for the given object, or empty if the apply set does not own it. */
  public Optional<Member> member(Kind kind, Id object) {
    Predicate<Member> matches = member -> member.kind() == kind && member.object().equals(object);
    return members.stream().filter(matches).findFirst();
  }

  /**
   * The file that defines a member.
   *
   * @param source the {@linkplain SourceLocation location} of the file or directory that was
   *     applied
   * @param file the path of the file in that directory, or empty if the source is the file itself
   */
  public record Origin(String source, String file) {
    public Origin {
      file = Immutable.string(file);
    }

    /** Returns the location of the file. */
    public String location() {
      return SourceLocation.resolve(source, file);
    }
  }

  /**
   * An object that an apply set owns.
   *
   * @param kind the object's kind, which is the stored kind of a manifest kind
   * @param object the object's ID; the object may already have been deleted
   * @param fields the owned fields of a node or the cluster, each either {@code labels.KEY} or the
   *     name of a spec field; empty if the apply set owns the entire object
   * @param pendingDeletion whether the object will be deleted as soon as it is no longer in use
   * @param origin the file that last defined the object, or null if it is not known
   */
  @Withers
  public record Member(
      Kind kind,
      Id object,
      List<String> fields,
      boolean pendingDeletion,
      @SinceLevel(3) @Nullable Origin origin)
      implements ApplySetMemberBuilder.With {
    public Member {
      fields = Immutable.list(fields);
    }

    /** Creates a member whose origin is not known. */
    public Member(Kind kind, Id object, List<String> fields, boolean pendingDeletion) {
      this(kind, object, fields, pendingDeletion, null);
    }

    /**
     * Creates an apply set member that represents ownership of an entire resource rather than
     * individual fields.
     */
    public static Member of(Resource resource) {
      return new Member(resource.kind(), resource.id(), List.of(), false);
    }
  }
}
