package dev.skep.manifests.swarmimport;

import dev.skep.api.Bytes;
import dev.skep.api.intent.Problem.Severity;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.wire.compose.ComposeService;
import dev.skep.manifests.ManifestReader;
import dev.skep.manifests.ReadOptions;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.input.Source;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reads a generated stack file the same way the cluster will, and reports the settings that do not
 * survive the round trip.
 *
 * @param text the content of the stack file
 * @param contents the contents of the files that it references, keyed by path relative to the stack
 *     file
 */
record RoundTripCheck(String stack, String text, Map<String, Bytes> contents, ImportReport report) {
  private static final String BASE_DIRECTORY = "/";

  /**
   * Reads the file and compares its services with the originals.
   *
   * @param expected the original services, keyed by their names in the cluster
   */
  void compare(Map<String, ServiceSpec> expected) {
    Map<String, Bytes> files = new HashMap<>();
    contents.forEach((path, content) -> files.put(BASE_DIRECTORY + path, content));
    Inputs inputs = new Inputs(Map.of(), files);
    switch (ManifestReader.read(
        List.of(new Source(stack, text)), inputs, inputs, ReadOptions.of(stack, BASE_DIRECTORY))) {
      case ReadResult.Accepted accepted ->
          accepted
              .stack()
              .services()
              .forEach(actual ->
                  Optional.ofNullable(expected.get(actual.name()))
                      .ifPresent(it -> compare(it, actual)));
      case ReadResult.Rejected rejected ->
          rejected.problems().stream()
              .filter(problem -> problem.severity() == Severity.ERROR)
              .forEach(problem ->
                  report.notImported(
                      "stack " + stack,
                      "line " + problem.line() + " must be fixed: " + problem.message()));
    }
  }

  private void compare(ServiceSpec expected, ServiceSpec actual) {
    RoundTripDiff.between(ComposeService.of(expected), ComposeService.of(actual)).stream()
        // The image is expected to differ, because reading the file adds the implied tag.
        .filter(path -> !path.equals("image"))
        .forEach(path ->
            report.notImported(
                "service " + expected.name(),
                "`" + path + "` cannot be expressed in a Compose file"));
  }
}
