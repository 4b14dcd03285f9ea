package dev.skep.server.e2e;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.skep.testbed.Engines;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A JUnit extension that starts a dedicated cluster before the first test of a class and stops it
 * after the last. The class is skipped if a cluster cannot be created on this machine.
 */
public final class RealClusterExtension implements BeforeAllCallback, AfterAllCallback {
  private final int hosts;
  private final Engines engines;
  private @Nullable Path directory;
  private @Nullable RealCluster cluster;

  private RealClusterExtension(int hosts, Engines engines) {
    this.hosts = hosts;
    this.engines = engines;
  }

  static RealClusterExtension of(int hosts) {
    return of(hosts, Engines.INSTALLED);
  }

  /**
   * Creates the extension for a cluster with specific engine versions.
   *
   * @param engines the engines to use, unless the system property overrides them
   */
  public static RealClusterExtension of(int hosts, Engines engines) {
    return new RealClusterExtension(hosts, Engines.configuredOr(engines));
  }

  /** Returns the cluster, in which every host is initially a ready manager. */
  public RealCluster get() {
    return Objects.requireNonNull(cluster);
  }

  @Override
  public void beforeAll(ExtensionContext context) throws IOException {
    assumeTrue(Prerequisites.isRoot(), "a test bed requires root on Linux");
    Path tempDirectory = Files.createTempDirectory("skep");
    directory = tempDirectory;
    cluster = RealCluster.start(tempDirectory.resolve("bed"), hosts, engines);
  }

  @Override
  public void afterAll(ExtensionContext context) throws IOException {
    if (cluster != null) {
      cluster.close();
    }
    if (directory != null) {
      Files.deleteIfExists(directory);
    }
  }
}
