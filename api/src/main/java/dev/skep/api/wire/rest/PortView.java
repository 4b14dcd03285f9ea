package dev.skep.api.wire.rest;

/**
 * A published port.
 *
 * @param protocol {@code tcp}, {@code udp}, or {@code sctp}
 * @param target the port inside the container
 * @param published the externally reachable port, or 0 if it has not been allocated yet
 * @param mode {@code ingress} to publish on every node, or {@code host} to publish only on the
 *     task's node
 */
public record PortView(String protocol, int target, int published, String mode) {}
