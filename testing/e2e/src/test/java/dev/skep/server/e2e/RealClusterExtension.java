package dev.skep.server.e2e;

import dev.skep.testbed.Engines;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A JUnit extension that provides a cluster to the tests of a class. The cluster is either
 * dedicated to the class or shared with other classes that run in the same JVM.
 */
public final class RealClusterExtension implements BeforeAllCallback {
  private final int hosts;
  private final Engines engines;
  private final boolean shared;
  private @Nullable RealCluster cluster;

  private RealClusterExtension(int hosts, Engines engines, boolean shared) {
    this.shared = shared;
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
    return new RealClusterExtension(hosts, Engines.configuredOr(engines), false);
  }

  /**
   * Creates the extension for the shared cluster, which has three hosts with different engine
   * versions. The second host imitates Engine 29, and the third runs ufw. The cluster is
   * {@linkplain RealCluster#reset reset} before each class uses it.
   */
  static RealClusterExtension shared() {
    return new RealClusterExtension(3, Engines.configuredOr(Engines.MIXED_29), true);
  }

  /** Returns the cluster, in which every host is initially a ready manager. */
  public RealCluster get() {
    return Objects.requireNonNull(cluster);
  }

  @Override
  public void beforeAll(ExtensionContext context) throws IOException {
    // JUnit closes the values in a store when the store's context ends.
    ExtensionContext owner = shared ? context.getRoot() : context;
    Object key = shared ? RealCluster.class : this;
    cluster =
        owner
            .getStore(ExtensionContext.Namespace.create(RealClusterExtension.class))
            .computeIfAbsent(key, _ -> start(), Running.class)
            .cluster();
    if (shared) {
      cluster.reset();
    }
  }

  private Running start() {
    Prerequisites.requireRoot("a test bed");
    try {
      Path directory = Files.createTempDirectory("skep");
      RealCluster started = RealCluster.start(directory.resolve("bed"), hosts, engines);
      try {
        if (shared) {
          RealCluster.enableUfw(started.host(3));
        }
      } catch (RuntimeException | AssertionError e) {
        started.close();
        throw e;
      }
      return new Running(directory, started);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private record Running(Path directory, RealCluster cluster) implements AutoCloseable {
    @Override
    public void close() throws IOException {
      cluster.close();
      Files.deleteIfExists(directory);
    }
  }
}
