package dev.skep.api.model;

import java.util.Set;

/**
 * Classifies the reasons of {@link Event events}. A reason is either a warning or normal. The event
 * reference in docs/reference/events.md describes each reason.
 */
public final class EventReasons {
  /** The reasons that report a problem. All other reasons are normal. */
  public static final Set<String> WARNINGS =
      Set.of(
          "AddressesExhausted",
          "AttemptFailed",
          "AutoscaleBlocked",
          "BackupFailed",
          "BackupSkipped",
          "BackupWarning",
          "CanarySkipped",
          "CertificateExpiring",
          "CertificateFailed",
          "ClockSkew",
          "CommitBlocked",
          "CommitFailed",
          "CommitRejected",
          "CommitRolledBack",
          "DiskPressure",
          "DriftDetected",
          "EventsLost",
          "ExpiryPostponed",
          "FetchFailed",
          "ImagePullFailed",
          "ImagePullTimedOut",
          "JobRunFailed",
          "JobRunSkipped",
          "JobRunTimedOut",
          "ManagerForceDemoted",
          "ManagerUnreachable",
          "NetworkProblem",
          "NoSuitableNode",
          "NodeDisconnected",
          "NodeDown",
          "NotificationFailed",
          "PortConflict",
          "PromotionRejected",
          "RebalanceFailed",
          "RollbackPaused",
          "StandbyDegraded",
          "TaskExited",
          "TaskFailed",
          "TaskInterrupted",
          "TaskOutOfMemory",
          "TasksOrphaned",
          "TimeCorrected",
          "UnmountedVolume",
          "UpdatePaused",
          "UpdateRolledBack",
          "VerificationFailed",
          "VerificationSkipped",
          "VolumeCleanupFailed",
          "VolumeDiverged",
          "VolumeFailedBack",
          "VolumeFailedOver",
          "VolumeFailoverFailed",
          "VolumeFailoverRefused",
          "VolumeFailoverStarted",
          "VolumeMoveFailed",
          "VolumeRestoreFailed",
          "WaitingForVolume");

  private static final Set<String> INTERMEDIATE =
      Set.of("TaskAssigned", "TasksAssigned", "TaskStarting");

  private EventReasons() {}

  /** Returns whether a reason reports a problem. */
  public static boolean isWarning(String reason) {
    return WARNINGS.contains(reason);
  }

  /** Returns whether a reason reports an intermediate step between a task's creation and start. */
  public static boolean isIntermediate(String reason) {
    return INTERMEDIATE.contains(reason);
  }

  /** Returns whether a reason is normal and recurs with each restart of a task. */
  public static boolean isRestartStep(String reason) {
    return isIntermediate(reason) || reason.equals("TaskReplaced");
  }
}
