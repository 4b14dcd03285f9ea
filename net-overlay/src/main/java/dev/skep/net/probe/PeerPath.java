package dev.skep.net.probe;

import dev.skep.api.wire.agent.NodeNetworks.Member;
import dev.skep.net.TunnelPath;
import java.util.ArrayList;
import java.util.List;

/** The path to one peer through one tunnel, and its probe results. */
record PeerPath(TunnelPath tunnel, Member peer, PathState state) {
  /** The minimum MTU of IPv4 (RFC 791). It protects against a peer that reports an invalid MTU. */
  private static final int MIN_SIZE = 68;

  /** Returns the paths on which a reply can be expected, in their initial state. */
  static List<PeerPath> all(List<TunnelPath> tunnels, List<Member> members) {
    List<PeerPath> paths = new ArrayList<>();
    for (TunnelPath tunnel : tunnels) {
      for (Member member : members) {
        if (isProbed(member) && !(tunnel.encrypted() && member.publicKey().isEmpty())) {
          paths.add(new PeerPath(tunnel, member, PathState.HEALTHY));
        }
      }
    }
    return paths;
  }

  /** Returns whether a member is another node that is up and has configured its tunnels. */
  static boolean isProbed(Member member) {
    return member.state() == Member.State.UP && member.mtu() > 0;
  }

  /** Returns the size of the largest IP packet that both hosts claim to support, in bytes. */
  int fullSize() {
    return Math.max(MIN_SIZE, Math.min(tunnel.mtu(), peer.mtu() - tunnel.overhead()));
  }

  /** Returns the sizes to send in the next round, in ascending order. */
  List<Integer> sizes() {
    return state.sizes(fullSize());
  }

  /** Returns the path after a round whose largest reply had the given size, or 0 for none. */
  PeerPath next(int reply) {
    return withState(state.next(fullSize(), reply));
  }

  PeerPath withState(PathState newState) {
    return new PeerPath(tunnel, peer, newState);
  }

  /** Returns the interface MTU that carries packets of a size through the tunnel, or 0 for 0. */
  int hostMtu(int size) {
    return size == 0 ? 0 : size + tunnel.overhead();
  }

  Key key() {
    return new Key(tunnel.encrypted(), peer.host());
  }

  /** Identifies a path by its tunnel and the peer's data path address. */
  record Key(boolean encrypted, String host) {}
}
