package dev.skep.cli.command.manifest;

import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.ManifestProblem;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.AbandonVolumeOption;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.ErrorHandler;
import dev.skep.cli.command.base.IgnoreBudgetOption;
import dev.skep.cli.command.base.ImageOptions;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code skep diff}, which shows what applying the files would change. It uses the exit
 * codes of {@code diff(1)}, so that scripts can distinguish differences from errors.
 */
@Command(
    name = "diff",
    description = "Show what applying the files would change (exit code 0: no changes, 1: changes)")
public final class DiffCommand extends ClientCommand {
  private static final int EXIT_NO_CHANGES = 0;
  private static final int EXIT_CHANGES = 1;
  private static final int EXIT_ERROR = 2;

  @Mixin private ManifestFiles manifest = new ManifestFiles();
  @Mixin private ParseOptions parseOptions = new ParseOptions();
  @Mixin private ImageOptions images = new ImageOptions();

  @Option(names = "--no-prune", description = "Ignore resources that were removed from the files")
  private boolean noPrune;

  @Option(
      names = "--prune",
      description =
          "Include the resources that 'skep apply --prune' would delete from the apply set")
  private boolean prune;

  @Option(
      names = "--build",
      description = "Build the images of services with a 'build' section, without pushing them")
  private boolean build;

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "Output format: text, json or markdown")
  private Format format = Format.text;

  @Option(
      names = "--source",
      paramLabel = "SOURCE",
      description = "Compare with the repository of a Git source instead of local files")
  private String source = "";

  @Option(
      names = "--ref",
      paramLabel = "REF",
      description = "Branch, tag, full ref or commit ID for --source (default: the source's ref)")
  private String ref = "";

  /** Output formats. */
  enum Format {
    text,
    json,
    markdown
  }

  @Override
  public Integer call() {
    try {
      Tree plan = source.isEmpty() ? planFiles() : planSource();
      ChangeReport changes = RecordMapper.read(plan, ChangeReport.class);
      print(
          switch (format) {
            case text -> DiffFormatter.format(changes);
            case json -> JsonWriter.pretty(plan) + "\n";
            case markdown -> DiffFormatter.markdown(changes);
          });
      invocation().flushOutput();
      return DiffFormatter.isEmpty(changes) ? EXIT_NO_CHANGES : EXIT_CHANGES;
    } catch (CliException | DaemonException failure) {
      ErrorHandler.report(failure, invocation());
      return EXIT_ERROR;
    }
  }

  private Tree planFiles() {
    if (!ref.isEmpty()) {
      throw CliException.usage("--ref requires --source");
    }
    manifest.useDefaults(invocation(), parseOptions.dialect());
    ContextCheck.check(this, manifest);
    boolean pruned = manifest.isApplySet(invocation()) ? prune : !noPrune;
    return new ManifestUpload(invocation(), manifest, parseOptions, images)
        .build(daemon(), build)
        .send(daemon(), true, pruned, false, new AbandonVolumeOption(), new IgnoreBudgetOption());
  }

  private Tree planSource() {
    if (!manifest.isEmpty() || prune || noPrune || build) {
      throw CliException.usage(
          "--source uses the source's files and settings; remove -f, --build, --prune and --no-prune");
    }
    ProblemFormatter problems = new ProblemFormatter(List.of(), Map.of());
    try {
      Tree plan =
          daemon()
              .get(
                  "/gitsources/"
                      + DaemonClient.encode(source)
                      + "/diff?ref="
                      + DaemonClient.encode(ref));
      problems.print(
          RecordMapper.readAll(plan.at("warnings"), ManifestProblem.class), invocation().err());
      return plan;
    } catch (DaemonException e) {
      if (!e.hasCode(ErrorResponse.INVALID_MANIFEST)) {
        throw e;
      }
      problems.print(e.error().problems(), invocation().err());
      throw CliException.failed("");
    }
  }
}
