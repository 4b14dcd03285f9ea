package dev.skep.admission.decision;

import dev.skep.api.model.EventReason;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Resource;
import dev.skep.controllers.slots.BudgetClaim;
import java.util.Optional;

/** Adds the use or the override of disruption budgets to a request. */
public final class BudgetAdmission {
  private BudgetAdmission() {}

  /**
   * Rejects an action if a budget blocks it.
   *
   * @param action the action after "cannot", such as {@code drain node a}
   * @param command the command that overrides the budget. The message includes it, because the
   *     Docker API omits hints.
   */
  public static void requireNone(Optional<Reason> obstacle, String action, String command) {
    if (obstacle.isPresent()) {
      String remedy =
          obstacle.get().remedies().stream()
              .findFirst()
              .map(it -> " Make the members available first, starting with '" + it.command() + "'.")
              .orElse(
                  " Put the members on separate nodes first, for example with 'skep volume move' or 'skep node drain --move-volumes'.");
      throw Rejection.failedPrecondition(
          "cannot %s: %s.%s To stop the tasks even if the application loses its quorum, run '%s'."
              .formatted(action, obstacle.get().message(), remedy, command));
    }
  }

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
