package dev.skep.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Stores the seed that last detected each {@link PlantedBug}, in one file per bug. The cache only
 * saves time, so it can be deleted at any time.
 */
final class DetectionCache {
  private final Path directory;
  private final String codeDigest;

  /**
   * The last detection of a bug.
   *
   * @param current whether the bug and all code are unchanged since then
   */
  record Detection(long seed, boolean current) {}

  /**
   * Creates a cache.
   *
   * @param codeDigest a value that changes with any code that a simulation runs
   */
  DetectionCache(Path directory, String codeDigest) {
    this.directory = directory;
    this.codeDigest = codeDigest;
  }

  /** Opens the cache in the user's cache directory, for the code on the class path. */
  static DetectionCache open() throws IOException {
    Path caches =
        Optional.ofNullable(System.getenv("XDG_CACHE_HOME"))
            .filter(value -> !value.isEmpty())
            .map(Path::of)
            .orElse(Path.of(System.getProperty("user.home"), ".cache"));
    MessageDigest digest = sha256();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      if (Files.exists(Path.of(entry))) {
        try (Stream<Path> files = Files.walk(Path.of(entry))) {
          for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
            digest.update(Files.readAllBytes(file));
          }
        }
      }
    }
    return new DetectionCache(
        caches.resolve("skep", "mutations"), HexFormat.of().formatHex(digest.digest()));
  }

  /** Returns the last detection of a bug, or empty if its file is missing or damaged. */
  Optional<Detection> find(PlantedBug bug) {
    try {
      List<String> lines = Files.readAllLines(directory.resolve(bug.name()));
      return lines.size() == 2
          ? Optional.of(
              new Detection(Long.parseLong(lines.getFirst()), lines.getLast().equals(key(bug))))
          : Optional.empty();
    } catch (IOException | NumberFormatException _) {
      return Optional.empty();
    }
  }

  /** Records that a seed fails with a bug and passes without it. */
  void put(PlantedBug bug, long seed) throws IOException {
    Path written = Files.createTempFile(Files.createDirectories(directory), bug.name(), ".tmp");
    Files.write(written, List.of(String.valueOf(seed), key(bug)));
    Files.move(written, directory.resolve(bug.name()), StandardCopyOption.ATOMIC_MOVE);
  }

  private String key(PlantedBug bug) {
    String inputs = codeDigest + " " + SimRandom.SALT + " " + bug;
    return HexFormat.of().formatHex(sha256().digest(inputs.getBytes(UTF_8)));
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }
}
