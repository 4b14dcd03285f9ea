package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;

/**
 * The token and manager address that a node needs to join the cluster.
 *
 * @param role the role that the token grants: {@code worker} or {@code manager}
 * @param token the join token, in the form {@code SWMTKN-1-…}
 * @param address the {@code host:port} address of the manager that handled the request
 */
public record JoinToken(String role, String token, String address) {
  /** Returns a string representation that omits the secret token. */
  @Override
  public String toString() {
    return "JoinToken[" + role + " at " + address + "]";
  }

  /**
   * A request to rotate a join token. The old token becomes invalid.
   *
   * @param role (required) the token's role, {@code worker} or {@code manager}
   */
  public record RotateRequest(String role) {
    public RotateRequest {
      role = Immutable.string(role);
    }
  }
}
