package dev.skep.controllers.network;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks.Member;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The nodes that exchange container traffic, sorted by ID. */
record MemberList(List<Member> members) {
  /** The number of usable addresses in {@link Member#TUNNEL_RANGE}. */
  private static final int TUNNEL_ADDRESSES = (1 << 24) - 2;

  private static final Pattern HOST_PORT = Pattern.compile("\\[?(.*?)]?:(\\d{1,5})");

  static MemberList of(ClusterState state, LineInterner interner) {
    List<Member> members = new ArrayList<>();
    Set<Ipv4> taken = new HashSet<>();
    for (Node node : state.nodesById()) {
      if (!node.dataPathAddress().isEmpty()) {
        members.add(interner.intern(describe(node, tunnelAddress(node.id(), taken))));
      }
    }
    return new MemberList(members);
  }

  /** Derives an address from the node ID, so that it changes only in the event of a collision. */
  private static Ipv4 tunnelAddress(Id node, Set<Ipv4> taken) {
    for (int hash = node.toString().hashCode(); ; hash++) {
      Ipv4 address = Member.TUNNEL_RANGE.first().plus(1 + Math.floorMod(hash, TUNNEL_ADDRESSES));
      if (taken.add(address)) {
        return address;
      }
    }
  }

  /** Returns whether a change to a node changes its entry. */
  static boolean isAffectedBy(Node before, Node after) {
    return !describe(before, new Ipv4(0)).equals(describe(after, new Ipv4(0)));
  }

  private static Member describe(Node node, Ipv4 tunnelAddress) {
    Optional<NodeNetworkStatus> network = Optional.ofNullable(node.description().network());
    Optional<Matcher> raft =
        Optional.ofNullable(node.manager())
            .map(manager -> HOST_PORT.matcher(manager.raftAddress()))
            .filter(Matcher::matches);
    return new Member(
        node.id(),
        node.meta().name(),
        node.dataPathAddress(),
        Stream.concat(
                Stream.of(node.status().address()), raft.map(found -> found.group(1)).stream())
            .filter(address -> !address.isEmpty() && !address.equals(node.dataPathAddress()))
            .distinct()
            .toList(),
        raft.map(found -> Integer.parseInt(found.group(2))).orElse(0),
        tunnelAddress,
        network.map(NodeNetworkStatus::publicKey).orElse(""),
        network.map(NodeNetworkStatus::mtu).orElse(0),
        node.isDown() ? Member.State.DOWN : Member.State.UP);
  }

  boolean isDown(Id node) {
    return members.stream()
        .anyMatch(member -> member.id().equals(node) && member.state() == Member.State.DOWN);
  }

  /** Returns the members from the perspective of one node. */
  List<Member> forNode(Id node) {
    return members.stream()
        .map(member -> member.id().equals(node) ? member.withState(Member.State.SELF) : member)
        .toList();
  }
}
