package dev.skep.runner;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The references between the project's Java files, from which follows what a change can affect.
 * When in doubt, the graph has a reference. All paths are relative to the repository.
 */
final class SourceGraph {
  private static final Pattern SOURCE = Pattern.compile(".*?/src/(?:main|test)/java/(.+)\\.java");

  /** The files that configure the build and the test JVMs. */
  private static final Pattern BUILD_FILE =
      Pattern.compile("(.*/)?pom\\.xml|\\.mvn/.*|testing/jvm\\.options");

  /**
   * Matches the literal start of a path that leaves the module, as in {@code Path.of("..", "docs")}
   * or {@code Repository.resolve("docs")}.
   */
  private static final Pattern OUTSIDE_PATH =
      Pattern.compile(
          "(?:(?<root>Repository\\.resolve)\\(\\s*\"|Path\\.of\\(\\s*\"(?=\\.\\.)|\"@?(?=\\.\\./))"
              + "(?<parts>[^\"\\n]*(?:\",\\s*\"[^\"\\n]*)*)\"");

  /** Matches the packages whose classes an ArchUnit test reads. */
  private static final Pattern SCANNED_PACKAGE = Pattern.compile("importPackages\\(\"([\\w.]+)\"");

  private final Project project;
  private final List<String> sources = new ArrayList<>();

  /** The files that name a type, by the type's qualified name. */
  private final Map<String, List<String>> users = new HashMap<>();

  /** For each test file, the patterns of the paths that it reads instead of calling their code. */
  private final Map<String, List<Pattern>> inputs = new HashMap<>();

  /** Reads all Java files of the project. */
  SourceGraph(Project project) {
    this.project = project;
    for (String module : project.modules()) {
      for (String file : project.files(module + "/src")) {
        if (SOURCE.matcher(file).matches()) {
          add(module, file, project.read(file));
        }
      }
    }
  }

  private void add(String module, String file, String code) {
    sources.add(file);
    String type = typeOf(file);
    for (String used : TypeReferences.in(code, type.substring(0, type.lastIndexOf('.') + 1))) {
      users.computeIfAbsent(used, _ -> new ArrayList<>()).add(file);
    }
    // Few files read others, and a substring search is cheaper than the regular expressions.
    if (file.startsWith(module + "/src/test/")
        && Stream.of("\"..", "@..", "Repository.", "importPackages").anyMatch(code::contains)) {
      List<Pattern> patterns = inputs.computeIfAbsent(file, _ -> new ArrayList<>());
      for (Matcher path = OUTSIDE_PATH.matcher(code); path.find(); ) {
        String from = path.group("root") == null ? module : "";
        Path read = Path.of(from, path.group("parts").split("\",\\s*\"")).normalize();
        patterns.add(Pattern.compile(Pattern.quote(read.toString()) + ".*"));
      }
      for (Matcher scanned = SCANNED_PACKAGE.matcher(code); scanned.find(); ) {
        patterns.add(
            Pattern.compile(".*/src/main/java/" + scanned.group(1).replace('.', '/') + "/.*"));
      }
    }
  }

  /** Returns all Java files. */
  List<String> sources() {
    return List.copyOf(sources);
  }

  /**
   * Returns the Java files whose behavior can depend on the given files, which can be of any kind
   * and need not exist anymore.
   *
   * <p>A main resource affects all code of its module, and a test resource affects all tests.
   */
  Set<String> affectedBy(Collection<String> changed) {
    Set<String> start = new HashSet<>();
    for (String file : changed) {
      if (isBuildFile(file)) {
        return new TreeSet<>(sources);
      } else if (SOURCE.matcher(file).matches()) {
        start.add(file);
      } else {
        project
            .moduleOf(file)
            .map(module ->
                module + (file.startsWith(module + "/src/main/") ? "/src/" : "/src/test/"))
            .ifPresent(
                prefix -> sources.stream().filter(it -> it.startsWith(prefix)).forEach(start::add));
      }
      inputs.forEach((test, patterns) -> {
        if (patterns.stream().anyMatch(pattern -> pattern.matcher(file).matches())) {
          start.add(test);
        }
      });
    }
    return withUsers(start);
  }

  /** Returns the given Java files, and those that refer to them directly or indirectly. */
  Set<String> withUsers(Collection<String> files) {
    Set<String> found = new TreeSet<>(files);
    Deque<String> open = new ArrayDeque<>(found);
    while (!open.isEmpty()) {
      users.getOrDefault(typeOf(open.remove()), List.of()).stream()
          .filter(found::add)
          .forEach(open::add);
    }
    return found;
  }

  static boolean isBuildFile(String file) {
    return BUILD_FILE.matcher(file).matches();
  }

  /** Returns the qualified name of the type that a Java file declares. */
  static String typeOf(String file) {
    Matcher source = SOURCE.matcher(file);
    if (!source.matches()) {
      throw new IllegalArgumentException(file + " is not a Java file of a module");
    }
    return source.group(1).replace('/', '.');
  }
}
