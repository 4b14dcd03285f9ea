package dev.skep.controllers.volume;

import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;

/**
 * The failure of a step of a move or restore.
 *
 * @param error the message for the user
 * @param unreachable whether a node or the quorum did not respond. The step may then have had its
 *     effect, and a later attempt may succeed.
 * @param reason the reason to store if the failure ends the move or restore
 */
public record StepFailure(String error, boolean unreachable, Reason reason) {
  /** Creates a failure that has no specific reason code. */
  public StepFailure(String error, boolean unreachable) {
    this(error, unreachable, ReasonCode.VOLUME_STEP_FAILED.of(error));
  }
}
