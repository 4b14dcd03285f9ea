package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;

/**
 * Whether a host is suspended, and which proxies do not follow that yet.
 *
 * @param suspended whether the host is suspended
 * @param allow the IP addresses and CIDR ranges of the clients that still reach the tasks
 * @param pendingNodes the names of the nodes whose proxy has not confirmed this state. A node that
 *     is down is pending only while it may still serve a floating address.
 * @param downNodes the names of the nodes that had a proxy when they went down
 */
public record SuspensionView(
    boolean suspended, List<String> allow, List<String> pendingNodes, List<String> downNodes) {
  public SuspensionView {
    allow = Immutable.list(allow);
    pendingNodes = Immutable.list(pendingNodes);
    downNodes = Immutable.list(downNodes);
  }
}
