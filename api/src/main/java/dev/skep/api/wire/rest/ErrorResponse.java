package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;

/**
 * The body of an error response.
 *
 * @param code a machine-readable error code. Allowed values: the constants of this record.
 * @param message a human-readable description of the error and how to fix it
 * @param problems the individual errors and their locations, if the code is {@link
 *     #INVALID_MANIFEST}
 * @param volumes the volumes that the request must name, if the code is {@link #ABANDON_REQUIRED}
 */
public record ErrorResponse(
    String code, String message, List<ManifestProblem> problems, List<String> volumes) {
  /** Error code for an invalid request. */
  public static final String INVALID = "invalid";

  /**
   * Error code for an invalid manifest. The {@code problems} field lists the errors and their
   * locations.
   */
  public static final String INVALID_MANIFEST = "invalid-manifest";

  /** Error code returned when the requested object does not exist. */
  public static final String NOT_FOUND = "not-found";

  /** Error code returned when no API route matches the request's path and method. */
  public static final String NO_SUCH_ROUTE = "no-such-route";

  /** Error code returned when an ID prefix or hostname matches more than one object. */
  public static final String AMBIGUOUS = "ambiguous";

  /**
   * Error code returned when an update repeatedly conflicts with concurrent requests. The client
   * should retry.
   */
  public static final String CONFLICT = "conflict";

  /** Error code returned when the requested name or port is already in use. */
  public static final String ALREADY_EXISTS = "already-exists";

  /** Error code returned when the requested feature is not supported. */
  public static final String UNSUPPORTED = "unsupported";

  /** Error code returned when the request violates a cluster rule. */
  public static final String REJECTED = "rejected";

  /**
   * Error code returned when the request has a harmful consequence. The client can repeat it with
   * the {@code force} query parameter.
   */
  public static final String FORCE_REQUIRED = "force-required";

  /**
   * Error code returned when the request abandons the data of a volume. The client can repeat it
   * with an {@code abandonVolume} query parameter for each of the {@code volumes}.
   */
  public static final String ABANDON_REQUIRED = "abandon-required";

  /** Error code returned when a token is malformed, revoked, expired or from another cluster. */
  public static final String UNAUTHENTICATED = "unauthenticated";

  /** Error code returned when a client has too many failed authentications or connections. */
  public static final String RATE_LIMITED = "rate-limited";

  /** Error code returned when the request body exceeds the daemon's size limit. */
  public static final String TOO_LARGE = "too-large";

  /** Error code returned when the request requires a manager and this node is not one. */
  public static final String NOT_MANAGER = "not-manager";

  /** Error code returned when this node is a manager, but cannot serve as one. */
  public static final String MANAGER_UNAVAILABLE = "manager-unavailable";

  /**
   * Error code returned while a manager is still loading the cluster state after startup. The
   * client should retry.
   */
  public static final String LOADING = "loading";

  /**
   * Error code returned when the node's cluster membership does not allow the request: the node is
   * either not in a cluster or already in one.
   */
  public static final String MEMBERSHIP = "membership";

  /** Error code returned when this manager is locked and needs the unlock key. */
  public static final String LOCKED = "locked";

  /** Error code returned when the cluster has no leader or too few managers are reachable. */
  public static final String NO_QUORUM = "no-quorum";

  /** Error code returned when the node that holds the requested data is unreachable. */
  public static final String NODE_UNREACHABLE = "node-unreachable";

  /**
   * Error code returned when it is unknown whether the change was applied. The client should check
   * the current state before retrying.
   */
  public static final String OUTCOME_UNKNOWN = "outcome-unknown";

  /** Error code returned when the request times out in the daemon. */
  public static final String TIMEOUT = "timeout";

  /**
   * Error code returned when a watch's start revision has been compacted and is no longer
   * available.
   */
  public static final String COMPACTED = "compacted";

  /** Error code for an internal error. The daemon log contains the details. */
  public static final String INTERNAL = "internal";

  public ErrorResponse {
    code = Immutable.string(code);
    message = Immutable.string(message);
    problems = Immutable.list(problems);
    volumes = Immutable.list(volumes);
  }

  /** Creates an error response that has no manifest problems. */
  public static ErrorResponse of(String code, String message) {
    return new ErrorResponse(code, message, List.of(), List.of());
  }
}
