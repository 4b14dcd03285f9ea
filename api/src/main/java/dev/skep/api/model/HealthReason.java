package dev.skep.api.model;

import dev.skep.api.value.Kind;
import dev.skep.api.value.Strings;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The catalog of the reasons of health conditions and routes, which docs/guides/health.md explains.
 * Several kinds of objects can share a reason. The API carries the {@linkplain #wireName name} as a
 * string, so clients accept reasons of other releases. A released name must not change.
 *
 * <p>A reason can declare the command and the description of its {@linkplain #remedy remedy}, in
 * which {@code {name}} is the name of the object.
 */
public enum HealthReason {
  // ---- healthy objects

  RUNNING,
  COMPLETED,
  SCALED_TO_ZERO,
  IDLE,
  SUSPENDED,
  SERVICES_HEALTHY,
  READY,
  PAUSED,
  DRAINED,
  VERIFYING,
  QUEUED,
  CONVERGED,
  SUPERSEDED,
  STANDBY_CURRENT,
  SERVING,
  HELD,

  // ---- progressing objects and pending routes

  STARTING,
  RESTARTING,
  SCALING,
  RESCHEDULING,
  REMOVING,
  UPDATING,
  ROLLING_BACK,
  CANARY,
  VERIFYING_REQUESTS,
  WAITING_FOR_DEPENDENCY,
  WAITING_FOR_NODE,
  WAITING_FOR_VOLUME,
  JOB_RUNNING,
  CONNECTING,
  DRAINING,
  SHUTTING_DOWN,
  PROXY_STARTING,
  CERTIFICATE_PENDING,
  SERVICE_STARTING,
  SYNCING,
  PROGRESSING,
  DRIFTED,
  RESTORING,
  STANDBY_COPYING,
  ELECTING,
  HOOK_RUNNING,
  ROOT_ROTATION_PENDING,
  UNKNOWN,

  // ---- any object that has missed its progress deadline

  STALLED,

  // ---- degraded services

  CRASH_LOOP("skep service logs --tail 50 {name}", "see the errors in the logs"),
  IMAGE_ERROR("skep service ps --no-trunc {name}", "see the error of each task"),
  TASK_REJECTED("skep service ps --no-trunc {name}", "see the error of each task"),
  TASK_FAILED,
  JOB_FAILED,
  JOB_RUN_FAILED,
  JOB_RUN_TIMED_OUT,
  UNSCHEDULABLE,
  VOLUME_UNAVAILABLE,
  NODE_UNAVAILABLE,
  TASK_PAUSED,
  NOT_READY("skep service logs --tail 50 {name}", "see why the application is not ready"),
  DISK_FULL,
  ADDRESS_UNAVAILABLE,
  PORT_UNAVAILABLE,
  DEPENDENCY_FAILED,
  UPDATE_BLOCKED,
  UPDATE_PAUSED("skep service ps --no-trunc {name}", "see the error of each task"),
  ROLLBACK_PAUSED("skep service ps --no-trunc {name}", "see the error of each task"),
  ROLLED_BACK,
  IMAGE_ROLLED_BACK,
  PROMOTION_REQUIRED("skep service promote {name}", "continue the update"),
  REQUESTS_FAILING("skep service logs --tail 50 {name}", "see the errors in the logs"),
  IMAGE_LOST("skep image ls", "see which nodes have the pushed images"),

  // ---- degraded nodes

  DOWN,
  DISCONNECTED,
  FLAPPING("skep network check", "test the connections and clocks of the nodes"),
  DISK_PRESSURE,
  DRAIN_BLOCKED,
  NETWORK_PROBLEM("skep network check", "test the connections and clocks of the nodes"),
  PROXY_FAILED,
  ENGINE_SETTING,
  CLOCK_SKEW("skep network check", "test the connections and clocks of the nodes"),
  MANAGER_UNREACHABLE("skep network check", "test the connections and clocks of the nodes"),
  MANAGER_ALARM,
  ADDRESS_LOST,
  ROOT_ROTATION_BLOCKED,
  CERTIFICATE_REJECTED,

  // ---- degraded and failed routes

  PORT_PUBLISHED,
  PROXY_UNAVAILABLE("skep describe service " + ProxyService.NAME, "see the tasks of the proxy"),
  PROXY_DEGRADED("skep describe service " + ProxyService.NAME, "see the tasks of the proxy"),
  CERTIFICATE_FAILED,
  RENEWAL_FAILED,
  CERTIFICATE_EXPIRING,
  CERTIFICATE_EXPIRED,
  DNS_PROVIDER_MISSING("skep describe ingress", "see the hosts of the DNS provider"),
  SERVICE_UNAVAILABLE,
  PORT_CLOSED("skep service logs --tail 50 {name}", "see the errors in the logs"),
  INVALID_RESPONSES("skep service logs --tail 50 {name}", "see the errors in the logs"),
  INVALID_BASIC_AUTH,

  // ---- degraded Git sources

  FAILED,
  REJECTED,
  BLOCKED,
  UNREACHABLE,
  TIMEOUT,
  DOWNLOAD_QUEUED,
  AUTHENTICATION_FAILED,
  REPOSITORY_NOT_FOUND,
  REF_NOT_FOUND,
  HOST_KEY_REJECTED,
  INVALID_CREDENTIALS,
  TOO_LARGE,
  FETCH_FAILED,

  // ---- degraded backups and standby copies

  BACKUP_FAILED("skep backup run {name}", "retry"),
  VERIFICATION_FAILED("skep backup run --verify {name}", "retry"),
  SECRET_NOT_FOUND,
  STANDBY_STALE,
  STANDBY_UNAVAILABLE,
  NO_STANDBY,

  // ---- degraded floating addresses
  NO_HOLDER,
  MULTIPLE_HOLDERS("skep network check", "test the connections and clocks of the nodes"),
  HOLDER_DEGRADED,
  ADDRESS_CONFLICT,
  HOOK_FAILED,
  FAILOVER_UNAVAILABLE,
  RESTORE_UNCONFIRMED,

  // ---- a degraded cluster

  NO_QUORUM("systemctl status skepd", "check the daemon on the host of each manager"),
  QUORUM_AT_RISK("skep node ls", "find the unavailable managers"),
  DASHBOARD_UNAVAILABLE;

  private final String wireName = Strings.camelCase(name());
  private final String command;
  private final String description;

  HealthReason() {
    this("skep describe {object}", "see the details and recent events");
  }

  HealthReason(String command, String description) {
    this.command = command;
    this.description = description;
  }

  /** Returns the reason with the given {@link #wireName}, or empty if this release has none. */
  public static Optional<HealthReason> named(String wireName) {
    return Stream.of(values()).filter(reason -> reason.wireName.equals(wireName)).findFirst();
  }

  /** Returns the name that the API shows, such as {@code CrashLoop}. */
  public String wireName() {
    return wireName;
  }

  /**
   * Returns how long an object can have this reason without progress before it is {@link #STALLED}.
   * Configured delays do not count. A reason is exempt only if something else limits it.
   */
  public Optional<Duration> progressDeadline() {
    return switch (this) {
      // The node is marked down at the end of its grace period.
      case CONNECTING, SHUTTING_DOWN, WAITING_FOR_NODE -> Optional.empty();
      // These follow the condition of a service, which has its own deadline.
      case PROGRESSING, PROXY_STARTING, SERVICE_STARTING -> Optional.empty();
      // A first copy that takes too long makes the standby unavailable.
      case STANDBY_COPYING -> Optional.empty();
      // A replica is missing, so clients may be affected.
      case STARTING, RESTARTING, SCALING, RESCHEDULING, WAITING_FOR_DEPENDENCY ->
          Optional.of(Duration.ofMinutes(5));
      // An election takes seconds.
      case ELECTING -> Optional.of(Duration.ofMinutes(5));
      // This exceeds the timeouts of single steps, such as an update's image pull.
      default -> Optional.of(Duration.ofMinutes(15));
    };
  }

  /** Returns the first step for an object that is degraded for this reason. It loses no data. */
  public Remedy remedy(Kind kind, String name) {
    String object = kind.displayName() + (kind == Kind.CLUSTER ? "" : " " + name);
    return Remedy.safe(command.replace("{name}", name).replace("{object}", object), description);
  }

  /** Returns the {@link #wireName}. */
  @Override
  public String toString() {
    return wireName;
  }
}
