package dev.skep.runner;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The layout of the Maven project.
 *
 * @param root the absolute path of the repository
 * @param modules the directories of the modules, relative to the root
 */
record Project(Path root, List<String> modules) {
  private static final Pattern MODULE = Pattern.compile("<module>(.+)</module>");

  /** Reads the list of modules from the parent POM. */
  static Project at(Path root) {
    return new Project(
        root.toAbsolutePath().normalize(),
        MODULE.matcher(read(root.resolve("pom.xml"))).results().map(it -> it.group(1)).toList());
  }

  /** Returns all unit and integration test classes, ordered by module and name. */
  List<TestClass> tests() {
    return modules.stream()
        .flatMap(module ->
            files(module + "/src/test/java").stream()
                .filter(file -> file.endsWith("Test.java") || file.endsWith("IT.java"))
                .map(file -> new TestClass(module, file)))
        .toList();
  }

  /** Returns the module that contains a file, or empty if the file belongs to none. */
  Optional<String> moduleOf(String file) {
    return modules.stream().filter(module -> file.startsWith(module + "/")).findFirst();
  }

  /** Returns the sorted files below a directory. All paths are relative to the root. */
  List<String> files(String directory) {
    if (!Files.isDirectory(root.resolve(directory))) {
      return List.of();
    }
    try (Stream<Path> paths =
        Files.find(root.resolve(directory), 99, (_, it) -> !it.isDirectory())) {
      return paths.map(path -> root.relativize(path).toString()).sorted().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Deletes all files below a directory, if it exists. */
  void delete(String directory) throws IOException {
    for (String file : files(directory)) {
      Files.delete(root.resolve(file));
    }
  }

  /** Returns the content of a file whose path is relative to the root. */
  String read(String file) {
    return read(root.resolve(file));
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
