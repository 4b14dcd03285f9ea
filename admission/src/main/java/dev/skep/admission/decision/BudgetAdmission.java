package dev.skep.admission.decision;

import dev.skep.api.model.EventReason;
import dev.skep.api.model.Resource;
import dev.skep.controllers.slots.BudgetClaim;

/** Adds the use or the override of disruption budgets to a request. */
public final class BudgetAdmission {
  private BudgetAdmission() {}

  /** Makes a transaction conflict with any concurrent claim of the same budgets. */
  public static void claim(TransactionBuilder tx, BudgetClaim claim) {
    claim.preconditions().forEach(tx::require);
    claim.mutations().forEach(tx::mutate);
  }

  /**
   * Records the event of {@code --ignore-budget}.
   *
   * @param action the subject of the message, such as {@code the drain}
   */
  public static void recordOverride(TransactionBuilder tx, Resource subject, String action) {
    tx.event(subject, EventReason.BUDGET_IGNORED, action + " ignores disruption budgets");
  }
}
