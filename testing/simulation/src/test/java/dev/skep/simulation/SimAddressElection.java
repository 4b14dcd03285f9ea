package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.FloatingAddressStatus;
import dev.skep.api.model.FloatingAddressStatus.HookState;
import dev.skep.api.model.FloatingAddressStatus.Readiness;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.ProxyService;
import dev.skep.api.wire.agent.AddressPriority;
import dev.skep.api.wire.agent.AssignedAddress;
import dev.skep.controllers.network.ClusterNetworks;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A model of keepalived and of the agents' part in floating addresses, with the real assignments
 * and priorities. It omits the agents' local handover, so that the leader alone must order a drain.
 */
final class SimAddressElection {
  private static final long ADVERTISEMENT_INTERVAL = 400;
  private static final long MAX_HOOK_TIME = 8_000;

  private final SimWorld world;
  private final Supplier<ClusterNetworks> networks;
  private final List<Instance> instances = new ArrayList<>();

  /** The host on which each address's hook has last succeeded. */
  private final Map<Id, SimHost> hookTargets = new HashMap<>();

  /** One address on one host. The assignment survives a crash in the host's cache. */
  private static final class Instance {
    final SimHost host;
    AssignedAddress assigned;
    Readiness readiness = Readiness.UNABLE;
    @Nullable Instant heldSince;
    HookState hook = HookState.NONE;
    long hookEndsAt;

    Instance(SimHost host, AssignedAddress assigned) {
      this.host = host;
      this.assigned = assigned;
    }

    boolean holds() {
      return heldSince != null;
    }
  }

  SimAddressElection(SimWorld world, Supplier<ClusterNetworks> networks) {
    this.world = world;
    this.networks = networks;
  }

  /** Runs one round of advertisements, and schedules the next one. */
  void advertise() {
    world.hosts().stream().filter(SimHost::hasSession).forEach(this::receiveAssignments);
    for (Instance instance : instances) {
      if (!instance.host.isUp() || instance.host.isAgentResponsive()) {
        instance.readiness = readiness(instance);
      }
    }
    instances.forEach(this::elect);
    world.hosts().stream().filter(SimHost::isAgentResponsive).forEach(this::report);
    world.eventQueue().schedule(ADVERTISEMENT_INTERVAL, this::advertise);
  }

  List<SimHost> holders(Id address) {
    return holding(address).map(it -> it.host).toList();
  }

  /** Returns the hosts to which clients connect. A host accepts only its assigned addresses. */
  List<SimHost> entryPoints(Id address) {
    return Optional.ofNullable(hookTargets.get(address))
        .map(host ->
            on(host).filter(it -> it.assigned.id().equals(address)).map(it -> it.host).toList())
        .orElseGet(() -> holders(address));
  }

  private Stream<Instance> holding(Id address) {
    return instances.stream().filter(it -> it.holds() && it.assigned.id().equals(address));
  }

  private Stream<Instance> on(SimHost host) {
    return instances.stream().filter(it -> it.host == host);
  }

  private void receiveAssignments(SimHost host) {
    List<AssignedAddress> all = networks.get().forNode(host.node()).floatingAddresses();
    List<Id> ids = all.stream().map(AssignedAddress::id).toList();
    instances.removeIf(it -> it.host == host && !ids.contains(it.assigned.id()));
    for (AssignedAddress assigned : all) {
      on(host)
          .filter(it -> it.assigned.id().equals(assigned.id()))
          .findAny()
          .ifPresentOrElse(
              it -> it.assigned = assigned, () -> instances.add(new Instance(host, assigned)));
    }
  }

  private static Readiness readiness(Instance instance) {
    SimHost host = instance.host;
    if (!host.isUp() || !instance.assigned.candidates().contains(host.node())) {
      return Readiness.UNABLE;
    }
    boolean hasProxy =
        host.engine().containers().stream()
            .anyMatch(it ->
                it.phase() == SimEngine.Phase.RUNNING
                    && ProxyService.isProxy(it.task().serviceName()));
    if (!host.engine().isAvailable() || (instance.assigned.needsProxy() && !hasProxy)) {
      return Readiness.DEGRADED;
    }
    return instance.assigned.leaving() ? Readiness.LEAVING : Readiness.READY;
  }

  private int priority(Instance instance) {
    if (!instance.holds() && !instance.host.isAgentResponsive()) {
      return 0;
    }
    int others = (int) on(instance.host).filter(it -> it != instance && it.holds()).count();
    return AddressPriority.of(
        instance.readiness,
        instance.holds(),
        instance.host.hasSession(),
        others,
        instance.assigned.rank());
  }

  private void elect(Instance own) {
    int priority = priority(own);
    List<Instance> superior =
        holding(own.assigned.id())
            .filter(it -> it != own && it.assigned.candidates().contains(own.host.node()))
            .filter(it -> world.network().reaches(it.host, own.host) && priority(it) >= priority)
            .toList();
    boolean holds = priority > 0 && superior.isEmpty();
    if (holds != own.holds()) {
      world.trace().log(own.host.name(), (holds ? "takes " : "releases ") + own.assigned.name());
      own.heldSince = holds ? world.eventQueue().now().plusMillis(own.host.clockOffset()) : null;
      own.hook = HookState.NONE;
      // The hook runs on a new holder, and again when a second holder is gone.
      holding(own.assigned.id())
          .filter(it -> it.assigned.hasHook())
          .forEach(it -> {
            it.hook = HookState.PENDING;
            it.hookEndsAt =
                world.eventQueue().millis() + world.latencyRandom().between(100, MAX_HOOK_TIME);
          });
    }
  }

  private void report(SimHost host) {
    List<FloatingAddressStatus> reports = new ArrayList<>();
    for (Instance it : on(host).toList()) {
      if (it.hook == HookState.PENDING && world.eventQueue().millis() >= it.hookEndsAt) {
        it.hook = HookState.SUCCEEDED;
        hookTargets.put(it.assigned.id(), host);
      }
      reports.add(
          FloatingAddressStatus.ready(it.assigned.id(), it.assigned.version())
              .withReadiness(it.readiness)
              .withHeldSince(it.heldSince)
              .withHook(it.hook));
    }
    host.setNetworkStatus(NodeNetworkStatus.healthy(1500).withFloatingAddresses(reports));
  }
}
