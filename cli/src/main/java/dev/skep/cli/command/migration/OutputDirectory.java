package dev.skep.cli.command.migration;

import dev.skep.api.Bytes;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.platform.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A directory to which generated files are written.
 *
 * @param force whether to overwrite existing files that have different content; if false, any such
 *     file aborts the write before anything is changed
 */
record OutputDirectory(Path directory, boolean force) {
  /**
   * Writes the files that are missing or have changed.
   *
   * @param files the file contents, keyed by path relative to the directory
   * @return the paths of the files that were written
   */
  List<String> write(SortedMap<String, Bytes> files) {
    SortedMap<String, Bytes> changed = new TreeMap<>();
    List<String> conflicts = new ArrayList<>();
    try {
      for (Map.Entry<String, Bytes> file : files.entrySet()) {
        Path path = resolveInside(file.getKey());
        if (!Files.exists(path)) {
          changed.put(file.getKey(), file.getValue());
        } else if (!Bytes.of(Files.readAllBytes(path)).equals(file.getValue())) {
          changed.put(file.getKey(), file.getValue());
          conflicts.add(file.getKey());
        }
      }
      if (!force && !conflicts.isEmpty()) {
        throw CliException.failed(
            directory
                + " already contains these files with different content: "
                + String.join(", ", conflicts)
                + "; nothing was written: choose another directory, or use --force to overwrite"
                + " them");
      }
      // Restrict access, because environment variables and configs may contain passwords.
      PrivateFiles.createDirectories(directory);
      for (Map.Entry<String, Bytes> file : changed.entrySet()) {
        Path path = resolveInside(file.getKey());
        Files.createDirectories(path.resolveSibling("."));
        Files.write(path, file.getValue().toArray());
      }
    } catch (IOException e) {
      throw CliException.failed("cannot write to " + directory + ": " + e);
    }
    return List.copyOf(changed.keySet());
  }

  /**
   * Resolves a path and checks that it stays inside the directory. Stack and config names come from
   * the Swarm cluster and are not trusted.
   */
  private Path resolveInside(String path) {
    Path resolved = directory.resolve(path).normalize();
    if (!resolved.startsWith(directory.normalize())) {
      throw CliException.failed(
          "the file " + path + " would be outside " + directory + "; nothing was written");
    }
    return resolved;
  }
}
