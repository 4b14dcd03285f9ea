package dev.skep.net;

/**
 * The number of connections that clients have opened to a service through this node's load balancer
 * for one network. It includes connections to the service's virtual IP and to its published ports.
 * The counter only increases, but resets to 0 when the node restarts or has not been attached to
 * the network for a while.
 *
 * @param service the service name
 * @param network the network name
 * @param total the number of TCP and SCTP connections and UDP flows
 */
public record ServiceConnectionCount(String service, String network, long total) {}
