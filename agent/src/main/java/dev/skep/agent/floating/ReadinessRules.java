package dev.skep.agent.floating;

import dev.skep.agent.floating.CheckState.Result;
import dev.skep.api.model.FloatingAddressStatus.Readiness;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.wire.agent.AssignedAddress;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides how well this node can serve a floating address. A holder loses its readiness only for an
 * observed failure, and any other node gains it only after all checks have passed.
 */
final class ReadinessRules {
  private ReadinessRules() {}

  /**
   * The observations that apply to all addresses.
   *
   * @param proxyStopping whether the managers have withdrawn the node's last proxy
   * @param stopping whether the daemon is about to stop or to leave the cluster
   * @param hasLeader whether the node has a session with the leader
   */
  record NodeState(
      Result engine,
      Result dataPlane,
      Result proxy,
      boolean proxyStopping,
      boolean stopping,
      boolean hasLeader) {}

  /**
   * The observations for one address.
   *
   * @param joining whether the node must still wait before it takes part in the election
   * @param conflict why the address may belong to a foreign machine, or null
   * @param yielding whether another candidate holds the address and cannot be contacted
   * @param isolated whether other candidates exist, and none of them responds
   * @param hookProblem why the node cannot run the hook, or null
   */
  record AddressState(
      boolean holding,
      boolean joining,
      @Nullable Reason conflict,
      boolean yielding,
      boolean isolated,
      @Nullable Reason hookProblem) {}

  /**
   * The readiness for the election.
   *
   * @param problem the reason to report, or null
   * @param provisional whether a check has no result yet
   */
  record Decision(Readiness readiness, @Nullable Reason problem, boolean provisional) {
    /** Returns the readiness to report, for which a holder too must have passed its checks. */
    Readiness reported() {
      return provisional && readiness != Readiness.UNABLE ? Readiness.DEGRADED : readiness;
    }
  }

  static Decision decide(AssignedAddress assigned, NodeState node, AddressState address) {
    if (address.yielding()) {
      return new Decision(
          Readiness.UNABLE,
          ReasonCode.ADDRESS_NETWORK_FAILED.of(
              "it has no contact with the cluster, and another candidate holds the address"),
          false);
    }
    if (!address.holding() && address.conflict() != null) {
      return new Decision(Readiness.UNABLE, address.conflict(), false);
    }
    if (!address.holding() && address.joining()) {
      return new Decision(Readiness.UNABLE, ReasonCode.ADDRESS_PROBING.of(), true);
    }
    Optional<Reason> conflict = Optional.ofNullable(address.conflict());
    Optional<Reason> failure =
        findCheck(Result.FAILED, assigned, node)
            .or(() -> Optional.ofNullable(address.hookProblem()))
            // The last surviving node looks the same, so an isolated node must not become unable.
            .or(() ->
                address.isolated() && !node.hasLeader()
                    ? Optional.of(isolation())
                    : Optional.empty());
    if (failure.isPresent()) {
      return new Decision(Readiness.DEGRADED, conflict.orElse(failure.get()), false);
    }
    Optional<Reason> pending = findCheck(Result.PENDING, assigned, node);
    if (pending.isPresent() && !address.holding()) {
      return new Decision(Readiness.DEGRADED, pending.get(), true);
    }
    boolean leaving =
        assigned.leaving() || node.stopping() || (assigned.needsProxy() && node.proxyStopping());
    return new Decision(
        leaving ? Readiness.LEAVING : Readiness.READY,
        conflict.or(() -> pending).orElse(null),
        pending.isPresent());
  }

  /** Describes the first required check that has the given result. */
  private static Optional<Reason> findCheck(
      Result result, AssignedAddress assigned, NodeState node) {
    if (node.engine() == result) {
      return Optional.of(ReasonCode.ADDRESS_ENGINE_UNAVAILABLE.of());
    }
    if (node.dataPlane() == result) {
      return Optional.of(ReasonCode.ADDRESS_NETWORK_FAILED.of("the data plane is not in sync"));
    }
    return assigned.needsProxy() && node.proxy() == result
        ? Optional.of(ReasonCode.ADDRESS_PROXY_UNAVAILABLE.of())
        : Optional.empty();
  }

  private static Reason isolation() {
    return ReasonCode.ADDRESS_NETWORK_FAILED.of(
        "it cannot reach the other candidates; run 'skep network check'");
  }
}
