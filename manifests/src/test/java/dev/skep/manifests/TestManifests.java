package dev.skep.manifests;

import dev.skep.api.Bytes;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.intent.Problem;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.input.Source;
import dev.skep.manifests.support.FeatureCheck;
import dev.skep.manifests.tree.Dialect;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Test helpers that read a manifest as the file {@code f.yml}, for the stack {@code s}, in the
 * directory {@code /w}.
 */
public final class TestManifests {
  private TestManifests() {}

  /** Reads a manifest with all features enabled. */
  public static ReadResult read(String text) {
    return readWith(text, Map.of(), Map.of(), FeatureCheck.SKIPPED);
  }

  /** Reads a manifest with the features that this version supports. */
  public static ReadResult readWithAvailableFeatures(String text) {
    return readWith(text, Map.of(), Map.of(), FeatureCheck.ENABLED);
  }

  /** Reads a manifest with the given variables, files and features. */
  public static ReadResult readWith(
      String text,
      Map<String, String> variables,
      Map<String, String> files,
      FeatureCheck features) {
    Map<String, Bytes> contents = new java.util.HashMap<>();
    files.forEach((path, content) -> contents.put(path, Bytes.utf8(content)));
    Inputs inputs = new Inputs(variables, contents);
    return ManifestReader.read(
        List.of(new Source("f.yml", text)), inputs, inputs, new ReadOptions("s", "/w", features));
  }

  /** Reads a manifest in a dialect, with the given variables and files. */
  public static ReadResult readAs(
      Dialect dialect, String text, Map<String, String> variables, Map<String, String> files) {
    Map<String, Bytes> contents = new java.util.HashMap<>();
    files.forEach((path, content) -> contents.put(path, Bytes.utf8(content)));
    Inputs inputs = new Inputs(variables, contents);
    return ManifestReader.read(
        List.of(new Source("f.yml", text)),
        inputs,
        inputs,
        new ReadOptions("s", "/w", FeatureCheck.SKIPPED, dialect, Set.of()));
  }

  /** Returns the stack of an accepted manifest. Fails the test if the manifest was rejected. */
  public static DesiredStack stack(ReadResult result) {
    return switch (result) {
      case ReadResult.Accepted accepted -> accepted.stack();
      case ReadResult.Rejected rejected ->
          throw new AssertionError("rejected: " + rejected.problems());
    };
  }

  /** Returns the errors, formatted as {@code line:column message}. */
  public static List<String> errors(ReadResult result) {
    return messages(result, Problem.Severity.ERROR);
  }

  /** Returns the warnings, formatted as {@code line:column message}. */
  public static List<String> warnings(ReadResult result) {
    return messages(result, Problem.Severity.WARNING);
  }

  private static List<String> messages(ReadResult result, Problem.Severity severity) {
    return result.problems().stream()
        .filter(problem -> problem.severity() == severity)
        .map(problem -> problem.line() + ":" + problem.column() + " " + problem.message())
        .toList();
  }
}
