package dev.skep.cli.command.manifest;

import dev.skep.cli.command.base.CliException;
import dev.skep.manifests.kinds.ManifestFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Reads the manifests in a directory: all non-hidden files that end in {@code .yml} or {@code
 * .yaml}.
 */
final class ManifestDirectory {
  /** Maximum recursion depth, well above that of any real manifest directory. */
  private static final int MAX_DEPTH = 32;

  private ManifestDirectory() {}

  /**
   * Reads the manifests in a directory, sorted by path.
   *
   * @param name the directory as the user specified it
   * @param directory the absolute path of the directory
   * @param recursive whether to include subdirectories; hidden ones are always skipped
   * @throws CliException if the directory cannot be read or contains no manifests
   */
  static List<ManifestFile> read(String name, Path directory, boolean recursive) {
    List<ManifestFile> files = new ArrayList<>();
    try (Stream<Path> found = Files.walk(directory, recursive ? MAX_DEPTH : 1)) {
      List<Path> manifests =
          found
              .filter(path -> isManifest(directory.relativize(path)))
              .filter(Files::isRegularFile)
              .sorted()
              .toList();
      for (Path manifest : manifests) {
        String displayName =
            Path.of(name).resolve(directory.relativize(manifest)).normalize().toString();
        byte[] content = ManifestFiles.readFile(displayName, manifest);
        files.add(ManifestFiles.manifest(displayName, content, manifest, false));
      }
    } catch (IOException | UncheckedIOException e) {
      throw CliException.failed("open " + name + ": " + e.getMessage());
    }
    if (files.isEmpty()) {
      throw CliException.failed(
          name
              + " contains no .yml or .yaml files"
              + (recursive ? "" : "; use -R to include subdirectories"));
    }
    return files;
  }

  private static boolean isManifest(Path relative) {
    for (Path part : relative) {
      if (part.toString().startsWith(".")) {
        return false;
      }
    }
    String name = relative.toString();
    return name.endsWith(".yml") || name.endsWith(".yaml");
  }
}
