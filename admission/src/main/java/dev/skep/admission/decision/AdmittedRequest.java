package dev.skep.admission.decision;

import dev.skep.api.Withers;
import dev.skep.api.state.Transaction;
import java.util.List;

/**
 * A request that passed admission and can be committed.
 *
 * @param transaction the transaction to commit; it has no mutations if everything is already up to
 *     date
 * @param changes the effect on each object that the request refers to, including unchanged objects
 * @param restoresPriorState whether the request restores a previously admitted state; policies
 *     never reject such a request
 * @param violations the policy violations that exist after the request
 * @param warnings the consequences to report to the user
 */
@Withers
public record AdmittedRequest(
    Transaction transaction,
    List<ObjectChange> changes,
    boolean restoresPriorState,
    List<PolicyViolation> violations,
    List<AdmissionWarning> warnings)
    implements AdmittedRequestBuilder.With {
  public AdmittedRequest {
    changes = List.copyOf(changes);
    violations = List.copyOf(violations);
    warnings = List.copyOf(warnings);
  }

  /** Creates an admitted request that has not been checked against policies yet. */
  public AdmittedRequest(Transaction transaction, List<ObjectChange> changes) {
    this(transaction, changes, false, List.of(), List.of());
  }

  /** Returns whether everything is already up to date, so that nothing needs to be committed. */
  public boolean changesNothing() {
    return transaction.mutations().isEmpty();
  }

  /** Returns the changes, excluding objects that are left unchanged. */
  public List<ObjectChange> changed() {
    return changes.stream().filter(ObjectChange::isChange).toList();
  }
}
