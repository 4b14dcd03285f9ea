package dev.skep.api.intent;

import dev.skep.api.model.Cluster;
import dev.skep.api.model.DashboardSpec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Cluster settings as declared in a manifest. A null component leaves the setting unchanged. See
 * {@link Cluster.Spec} for the meaning of each setting.
 *
 * @param labels the labels that the manifest owns; other labels are left unchanged
 */
public record DesiredCluster(
    Map<String, String> labels,
    @Nullable Duration heartbeatPeriod,
    @Nullable Integer missedHeartbeats,
    @Nullable Integer taskHistoryLimit,
    @Nullable List<String> addressPools,
    @Nullable Integer subnetSize,
    @Nullable Duration certificateExpiry,
    @Nullable Boolean encryptNetworks,
    @Nullable Boolean autoRebalance,
    @Nullable Duration drainTimeout,
    @Nullable Long logLimitBytes,
    @Nullable DashboardSpec dashboard)
    implements DesiredObject {
  public DesiredCluster {
    labels = Map.copyOf(labels);
  }

  @Override
  public ManifestKind kind() {
    return ManifestKind.CLUSTER;
  }

  @Override
  public String name() {
    return Cluster.NAME;
  }
}
