package dev.skep.testbed;

import dev.skep.testbed.image.Layer;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.TestBedException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * An image layer built from Debian packages, for images that need more than BusyBox. Building one
 * takes up to a minute and requires a package mirror, so the result is cached.
 *
 * @param directory the cache directory
 * @param name the base name of the cached file
 * @param packages the package names, as for {@code apt-get install}; dependencies are included
 */
record PackageLayer(Path directory, String name, List<String> packages) {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  PackageLayer {
    packages = List.copyOf(packages);
  }

  /**
   * Returns the layer, building it if it is not cached.
   *
   * @throws TestBedException if it cannot be built, which requires apt-get and a package mirror
   */
  Layer get() {
    try {
      String script =
          new String(TestBedDirectory.scriptOnClassPath("packages.sh"), StandardCharsets.UTF_8);
      // Changing the script or the package list invalidates the cached layer.
      int cacheKey = List.of(script, packages).hashCode();
      Path archive = directory.toAbsolutePath().resolve("%s-%08x.tar".formatted(name, cacheKey));
      if (!Files.exists(archive)) {
        Files.createDirectories(archive.getParent());
        build(script, archive);
      }
      return Layer.read(archive);
    } catch (IOException e) {
      throw new TestBedException("cannot cache images in %s: %s".formatted(directory, e), e);
    }
  }

  private void build(String script, Path archive) {
    if (Command.find("apt-get").isEmpty()) {
      throw new TestBedException(
          "images with %s are built from Debian packages; run this on Debian or Ubuntu"
              .formatted(String.join(", ", packages)));
    }
    System.err.println("Building an image from Debian packages: " + String.join(" ", packages));
    Command.of(List.of("sh", "-s", archive.toString()), packages.toArray(String[]::new))
        .withInput(script)
        .run(TIMEOUT)
        .orThrow();
  }
}
