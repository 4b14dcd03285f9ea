package dev.skep.admission.applyset;

import static dev.skep.admission.decision.RejectedException.attributeTo;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.diff.FieldDiff;
import dev.skep.admission.network.SubnetRules;
import dev.skep.api.intent.DesiredFloatingAddress;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.FloatingAddressStatus;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.state.AddressReports;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.HostIp;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Kind;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The rules for creating, updating and pruning floating addresses. */
final class FloatingAddressRules {
  /** Longer prefixes have no network and broadcast addresses (RFC 3021). */
  private static final int MAX_BROADCAST_PREFIX = 30;

  private FloatingAddressRules() {}

  /** Creates or updates an address, and returns it. {@link #check} must follow. */
  static FloatingAddress apply(
      ClusterState state, TransactionBuilder tx, DesiredFloatingAddress desired) {
    if (ObjectLookup.findByName(state, Kind.FLOATINGADDRESS, desired.name()).orElse(null)
        instanceof FloatingAddress before) {
      if (before.restoredAt() != null) {
        tx.warn(
            new AdmissionWarning(
                ChangeRisk.ADDRESS_TAKEOVER,
                "floating address %s was restored from a backup; if the original cluster still runs, this one would take its clients"
                    .formatted(desired.name()),
                true));
      }
      warnAboutRelease(state, tx, before, desired.spec());
      FloatingAddress after =
          before
              .withMeta(before.meta().withLabels(desired.labels()))
              .withSpec(desired.spec())
              .withGeneration(before.generation() + (before.spec().equals(desired.spec()) ? 0 : 1))
              .withRestoredAt(null);
      tx.updateIfChanged(before, after);
      return after;
    }
    FloatingAddress created =
        new FloatingAddress(
            tx.newMetadata(Kind.FLOATINGADDRESS, desired.name(), desired.labels()),
            desired.spec(),
            freeRouterId(state, tx));
    tx.create(created, FieldDiff.created(created));
    return created;
  }

  /**
   * Managers cannot verify a new address or interface. A new interface requires force, because its
   * author expects the address to keep serving.
   */
  private static void warnAboutRelease(
      ClusterState state,
      TransactionBuilder tx,
      FloatingAddress before,
      FloatingAddress.Spec spec) {
    FloatingAddress.Spec old = before.spec();
    Optional<AddressReports.Report> holder = AddressReports.of(state, before).holder();
    if (holder.isEmpty() || old.address().isEmpty()) {
      return;
    }
    String current = holder.get().status().interfaceName();
    boolean sameAddress = old.address().equals(spec.address());
    if (!sameAddress || !List.of("", old.interfaceName(), current).contains(spec.interfaceName())) {
      tx.warn(
          new AdmissionWarning(
              ChangeRisk.ADDRESS_RELEASED,
              "floating address %s: the change removes %s from interface %s, even if no node can use the new settings; try them with a second floating address first"
                  .formatted(before.meta().name(), old.address(), current),
              sameAddress));
    }
  }

  private static int freeRouterId(ClusterState state, TransactionBuilder tx) {
    Set<Integer> used =
        tx.floatingAddressesAfter(state).map(FloatingAddress::routerId).collect(Collectors.toSet());
    return IntStream.rangeClosed(1, FloatingAddress.MAX_ROUTER_ID)
        .filter(id -> !used.contains(id))
        .findFirst()
        .orElseThrow(FloatingAddressRules::tooMany);
  }

  private static RejectedException tooMany() {
    return Rejection.failedPrecondition(
        "a cluster can have at most %d floating addresses; remove some"
            .formatted(FloatingAddress.MAX_ADDRESSES));
  }

  /** Checks the written addresses against the cluster as it will be after the transaction. */
  static void check(ClusterState state, TransactionBuilder tx) {
    for (FloatingAddress address : tx.written(FloatingAddress.class).toList()) {
      attributeTo(address.kind(), address.meta().name(), () -> check(state, tx, address));
    }
  }

  private static void check(ClusterState state, TransactionBuilder tx, FloatingAddress address) {
    if (tx.floatingAddressesAfter(state).count() > FloatingAddress.MAX_ADDRESSES) {
      throw tooMany();
    }
    state.floatingAddresses().forEach(tx::requireUnchanged);
    String prefix = "floating address " + address.meta().name() + ": ";
    for (String secret : address.spec().secrets()) {
      if (tx.find(state, Kind.SECRET, secret).isEmpty()) {
        throw Rejection.failedPrecondition(
            prefix
                + "secret %1$s does not exist; create it with 'skep secret create %1$s FILE'"
                    .formatted(secret));
      }
      ObjectLookup.findByName(state, Kind.SECRET, secret).ifPresent(tx::requireUnchanged);
    }
    if (!address.spec().address().isEmpty()) {
      Rejection.check(
          findUser(state, tx, address)
              .map(problem -> problem + "; choose an unused address")
              .or(() -> findRoutingProblem(state, address.spec()))
              .map(problem -> prefix + address.spec().address() + " " + problem));
    }
  }

  /**
   * Describes what already uses an address. The free part of an address pool does not count,
   * because the default pool contains many host networks. The allocator skips the address instead.
   */
  private static Optional<String> findUser(
      ClusterState state, TransactionBuilder tx, FloatingAddress address) {
    String text = address.spec().address();
    return Stream.of(
            tx.floatingAddressesAfter(state)
                .filter(it -> it.spec().address().equals(text) && !it.id().equals(address.id()))
                .map(it -> "is also floating address " + it.meta().name()),
            state.nodesById().stream()
                .filter(node -> addressesOf(node).anyMatch(text::equals))
                .map(node -> "is the address of node " + node.meta().name()),
            Ipv4.tryParse(text).stream()
                .flatMap(ip -> SubnetRules.subnets(state, tx).filter(it -> it.range().contains(ip)))
                .map(it -> "is in subnet %s of network %s".formatted(it.range(), it.network())))
        .flatMap(users -> users)
        .findFirst();
  }

  private static Stream<String> addressesOf(Node node) {
    Stream<String> advertised =
        Stream.concat(Stream.ofNullable(node.manager()), Stream.ofNullable(node.standby()))
            .flatMap(manager -> Stream.of(manager.apiAddress(), manager.raftAddress()))
            .map(endpoint -> endpoint.replaceFirst(":[0-9]+$", ""));
    return Stream.concat(Stream.of(node.status().address(), node.dataPathAddress()), advertised)
        .flatMap(text -> HostIp.parse(text).stream())
        .map(HostIp::format);
  }

  /**
   * Describes why neighbors could not reach an address that no hook routes. Managers know only the
   * nodes' IPv4 routes, so the nodes report the remaining cases.
   */
  private static Optional<String> findRoutingProblem(
      ClusterState state, FloatingAddress.Spec spec) {
    @Nullable Ipv4 ip = Ipv4.tryParse(spec.address()).orElse(null);
    if (ip == null || spec.onMove() != null) {
      return Optional.empty();
    }
    List<List<Cidr>> routes = state.nodesById().stream().map(Node::hostRoutes).toList();
    List<Cidr> networks =
        routes.stream().flatMap(List::stream).filter(it -> it.contains(ip)).toList();
    boolean complete =
        routes.stream().allMatch(it -> !it.isEmpty() && it.size() < NodeNetworkStatus.MAX_ROUTES);
    if (networks.isEmpty() && complete) {
      return Optional.of(
          "is not on the network of any node; choose an address of the nodes' subnet, or add an 'onMove' hook that routes it to the holder");
    }
    return networks.stream()
        .filter(it ->
            it.prefix() <= MAX_BROADCAST_PREFIX && (ip.equals(it.first()) || ip.equals(it.last())))
        .findFirst()
        .map(it ->
            "is the %s address of %s; choose a host address"
                .formatted(ip.equals(it.first()) ? "network" : "broadcast", it));
  }

  /** Requires force to prune an address in use, because one omitted file would stop all sites. */
  static void warnAboutPruning(ClusterState state, TransactionBuilder tx) {
    state
        .floatingAddresses()
        .filter(tx::deletes)
        .filter(address ->
            state
                .nodes()
                .flatMap(node -> node.floatingAddress(address.id()).stream())
                .anyMatch(FloatingAddressStatus::holding))
        .map(address ->
            "pruning would remove floating address %s, through which clients reach the cluster"
                .formatted(address.meta().name()))
        .forEach(
            message -> tx.warn(new AdmissionWarning(ChangeRisk.OBJECTS_REMOVED, message, true)));
  }
}
