package dev.skep.simulation;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A realistic bug that is injected into the source code to verify that the simulation detects it.
 * The bugs are defined in {@code src/test/mutations}.
 *
 * @param name the file name without its extension
 * @param effect a description of the faulty behavior
 * @param file the name of the source file to modify, which is in one of the {@link #MODULES}
 * @param simulation the {@link FeatureSimulation} class that detects the bug, or empty for the main
 *     simulation
 * @param replacements the edits that introduce the bug
 */
record PlantedBug(
    String name, String effect, String file, String simulation, List<Replacement> replacements) {
  private static final Path BUGS = Path.of("src", "test", "mutations");
  private static final List<String> MODULES = List.of("controllers", "admission", "api");
  private static final List<Path> SOURCES =
      MODULES.stream().flatMap(PlantedBug::sourcesOf).toList();
  private static final String SUFFIX = ".bug";
  private static final String FILE = "file: ";
  private static final String SIMULATION = "simulation: ";
  private static final String RIGHT = "--- right\n";
  private static final String WRONG = "\n+++ wrong\n";

  /** A piece of correct source code and the faulty code that replaces it. */
  record Replacement(String original, String mutated) {}

  /** Returns all planted bugs, sorted by name. */
  static List<PlantedBug> all() {
    try (Stream<Path> files = Files.list(BUGS)) {
      return files
          .filter(file -> file.toString().endsWith(SUFFIX))
          .sorted()
          .map(PlantedBug::read)
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static PlantedBug read(Path path) {
    String name = path.getFileName().toString();
    String[] parts = text(path).split(RIGHT, -1);
    String header = parts[0];
    List<Replacement> replacements = new ArrayList<>();
    for (String part : List.of(parts).subList(1, parts.length)) {
      String[] sides = part.split(java.util.regex.Pattern.quote(WRONG), 2);
      replacements.add(new Replacement(sides[0], sides[1].stripTrailing()));
    }
    return new PlantedBug(
        name.substring(0, name.length() - SUFFIX.length()),
        header.substring(0, header.indexOf("\n\n")),
        field(header, FILE).orElseThrow(),
        field(header, SIMULATION).orElse(""),
        List.copyOf(replacements));
  }

  private static Optional<String> field(String header, String prefix) {
    return header
        .lines()
        .filter(line -> line.startsWith(prefix))
        .map(line -> line.substring(prefix.length()))
        .findFirst();
  }

  /** Returns the content of the source file with the bug applied. */
  String source() {
    String source = text(sourceFile());
    for (Replacement replacement : replacements) {
      int index = source.indexOf(replacement.original());
      if (index < 0 || source.indexOf(replacement.original(), index + 1) >= 0) {
        throw new IllegalStateException(
            name + ": " + file + " must contain this code exactly once: " + replacement.original());
      }
      source = source.replace(replacement.original(), replacement.mutated());
    }
    return source;
  }

  private Path sourceFile() {
    Path suffix = Path.of(file);
    return SOURCES.stream()
        .filter(path -> path.endsWith(suffix))
        .findFirst()
        .orElseThrow(() ->
            new IllegalStateException(name + ": " + file + " is not in the modules " + MODULES));
  }

  private static Stream<Path> sourcesOf(String module) {
    try (Stream<Path> files = Files.walk(Path.of("../..", module, "src", "main", "java"))) {
      return files.toList().stream();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String text(Path path) {
    try {
      return Files.readString(path);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
