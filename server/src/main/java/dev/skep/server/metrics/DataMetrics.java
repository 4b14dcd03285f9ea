package dev.skep.server.metrics;

import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Counts the bytes that a node receives on data connections. */
public final class DataMetrics implements AutoCloseable {
  private final MetricGroup group;
  private @Nullable Counter bytes;
  private boolean closed;

  /** Creates the metrics, which are registered with the first connection. */
  public DataMetrics(PrometheusRegistry registry) {
    this.group = new MetricGroup(registry);
  }

  /** Returns the counter for bytes that arrive directly from their sender. */
  public LongConsumer direct() {
    return series("direct");
  }

  /** Returns the counter for bytes that arrive through a manager. */
  public LongConsumer relayed() {
    return series("relayed");
  }

  /** Returns the counter for bytes that this manager relays between two other nodes. */
  public LongConsumer forwarded() {
    return series("forwarded");
  }

  private synchronized LongConsumer series(String path) {
    if (closed) {
      return _ -> {};
    }
    if (bytes == null) {
      bytes =
          group.counter(
              "skep_data_received_bytes_total", "Bytes received on data connections.", "path");
    }
    return bytes.labelValues(path)::inc;
  }

  @Override
  public synchronized void close() {
    closed = true;
    group.close();
  }
}
