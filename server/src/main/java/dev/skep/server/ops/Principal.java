package dev.skep.server.ops;

import dev.skep.api.model.Access;
import dev.skep.api.wire.rest.AuditRecord;

/**
 * The authenticated identity on whose behalf an operation runs.
 *
 * @param name the name to record in events and in the audit log
 * @param access determines what the principal may do
 * @param address the client's IP address, {@code ssh:} and the address of an SSH client, {@link
 *     #LOCAL_ADDRESS}, or empty for the daemon itself
 */
public record Principal(String name, Access access, String address) {
  /** The address of a client of the local socket. */
  public static final String LOCAL_ADDRESS = "local";

  /** The daemon itself, when it collects metrics, scrape targets, and problems. */
  public static final Principal METRICS = new Principal("metrics", Access.VIEWER, "");

  /**
   * Returns the name of a token's clients. The name of a Unix user cannot contain a colon, so a
   * token cannot impersonate one.
   */
  public static String nameOfToken(String token) {
    return AuditRecord.TOKEN_PREFIX + token;
  }

  /** Returns a client that presented no valid credentials. */
  public static Principal anonymous(String address) {
    return new Principal("anonymous", Access.NONE, address);
  }
}
