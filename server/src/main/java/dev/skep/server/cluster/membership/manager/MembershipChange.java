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
 *
 * @param node the ID of the affected node
 */
record MembershipChange(Action action, Id node) {
  enum Action {
    /** Allows a manager to join the Raft cluster. */
    ADD_MEMBER("adding a manager to the Raft cluster"),
    /** Removes a Raft member that is no longer a manager. */
    REMOVE_MEMBER("removing a former manager from the Raft cluster"),
    /** Clears the manager addresses of a demoted node that has left the Raft cluster. */
    COMPLETE_DEMOTION("completing the demotion of a former manager"),
    /** Records that the leader can reach a manager. */
    MARK_REACHABLE("marking a manager as reachable"),
    /** Records that the leader cannot reach a manager that was reachable before. */
    MARK_UNREACHABLE("marking a manager as unreachable"),
    /**
     * Records that the leader cannot reach a new manager, which gets a grace period to come online.
     */
    MARK_NEW_UNREACHABLE("marking a manager as unreachable");

    private final String description;

    Action(String description) {
      this.description = description;
    }
  }

  /** Returns a description of the change for the daemon log. */
  String description() {
    return action.description;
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
            .flatMap(node ->
                actionsFor(node, Optional.ofNullable(members.get(node.id())))
                    .map(action -> new MembershipChange(action, node.id())));
    Stream<MembershipChange> removals =
        members.keySet().stream()
            .filter(id -> isNotManager(state, id))
            .map(id -> new MembershipChange(Action.REMOVE_MEMBER, id));
    return Stream.concat(managerChanges, removals).toList();
  }

  private static Stream<Action> actionsFor(Node node, Optional<PeerReachability> member) {
    if (node.role() != Node.Role.MANAGER) {
      return Stream.of(member.isPresent() ? Action.REMOVE_MEMBER : Action.COMPLETE_DEMOTION);
    }
    Stream<Action> marking = reachabilityChange(node, member.orElse(PeerReachability.UNREACHABLE));
    return member.isPresent() ? marking : Stream.concat(Stream.of(Action.ADD_MEMBER), marking);
  }

  private static Stream<Action> reachabilityChange(Node node, PeerReachability current) {
    @Nullable Boolean before = Objects.requireNonNull(node.manager()).reachable();
    return switch (current) {
      case REACHABLE ->
          Boolean.TRUE.equals(before) ? Stream.of() : Stream.of(Action.MARK_REACHABLE);
      case UNREACHABLE ->
          Boolean.FALSE.equals(before)
              ? Stream.of()
              : Stream.of(before == null ? Action.MARK_NEW_UNREACHABLE : Action.MARK_UNREACHABLE);
      case UNKNOWN -> Stream.of();
    };
  }

  static boolean isNotManager(ClusterState state, Id id) {
    return state.node(id).filter(node -> node.manager() != null).isEmpty();
  }
}
