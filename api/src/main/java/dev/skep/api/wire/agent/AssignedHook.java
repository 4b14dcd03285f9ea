package dev.skep.api.wire.agent;

import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.value.Immutable;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Everything that one node needs to run the {@code onMove} hook of a floating address without a
 * manager. It contains credentials, so it must never be logged or written to a disk.
 *
 * @param address the ID of the floating address
 * @param version the version of the address and its secrets
 * @param environment the variables of the spec, and those that describe the address and the node
 * @param secrets the values of the secret variables, by the variable's name
 * @param logins the registry logins to try for pulling the image, in order
 * @param error why the hook cannot run, such as a missing secret, or an empty string
 */
public record AssignedHook(
    Id address,
    long version,
    String image,
    List<String> command,
    Map<String, String> environment,
    Map<String, String> secrets,
    List<Login> logins,
    Duration timeout,
    String error) {
  /** The variable with the node's IPv4 address. The node replaces the leader's value if it can. */
  public static final String NODE_IPV4 = "SKEP_NODE_IPV4";

  /** Like {@link #NODE_IPV4}, for IPv6. */
  public static final String NODE_IPV6 = "SKEP_NODE_IPV6";

  public AssignedHook {
    command = Immutable.list(command);
    environment = Immutable.map(environment);
    secrets = Immutable.map(secrets);
    logins = Immutable.list(logins);
    error = Immutable.string(error);
  }

  /**
   * A registry login.
   *
   * @param header the credentials, encoded as an {@code X-Registry-Auth} header value
   * @param description names the login in error messages
   */
  public record Login(Bytes header, String description) {}

  /** Omits the credentials. */
  @Override
  public String toString() {
    return "hook of " + address;
  }
}
