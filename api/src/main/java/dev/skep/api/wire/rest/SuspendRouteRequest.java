package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;

/**
 * A request to suspend a host, or to replace the exceptions of its suspension.
 *
 * @param allow the IP addresses and CIDR ranges of the clients that still reach the tasks
 */
public record SuspendRouteRequest(List<String> allow) {
  public SuspendRouteRequest {
    allow = Immutable.list(allow);
  }
}
