package dev.skep.controllers.volume;

import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;

/**
 * The failure of a step of a move or restore.
 *
 * @param error the message for the user
 * @param unreachable whether a node or the quorum did not respond. The step may then have had its
 *     effect, and a later attempt may succeed.
 */
public record StepFailure(String error, boolean unreachable) {
  Reason reason() {
    return ReasonCode.VOLUME_STEP_FAILED.of(error);
  }
}
