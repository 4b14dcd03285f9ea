package dev.skep.server.daemon;

import dev.skep.agent.runtime.ContainerRuntime;
import dev.skep.agent.runtime.ImageStore;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.Node;
import dev.skep.server.cluster.membership.LocalHost;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodically polls this host's container engine and logs when it becomes unavailable or recovers.
 */
final class EngineMonitor implements LocalHost, AutoCloseable {
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(10);
  private static final Logger LOG = LoggerFactory.getLogger(EngineMonitor.class);

  private final ContainerRuntime runtime;
  private final HostNetwork.Factory networks;
  private final ScheduledExecutorService executor =
      Executors.newSingleThreadScheduledExecutor(Thread.ofVirtual().name("skep-host").factory());
  private volatile Node.Description description;
  private volatile Optional<ImageStore.DiskUsage> imageDisk = Optional.empty();
  private volatile String error = "";

  /**
   * Polls the engine once and then schedules periodic polling.
   *
   * @param runtime the runtime that provides the node description
   * @param initialDescription the description to report until the runtime first responds
   */
  EngineMonitor(
      ContainerRuntime runtime, HostNetwork.Factory networks, Node.Description initialDescription) {
    this.networks = networks;
    this.runtime = runtime;
    this.description = initialDescription;
    poll();
    executor.scheduleWithFixedDelay(
        this::poll, POLL_INTERVAL.toMillis(), POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
  }

  private void poll() {
    try {
      description = runtime.describe();
      imageDisk = queryImageDisk();
      if (!error.isEmpty()) {
        LOG.info("the container engine is reachable again");
      }
      error = "";
    } catch (RuntimeFailure e) {
      if (!error.equals(e.message())) {
        LOG.warn("{}; tasks cannot run on this node until the engine is reachable", e.message());
      }
      error = e.message();
    } catch (RuntimeException e) {
      // Catch everything, because a scheduled task that throws is never run again.
      LOG.error("failed to poll the container engine", e);
    }
  }

  /**
   * Queries the image disk usage. Failures are ignored because tasks do not depend on this
   * information.
   */
  private Optional<ImageStore.DiskUsage> queryImageDisk() {
    try {
      Optional<ImageStore> imageStore = runtime.images();
      return imageStore.isEmpty() ? Optional.empty() : imageStore.get().disk();
    } catch (RuntimeFailure e) {
      LOG.debug("cannot determine image disk usage: {}", e.message());
      return Optional.empty();
    }
  }

  /**
   * Returns the usage of the disk that holds the engine's images, or empty if this process cannot
   * inspect it.
   */
  @Override
  public Optional<ImageStore.DiskUsage> imageDisk() {
    return imageDisk;
  }

  @Override
  public Node.Description description() {
    return description;
  }

  @Override
  public Node.Description descriptionWithNetwork() {
    return description.withNetwork(networks.inspect().orElse(null));
  }

  @Override
  public String engineError() {
    return error;
  }

  @Override
  public List<String> swarmNodeAddresses() {
    try {
      return runtime.foreignClusterAddresses();
    } catch (RuntimeFailure e) {
      LOG.warn("cannot list the Docker Swarm nodes: {}", e.message());
      return List.of();
    }
  }

  @Override
  public void close() {
    executor.shutdownNow();
    runtime.close();
  }
}
