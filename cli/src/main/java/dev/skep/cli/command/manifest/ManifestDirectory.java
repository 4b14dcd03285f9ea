package dev.skep.cli.command.manifest;

import dev.skep.cli.command.base.CliException;
import dev.skep.manifests.kinds.ManifestFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Reads the manifests in a directory: all non-hidden files that end in {@code .yml} or {@code
 * .yaml}, except those that the {@link IgnoreFile} lists.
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
    find(name, directory, recursive)
        .forEach((path, displayName) ->
            files.add(
                ManifestFiles.manifest(
                    displayName, ManifestFiles.readFile(displayName, path), path, false)));
    if (files.isEmpty()) {
      throw CliException.failed(
          name
              + " contains no .yml or .yaml files"
              + (recursive ? "" : "; use -R to include subdirectories"));
    }
    return files;
  }

  /**
   * Returns the display names of the manifests in a directory, by absolute path.
   *
   * @throws CliException if the directory cannot be read
   */
  static SortedMap<Path, String> find(String name, Path directory, boolean recursive) {
    SortedMap<Path, String> manifests = new TreeMap<>();
    IgnoreFile ignored = IgnoreFile.read(name, directory);
    try (Stream<Path> found = Files.walk(directory, recursive ? MAX_DEPTH : 1)) {
      found
          .filter(path -> isManifest(directory.relativize(path)))
          .filter(path -> !ignored.ignores(directory.relativize(path)))
          .filter(Files::isRegularFile)
          .forEach(path ->
              manifests.put(
                  path.normalize(),
                  Path.of(name).resolve(directory.relativize(path)).normalize().toString()));
    } catch (IOException | UncheckedIOException e) {
      throw CliException.failed("open " + name + ": " + e.getMessage());
    }
    return manifests;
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
