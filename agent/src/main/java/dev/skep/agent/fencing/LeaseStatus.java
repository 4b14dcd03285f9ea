package dev.skep.agent.fencing;

/**
 * The current fencing restrictions on a task, caused by its lease or by loss of contact with the
 * managers.
 *
 * @param holdReason why the container must not be started yet, or an empty string if it may start
 * @param fenceReason why the container must be stopped even though it should be running, or an
 *     empty string if it may continue
 * @param killImmediately whether the container must be killed without a grace period
 */
public record LeaseStatus(String holdReason, String fenceReason, boolean killImmediately) {
  private static final LeaseStatus UNRESTRICTED = new LeaseStatus("", "", false);

  /** Returns the status of a task with no restrictions. */
  public static LeaseStatus unrestricted() {
    return UNRESTRICTED;
  }
}
