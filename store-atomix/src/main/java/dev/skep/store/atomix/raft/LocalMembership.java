package dev.skep.store.atomix.raft;

import io.atomix.cluster.ClusterMembershipEventListener;
import io.atomix.cluster.ClusterMembershipService;
import io.atomix.cluster.Member;
import io.atomix.cluster.MemberId;
import io.atomix.utils.net.Address;
import java.util.Set;

/**
 * A minimal membership service that provides the local member's identity to Atomix. It publishes no
 * failure events, so Atomix relies on its own heartbeats. The addresses are placeholders, because
 * the transport has its own address book.
 */
final class LocalMembership implements ClusterMembershipService {
  private static final Address PLACEHOLDER_ADDRESS = Address.from("localhost", 1);
  private final Member self;

  LocalMembership(String nodeId) {
    this.self = Member.member(MemberId.from(nodeId), PLACEHOLDER_ADDRESS);
  }

  @Override
  public Member getLocalMember() {
    return self;
  }

  @Override
  public Set<Member> getMembers() {
    return Set.of(self);
  }

  @Override
  public Member getMember(MemberId id) {
    return Member.member(id, PLACEHOLDER_ADDRESS);
  }

  @Override
  public void addListener(ClusterMembershipEventListener listener) {}

  @Override
  public void removeListener(ClusterMembershipEventListener listener) {}
}
