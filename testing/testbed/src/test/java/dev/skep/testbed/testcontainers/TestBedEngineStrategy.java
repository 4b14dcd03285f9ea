package dev.skep.testbed.testcontainers;

import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.Wait;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.dockerclient.DockerClientProviderStrategy;
import org.testcontainers.dockerclient.TransportConfig;
import org.testcontainers.utility.ResourceReaper;

/**
 * Starts a test bed engine if Testcontainers finds no other engine and the tests run as root. The
 * engine runs until the JVM exits.
 */
public final class TestBedEngineStrategy extends DockerClientProviderStrategy {
  private static final Duration CLEANUP_TIMEOUT = Duration.ofSeconds(10);

  private @Nullable Host host;

  @Override
  public String getDescription() {
    return "a test bed engine";
  }

  @Override
  protected boolean isApplicable() {
    return Prerequisites.isRoot();
  }

  /** This strategy is tried last, unless the run selects a version of the test bed's engine. */
  @Override
  protected int getPriority() {
    return System.getProperty(Engines.PROPERTY, "").isEmpty()
        ? Integer.MIN_VALUE
        : Integer.MAX_VALUE;
  }

  /** Other projects read ~/.testcontainers.properties too, so this class must not appear in it. */
  @Override
  protected boolean isPersistable() {
    return false;
  }

  @Override
  public TransportConfig getTransportConfig() {
    return TransportConfig.builder()
        .dockerHost(URI.create("unix://" + host().dockerSocket()))
        .build();
  }

  @Override
  public synchronized String getDockerHostIpAddress() {
    return host().address();
  }

  private synchronized Host host() {
    if (host == null) {
      Path directory = Path.of("target", "engine-" + ProcessHandle.current().pid());
      TestBed bed =
          TestBed.builder(directory.toAbsolutePath())
              .hosts(1)
              .engines(Engines.configuredOr(Engines.INSTALLED))
              .start();
      Runtime.getRuntime().addShutdownHook(new Thread(() -> closeAfterTestcontainers(bed)));
      host = bed.host(1);
    }
    return host;
  }

  /** Shutdown hooks run concurrently, and the hook of Testcontainers still needs the engine. */
  @SuppressWarnings("deprecation") // Testcontainers has no replacement.
  private static void closeAfterTestcontainers(TestBed bed) {
    try (bed) {
      ResourceReaper.instance().performCleanup();
      Wait.until(
          CLEANUP_TIMEOUT,
          () -> DockerClientFactory.TESTCONTAINERS_THREAD_GROUP.activeCount() == 0);
    }
  }
}
