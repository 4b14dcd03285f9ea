package dev.skep.cli.command.manifest;

import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.rest.ManifestProblem;
import dev.skep.cli.command.base.ExitCode;
import dev.skep.cli.command.base.Subcommand;
import dev.skep.manifests.ManifestReader;
import dev.skep.manifests.NormalizeResult;
import dev.skep.manifests.ReadOptions;
import dev.skep.manifests.input.ReferencedFiles;
import dev.skep.manifests.normalize.PrintedForm;
import dev.skep.manifests.support.FeatureCheck;
import dev.skep.manifests.yaml.YamlWriter;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/**
 * Implements {@code skep render}, which prints the merged Compose files in canonical form, or the
 * requests that {@code docker stack deploy} would send, without contacting a daemon.
 */
@Command(name = "render", description = "Print merged Compose files in canonical form")
public final class RenderCommand extends Subcommand implements Callable<Integer> {
  /** Placeholder stack name for output formats that do not depend on it. */
  private static final String PLACEHOLDER_STACK_NAME = "stack";

  @Mixin private ManifestFiles manifest = new ManifestFiles();
  @Mixin private ParseOptions parseOptions = new ParseOptions();

  @Option(
      names = {"-o", "--output", "--format"},
      paramLabel = "FORMAT",
      converter = FormatConverter.class,
      description =
          "Output format: yaml, json, or docker-api (the requests that 'docker stack deploy'"
              + " sends)")
  private Format format = Format.YAML;

  /** Output formats. */
  enum Format {
    YAML,
    JSON,
    DOCKER_API
  }

  /** Parses the name of an output format. */
  static final class FormatConverter implements ITypeConverter<Format> {
    @Override
    public Format convert(String name) {
      return switch (name) {
        case "yaml" -> Format.YAML;
        case "json" -> Format.JSON;
        case "docker-api" -> Format.DOCKER_API;
        default -> throw new TypeConversionException("must be yaml, json or docker-api");
      };
    }
  }

  @Override
  public Integer call() {
    manifest.useDefaults(invocation(), parseOptions.dialect());
    ManifestFiles.LoadedStack loaded =
        manifest.load(invocation(), format == Format.DOCKER_API ? "" : PLACEHOLDER_STACK_NAME);
    ReadOptions options = parseOptions.toReadOptions(loaded, FeatureCheck.SKIPPED);
    NormalizeResult result =
        format == Format.DOCKER_API
            ? ManifestReader.requests(
                loaded.sources(),
                loaded.environment(),
                ReferencedFiles.onDisk(loaded.directory().getFileSystem()),
                options)
            : ManifestReader.normalize(
                loaded.sources(),
                loaded.environment(),
                ReferencedFiles.onDisk(loaded.directory().getFileSystem()),
                options);
    new ProblemFormatter(loaded.sources(), Map.of())
        .print(result.problems().stream().map(ManifestProblem::of).toList(), invocation().err());
    boolean rejected = parseOptions.treatsWarningsAsErrors() && !result.problems().isEmpty();
    if (rejected || !(result instanceof NormalizeResult.Accepted accepted)) {
      return ExitCode.FAILED.number();
    }
    print(accepted.file());
    return ok();
  }

  private void print(Mapping tree) {
    Mapping printed =
        parseOptions.isStrict() && format == Format.YAML ? PrintedForm.of(tree) : tree;
    print(format == Format.YAML ? YamlWriter.write(printed) : JsonWriter.pretty(printed) + "\n");
  }
}
