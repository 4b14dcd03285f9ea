package dev.skep.server.cluster.data;

import dev.skep.agent.data.DataTicket;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Selects the managers for a data connection, and creates its tickets. */
public final class DataTicketIssuer {
  private static final int TOKEN_BYTES = 32;

  private DataTicketIssuer() {}

  /**
   * Implements {@link DataTickets#issue}. The last manager of a ticket is always the issuer, which
   * both nodes reach for their control connections.
   *
   * @param random the source of the token; must be cryptographically secure
   */
  public static Optional<DataTickets.Pair> issue(
      ClusterState state, ManagerAddress issuer, Id first, Id second, RandomGenerator random) {
    if (state.featureLevel() < FeatureLevel.DATA_CONNECTIONS || first.equals(second)) {
      return Optional.empty();
    }
    byte[] bytes = new byte[TOKEN_BYTES];
    random.nextBytes(bytes);
    String token = HexFormat.of().formatHex(bytes);
    ManagerAddress preferred = select(state, issuer, Set.of(first, second));
    List<ManagerAddress> managers =
        preferred.equals(issuer) ? List.of(issuer) : List.of(preferred, issuer);
    return Optional.of(
        new DataTickets.Pair(
            new DataTicket(token, second, managers), new DataTicket(token, first, managers)));
  }

  /**
   * Prefers one of the ends, and then a follower. Two nodes get the same manager each time, so that
   * they can fall back sooner if it has failed before.
   */
  private static ManagerAddress select(ClusterState state, ManagerAddress issuer, Set<Id> ends) {
    if (ends.contains(issuer.node())) {
      return issuer;
    }
    List<ManagerAddress> relays = new ArrayList<>();
    for (Node node : state.nodesById()) {
      Node.@Nullable Manager manager = node.manager();
      if (manager == null || node.role() != Node.Role.MANAGER || node.id().equals(issuer.node())) {
        continue;
      }
      ManagerAddress address = new ManagerAddress(node.id(), manager.apiAddress());
      if (ends.contains(node.id())) {
        return address;
      }
      if (!node.status().isAbsent() && !Boolean.FALSE.equals(manager.reachable())) {
        relays.add(address);
      }
    }
    boolean isLeader = state.leader().equals(Optional.of(issuer.node()));
    return isLeader && !relays.isEmpty()
        ? relays.get(Math.floorMod(ends.hashCode(), relays.size()))
        : issuer;
  }
}
