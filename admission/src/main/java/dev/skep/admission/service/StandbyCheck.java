package dev.skep.admission.service;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Id;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.Kind;
import dev.skep.api.volume.FailoverDependencies;
import dev.skep.api.volume.Failovers;
import dev.skep.controllers.health.StandbyHealth;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Stream;

/** Checks the standbys of services against the other services and the nodes. */
public final class StandbyCheck {
  private StandbyCheck() {}

  /**
   * Checks the services that a transaction creates or changes, and warns if one has no second node
   * or prevents an automatic failover, or if a dependency could not follow a failover.
   *
   * @throws dev.skep.admission.decision.RejectedException if a volume with a standby would also be
   *     mounted without pinning. Such a task needs its own volume with that name on each node.
   */
  public static void check(ClusterState state, TransactionBuilder tx) {
    SortedMap<Id, ServiceSpec> changed = tx.servicesAfter(state, Stream.empty());
    changed.entrySet().removeIf(it -> state.spec(it.getKey()).equals(Optional.of(it.getValue())));
    SortedMap<Id, ServiceSpec> after =
        changed.values().stream().anyMatch(spec -> spec.standby() != null)
            ? tx.servicesAfter(state)
            : tx.servicesAfter(state, state.standbyServices().filter(it -> !it.isOneOff()));
    after.forEach((id, spec) -> {
      if (spec.standby() == null) {
        return;
      }
      (changed.containsKey(id) ? after : changed)
          .forEach((otherId, other) -> {
            requirePinned(id, spec, otherId, other);
            unfencedWriters(id, spec, otherId, other)
                .forEach(text ->
                    tx.warn(new AdmissionWarning(ChangeRisk.FAILOVER_UNAVAILABLE, text, false)));
          });
      if (changed.containsKey(id)) {
        findMissingNode(state, spec)
            .ifPresent(text ->
                tx.warn(new AdmissionWarning(ChangeRisk.FAILOVER_UNAVAILABLE, text, false)));
      }
    });
    if (!changed.isEmpty() && after.values().stream().anyMatch(spec -> spec.standby() != null)) {
      warnAboutDependencies(state, tx);
    }
  }

  /** Reports only new problems, because the others can belong to unrelated stacks. */
  private static void warnAboutDependencies(ClusterState state, TransactionBuilder tx) {
    List<String> warnings = FailoverDependencies.warnings(state, tx.servicesAfter(state));
    List<String> known = warnings.isEmpty() ? List.of() : FailoverDependencies.warnings(state);
    warnings.stream()
        .filter(text -> !known.contains(text))
        .forEach(
            text -> tx.warn(new AdmissionWarning(ChangeRisk.FAILOVER_UNAVAILABLE, text, false)));
  }

  private static void requirePinned(Id id, ServiceSpec spec, Id otherId, ServiceSpec other) {
    for (VolumeUse use : VolumeUse.of(otherId, other, other.mode(), 1)) {
      if (!use.followsBinding() && follows(id, spec, use.name())) {
        throw Rejection.invalid(
            ("volume %s of service %s cannot have a standby, because service %s also mounts it and has"
                    + " a copy on each node or disables pinning; remove that mount or 'standby'")
                .formatted(use.name(), spec.name(), other.name()));
      }
    }
  }

  private static Stream<String> unfencedWriters(
      Id id, ServiceSpec spec, Id otherId, ServiceSpec other) {
    return spec.standby() == null || spec.standby().failover() != StandbySpec.Failover.AUTOMATIC
        ? Stream.empty()
        : VolumeUse.of(otherId, other, other.mode(), 1).stream()
            .map(VolumeUse::name)
            .filter(volume -> follows(id, spec, volume))
            .flatMap(volume -> Failovers.warnAboutWriter(otherId, other, volume).stream());
  }

  private static boolean follows(Id id, ServiceSpec spec, String volume) {
    return VolumeUse.slotOf(id, spec, volume).stream()
        .boxed()
        .flatMap(slot -> VolumeUse.of(id, spec, spec.mode(), slot).stream())
        .anyMatch(own -> own.name().equals(volume) && own.followsBinding());
  }

  private static Optional<String> findMissingNode(ClusterState state, ServiceSpec spec) {
    return StandbyHealth.hasSecondNode(state, spec)
        ? Optional.empty()
        : Optional.of(
            "service %s has no standby copy until %s"
                .formatted(
                    spec.name(),
                    state.count(Kind.NODE) == 1
                        ? "the cluster has a second node; add one with 'skep node add'"
                        : "a second node is available and satisfies its constraints"));
  }
}
