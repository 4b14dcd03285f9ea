package dev.skep.agent.floating;

import dev.skep.agent.floating.AddressHost.Binding;
import dev.skep.agent.floating.NeighborMonitor.Findings;
import dev.skep.agent.floating.ReadinessRules.AddressState;
import dev.skep.agent.floating.ReadinessRules.Decision;
import dev.skep.agent.floating.ReadinessRules.NodeState;
import dev.skep.api.Id;
import dev.skep.api.model.FloatingAddressStatus;
import dev.skep.api.model.FloatingAddressStatus.HookState;
import dev.skep.api.model.FloatingAddressStatus.Readiness;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.wire.agent.AssignedAddress;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Member;
import dev.skep.net.vrrp.AddressElection;
import dev.skep.net.vrrp.VrrpException;
import dev.skep.net.vrrp.VrrpInstance;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Observes the node, and passes its readiness to the election and the hooks. Not thread-safe. */
final class AddressReconciler {
  private static final Logger LOG = LoggerFactory.getLogger(AddressReconciler.class);

  private final AddressHost host;
  private final AddressElection election;
  private final MoveHooks hooks;
  private final ServingChecks checks;
  private final ServingMonitor serving;
  private final Timing timing;
  private final Runnable wake;
  private final long startedAtNanos = System.nanoTime();

  /** The addresses for which this node is a candidate, and which its host can hold. */
  private Map<Key, NeighborMonitor> candidacies = Map.of();

  /** Whether this process has replaced the priorities that the previous one left. */
  private boolean active;

  private Map<Id, FloatingAddressStatus> previous = Map.of();

  /** A change of one of these values discards the results of the probes. */
  private record Key(Id id, String address, String interfaceName) {}

  /**
   * One address during a pass.
   *
   * @param candidate whether this node takes part in the election
   * @param peers the other candidates
   * @param unreachable the peers that are down or do not respond
   */
  private record Observation(
      AssignedAddress assigned,
      Binding binding,
      boolean candidate,
      boolean holding,
      List<Member> peers,
      Set<Id> unreachable) {
    boolean hasReachablePeer() {
      return unreachable.size() < peers.size();
    }

    /** Peers that are down are not probed, and say nothing about this node. */
    boolean isIsolated() {
      return !hasReachablePeer() && peers.stream().anyMatch(it -> it.state() == Member.State.UP);
    }

    Key key() {
      return new Key(assigned.id(), assigned.address(), binding.interfaceName());
    }
  }

  /**
   * The result of a pass.
   *
   * @param handingOver whether the node is leaving, and holds an address that another may take
   */
  record Outcome(List<FloatingAddressStatus> statuses, boolean handingOver) {}

  AddressReconciler(
      AddressHost host,
      AddressElection election,
      MoveHooks hooks,
      ServingChecks checks,
      ServingMonitor serving,
      Timing timing,
      Runnable wake) {
    this.host = host;
    this.election = election;
    this.hooks = hooks;
    this.checks = checks;
    this.serving = serving;
    this.timing = timing;
    this.wake = wake;
  }

  /**
   * Runs one pass. A new process leaves the election unchanged until its checks have results.
   *
   * @param cached whether no manager has confirmed the networks
   * @return empty if the election was left unchanged
   */
  Optional<Outcome> reconcile(NodeNetworks networks, NodeState node, boolean cached) {
    List<Observation> all = observe(networks);
    List<Observation> candidates = all.stream().filter(Observation::candidate).toList();
    updateCandidacies(candidates, cached);
    Map<Id, MoveHooks.Status> hookStatuses = hooks.apply(hookInputs(candidates, node));
    List<VrrpInstance> instances = new ArrayList<>();
    List<FloatingAddressStatus> statuses = new ArrayList<>();
    boolean provisional = false;
    boolean handingOver = false;
    for (Observation address : all) {
      MoveHooks.Status hook =
          hookStatuses.getOrDefault(
              address.assigned().id(), new MoveHooks.Status(HookState.NONE, null, null));
      Decision decision = decide(address, node, hook);
      if (address.candidate()) {
        instances.add(instance(address, decision, node));
      }
      statuses.add(status(address, decision, hook));
      provisional |= decision.provisional();
      handingOver |=
          address.holding()
              && decision.readiness() == Readiness.LEAVING
              && address.hasReachablePeer();
    }
    active |=
        !provisional
            || (handingOver && !cached)
            || node.stopping()
            || Timing.hasElapsed(timing.startup(), startedAtNanos);
    if (!active) {
      return Optional.empty();
    }
    Optional<Reason> failure = apply(instances);
    for (int i = 0; i < all.size(); i++) {
      AssignedAddress assigned = all.get(i).assigned();
      Optional<Reason> problem =
          failure.or(
              () -> election.error(assigned.routerId()).map(ReasonCode.ADDRESS_NETWORK_FAILED::of));
      statuses.set(i, withElectionState(assigned, statuses.get(i), problem));
      logChange(assigned, statuses.get(i));
    }
    previous = statuses.stream().collect(Collectors.toMap(FloatingAddressStatus::id, it -> it));
    return Optional.of(new Outcome(List.copyOf(statuses), handingOver));
  }

  /** Returns the failure to report. A failed removal has no report, so it throws. */
  private Optional<Reason> apply(List<VrrpInstance> instances) {
    try {
      election.apply(instances);
      return Optional.empty();
    } catch (VrrpException e) {
      if (instances.isEmpty()) {
        throw e;
      }
      return Optional.of(ReasonCode.KEEPALIVED_FAILED.of(String.valueOf(e.getMessage())));
    }
  }

  /** A drain relies on the standbys, so a node outside the election must not appear as one. */
  private FloatingAddressStatus withElectionState(
      AssignedAddress assigned, FloatingAddressStatus status, Optional<Reason> failure) {
    boolean joined = status.holding() || election.joined().contains(assigned.routerId());
    return status.readiness() == Readiness.UNABLE || (joined && failure.isEmpty())
        ? status
        : status
            .withReadiness(Readiness.UNABLE)
            .withProblem(failure.orElseGet(ReasonCode.ADDRESS_PROBING::of));
  }

  private List<Observation> observe(NodeNetworks networks) {
    if (networks.floatingAddresses().isEmpty()) {
      return List.of();
    }
    Set<Integer> held = election.held();
    Function<AssignedAddress, Binding> bindings = host.inspect();
    Set<Id> silent = checks.unreachableNodes();
    List<Observation> all = new ArrayList<>();
    for (AssignedAddress address : networks.floatingAddresses()) {
      Binding binding = bindings.apply(address);
      List<Member> peers =
          networks.peers().stream().filter(it -> address.candidates().contains(it.id())).toList();
      all.add(
          new Observation(
              address,
              binding,
              networks.self().filter(it -> address.candidates().contains(it.id())).isPresent(),
              // After a change of the manifest, the instance still has the previous address.
              held.contains(address.routerId()) && binding.configured(),
              peers,
              peers.stream()
                  .filter(it -> it.state() == Member.State.DOWN || silent.contains(it.id()))
                  .map(Member::id)
                  .collect(Collectors.toSet())));
    }
    return all;
  }

  private void updateCandidacies(List<Observation> candidates, boolean cached) {
    candidacies =
        candidates.stream()
            .filter(it -> it.binding().problem() == null)
            .collect(
                Collectors.toMap(
                    Observation::key,
                    it ->
                        Optional.ofNullable(candidacies.get(it.key()))
                            .orElseGet(() ->
                                new NeighborMonitor(
                                    host,
                                    timing,
                                    NeighborState.initial(cached && checks.hasRebooted()),
                                    wake))));
  }

  private static Map<Id, MoveHooks.Input> hookInputs(List<Observation> candidates, NodeState node) {
    return candidates.stream()
        .filter(it -> it.assigned().hasHook())
        .collect(
            Collectors.toMap(
                it -> it.assigned().id(),
                it ->
                    new MoveHooks.Input(
                        it.assigned().version(),
                        it.holding(),
                        node.hasLeader(),
                        it.unreachable(),
                        it.binding().ownAddresses())));
  }

  private Decision decide(Observation address, NodeState node, MoveHooks.Status hook) {
    AssignedAddress assigned = address.assigned();
    @Nullable NeighborMonitor monitor = candidacies.get(address.key());
    if (monitor == null) {
      return new Decision(Readiness.UNABLE, address.binding().problem(), false);
    }
    Findings neighbors =
        assigned.address().isEmpty()
            ? Findings.NONE
            : monitor.poll(
                assigned,
                address.binding().interfaceName(),
                address.holding(),
                node.hasLeader(),
                address.isIsolated());
    boolean joining = !neighbors.probed() || serving.awaitsTransport(assigned.id());
    return ReadinessRules.decide(
        assigned,
        node,
        new AddressState(
            address.holding(),
            joining,
            neighbors.conflict(),
            neighbors.yielding(),
            address.isIsolated(),
            hook.problem()));
  }

  private static VrrpInstance instance(Observation address, Decision decision, NodeState node) {
    AssignedAddress assigned = address.assigned();
    return new VrrpInstance(
        assigned.routerId(),
        assigned.address(),
        address.binding().interfaceName(),
        decision.readiness(),
        node.hasLeader(),
        assigned.rank(),
        address.peers().stream().map(Member::tunnelAddress).toList());
  }

  private FloatingAddressStatus status(
      Observation address, Decision decision, MoveHooks.Status hook) {
    Id id = address.assigned().id();
    return new FloatingAddressStatus(
        id,
        address.assigned().version(),
        address.holding()
            ? Optional.ofNullable(previous.get(id))
                .map(FloatingAddressStatus::heldSince)
                .orElseGet(Instant::now)
            : null,
        decision.reported(),
        address.binding().interfaceName(),
        address.binding().hardwareAddresses(),
        decision.problem(),
        hook.state(),
        hook.failure());
  }

  /** Without a quorum, the daemon log is the only record of a move. */
  private void logChange(AssignedAddress address, FloatingAddressStatus status) {
    @Nullable FloatingAddressStatus before = previous.get(status.id());
    if (before == null || !describe(before).equals(describe(status))) {
      LOG.info("floating address {}: {}", address.name(), describe(status));
    }
  }

  private static String describe(FloatingAddressStatus status) {
    return "this node is %s and %s%s"
        .formatted(
            status.readiness().name().toLowerCase(Locale.ROOT),
            status.holding() ? "holds it" : "does not hold it",
            status.problem() == null ? "" : ": " + status.problem().message());
  }
}
