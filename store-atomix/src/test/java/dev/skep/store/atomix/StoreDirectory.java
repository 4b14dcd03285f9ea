package dev.skep.store.atomix;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The files that a manager stores on disk.
 *
 * @param path the root directory of the manager's store
 */
record StoreDirectory(Path path) {
  private static final Pattern NUMBER = Pattern.compile("\\d+");

  /**
   * Returns the store's files, keyed by file type. Of the files whose names differ only by a
   * number, only the oldest and the newest are included.
   */
  SortedMap<String, Path> files() throws IOException {
    SortedMap<String, List<Path>> kinds = new TreeMap<>();
    for (Path file : all()) {
      String kind = NUMBER.matcher(path.relativize(file).toString()).replaceAll("N");
      kinds.computeIfAbsent(kind, k -> new ArrayList<>()).add(file);
    }
    SortedMap<String, Path> files = new TreeMap<>();
    kinds.forEach((kind, group) -> {
      group.sort(Comparator.comparingLong(StoreDirectory::lastNumber));
      if (group.size() > 1) {
        files.put("oldest " + kind, group.getFirst());
      }
      files.put(kind.contains("N") ? "newest " + kind : kind, group.getLast());
    });
    return files;
  }

  private static long lastNumber(Path file) {
    return NUMBER
        .matcher(file.getFileName().toString())
        .results()
        .mapToLong(number -> Long.parseLong(number.group()))
        .reduce(0, (before, last) -> last);
  }

  private List<Path> all() throws IOException {
    List<Path> files = new ArrayList<>();
    collect(path, files);
    return files;
  }

  /** Collects files recursively and tolerates files that are deleted concurrently. */
  private static void collect(Path directory, List<Path> files) throws IOException {
    try (Stream<Path> list = Files.list(directory)) {
      for (Path each : (Iterable<Path>) list::iterator) {
        if (Files.isDirectory(each)) {
          collect(each, files);
        } else if (Files.exists(each)) {
          files.add(each);
        }
      }
    }
  }

  /**
   * Replaces the contents of this directory with a copy of another one, skipping files that are
   * deleted during the copy.
   */
  void replaceWith(StoreDirectory other) throws IOException {
    for (Path file : all()) {
      Files.delete(file);
    }
    for (Path file : other.all()) {
      Path copy = path.resolve(other.path.relativize(file));
      Files.createDirectories(copy.getParent());
      try {
        Files.copy(file, copy);
      } catch (NoSuchFileException e) {
        // The file was deleted by log compaction or replaced by a new snapshot.
      }
    }
  }
}
