package dev.skep.net.overlay;

import dev.skep.net.netlink.Ipvs.Destination;
import dev.skep.net.nftables.Table;
import java.util.Map;
import java.util.SequencedMap;

/**
 * The desired configuration of a network's load balancer.
 *
 * @param rules the nftables table
 * @param services the IPVS services keyed by firewall mark, each with its destinations in
 *     round-robin order and their weights; empty in nftables mode
 */
record LoadBalancerConfig(Table rules, Map<Integer, SequencedMap<Destination, Integer>> services) {}
