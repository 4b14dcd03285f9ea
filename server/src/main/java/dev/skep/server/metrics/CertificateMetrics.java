package dev.skep.server.metrics;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import java.security.cert.X509Certificate;
import java.util.Date;
import java.util.List;
import java.util.function.Supplier;

/** Exports the validity periods of a node's certificates. */
public final class CertificateMetrics implements AutoCloseable {
  private final MetricGroup group;

  /**
   * Registers the certificate metrics.
   *
   * @param node supplies the node certificate, which is renewed periodically
   * @param root supplies the cluster's root CA certificate
   */
  public CertificateMetrics(
      PrometheusRegistry registry, Supplier<X509Certificate> node, Supplier<X509Certificate> root) {
    this.group = new MetricGroup(registry);
    group.addCallback(() -> of(node.get(), root.get()));
  }

  private static List<GaugeSnapshot> of(X509Certificate node, X509Certificate root) {
    return List.of(
        table(
            "skep_certificate_start_timestamp_seconds",
            "Start of the validity period of the node certificate or the root CA certificate, as a"
                + " Unix timestamp.",
            node.getNotBefore(),
            root.getNotBefore()),
        table(
            "skep_certificate_expiry_timestamp_seconds",
            "Expiry time of the node certificate or the root CA certificate, as a Unix timestamp.",
            node.getNotAfter(),
            root.getNotAfter()));
  }

  private static GaugeSnapshot table(String name, String help, Date nodeDate, Date rootDate) {
    return new GaugeBuilder(name, help, "certificate")
        .addSeries(nodeDate.toInstant().getEpochSecond(), "node")
        .addSeries(rootDate.toInstant().getEpochSecond(), "root")
        .snapshot();
  }

  @Override
  public void close() {
    group.close();
  }
}
