package dev.skep.server.ops;

import java.util.function.Supplier;

/**
 * The authenticated identity on whose behalf an operation runs.
 *
 * @param name the name to record in events
 * @param role determines what the principal may do
 * @param auditName supplies the name to record in the audit log; it is computed on demand because
 *     looking up a Unix user is too slow for every request
 */
public record Principal(String name, Role role, Supplier<String> auditName) {
  /** A client that presented no valid credentials. */
  public static final Principal ANONYMOUS = new Principal("anonymous", Role.NONE);

  /** The daemon itself, when it collects metrics and scrape targets. */
  public static final Principal METRICS = new Principal("metrics", Role.MONITOR);

  /** Creates a principal that has the same name in events and in the audit log. */
  public Principal(String name, Role role) {
    this(name, role, () -> name);
  }

  /** A named set of permissions. */
  public enum Role {
    /** Has all permissions. */
    ADMIN,
    /** May read the status of this node and the cluster state. */
    MONITOR,
    /** Has no permissions. */
    NONE
  }
}
