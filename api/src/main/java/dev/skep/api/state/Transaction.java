package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.api.model.Resource;
import dev.skep.api.value.Kind;
import java.util.List;

/**
 * A list of mutations that are applied atomically.
 *
 * @param id the transaction ID; a retry uses the same ID and receives the outcome of the first
 *     attempt
 * @param preconditions the conditions that must all hold when the transaction is applied; otherwise
 *     it fails with a conflict
 * @param mutations the mutations, in order
 * @param term the leader term that the transaction is bound to, or {@link #ANY_TERM}
 */
@Withers
public record Transaction(
    Id id, List<Precondition> preconditions, List<Mutation> mutations, long term)
    implements TransactionBuilder.With {
  /** Term value for a transaction that is valid under any leader, such as a user request. */
  public static final long ANY_TERM = 0;

  public Transaction {
    preconditions = preconditions == null ? List.of() : List.copyOf(preconditions);
    mutations = mutations == null ? List.of() : List.copyOf(mutations);
  }

  /** Creates a transaction that has no preconditions and is valid under any leader. */
  public static Transaction of(Id id, List<Mutation> mutations) {
    return new Transaction(id, List.of(), mutations, ANY_TERM);
  }

  /**
   * Requires an object to be at a specific version.
   *
   * @param kind the object's kind
   * @param id the object's ID
   * @param version the expected {@code meta.version}, or 0 if the object must not exist
   */
  public record Precondition(Kind kind, Id id, long version) {
    /** Returns a precondition that the given resource has not been modified since it was read. */
    public static Precondition unchanged(Resource resource) {
      return new Precondition(resource.kind(), resource.id(), resource.meta().version());
    }

    /** Returns a precondition that the object does not exist. */
    public static Precondition absent(Kind kind, Id id) {
      return new Precondition(kind, id, 0);
    }
  }
}
