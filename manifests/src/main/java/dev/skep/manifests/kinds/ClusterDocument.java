package dev.skep.manifests.kinds;

import dev.skep.api.intent.DesiredCluster;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.DashboardSpec;
import dev.skep.api.validation.rules.NetworkRules;
import dev.skep.api.wire.compose.ComposeValues;
import dev.skep.manifests.tree.Fields;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads the cluster settings from a Cluster document. */
final class ClusterDocument {
  /**
   * Minimum heartbeat period. A shorter period would add load on the managers without detecting
   * failures any sooner, because of network latency.
   */
  private static final Duration MIN_HEARTBEAT = Duration.ofMillis(100);

  /** Maximum heartbeat period. A longer period would be useless for failure detection. */
  private static final Duration MAX_HEARTBEAT = Duration.ofMinutes(10);

  /**
   * Minimum certificate lifetime, as in Swarm. A certificate must be valid long enough to be
   * renewed.
   */
  private static final Duration MIN_EXPIRY = Duration.ofHours(1);

  /** Maximum certificate lifetime. Swarm's root CA is itself valid for 20 years. */
  private static final Duration MAX_EXPIRY = Duration.ofDays(20 * 365);

  private ClusterDocument() {}

  static DesiredCluster read(Document document) {
    Fields spec = document.spec();
    List<String> pools = spec.texts("addressPools");
    Integer subnetSize = number(spec, "subnetSize");
    checkPools(spec, pools, subnetSize);
    return new DesiredCluster(
        document.labels(),
        duration(spec, "heartbeatPeriod", MIN_HEARTBEAT, MAX_HEARTBEAT),
        number(spec, "missedHeartbeats"),
        number(spec, "taskHistoryLimit"),
        pools.isEmpty() ? null : pools,
        subnetSize,
        duration(spec, "certificateExpiry", MIN_EXPIRY, MAX_EXPIRY),
        spec.flag("encryptNetworks").orElse(null),
        spec.flag("autoRebalance").orElse(null),
        duration(spec, "drainTimeout", Duration.ZERO, Cluster.Spec.MAX_DRAIN_TIMEOUT),
        logLimit(spec),
        spec.inner("dashboard").map(fields -> dashboard(spec, fields)).orElse(null));
  }

  private static DashboardSpec dashboard(Fields spec, Fields fields) {
    if (!fields.isSet("enabled")) {
      return DashboardSpec.OFF;
    }
    DashboardSpec dashboard =
        new DashboardSpec(
            fields.count("port", 65_535, DashboardSpec.DEFAULT_PORT),
            fields.texts("hosts"),
            fields.text("tlsCertificate"),
            fields.text("tlsKey"));
    dashboard.findProblem().ifPresent(problem -> spec.reject("dashboard", problem));
    return dashboard;
  }

  /** Returns the limit in bytes. The schema allows only 0 and whole numbers of MiB or GiB. */
  private static @Nullable Long logLimit(Fields spec) {
    if (spec.mapping().get("logLimit").isEmpty()) {
      return null;
    }
    String text = spec.text("logLimit");
    if (!text.endsWith("m") && !text.endsWith("g")) {
      return 0L;
    }
    return Long.parseLong(text.substring(0, text.length() - 1)) << (text.endsWith("g") ? 30 : 20);
  }

  private static @Nullable Duration duration(Fields spec, String key, Duration min, Duration max) {
    Duration duration = spec.duration(key).orElse(null);
    if (duration != null && (duration.compareTo(min) < 0 || duration.compareTo(max) > 0)) {
      spec.reject(
          key,
          "'"
              + key
              + "' must be between "
              + ComposeValues.duration(min)
              + " and "
              + ComposeValues.duration(max));
    }
    return duration;
  }

  private static @Nullable Integer number(Fields spec, String key) {
    return spec.mapping().get(key).map(value -> (int) value.number()).orElse(null);
  }

  /**
   * Validates the address pools and subnet size. If either is omitted, the cluster keeps its
   * current value.
   */
  private static void checkPools(Fields spec, List<String> pools, @Nullable Integer subnetSize) {
    Cluster.Spec defaults = Cluster.Spec.defaults();
    NetworkRules.checkPools(
            pools.isEmpty() ? defaults.addressPools() : pools,
            subnetSize == null ? NetworkRules.MAX_PREFIX_LENGTH : subnetSize)
        .forEach(violation -> spec.reject(violation.path(), violation.manifestMessage()));
  }
}
