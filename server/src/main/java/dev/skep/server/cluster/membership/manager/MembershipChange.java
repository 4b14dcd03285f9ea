package dev.skep.server.cluster.membership.manager;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.store.atomix.raft.PeerReachability;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A change that is needed to bring the Raft membership in line with the managers in the cluster
 * state, or to update a manager's recorded reachability.
 */
sealed interface MembershipChange {
  /** Returns the ID of the affected node. */
  Id node();

  /** Returns a description of the change for the daemon log. */
  String description();

  /** Allows a manager to join the Raft cluster. */
  record AddMember(Id node) implements MembershipChange {
    @Override
    public String description() {
      return "adding a manager to the Raft cluster";
    }
  }

  /** Removes a Raft member that is no longer a manager. */
  record RemoveMember(Id node) implements MembershipChange {
    @Override
    public String description() {
      return "removing a former manager from the Raft cluster";
    }
  }

  /** Clears the manager addresses of a demoted node that has left the Raft cluster. */
  record CompleteDemotion(Id node) implements MembershipChange {
    @Override
    public String description() {
      return "completing the demotion of a former manager";
    }
  }

  /** Records that the leader can reach a manager. */
  record MarkReachable(Id node) implements MembershipChange {
    @Override
    public String description() {
      return "marking a manager as reachable";
    }
  }

  /**
   * Records that the leader cannot reach a manager.
   *
   * @param wasReachable whether the manager was reachable before; a new manager gets a grace period
   *     to come online
   */
  record MarkUnreachable(Id node, boolean wasReachable) implements MembershipChange {
    @Override
    public String description() {
      return "marking a manager as unreachable";
    }
  }

  /**
   * Returns all required changes.
   *
   * @param members the Raft members and their reachability, as seen by the leader
   */
  static List<MembershipChange> plan(ClusterState state, Map<Id, PeerReachability> members) {
    Stream<MembershipChange> managerChanges =
        state
            .nodes()
            .filter(node -> node.manager() != null)
            .flatMap(node -> changesFor(node, Optional.ofNullable(members.get(node.id()))));
    Stream<MembershipChange> removals =
        members.keySet().stream().filter(id -> isNotManager(state, id)).map(RemoveMember::new);
    return Stream.concat(managerChanges, removals).toList();
  }

  private static Stream<MembershipChange> changesFor(Node node, Optional<PeerReachability> member) {
    if (node.role() == Node.Role.MANAGER) {
      Stream<MembershipChange> reachabilityChange =
          reachabilityChange(node, member.orElse(PeerReachability.UNREACHABLE)).stream();
      return member.isPresent()
          ? reachabilityChange
          : Stream.concat(Stream.of(new AddMember(node.id())), reachabilityChange);
    }
    return Stream.of(
        member.isPresent() ? new RemoveMember(node.id()) : new CompleteDemotion(node.id()));
  }

  private static Optional<MembershipChange> reachabilityChange(
      Node node, PeerReachability current) {
    Node.Manager manager = Objects.requireNonNull(node.manager());
    @Nullable Boolean before = manager.reachable();
    return switch (current) {
      case REACHABLE ->
          Boolean.TRUE.equals(before)
              ? Optional.empty()
              : Optional.of(new MarkReachable(node.id()));
      case UNREACHABLE ->
          Boolean.FALSE.equals(before)
              ? Optional.empty()
              : Optional.of(new MarkUnreachable(node.id(), before != null));
      case UNKNOWN -> Optional.empty();
    };
  }

  static boolean isNotManager(ClusterState state, Id id) {
    return state.node(id).filter(node -> node.manager() != null).isEmpty();
  }
}
