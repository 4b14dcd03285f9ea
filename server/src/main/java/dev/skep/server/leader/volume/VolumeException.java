package dev.skep.server.leader.volume;

import dev.skep.api.model.Reason;
import dev.skep.api.store.StoreException;
import dev.skep.controllers.volume.StepFailure;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Thrown when an operation on a node's volume fails. The message is intended for the user. */
public class VolumeException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private static final Logger LOG = LoggerFactory.getLogger(VolumeException.class);

  private final transient StepFailure failure;

  /** Creates an exception. See {@link #isUnreachable} for the second parameter. */
  public VolumeException(String message, boolean unreachable) {
    super(message);
    this.failure = new StepFailure(message, unreachable);
  }

  /** Creates an exception for a failure that has its own reason code, and that no retry can fix. */
  public VolumeException(Reason reason) {
    super(reason.message());
    this.failure = new StepFailure(reason.message(), false, reason);
  }

  /** Returns whether the node did not respond, in which case a later attempt may succeed. */
  public boolean isUnreachable() {
    return failure.unreachable();
  }

  /** Returns the user-facing form of a step's exception, and logs it if it is unexpected. */
  public static StepFailure failureOf(Throwable exception) {
    return switch (exception) {
      case VolumeException e -> e.failure;
      case StoreException _ -> new StepFailure("the leader has changed or lost its quorum", true);
      default -> {
        LOG.error("a step of a backup, restore or volume move failed", exception);
        yield new StepFailure("internal error; see the leader's daemon log for details", false);
      }
    };
  }
}
