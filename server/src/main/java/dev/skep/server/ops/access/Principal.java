package dev.skep.server.ops.access;

import dev.skep.api.Id;
import dev.skep.api.access.Tokens;
import dev.skep.api.model.Access;
import dev.skep.api.model.Token;
import java.util.Optional;

/**
 * The authenticated identity on whose behalf an operation runs.
 *
 * @param name the name to record in events and in the audit log
 * @param access determines what the principal may do
 * @param address the client's IP address, {@code ssh:} and the address of an SSH client, {@link
 *     #LOCAL_ADDRESS}, or empty for the daemon itself
 * @param session the ID of the token if the principal has signed in with an identity provider
 */
public record Principal(String name, Access access, String address, Optional<Id> session) {
  /** The address of a client of the local socket. */
  public static final String LOCAL_ADDRESS = "local";

  /** The daemon itself, when it collects metrics, scrape targets, and problems. */
  public static final Principal METRICS = new Principal("metrics", Access.VIEWER, "");

  /** Creates a principal without a session. */
  public Principal(String name, Access access, String address) {
    this(name, access, address, Optional.empty());
  }

  /** Returns a client that has presented a token. */
  public static Principal of(Token token, String address) {
    return new Principal(
        Tokens.userOf(token),
        token.access(),
        address,
        Optional.of(token.id()).filter(_ -> token.session() != null));
  }

  /** Returns a client that presented no valid credentials. */
  public static Principal anonymous(String address) {
    return new Principal("anonymous", Access.NONE, address);
  }
}
