package dev.skep.server.leader.git;

import dev.skep.api.model.HealthReason;

/** A failure to read a repository. The message includes the fix, and never a credential. */
public final class GitException extends Exception {
  private static final long serialVersionUID = 1L;

  private final HealthReason reason;

  GitException(HealthReason reason, String message) {
    super(message, null, false, false);
    this.reason = reason;
  }

  public HealthReason reason() {
    return reason;
  }

  /** Returns the message, which is never null. */
  public String problem() {
    return String.valueOf(getMessage());
  }
}
