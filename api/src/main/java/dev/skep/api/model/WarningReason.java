package dev.skep.api.model;

import dev.skep.api.value.Strings;

/**
 * The catalog of the warnings of {@code skep status}, which docs/guides/health.md and the
 * production checklist explain. The API carries the {@linkplain #wireName name} as a string, so
 * clients accept warnings of other releases. A released name must not change.
 */
public enum WarningReason {
  ADMIN_TOKEN_NEVER_EXPIRES,
  BACKUP_NOT_RUN,
  BACKUP_WARNING,
  CERTIFICATE_FAILED,
  CLUSTER_NEAR_LIMIT,
  CLUSTER_NOT_BACKED_UP,
  COMMIT_STATUS_FAILED,
  SESSION_RENEWAL_FAILED,
  CREDENTIAL_IN_STACK,
  DIVERGED_SNAPSHOT,
  DIVERGED_VOLUME_COPY,
  EVEN_MANAGER_COUNT,
  HOSTNAME_CHANGED,
  IMAGE_UPDATE_FAILED,
  MAINTENANCE_UNFINISHED,
  METRIC_HISTORY_INCOMPLETE,
  NOTIFICATION_FAILED,
  NO_ALERT_DESTINATION,
  NO_FLOATING_ADDRESS,
  NO_HEALTH_CHECK,
  NO_SPARE_IMAGE_COPY,
  NO_SPARE_MEMORY,
  OUTDATED_SECRET,
  PLACEMENT_RULE_VIOLATED,
  RELEASED_VOLUME_COPY,
  REPLACED_VOLUME,
  REPLICAS_CONCENTRATED,
  RESTART_PENDING,
  ROUTE_SUSPENDED,
  SINGLE_MANAGER,
  SINGLE_REPLICA,
  STANDBY_DEPENDENCY_PINNED,
  STANDBY_NODE_UNSUITABLE,
  STANDBY_ROUND_SKIPPED,
  STANDBY_WRITER_NOT_FENCED,
  TASK_SLOW_TO_STOP,
  UNENCRYPTED_NETWORK,
  UNMOUNTED_VOLUME,
  UPGRADE_NOT_FINALIZED,
  VOLUME_FAILED_OVER,
  VOLUME_LEFT_BEHIND,
  VOLUME_NOT_BACKED_UP;

  /** Returns the name that the API shows, such as {@code VolumeNotBackedUp}. */
  public String wireName() {
    return Strings.camelCase(name());
  }
}
