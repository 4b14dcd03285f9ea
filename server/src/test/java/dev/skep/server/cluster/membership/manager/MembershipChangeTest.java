package dev.skep.server.cluster.membership.manager;

import static dev.skep.api.state.Samples.id;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Role;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.server.cluster.membership.manager.MembershipChange.Action;
import dev.skep.store.atomix.raft.PeerReachability;
import java.time.Instant;
import java.util.Arrays;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class MembershipChangeTest {
  private static final Node NEW = Samples.node("m");
  private static final Node MANAGER = NEW.withManager(addresses().withReachable(true));
  private static final Node DEMOTED = Samples.node("d").withRole(Role.WORKER);
  private static final Node PROMOTED = Samples.node("p").withManager(null);
  private static final Node WORKER = Samples.node("w").withRole(Role.WORKER).withManager(null);

  @Test
  void plansNoChangeForExistingRaftMember() {
    assertThat(MembershipChange.plan(state(MANAGER, WORKER), reachable(id("m")))).isEmpty();
  }

  @Test
  void addsNewManagerAndMarksItUnreachable() {
    assertThat(MembershipChange.plan(state(NEW), Map.of()))
        .containsExactly(
            new MembershipChange(Action.ADD_MEMBER, id("m")),
            new MembershipChange(Action.MARK_NEW_UNREACHABLE, id("m")));
  }

  @Test
  void removesDemotedManagerFromRaftBeforeCompletingDemotion() {
    assertThat(MembershipChange.plan(state(MANAGER, DEMOTED), reachable(id("m"), id("d"))))
        .containsExactly(new MembershipChange(Action.REMOVE_MEMBER, id("d")));
    assertThat(MembershipChange.plan(state(MANAGER, DEMOTED), reachable(id("m"))))
        .containsExactly(new MembershipChange(Action.COMPLETE_DEMOTION, id("d")));
  }

  @Test
  void waitsForPromotedWorkerToReportAddresses() {
    assertThat(MembershipChange.plan(state(MANAGER, PROMOTED), reachable(id("m")))).isEmpty();
  }

  @Test
  void removesRaftMemberWithoutNodeObject() {
    Id unknown = id("gone");

    assertThat(MembershipChange.plan(state(MANAGER), reachable(id("m"), unknown)))
        .containsExactly(new MembershipChange(Action.REMOVE_MEMBER, unknown));
  }

  @Test
  void recordsReachabilityOnlyWhenItChanges() {
    Node unreachable = NEW.withManager(addresses().withReachable(false));
    MembershipChange reachable = new MembershipChange(Action.MARK_REACHABLE, id("m"));

    assertThat(MembershipChange.plan(state(NEW), reachable(id("m")))).containsExactly(reachable);
    assertThat(MembershipChange.plan(state(unreachable), reachable(id("m"))))
        .containsExactly(reachable);
    assertThat(MembershipChange.plan(state(MANAGER), Map.of(id("m"), PeerReachability.UNREACHABLE)))
        .containsExactly(new MembershipChange(Action.MARK_UNREACHABLE, id("m")));
    assertThat(
            MembershipChange.plan(
                state(unreachable), Map.of(id("m"), PeerReachability.UNREACHABLE)))
        .isEmpty();
  }

  @Test
  void keepsRecordedReachabilityWhileItIsUnknown() {
    Node unreachable = NEW.withManager(addresses().withReachable(false));

    assertThat(MembershipChange.plan(state(MANAGER), Map.of(id("m"), PeerReachability.UNKNOWN)))
        .isEmpty();
    assertThat(MembershipChange.plan(state(unreachable), Map.of(id("m"), PeerReachability.UNKNOWN)))
        .isEmpty();
  }

  private static Node.Manager addresses() {
    return new Node.Manager("10.0.0.1:2377", "10.0.0.1:2378");
  }

  private static Map<Id, PeerReachability> reachable(Id... members) {
    return Arrays.stream(members)
        .collect(Collectors.toMap(id -> id, id -> PeerReachability.REACHABLE));
  }

  private static ClusterState state(Node... nodes) {
    Transaction all =
        Transaction.of(id("tx"), Arrays.stream(nodes).<Mutation>map(Mutation.Put::new).toList());
    return ClusterState.EMPTY.apply(new LogEntry(all, Instant.EPOCH)).state();
  }
}
