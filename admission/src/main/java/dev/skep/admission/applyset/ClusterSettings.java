package dev.skep.admission.applyset;

import static java.util.Map.entry;
import static java.util.Objects.requireNonNullElse;

import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.network.EncryptionRules;
import dev.skep.api.intent.DesiredCluster;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.EventReason;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.compose.ComposeValues;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Applies the cluster settings that manifests specify. */
final class ClusterSettings {
  private final TransactionBuilder tx;
  private final FieldOwnership ownership;

  ClusterSettings(TransactionBuilder tx, ApplySetMembers members) {
    this.tx = tx;
    ownership = new FieldOwnership(members);
  }

  /** Updates the settings and labels that differ from the manifest. */
  void apply(ClusterState state, DesiredCluster desired) {
    Cluster cluster =
        state
            .cluster()
            .orElseThrow(() ->
                Rejection.failedPrecondition(
                    "the cluster does not exist yet; initialize it first"));
    // As in Swarm, the address pools are immutable, because subnets are allocated from them.
    checkImmutable("addressPools", cluster.spec().addressPools(), desired.addressPools());
    checkImmutable("subnetSize", cluster.spec().subnetSize(), desired.subnetSize());
    Cluster.Spec current = cluster.spec();
    Cluster.Spec spec =
        current
            .withHeartbeatPeriod(
                requireNonNullElse(desired.heartbeatPeriod(), current.heartbeatPeriod()))
            .withMissedHeartbeats(
                requireNonNullElse(desired.missedHeartbeats(), current.missedHeartbeats()))
            .withTaskHistoryLimit(
                requireNonNullElse(desired.taskHistoryLimit(), current.taskHistoryLimit()))
            .withCertificateExpiry(
                requireNonNullElse(desired.certificateExpiry(), current.certificateExpiry()))
            .withEncryptNetworks(
                requireNonNullElse(desired.encryptNetworks(), current.encryptNetworks()))
            .withAutoRebalance(
                requireNonNullElse(desired.autoRebalance(), current.autoRebalance()));
    if (desired.drainTimeout() != null
        && !desired.drainTimeout().equals(current.effectiveDrainTimeout())) {
      spec = spec.withDrainTimeout(desired.drainTimeout());
    }
    if (desired.logLimitBytes() != null
        && desired.logLimitBytes() != current.effectiveLogLimitBytes()) {
      spec = spec.withLogLimitBytes(desired.logLimitBytes());
    }
    if (desired.dashboard() != null) {
      spec = spec.withDashboard(desired.dashboard());
    }
    EncryptionRules.checkSettings(state, spec);
    change(cluster, desired.labels(), specifiedFields(desired), spec);
  }

  private static <T> void checkImmutable(String field, T current, @Nullable T desired) {
    if (desired != null && !desired.equals(current)) {
      throw Rejection.failedPrecondition(
          field
              + " cannot be changed after the cluster is initialized; the current value is "
              + current);
    }
  }

  private static Map<String, String> specifiedFields(DesiredCluster desired) {
    Map<String, String> fields = new LinkedHashMap<>();
    put(fields, "heartbeatPeriod", desired.heartbeatPeriod());
    put(fields, "missedHeartbeats", desired.missedHeartbeats());
    put(fields, "taskHistoryLimit", desired.taskHistoryLimit());
    put(fields, "addressPools", desired.addressPools());
    put(fields, "subnetSize", desired.subnetSize());
    put(fields, "certificateExpiry", desired.certificateExpiry());
    put(fields, "encryptNetworks", desired.encryptNetworks());
    put(fields, "autoRebalance", desired.autoRebalance());
    put(fields, "drainTimeout", desired.drainTimeout());
    if (desired.logLimitBytes() != null) {
      fields.put("logLimit", ComposeValues.bytes(desired.logLimitBytes()));
    }
    if (desired.dashboard() != null) {
      fields.put("dashboard", desired.dashboard().describe());
    }
    return fields;
  }

  private static void put(Map<String, String> fields, String field, @Nullable Object value) {
    if (value != null) {
      fields.put(
          field,
          value instanceof Duration duration ? ComposeValues.duration(duration) : value.toString());
    }
  }

  /**
   * Releases the cluster from the apply set. The labels that the set owns are removed; all other
   * settings are kept.
   */
  void release(Cluster cluster) {
    change(cluster, Map.of(), Map.of(), cluster.spec());
  }

  private void change(
      Cluster cluster,
      Map<String, String> labels,
      Map<String, String> specified,
      Cluster.Spec spec) {
    Cluster updated =
        cluster
            .withMeta(cluster.meta().withLabels(ownership.labels(cluster, labels)))
            .withSpec(spec);
    ownership.claim(cluster, fields(cluster), FieldOwnership.fields(labels, specified));
    if (updated.equals(cluster)) {
      tx.reportUnchanged(cluster);
    } else {
      var changes = FieldOwnership.between(fields(cluster), fields(updated));
      tx.update(cluster, updated, false, changes);
      tx.event(
          cluster,
          EventReason.CLUSTER_UPDATED,
          String.join(
              ", ",
              changes.stream()
                  .map(fieldChange ->
                      fieldChange.path().startsWith("labels.")
                          ? fieldChange.summary()
                          : fieldChange.describeWithValues())
                  .toList()));
    }
  }

  private static Map<String, String> fields(Cluster cluster) {
    Cluster.Spec spec = cluster.spec();
    return FieldOwnership.fields(
        cluster.meta().labels(),
        Map.ofEntries(
            entry("heartbeatPeriod", ComposeValues.duration(spec.heartbeatPeriod())),
            entry("missedHeartbeats", "" + spec.missedHeartbeats()),
            entry("taskHistoryLimit", "" + spec.taskHistoryLimit()),
            entry("addressPools", spec.addressPools().toString()),
            entry("subnetSize", "" + spec.subnetSize()),
            entry("certificateExpiry", ComposeValues.duration(spec.certificateExpiry())),
            entry("encryptNetworks", "" + spec.encryptNetworks()),
            entry("autoRebalance", "" + spec.autoRebalance()),
            entry("drainTimeout", ComposeValues.duration(spec.effectiveDrainTimeout())),
            entry("dashboard", spec.effectiveDashboard().describe()),
            entry("logLimit", ComposeValues.bytes(spec.effectiveLogLimitBytes()))));
  }
}
