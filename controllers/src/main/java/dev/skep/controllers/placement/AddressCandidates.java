package dev.skep.controllers.placement;

import dev.skep.api.Id;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.FloatingAddressStatus;
import dev.skep.api.model.FloatingAddressStatus.Readiness;
import dev.skep.api.model.Node;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Selects the nodes that may hold a floating address. The nodes elect the holder among themselves.
 *
 * <p>A node that receives no advertisements takes the address. The selection therefore ignores
 * which nodes are down, because such a node may only have lost the managers.
 */
public final class AddressCandidates {
  /** Maximum number of selected nodes. The holder sends each advertisement to each of them. */
  public static final int MAX_CANDIDATES = 8;

  /** The problems that a node finds without being a candidate, and that need an operator. */
  private static final List<ReasonCode> UNSUITABLE =
      List.of(
          ReasonCode.ADDRESS_INTERFACE_MISSING,
          ReasonCode.ADDRESS_NOT_ON_NETWORK,
          ReasonCode.KEEPALIVED_MISSING);

  private final ClusterState state;
  private final FloatingAddress address;
  private final NodeEligibility constraints;
  private final Optional<NodeEligibility> proxy;

  private AddressCandidates(ClusterState state, FloatingAddress address) {
    this.state = state;
    this.address = address;
    this.constraints =
        new NodeEligibility(address.spec().constraints().stream().map(Constraint::parse).toList());
    this.proxy =
        state
            .serviceByName(ProxyService.NAME)
            .flatMap(service -> state.spec(service.id()))
            .map(NodeEligibility::of);
  }

  /** Returns the candidates of an address in a state. */
  public static AddressCandidates of(ClusterState state, FloatingAddress address) {
    return new AddressCandidates(state, address);
  }

  /** Returns whether a node meets the constraints. As for the proxy, dedications do not apply. */
  public boolean matches(Node node) {
    return address.admits(node) && constraints.matches(node);
  }

  /** Returns whether the cluster has a proxy, without which a node is not ready. */
  public boolean needsProxy() {
    return proxy.isPresent();
  }

  /** Returns whether a node must hand the address over to any node that is ready. */
  public boolean isLeaving(Node node) {
    return node.isDrained() || !matches(node) || lacksProxy(node);
  }

  private boolean lacksProxy(Node node) {
    return proxy.filter(it -> !it.matches(node)).isPresent();
  }

  /** Returns whether a node has reported that its host is not set up for the address. */
  public boolean isUnsuitable(Node node) {
    return node.floatingAddress(address.id())
        .map(FloatingAddressStatus::problem)
        .filter(problem -> UNSUITABLE.stream().anyMatch(problem::is))
        .isPresent();
  }

  /** Returns whether a node held the address at its last report. The node may be down. */
  public boolean holds(Node node) {
    return node.floatingAddress(address.id()).filter(FloatingAddressStatus::holding).isPresent();
  }

  /** Returns whether a node is paused or dedicated, so that other nodes are preferred. */
  public static boolean isReserved(Node node) {
    return node.availability() == Node.Availability.PAUSE || !node.dedicated().isEmpty();
  }

  /**
   * Returns the selected nodes, best first, followed by any other holder that meets the
   * constraints. Only these nodes may receive the secrets of the hook.
   */
  public List<Node> nodes() {
    return withOthers(selected(), node -> matches(node) && holds(node));
  }

  /**
   * Returns the nodes that must receive advertisements. These are the {@link #nodes}, and the
   * former candidates that have not reported their withdrawal from the election.
   */
  public List<Node> participants() {
    return withOthers(
        nodes(),
        node ->
            holds(node)
                || node.floatingAddress(address.id())
                    .filter(it -> it.readiness() != Readiness.UNABLE)
                    .isPresent());
  }

  /** Uses rendezvous hashing, so that a change to one node replaces at most one candidate. */
  private List<Node> selected() {
    Map<Id, Id> hashes = new HashMap<>();
    return state
        .nodes()
        .filter(this::matches)
        .sorted(
            Comparator.comparing(this::isUnsuitable)
                .thenComparing(this::lacksProxy)
                .thenComparing(node -> node.availability() == Node.Availability.DRAIN)
                .thenComparing(AddressCandidates::isReserved)
                .thenComparing(node ->
                    hashes.computeIfAbsent(
                        node.id(), id -> Id.derive(address.id(), id.toString()))))
        .limit(MAX_CANDIDATES)
        .toList();
  }

  private List<Node> withOthers(List<Node> first, Predicate<Node> condition) {
    return Stream.concat(
            first.stream(),
            state.nodesById().stream()
                .filter(node -> condition.test(node) && !first.contains(node))
                .sorted(
                    Comparator.comparing((Node node) -> !holds(node)).thenComparing(Node::isDown))
                .limit(MAX_CANDIDATES))
        .toList();
  }

  /** Returns whether a change can affect the candidates of any address, or their reports. */
  public static boolean isAffectedBy(Change change) {
    return switch (change) {
      case Change.Updated(Node before, Node after) ->
          NodeEligibility.isAffectedBy(withoutVolumes(before), withoutVolumes(after))
              || (claimsAny(after) && before.status().state() != after.status().state());
      default ->
          switch (change.resource()) {
            case Node _, FloatingAddress _ -> true;
            case Service service -> ProxyService.isProxy(service.meta().name());
            case null, default -> false;
          };
    };
  }

  /** The connection of such a node decides whether it counts as the holder. */
  private static boolean claimsAny(Node node) {
    return Stream.ofNullable(node.description().network())
        .flatMap(it -> it.floatingAddresses().stream())
        .anyMatch(FloatingAddressStatus::holding);
  }

  private static Node withoutVolumes(Node node) {
    return node.withDescription(node.description().withVolumes(null));
  }
}
