package dev.skep.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that references between source files and documentation point to targets that exist. */
class DocumentsTest {
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

  /**
   * Matches a reference to a document in a source file. The reference is a repository-relative path
   * or a file name, with an optional anchor.
   */
  private static final Pattern CITATION =
      Pattern.compile("(?:docs/(?:\\w+/)?)?\\b[\\w-]+\\.md(?:#[\\w-]+)?");

  /** A file that {@code skep import swarm} generates. It is not part of the documentation. */
  private static final String GENERATED_REPORT = "REPORT.md";

  private static final Pattern MODULE = Pattern.compile("<module>(.+)</module>");
  private static final Pattern LINK = Pattern.compile("]\\((?!https?:)([^)\\s]+)\\)");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.+)$");
  private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^```.*?^```$");
  private static final Pattern TYPE =
      Pattern.compile("\\b(?:class|record|interface|enum) ([A-Z]\\w*)");

  /**
   * Matches type names in developer documentation. Any capitalized word in code font is assumed to
   * be a type name.
   */
  private static final Pattern TYPE_REFERENCE = Pattern.compile("`(?:\\w+[./])*([A-Z][a-z]\\w*)`");

  /** The pages in {@code docs/internals} that name the types of other programs and libraries. */
  private static final Set<String> PAGES_WITH_EXTERNAL_NAMES =
      Set.of("benchmarks.md", "dependencies.md", "packaging.md", "releasing.md");

  private static final SortedMap<Path, String> SOURCES = sources();

  @Test
  void documentsAndHeadingsCitedInSourcesExist() {
    List<Path> directories =
        documents().stream().map(document -> document.resolveSibling("")).distinct().toList();
    List<String> broken = new ArrayList<>();
    for (Path source : SOURCES.keySet()) {
      String content = SOURCES.get(source);
      // Few files cite a document, and a substring search is cheaper than the regular expression.
      Stream<MatchResult> citations =
          content.contains(".md") ? matches(CITATION, content) : Stream.of();
      for (String cited : citations.map(MatchResult::group).toList()) {
        if (!cited.equals(GENERATED_REPORT)
            && directories.stream().noneMatch(directory -> targetExists(directory, cited))) {
          broken.add(ROOT.relativize(source) + ": " + cited);
        }
      }
    }
    assertThat(broken).isEmpty();
  }

  @Test
  void linksBetweenDocumentsResolve() {
    List<String> broken = new ArrayList<>();
    for (Path document : documents()) {
      Path directory = document.resolveSibling("");
      for (String link : matches(LINK, prose(document)).map(match -> match.group(1)).toList()) {
        String target = link.startsWith("#") ? document.getFileName() + link : link;
        if (!targetExists(directory, target)) {
          broken.add(ROOT.relativize(document) + ": " + link);
        }
      }
    }
    assertThat(broken).isEmpty();
  }

  @Test
  void typesMentionedInDocumentsExist() {
    Set<String> types =
        SOURCES.values().stream()
            .flatMap(content -> matches(TYPE, content))
            .map(match -> match.group(1))
            .collect(Collectors.toSet());
    List<String> unknown = new ArrayList<>();
    for (Path document : developerDocuments()) {
      matches(TYPE_REFERENCE, prose(document))
          .map(match -> match.group(1))
          .filter(name -> !types.contains(name))
          .forEach(name -> unknown.add(ROOT.relativize(document) + ": " + name));
    }
    assertThat(unknown).isEmpty();
  }

  private static boolean targetExists(Path directory, String target) {
    int hash = target.indexOf('#');
    Path file = directory.resolve(hash < 0 ? target : target.substring(0, hash));
    return Files.exists(file) && (hash < 0 || anchors(file).contains(target.substring(hash + 1)));
  }

  /** Returns the anchor of each heading, as GitHub generates it. */
  private static Set<String> anchors(Path document) {
    return matches(HEADING, prose(document))
        .map(match -> match.group(1).toLowerCase(Locale.ROOT))
        .map(heading -> heading.replaceAll("[^\\w -]", "").replace(' ', '-'))
        .collect(Collectors.toSet());
  }

  private static List<Path> documents() {
    return Stream.of(
            files(ROOT, 1), files(ROOT.resolve("docs"), 9), files(ROOT.resolve("examples"), 9))
        .flatMap(List::stream)
        .filter(file -> file.toString().endsWith(".md"))
        .toList();
  }

  private static List<Path> developerDocuments() {
    return Stream.concat(
            Stream.of("CONTRIBUTING.md", "docs/concepts/glossary.md").map(ROOT::resolve),
            files(ROOT.resolve("docs/internals"), 1).stream())
        .filter(page -> !PAGES_WITH_EXTERNAL_NAMES.contains(page.getFileName().toString()))
        .toList();
  }

  private static SortedMap<Path, String> sources() {
    Stream<Path> modules =
        matches(MODULE, readFile(ROOT.resolve("pom.xml")))
            .map(match -> ROOT.resolve(match.group(1)));
    return Stream.concat(
            modules.map(module -> module.resolve("src")), Stream.of(ROOT.resolve("packaging")))
        .flatMap(source -> files(source, Integer.MAX_VALUE).stream())
        .filter(file -> file.toString().endsWith(".java"))
        .collect(Collectors.toMap(file -> file, file -> readFile(file), (a, b) -> a, TreeMap::new));
  }

  private static List<Path> files(Path directory, int depth) {
    try (Stream<Path> paths = Files.walk(directory, depth)) {
      return paths.filter(Files::isRegularFile).sorted().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Stream<MatchResult> matches(Pattern pattern, String content) {
    return pattern.matcher(content).results();
  }

  private static String prose(Path document) {
    return CODE_BLOCK.matcher(readFile(document)).replaceAll("");
  }

  private static String readFile(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
