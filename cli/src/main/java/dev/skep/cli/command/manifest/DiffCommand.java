package dev.skep.cli.command.manifest;

import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.ErrorHandler;
import dev.skep.cli.command.base.ImageOptions;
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
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "Output format: text or json")
  private Format format = Format.text;

  /** Output formats. */
  enum Format {
    text,
    json
  }

  @Override
  public Integer call() {
    try {
      ContextCheck.check(this, manifest);
      boolean pruned = manifest.isApplySet(invocation()) ? prune : !noPrune;
      Tree plan =
          new ManifestUpload(invocation(), manifest, parseOptions, images)
              .send(daemon(), true, pruned, false);
      ChangeReport changes = RecordMapper.read(plan, ChangeReport.class);
      if (format == Format.json) {
        println(JsonWriter.pretty(plan));
      } else {
        print(DiffFormatter.format(changes));
      }
      invocation().flushOutput();
      return DiffFormatter.isEmpty(changes) ? EXIT_NO_CHANGES : EXIT_CHANGES;
    } catch (CliException | DaemonException failure) {
      ErrorHandler.report(failure, invocation());
      return EXIT_ERROR;
    }
  }
}
