package dev.skep.cli.command.manifest;

import dev.skep.api.model.StackExpiry;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.RouteView;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.AbandonVolumeOption;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.DetachOption;
import dev.skep.cli.command.base.DurationConverter;
import dev.skep.cli.command.base.ExitCode;
import dev.skep.cli.command.base.IgnoreBudgetOption;
import dev.skep.cli.command.base.ImageOptions;
import dev.skep.cli.text.RouteFormatter;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** Implements {@code skep apply}, which updates a stack or an apply set to match its files. */
@Command(
    name = "apply",
    description = "Apply Compose files or manifests to the cluster in one transaction")
public final class ApplyCommand extends ClientCommand {
  @Mixin private ManifestFiles manifest = new ManifestFiles();
  @Mixin private ParseOptions parseOptions = new ParseOptions();
  @Mixin private ImageOptions images = new ImageOptions();
  @Mixin private WaitOptions waitOptions = new WaitOptions();

  @Option(
      names = "--dry-run",
      description = "Show what would change without applying it, like 'skep diff'")
  private boolean dryRun;

  @Option(
      names = "--no-prune",
      description = "Keep resources that were removed from the files as part of the stack")
  private boolean noPrune;

  @Option(
      names = "--prune",
      description =
          "Delete resources of the apply set that came from these files and are no longer in them (always on for a"
              + " single stack, unless --no-prune is set)")
  private boolean prune;

  @Option(
      names = "--build",
      description =
          "Build the images of services with a 'build' section and push them to the cluster")
  private boolean build;

  @Option(
      names = "--force",
      description =
          "Apply even if a running service is left without an eligible node, an omitted file or"
              + " --strict opens a port, an omitted file or profile removes something, all"
              + " services or stacks are removed, an external volume is missing, or a backup loses its password")
  private boolean force;

  @Mixin private AbandonVolumeOption abandon = new AbandonVolumeOption();

  @Mixin private IgnoreBudgetOption ignoreBudget = new IgnoreBudgetOption();

  @Option(
      names = "--ttl",
      paramLabel = "DURATION",
      converter = TtlConverter.class,
      description =
          "Remove the stack and the volumes that it created if it is not applied again within this"
              + " time, such as 8h or 3d")
  private Duration ttl = Duration.ZERO;

  @Mixin private DetachOption detach = new DetachOption();

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "Output format: text, or json to report the changes and the outcome")
  private Format format = Format.text;

  /** Converts the value of {@code --ttl}. */
  static final class TtlConverter implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      Duration ttl = DurationConverter.convertWithDays(text);
      if (ttl.toSeconds() < 1 || ttl.compareTo(StackExpiry.MAX_TTL) > 0) {
        throw new TypeConversionException(
            "invalid duration '%s': it must be between 1s and %dd"
                .formatted(text, StackExpiry.MAX_TTL.toDays()));
      }
      return ttl;
    }
  }

  /** Output formats. */
  enum Format {
    text,
    json
  }

  @Override
  public Integer call() {
    if (prune && noPrune) {
      throw CliException.usage("--prune and --no-prune cannot be used together");
    }
    manifest.useDefaults(invocation(), parseOptions.dialect());
    boolean isApplySet = manifest.isApplySet(invocation());
    if (isApplySet && noPrune) {
      throw CliException.usage(
          "--no-prune applies only to the Compose files of a single stack; an apply set is pruned"
              + " only with --prune");
    }
    if (isApplySet && !ttl.isZero()) {
      throw CliException.usage(
          "--ttl applies only to the Compose files of a single stack; an apply set cannot expire");
    }
    ContextCheck.check(this, manifest);
    if (format == Format.json) {
      return applyWithJson(isApplySet ? prune : !noPrune);
    }
    ManifestUpload upload =
        new ManifestUpload(invocation(), manifest, parseOptions, images)
            .withTtl(ttl)
            .build(daemon(), build);
    ChangeReport changes =
        RecordMapper.read(
            upload.send(
                daemon(), dryRun, isApplySet ? prune : !noPrune, force, abandon, ignoreBudget),
            ChangeReport.class);
    print(ChangeFormatter.format(changes, dryRun));
    if (!ttl.isZero()) {
      println(
          "Stack %s %s in %s, together with the volumes that it creates"
              .formatted(
                  changes.stack(), dryRun ? "would expire" : "expires", StackExpiry.format(ttl)));
    }
    if (detach.waits() && !dryRun) {
      waitOptions.awaitStacks(this, upload.stacks(), changes);
    }
    List<RouteView> routes = routes(upload, changes, detach.waits());
    print(RouteFormatter.summary(routes));
    if (detach.waits()) {
      AppliedRoutes.requireNoneFailed(routes);
    }
    return ok();
  }

  private List<RouteView> routes(
      ManifestUpload upload, ChangeReport changes, boolean awaitPending) {
    return awaitPending
        ? AppliedRoutes.await(this, waitOptions.waiter(this), upload, changes)
        : AppliedRoutes.fetch(this, upload, changes);
  }

  /** Prints one JSON object, unless the daemon's response was lost and the outcome is unknown. */
  private int applyWithJson(boolean pruned) {
    ManifestUpload upload;
    Tree report;
    try {
      upload =
          new ManifestUpload(invocation(), manifest, parseOptions, images)
              .withTtl(ttl)
              .build(daemon(), build);
      report = upload.send(daemon(), dryRun, pruned, force, abandon, ignoreBudget);
    } catch (CliException | DaemonException e) {
      if (!(e instanceof DaemonException failure
          && (failure.isTransient() || failure.hasCode(ErrorResponse.OUTCOME_UNKNOWN)))) {
        String message = String.valueOf(e.getMessage());
        printOutcome(
            Scalar.NULL_VALUE,
            "rejected",
            message.isEmpty() ? "invalid manifests; see standard error" : message);
      }
      throw e;
    }
    ChangeReport changes = RecordMapper.read(report, ChangeReport.class);
    if (!detach.waits() || dryRun) {
      String outcome = dryRun || DiffFormatter.isEmpty(changes) ? "unchanged" : "applied";
      printOutcome(withRoutes(report, routes(upload, changes, false)), outcome, "");
      return ok();
    }
    try {
      waitOptions.withQuiet(true).awaitStacks(this, upload.stacks(), changes);
    } catch (CliException e) {
      if (e.code() == ExitCode.NOT_CONVERGED) {
        Map<String, Tree> fields = new LinkedHashMap<>(report.fields());
        fields.put("reasons", RecordMapper.toTree(waitOptions.failureReasons()));
        printOutcome(Tree.of(fields), waitOptions.failureOutcome(), String.valueOf(e.getMessage()));
      } else {
        printOutcome(report, "unknown", String.valueOf(e.getMessage()));
      }
      throw e;
    }
    List<RouteView> routes;
    try {
      routes = routes(upload, changes, true);
    } catch (CliException e) {
      if (e.code() == ExitCode.NOT_CONVERGED) {
        Tree pending = withRoutes(report, routes(upload, changes, false));
        printOutcome(pending, "timed-out", String.valueOf(e.getMessage()));
      } else {
        printOutcome(report, "unknown", String.valueOf(e.getMessage()));
      }
      throw e;
    }
    try {
      AppliedRoutes.requireNoneFailed(routes);
    } catch (CliException e) {
      printOutcome(withRoutes(report, routes), "failed", String.valueOf(e.getMessage()));
      throw e;
    }
    printOutcome(withRoutes(report, routes), "converged", "");
    return ok();
  }

  private static Tree withRoutes(Tree report, List<RouteView> routes) {
    Map<String, Tree> fields = new LinkedHashMap<>(report.fields());
    if (!routes.isEmpty()) {
      fields.put("routes", RecordMapper.toTree(routes));
    }
    return Tree.of(fields);
  }

  private void printOutcome(Tree report, String outcome, String message) {
    Map<String, Tree> fields = new LinkedHashMap<>();
    fields.put("outcome", Tree.of(outcome));
    fields.put("message", Tree.of(message));
    fields.putAll(report.fields());
    println(JsonWriter.pretty(Tree.of(fields)));
  }
}
