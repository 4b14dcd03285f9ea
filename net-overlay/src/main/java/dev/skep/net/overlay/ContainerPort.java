package dev.skep.net.overlay;

import dev.skep.api.value.Ipv4;
import dev.skep.net.netlink.Link;
import java.util.List;

/**
 * The host end of a container's veth pair.
 *
 * @param addresses the addresses of the container's end; empty if it has none yet or they cannot be
 *     read
 */
record ContainerPort(Link link, List<Ipv4> addresses) {}
