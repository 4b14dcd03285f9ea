package dev.skep.agent.history;

import dev.skep.agent.proxy.ProxyTraffic;
import dev.skep.agent.usage.NodeUsage;
import dev.skep.api.Id;
import java.util.List;
import java.util.Map;

/**
 * The counters of a node at one time.
 *
 * @param services the service name of each task, by task ID
 * @param diskBytes the disk usage by service name, as far as it is known; the empty name is the
 *     node
 * @param routes the counters of the node's proxy, or empty if it has none
 */
public record NodeReading(
    NodeUsage usage,
    Map<Id, String> services,
    Map<String, Long> diskBytes,
    List<ProxyTraffic.RouteTraffic> routes) {}
