package dev.skep.cli.command.manifest;

import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ManifestProblem;
import dev.skep.manifests.input.ClientPaths;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.List;

/**
 * Formats manifest problems as a minimal SARIF 2.1.0 log, the OASIS format used by code scanners.
 */
final class SarifFormatter {
  private static final String SCHEMA =
      "https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/sarif-schema-2.1.0.json";
  private static final String STDIN = "-";

  private SarifFormatter() {}

  /**
   * Creates a SARIF log with a single run.
   *
   * @param directory the base directory for relative paths
   * @param version the version of the CLI
   */
  static Tree of(List<ManifestProblem> problems, Path directory, String version) {
    Tree run =
        new JsonObjectBuilder()
            .put("tool.driver.name", Tree.of("skep"))
            .put("tool.driver.version", Tree.of(version))
            .put(
                "tool.driver.rules",
                Tree.of(
                    List.of(
                        rule("manifest-error", "The stack cannot be applied"),
                        rule("manifest-warning", "The stack may not behave as intended"))))
            .put("columnKind", Tree.of("unicodeCodePoints"))
            .put(
                "results",
                Tree.of(problems.stream().map(problem -> result(problem, directory)).toList()))
            .build();
    return new JsonObjectBuilder()
        .put("$schema", Tree.of(SCHEMA))
        .put("version", Tree.of("2.1.0"))
        .put("runs", Tree.of(List.of(run)))
        .build();
  }

  private static Tree rule(String id, String description) {
    return new JsonObjectBuilder()
        .put("id", Tree.of(id))
        .put("shortDescription.text", Tree.of(description))
        .build();
  }

  private static Tree result(ManifestProblem problem, Path directory) {
    String file = problem.file().equals(STDIN) ? "stdin" : uri(problem.file(), directory);
    JsonObjectBuilder location =
        new JsonObjectBuilder().put("physicalLocation.artifactLocation.uri", Tree.of(file));
    if (problem.line() > 0) {
      location
          .put("physicalLocation.region.startLine", Tree.of(problem.line()))
          .put("physicalLocation.region.startColumn", Tree.of(problem.column()));
    }
    return new JsonObjectBuilder()
        .put("ruleId", Tree.of("manifest-" + problem.severity()))
        .put("level", Tree.of(problem.severity()))
        .put("message.text", Tree.of(problem.message()))
        .put("locations", Tree.of(List.of(location.build())))
        .build();
  }

  /**
   * Returns the URI of a file. It is relative where possible, so that a scanner can find the file
   * in the repository.
   */
  private static String uri(String file, Path directory) {
    Path path = directory.resolve(ClientPaths.toLocal(file, directory.getFileSystem())).normalize();
    String uriPath =
        ClientPaths.toUnix(path.startsWith(directory) ? directory.relativize(path) : path);
    try {
      return new URI(path.startsWith(directory) ? null : "file", null, uriPath, null)
          .toASCIIString();
    } catch (URISyntaxException e) {
      return uriPath;
    }
  }
}
