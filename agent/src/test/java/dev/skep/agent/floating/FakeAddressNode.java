package dev.skep.agent.floating;

import dev.skep.agent.floating.CheckState.Result;
import dev.skep.api.Id;
import dev.skep.api.model.FloatingAddressStatus.Readiness;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.ProxyService;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.AssignedAddress;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Member;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.net.DataPlane;
import dev.skep.net.vrrp.AddressElection;
import dev.skep.net.vrrp.VrrpInstance;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A host whose checks and election results are set by a test. */
final class FakeAddressNode implements AddressHost, AddressElection, ServingChecks, DataPlane {
  static final Id SELF = new Id(0, 1);
  static final Id PEER = new Id(0, 2);
  static final String PEER_MAC = "02:00:00:00:00:02";
  static final AssignedAddress ADDRESS =
      new AssignedAddress(
          new Id(0, 9),
          "front",
          1,
          7,
          "10.0.0.9",
          "",
          false,
          true,
          false,
          0,
          List.of(SELF, PEER),
          List.of(PEER_MAC));

  /** The argument of each call to {@link #apply}. */
  final List<List<VrrpInstance>> applied = new CopyOnWriteArrayList<>();

  final AtomicInteger passes = new AtomicInteger();
  volatile boolean holding;
  volatile boolean rebooted;
  volatile boolean joined = true;
  volatile Optional<String> error = Optional.empty();
  volatile boolean unreadable;
  volatile boolean proxyResponds = true;
  volatile Set<String> responders = Set.of();
  volatile @Nullable RuntimeException kernelFailure;

  /** Whether the node held the address when the kernel was last changed. */
  volatile boolean heldDuringUpdate;

  /** Whether the peer preempts this node when it is not ready. */
  volatile boolean peerIsReady = true;

  /** Returns networks with local proxy tasks in the given states. Without any, no route exists. */
  static NodeNetworks networks(Backend.State... proxies) {
    List<Backend> tasks = new ArrayList<>();
    for (int i = 0; i < proxies.length; i++) {
      tasks.add(new Backend(new Id(1, i), "proxy", "", Ipv4.parse("10.1.0.1" + i), proxies[i], ""));
    }
    List<NodeNetworks.Service> services =
        tasks.isEmpty()
            ? List.of()
            : List.of(
                new NodeNetworks.Service(
                    new Id(0, 3), ProxyService.NAME, List.of(), null, List.of(), tasks));
    Overlay ingress =
        new Overlay(
            new Id(0, 4),
            Network.INGRESS,
            4096,
            List.of(),
            Ipv4.parse("10.1.0.2"),
            false,
            null,
            0,
            List.of(),
            services,
            false,
            List.of());
    return new NodeNetworks(1, 0, List.of(ingress))
        .withMembers(List.of(member(SELF, 1, Member.State.SELF), member(PEER, 2, Member.State.UP)))
        .withFloatingAddresses(List.of(ADDRESS.withNeedsProxy(!tasks.isEmpty())));
  }

  private static Member member(Id id, int number, Member.State state) {
    return new Member(
        id,
        "node" + number,
        "10.0.0." + number,
        List.of(),
        0,
        Ipv4.parse("240.0.0." + number),
        "",
        1500,
        state);
  }

  /** Returns each readiness that the election has received, in order of first use. */
  List<Readiness> history() {
    return applied.stream().flatMap(List::stream).map(VrrpInstance::readiness).distinct().toList();
  }

  @Override
  public AddressElection election(Listener listener) {
    return this;
  }

  @Override
  public Function<AssignedAddress, Binding> inspect() {
    passes.incrementAndGet();
    if (unreadable) {
      throw new IllegalStateException("cannot read the interfaces");
    }
    return it ->
        new Binding("eth0", null, it.address().equals(ADDRESS.address()), List.of(), List.of());
  }

  @Override
  public Set<String> probe(AssignedAddress address, String interfaceName) {
    return responders;
  }

  @Override
  public void apply(List<VrrpInstance> instances) {
    if (peerIsReady && instances.stream().noneMatch(it -> it.readiness() == Readiness.READY)) {
      holding = false;
    }
    applied.add(instances);
  }

  @Override
  public Set<Integer> held() {
    return holding ? Set.of(ADDRESS.routerId()) : Set.of();
  }

  @Override
  public Optional<String> error(int routerId) {
    return error;
  }

  @Override
  public Set<Integer> joined() {
    return joined ? Set.of(ADDRESS.routerId()) : Set.of();
  }

  @Override
  public Result engine() {
    return Result.PASSED;
  }

  @Override
  public boolean probeProxy(Predicate<Id> tasks) {
    return proxyResponds && Stream.of(new Id(1, 0), new Id(1, 1)).anyMatch(tasks);
  }

  @Override
  public List<Node.Port> conflictingPorts() {
    return List.of();
  }

  @Override
  public Set<Id> unreachableNodes() {
    return Set.of();
  }

  @Override
  public boolean hasRebooted() {
    return rebooted;
  }

  @Override
  public CompletionStage<Drift> reconcile(NodeNetworks desired) {
    heldDuringUpdate = holding;
    return kernelFailure == null
        ? CompletableFuture.completedStage(new Drift(0, 0, 0))
        : CompletableFuture.failedStage(kernelFailure);
  }

  @Override
  public void close() {}
}
