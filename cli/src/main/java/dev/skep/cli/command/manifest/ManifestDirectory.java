package dev.skep.cli.command.manifest;

import dev.skep.cli.command.base.CliException;
import dev.skep.manifests.kinds.ManifestFile;
import dev.skep.manifests.kinds.ManifestFilter;
import dev.skep.manifests.values.InvalidValueException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Reads the files in a directory that the {@link ManifestFilter} selects. */
final class ManifestDirectory {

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
    return find(name, directory, recursive, filter(name, directory)::accepts);
  }

  /** Like {@link #find}, for the files that are skipped only because of their extensions. */
  static SortedMap<Path, String> findOthers(String name, Path directory, boolean recursive) {
    ManifestFilter filter = filter(name, directory);
    return find(name, directory, recursive, path -> filter.includes(path) && !filter.accepts(path));
  }

  private static SortedMap<Path, String> find(
      String name, Path directory, boolean recursive, Predicate<Path> selected) {
    SortedMap<Path, String> manifests = new TreeMap<>();
    try (Stream<Path> found = Files.walk(directory, recursive ? ManifestFilter.MAX_DEPTH : 1)) {
      found
          .filter(path -> selected.test(directory.relativize(path)))
          .filter(Files::isRegularFile)
          .forEach(path ->
              manifests.put(
                  path.normalize(),
                  directory
                      .getFileSystem()
                      .getPath(name)
                      .resolve(directory.relativize(path))
                      .normalize()
                      .toString()));
    } catch (IOException | UncheckedIOException e) {
      throw CliException.failed("open " + name + ": " + e.getMessage());
    }
    return manifests;
  }

  private static ManifestFilter filter(String name, Path directory) {
    Path file = directory.resolve(ManifestFilter.IGNORE_FILE);
    String displayName =
        directory.getFileSystem().getPath(name, ManifestFilter.IGNORE_FILE).normalize().toString();
    byte[] content = Files.exists(file) ? ManifestFiles.readFile(displayName, file) : new byte[0];
    try {
      return ManifestFilter.parse(displayName, new String(content, StandardCharsets.UTF_8));
    } catch (InvalidValueException e) {
      throw CliException.failed(e.problem());
    }
  }
}
