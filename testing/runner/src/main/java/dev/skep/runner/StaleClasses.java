package dev.skep.runner;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Deletes the class files that a change can have made outdated, so that Maven needs to compile only
 * the missing ones. Otherwise, Maven compiles every module that depends on a changed one.
 */
final class StaleClasses {
  /** Lists each source file with its modification time at the previous call. */
  private static final String STATE = "target/compiled-sources.tsv";

  private StaleClasses() {}

  static void delete(Project project, SourceGraph graph) throws IOException {
    Map<String, String> before = readState(project);
    Map<String, String> now = new TreeMap<>();
    List<String> files = new ArrayList<>(graph.sources());
    files.add("pom.xml");
    project.modules().forEach(module -> files.add(module + "/pom.xml"));
    for (String file : files) {
      now.put(file, Files.getLastModifiedTime(project.root().resolve(file)).toString());
    }
    Set<String> changed = new HashSet<>(files);
    changed.addAll(before.keySet());
    changed.removeIf(file -> now.getOrDefault(file, "").equals(before.get(file)));

    // A removed record would leave its generated builder behind.
    if (changed.stream()
        .anyMatch(file -> SourceGraph.isBuildFile(file) || isRemovedMainSource(file, now))) {
      deleteAll(project);
    } else {
      for (String source : graph.withUsers(changed)) {
        deleteClassesOf(project, source);
      }
    }
    Files.createDirectories(project.root().resolve("target"));
    Files.write(
        project.root().resolve(STATE),
        now.entrySet().stream().map(it -> it.getKey() + "\t" + it.getValue()).toList());
  }

  private static Map<String, String> readState(Project project) {
    return Files.exists(project.root().resolve(STATE))
        ? project
            .read(STATE)
            .lines()
            .map(line -> line.split("\t", 2))
            .filter(fields -> fields.length == 2)
            .collect(Collectors.toMap(fields -> fields[0], fields -> fields[1]))
        : Map.of();
  }

  private static boolean isRemovedMainSource(String file, Map<String, String> existing) {
    return file.contains("/src/main/") && !existing.containsKey(file);
  }

  private static void deleteAll(Project project) throws IOException {
    for (String module : project.modules()) {
      for (String output : List.of("classes", "test-classes", "generated-sources")) {
        for (String file : project.files(module + "/target/" + output)) {
          Files.delete(project.root().resolve(file));
        }
      }
    }
  }

  private static void deleteClassesOf(Project project, String source) throws IOException {
    String module = project.moduleOf(source).orElseThrow();
    String output = source.startsWith(module + "/src/main/") ? "classes" : "test-classes";
    String type = SourceGraph.typeOf(source).replace('.', '/');
    int slash = type.lastIndexOf('/');
    Path directory = project.root().resolve(module, "target", output, type.substring(0, slash));
    if (Files.isDirectory(directory)) {
      String glob = type.substring(slash + 1) + "{,$*}.class";
      try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, glob)) {
        for (Path file : files) {
          Files.delete(file);
        }
      }
    }
  }
}
