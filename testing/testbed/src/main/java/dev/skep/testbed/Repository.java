package dev.skep.testbed;

import dev.skep.testbed.process.TestBedException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Locates files of skep's repository from any working directory inside it. */
public final class Repository {
  private static final Path ROOT = findRoot();

  /** The cache of the Debian packages from which test images are built. */
  public static final Path PACKAGES = resolve("target", "packages");

  private Repository() {}

  /** Returns the absolute form of a path that is relative to the root of the repository. */
  public static Path resolve(String first, String... more) {
    return ROOT.resolve(first, more);
  }

  private static Path findRoot() {
    Path start = Path.of("").toAbsolutePath();
    for (Path directory = start; directory != null; directory = directory.getParent()) {
      if (Files.isDirectory(directory.resolve(".mvn"))) {
        return directory;
      }
    }
    throw new TestBedException("the working directory " + start + " is not in skep's repository");
  }
}
