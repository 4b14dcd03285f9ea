package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.FloatingAddressStatus;
import dev.skep.api.model.FloatingAddressStatus.HookState;
import dev.skep.api.model.FloatingAddressStatus.Readiness;
import dev.skep.api.model.Node;
import dev.skep.api.value.Kind;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The nodes' reports about one floating address, from which its holder is derived. The address can
 * move without a manager, so the reports are current only while the cluster has a leader.
 *
 * @param version a fingerprint of the spec's generation and of the versions of the hook's secrets.
 *     Compare it only for equality.
 * @param reports the reports in order of node ID. They exclude the nodes that are down, and those
 *     that have not reconnected since a restore.
 */
public record AddressReports(FloatingAddress address, long version, List<Report> reports) {

  /** The status of the address on one node. */
  public record Report(Node node, FloatingAddressStatus status) {
    /** Returns whether the node is ready and has a session with the current leader. */
    public boolean isConnected() {
      return node.status().state() == Node.State.READY;
    }
  }

  /** Collects the reports about an address. */
  public static AddressReports of(ClusterState state, FloatingAddress address) {
    return new AddressReports(
        address,
        versionOf(state, address),
        state.nodesById().stream()
            .filter(node -> !node.isDown() && !node.isAwaited())
            .flatMap(
                node -> node.floatingAddress(address.id()).map(it -> new Report(node, it)).stream())
            .toList());
  }

  /** Returns the {@link #version} of an address, which the nodes receive and report back. */
  public static long versionOf(ClusterState state, FloatingAddress address) {
    return address.spec().secrets().stream()
        .flatMap(name -> state.idByName(Kind.SECRET, name).flatMap(state::secret).stream())
        .mapToLong(secret -> secret.meta().version())
        .sorted()
        .reduce(address.generation(), (hash, next) -> hash * 1_000_003 + next);
  }

  /** Returns the report of a node, or empty if it has none that counts. */
  public Optional<Report> from(Id node) {
    return reports.stream().filter(report -> report.node().id().equals(node)).findFirst();
  }

  /**
   * Returns the nodes that claim the address, with the connected ones first, and then the most
   * recent. A failed holder cannot withdraw its claim, so it remains in the list until it is marked
   * down.
   */
  public List<Report> holders() {
    return reports.stream()
        .filter(report -> report.status().holding())
        .sorted(
            Comparator.comparing(Report::isConnected)
                .thenComparing(it -> Objects.requireNonNull(it.status().heldSince()))
                .reversed())
        .toList();
  }

  /** Returns the first of the {@link #holders}, or empty if no node claims it. */
  public Optional<Report> holder() {
    return holders().stream().findFirst();
  }

  /** Returns whether a report refers to the current spec and secrets. */
  public boolean isCurrent(Report report) {
    return report.status().version() == version;
  }

  /** Returns whether a node holds the current spec, and its hook, if any, has succeeded. */
  public boolean isEstablished(Report report) {
    return report.status().holding()
        && isCurrent(report)
        && (address.spec().onMove() == null || report.status().hook() == HookState.SUCCEEDED);
  }

  /** Returns the nodes that do not hold the address and are ready to take it. */
  public List<Report> standbys() {
    return reports.stream()
        .filter(it -> !it.status().holding() && it.status().readiness() == Readiness.READY)
        .filter(it -> !it.node().status().isAbsent() && !it.node().isDrained())
        .toList();
  }
}
