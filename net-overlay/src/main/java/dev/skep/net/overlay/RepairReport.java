package dev.skep.net.overlay;

import dev.skep.api.Id;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.net.DataPlane.Drift;
import dev.skep.net.PartialSyncException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** Collects the repairs and failures of one reconciliation pass. */
final class RepairReport {
  /** The component name of all rules in the host namespace. */
  static final String FIREWALL = "firewall";

  private final List<Failure> failures = new ArrayList<>();
  private Drift repaired = new Drift(0, 0, 0);

  /**
   * A failed kernel operation. The network ID is empty if the failure affects configuration shared
   * by all networks.
   */
  private record Failure(String component, Optional<Id> network, RuntimeException cause) {
    String message() {
      return component + ": " + cause.getMessage();
    }
  }

  /**
   * Plans and executes the operations for a component shared by all networks.
   *
   * @param component the name of the component, used as the prefix of error messages
   */
  void attempt(String component, LocalKernel kernel, Supplier<List<KernelOperation>> plan) {
    attempt(component, Optional.empty(), kernel, plan);
  }

  /** Plans and executes the operations for one network. */
  void attempt(Segment segment, LocalKernel kernel, Supplier<List<KernelOperation>> plan) {
    attempt(name(segment), Optional.of(segment.overlay().id()), kernel, plan);
  }

  /** Records that a network could not be reconciled. */
  void recordFailure(Segment segment, RuntimeException cause) {
    failures.add(new Failure(name(segment), Optional.of(segment.overlay().id()), cause));
  }

  private static String name(Segment segment) {
    return "network " + segment.overlay().name();
  }

  /**
   * Executes the operations in order and stops at the first failure. A failure in planning or
   * execution is recorded instead of thrown, so that other components are still reconciled.
   */
  private void attempt(
      String component,
      Optional<Id> network,
      LocalKernel kernel,
      Supplier<List<KernelOperation>> plan) {
    try {
      run(kernel, plan.get());
    } catch (RuntimeException e) {
      failures.add(new Failure(component, network, e));
    }
  }

  /** Executes operations in order, and throws the first failure. */
  void run(LocalKernel kernel, List<KernelOperation> operations) {
    for (KernelOperation operation : operations) {
      kernel.run(operation);
      record(operation.repairedDrift());
    }
  }

  void record(Drift drift) {
    repaired = repaired.plus(drift);
  }

  /** Records that a component that no network depends on could not be reconciled. */
  void recordFailure(String component, RuntimeException cause) {
    failures.add(new Failure(component, Optional.empty(), cause));
  }

  boolean hasFailures() {
    return !failures.isEmpty();
  }

  /** Returns a condition for each failure. */
  List<Condition> conditions() {
    return failures.stream()
        .map(failure ->
            new Condition(
                failure.component().equals(FIREWALL)
                    ? Condition.Type.FIREWALL_BROKEN
                    : Condition.Type.NETWORK_FAILED,
                failure.message().lines().findFirst().orElse("")))
        .distinct()
        .toList();
  }

  Drift repaired() {
    return repaired;
  }

  /**
   * Returns whether devices were changed. If so, another pass is needed to plan the configuration
   * that depends on them.
   */
  boolean needsAnotherPass() {
    return repaired.links() > 0;
  }

  /**
   * Throws if any failure was recorded.
   *
   * @throws PartialSyncException if at least one operation failed
   */
  void throwIfFailed() {
    if (!failures.isEmpty()) {
      Map<Id, String> failedNetworks = new HashMap<>();
      failures.forEach(failure ->
          failure
              .network()
              .ifPresent(network -> failedNetworks.putIfAbsent(network, failure.message())));
      Failure first = failures.getFirst();
      throw new PartialSyncException(first.message(), failedNetworks, first.cause());
    }
  }
}
