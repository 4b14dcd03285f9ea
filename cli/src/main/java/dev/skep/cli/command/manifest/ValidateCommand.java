package dev.skep.cli.command.manifest;

import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.rest.ManifestProblem;
import dev.skep.cli.command.base.CliVersion;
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
      case json -> println(JsonWriter.pretty(ValidationJson.of(manifest.files, problems, valid)));
      case sarif ->
          println(
              JsonWriter.pretty(
                  SarifFormatter.of(problems, invocation().directory(), CliVersion.CURRENT)));
    }
    return (valid ? ExitCode.OK : ExitCode.FAILED).number();
  }

  private void printText(ReadResult result, List<ManifestProblem> problems) {
    ProblemFormatter formatter = new ProblemFormatter(result.sources(), result.inputs().files());
    problems.forEach(problem -> invocation().out().print(formatter.format(problem)));
    long errors = ValidationJson.count(problems, "error");
    long warnings = ValidationJson.count(problems, "warning");
    println(
        String.join(", ", manifest.files)
            + ": "
            + (problems.isEmpty()
                ? "valid"
                : pluralize(errors, "error") + ", " + pluralize(warnings, "warning")));
  }

  private static String pluralize(long number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }

  private void println(String line) {
    invocation().out().println(line);
  }
}
