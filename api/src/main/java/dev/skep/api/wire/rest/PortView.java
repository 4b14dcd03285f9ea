package dev.skep.api.wire.rest;

/**
 * A published port.
 *
 * @param protocol {@code tcp}, {@code udp}, or {@code sctp}
 * @param target the port inside the container
 * @param published the externally reachable port, or 0 if it has not been allocated yet
 * @param mode {@code ingress} to publish on every node, or {@code host} to publish only on the
 *     task's node
 * @param preserveClientIp whether each node forwards external clients only to its own tasks, which
 *     then see the client's address
 * @param hostIp the loopback address on which the port is published, or an empty string for all
 *     addresses
 */
public record PortView(
    String protocol,
    int target,
    int published,
    String mode,
    boolean preserveClientIp,
    String hostIp) {
  /** Creates a port on all addresses that does not preserve the client's address. */
  public PortView(String protocol, int target, int published, String mode) {
    this(protocol, target, published, mode, false, "");
  }
}
