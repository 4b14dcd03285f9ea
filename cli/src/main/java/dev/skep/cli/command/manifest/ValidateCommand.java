package dev.skep.cli.command.manifest;

import static dev.skep.api.value.Strings.pluralize;

import dev.skep.api.value.SkepVersion;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ManifestProblem;
import dev.skep.cli.command.base.ExitCode;
import dev.skep.cli.command.base.Subcommand;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.support.FeatureCheck;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code skep validate}, which checks files without contacting a daemon. It is intended
 * for Git hooks and CI.
 */
@Command(
    name = "validate",
    description = "Validate Compose files without a cluster (exit code 1 if they are invalid)")
public final class ValidateCommand extends Subcommand implements Callable<Integer> {
  @Mixin private ManifestFiles manifest = new ManifestFiles();
  @Mixin private ParseOptions parseOptions = new ParseOptions();

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "Output format: text, json or sarif (SARIF 2.1.0)")
  private Format format = Format.text;

  /** Output formats. */
  enum Format {
    text,
    json,
    sarif
  }

  @Override
  public Integer call() {
    manifest.useDefaults(invocation(), parseOptions.dialect());
    // Strict mode mirrors the Docker CLI, which does not check whether the cluster supports a
    // feature.
    return report(
        parseOptions.read(
            invocation(),
            manifest,
            parseOptions.strict ? FeatureCheck.SKIPPED : FeatureCheck.ENABLED));
  }

  private int report(ReadResult result) {
    List<ManifestProblem> problems = result.problems().stream().map(ManifestProblem::of).toList();
    boolean valid =
        result instanceof ReadResult.Accepted
            && !(parseOptions.warningsAsErrors && !problems.isEmpty());
    switch (format) {
      case text -> printText(result, problems);
      case json -> println(JsonWriter.pretty(toJson(problems, valid)));
      case sarif ->
          println(
              JsonWriter.pretty(
                  SarifFormatter.of(problems, invocation().directory(), SkepVersion.current())));
    }
    return (valid ? ExitCode.OK : ExitCode.FAILED).number();
  }

  private void printText(ReadResult result, List<ManifestProblem> problems) {
    new ProblemFormatter(result.sources(), result.inputs().files())
        .print(problems, invocation().out());

    long errors = count(problems, "error");
    long warnings = count(problems, "warning");
    println(
        String.join(", ", manifest.files)
            + ": "
            + (problems.isEmpty()
                ? "valid"
                : pluralize(errors, "error") + ", " + pluralize(warnings, "warning")));
  }

  private Tree toJson(List<ManifestProblem> problems, boolean valid) {
    return new JsonObjectBuilder()
        .put("valid", Tree.of(valid))
        .put("errors", Tree.of(count(problems, "error")))
        .put("warnings", Tree.of(count(problems, "warning")))
        .put("files", Tree.ofStrings(manifest.files))
        .put("problems", Tree.of(problems.stream().map(RecordMapper::write).toList()))
        .build();
  }

  private static long count(List<ManifestProblem> problems, String severity) {
    return problems.stream().filter(problem -> problem.severity().equals(severity)).count();
  }
}
