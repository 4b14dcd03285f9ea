package dev.skep.runner;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Deletes the class files that a change can have made outdated, so that Maven needs to compile only
 * the missing ones. Otherwise, Maven compiles every module that depends on a changed one.
 */
final class StaleClasses {
  /** Lists each source file with its modification time at the previous call. */
  private static final String STATE = "target/compiled-sources.tsv";

  private static final String GENERATED = "generated-sources/annotations";

  private StaleClasses() {}

  static void delete(Project project, SourceGraph graph) throws IOException {
    Map<String, String> before = readState(project);
    Map<String, String> now = new TreeMap<>();
    List<String> files = new ArrayList<>(graph.sources());
    files.add("pom.xml");
    for (String module : project.modules()) {
      files.add(module + "/pom.xml");
      files.addAll(project.files(module + "/src/main/resources"));
      files.addAll(project.files(module + "/src/test/resources"));
    }
    for (String file : files) {
      now.put(file, Files.getLastModifiedTime(project.root().resolve(file)).toString());
    }
    Set<String> changed = new HashSet<>(files);
    changed.addAll(before.keySet());
    changed.removeIf(file -> now.getOrDefault(file, "").equals(before.get(file)));

    // Maven deletes neither the copy of a removed resource nor the builder of a removed record.
    if (changed.stream().anyMatch(file -> SourceGraph.isBuildFile(file) || leftOutput(file, now))) {
      deleteAll(project);
    } else {
      changed.removeIf(StaleClasses::isResource);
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

  private static boolean leftOutput(String file, Map<String, String> existing) {
    return !existing.containsKey(file) && (file.contains("/src/main/") || isResource(file));
  }

  private static boolean isResource(String file) {
    return file.matches(".*/src/(main|test)/resources/.*");
  }

  private static void deleteAll(Project project) throws IOException {
    for (String module : project.modules()) {
      for (String output : List.of("classes", "test-classes", "generated-sources")) {
        project.delete(module + "/target/" + output);
      }
    }
  }

  private static void deleteClassesOf(Project project, String source) throws IOException {
    String module = project.moduleOf(source).orElseThrow();
    String output = source.startsWith(module + "/src/main/") ? "classes" : "test-classes";
    String type = SourceGraph.typeOf(source).replace('.', '/');
    Path target = project.root().resolve(module, "target");
    Path classes = target.resolve(output, type);
    deleteClasses(classes);
    // A record can have lost its annotation. Other builders that name the type are outdated too.
    Pattern name = Pattern.compile("\\b" + classes.getFileName() + "\\b");
    for (Path builder : find(target.resolve(GENERATED, type), "*Builder.java")) {
      if (name.matcher(Files.readString(builder)).find()) {
        Files.delete(builder);
        deleteClasses(
            classes.resolveSibling(builder.getFileName().toString().replace(".java", "")));
      }
    }
  }

  private static void deleteClasses(Path type) throws IOException {
    for (Path file : find(type, "{,$*}.class")) {
      Files.delete(file);
    }
  }

  /** Returns the files whose path consists of a prefix and a match of a glob. */
  private static List<Path> find(Path prefix, String glob) throws IOException {
    List<Path> found = new ArrayList<>();
    Path directory = prefix.resolveSibling(".");
    if (Files.isDirectory(directory)) {
      try (var files = Files.newDirectoryStream(directory, prefix.getFileName() + glob)) {
        files.forEach(found::add);
      }
    }
    return found;
  }
}
