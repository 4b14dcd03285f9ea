package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The API representation of an access token. It includes neither the credentials nor their hashes.
 *
 * @param id the token's ID, which is not secret
 * @param name the token's name
 * @param role the token's role. Allowed values: {@code viewer}, {@code deployer} or {@code admin}.
 * @param stacks the names of the stacks that a deployer manages, in which {@code *} matches any
 *     characters
 * @param grants the exceptions to a deployer's limits, such as {@code bind-mounts}
 * @param domains the hosts to which a deployer's routes are limited, such as {@code *.example.com}.
 *     Empty for no limit.
 * @param quota a deployer's quota and its use, or null for another role
 * @param certificate whether the token has a client certificate
 * @param createdBy the name of the principal that created the token
 * @param createdAt the commit time of the token's creation
 * @param expiresAt the time from which the token is rejected, or null if it does not expire
 * @param session the origin of a session, or null if an administrator has created the token
 * @param owner the issuer and subject of the user whose session this is or who created the token in
 *     a session, or else empty
 */
public record TokenView(
    String id,
    String name,
    String role,
    List<String> stacks,
    List<String> grants,
    List<String> domains,
    @Nullable QuotaView quota,
    boolean certificate,
    String createdBy,
    Instant createdAt,
    @Nullable Instant expiresAt,
    @Nullable SessionView session,
    String owner) {

  public TokenView {
    owner = Immutable.string(owner);
    stacks = Immutable.list(stacks);
    grants = Immutable.list(grants);
    domains = Immutable.list(domains);
  }

  /**
   * A request to create an access token.
   *
   * @param name (required) the token's name
   * @param role (required) the token's role. Allowed values: {@code viewer}, {@code deployer} or
   *     {@code admin}.
   * @param stacks the names of the stacks that a deployer manages, in which {@code *} matches any
   *     characters
   * @param grants the exceptions to a deployer's limits, such as {@code bind-mounts}
   * @param domains the hosts to which a deployer's routes are limited, such as {@code
   *     *.example.com}. Empty for no limit.
   * @param quota a deployer's quota, or null for the defaults. A limit that is 0 or absent has its
   *     default.
   * @param ttlSeconds the token's lifetime, or 0 if it does not expire
   * @param certificate whether to also create a client certificate
   */
  public record CreateRequest(
      String name,
      String role,
      List<String> stacks,
      List<String> grants,
      List<String> domains,
      QuotaView.@Nullable Amounts quota,
      long ttlSeconds,
      boolean certificate) {

    public CreateRequest {
      name = Immutable.string(name);
      role = Immutable.string(role);
      stacks = Immutable.list(stacks);
      grants = Immutable.list(grants);
      domains = Immutable.list(domains);
    }
  }

  /**
   * The result of a revocation.
   *
   * @param descendants the names of the valid tokens that the revoked token created, directly or
   *     through other tokens
   */
  public record Revocation(List<String> descendants) {

    public Revocation {
      descendants = Immutable.list(descendants);
    }
  }

  /**
   * The credentials of a new token. They cannot be retrieved again.
   *
   * @param token the bearer token
   * @param managers the managers' advertised addresses as {@code HOST:PORT}, starting with the
   *     manager that sent this response
   * @param ca the cluster's root certificate in PEM format
   * @param certificate the client certificate in PEM format, or empty if none was requested
   * @param key the private key of the client certificate in PEM format, or empty if none was
   *     requested
   */
  public record Credentials(
      String token, List<String> managers, String ca, String certificate, String key) {

    public Credentials {
      managers = Immutable.list(managers);
      certificate = Immutable.string(certificate);
      key = Immutable.string(key);
    }

    /** Returns a description that omits the token and the key. */
    @Override
    public String toString() {
      return "Credentials" + managers;
    }
  }
}
