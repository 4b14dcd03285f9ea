package dev.skep.testbed;

import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.TestBedException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A set of the latest Debian sid packages, cached on this machine and shared by all test beds.
 *
 * @param name the name of the cache subdirectory
 * @param packages the package names; the first one determines the version
 */
record SidPackages(String name, List<String> packages) {
  /**
   * The Docker Engine. Its runc needs a newer C library than Debian stable provides, and all other
   * processes on the host then use that library too.
   */
  static final SidPackages ENGINE =
      new SidPackages(
          "docker",
          List.of("docker.io", "containerd", "runc", "tini-static", "libc6", "libseccomp2"));

  /** The Docker CLI and its plugins. */
  static final SidPackages CLIENT =
      new SidPackages("client", List.of("docker-cli", "docker-compose", "docker-buildx"));

  private static final Path CACHE_DIRECTORY = Path.of("/var/cache/skep/engines");

  /**
   * How long cached packages are used before checking for updates. Sid changes daily, but Docker
   * releases about monthly.
   */
  private static final Duration MAX_CACHE_AGE = Duration.ofDays(7);

  /** Timeout for downloading about 70 MB, allowing for apt's own mirror timeouts. */
  private static final Duration FETCH_TIMEOUT = Duration.ofMinutes(10);

  SidPackages {
    packages = List.copyOf(packages);
  }

  /**
   * Returns the cached packages, updating them first if the last check was more than a week ago.
   *
   * @param script the script that downloads the packages
   * @return the directory to overlay on a host's /usr
   * @throws TestBedException if nothing is cached and Debian sid is unreachable
   */
  Path get(Path script) {
    try {
      Files.createDirectories(CACHE_DIRECTORY);
      // Several threads and test processes may call this method concurrently.
      synchronized (CACHE_DIRECTORY) {
        try (FileChannel lock =
            FileChannel.open(
                CACHE_DIRECTORY.resolve("lock"),
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE)) {
          lock.lock();
          Optional<Path> cached = cached();
          if (cached.isPresent()
              && lastCheckedAt(cached.get()).plus(MAX_CACHE_AGE).isAfter(Instant.now())) {
            return cached.get();
          }
          return fetch(script, cached);
        }
      }
    } catch (IOException e) {
      throw new TestBedException(
          "cannot cache %s in %s: %s".formatted(packages, CACHE_DIRECTORY, e), e);
    }
  }

  private Path fetch(Path script, Optional<Path> cached) throws IOException {
    System.err.println("Checking for the latest " + packages.getFirst() + " in Debian sid");
    ExecResult result =
        Command.of(
                List.of("sh", script.toString(), CACHE_DIRECTORY.toString(), name),
                packages.toArray(String[]::new))
            .run(FETCH_TIMEOUT);
    if (result.succeeded()) {
      return cached().orElseThrow();
    }
    if (cached.isPresent()) {
      System.err.println("Debian sid is unreachable; using cached " + cached.get());
      return cached.get();
    }
    String alternative =
        equals(ENGINE)
            ? ", or run with -D%s=%s".formatted(Engines.PROPERTY, Engines.INSTALLED.label())
            : "";
    throw new TestBedException(
        "cannot download the latest %s from Debian sid; make sure that apt can reach a Debian mirror%s. %s"
            .formatted(packages.getFirst(), alternative, result.stderr().strip()));
  }

  private Optional<Path> cached() throws IOException {
    try (Stream<Path> files = Files.list(CACHE_DIRECTORY)) {
      return files
          .filter(entry -> entry.getFileName().toString().startsWith(name + "-"))
          .max(Comparator.comparing(SidPackages::lastCheckedAt));
    }
  }

  private static Instant lastCheckedAt(Path directory) {
    return Instant.ofEpochMilli(directory.toFile().lastModified());
  }
}
