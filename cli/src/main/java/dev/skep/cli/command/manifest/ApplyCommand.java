package dev.skep.cli.command.manifest;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.ImageOptions;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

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
          "Delete resources of the apply set that were removed from the files (always on for a"
              + " single stack, unless --no-prune is set)")
  private boolean prune;

  @Option(
      names = "--force",
      description =
          "Apply even if a running service is left without an eligible node, or --prune removes"
              + " every stack of the apply set")
  private boolean force;

  @Option(
      names = {"-w", "--wait"},
      description = "Wait until all services are running and stable")
  private boolean wait;

  @Override
  public Integer call() throws InterruptedException {
    if (prune && noPrune) {
      throw CliException.usage("--prune and --no-prune cannot be used together");
    }
    boolean isApplySet = manifest.isApplySet(invocation());
    if (isApplySet && noPrune) {
      throw CliException.usage(
          "--no-prune applies only to the Compose files of a single stack; an apply set is pruned"
              + " only with --prune");
    }
    ContextCheck.check(this, manifest);
    ManifestUpload upload = new ManifestUpload(invocation(), manifest, parseOptions, images);
    DaemonClient daemon = daemon();
    ChangeReport changes =
        RecordMapper.read(
            upload.send(daemon, dryRun, isApplySet ? prune : !noPrune, force), ChangeReport.class);
    print(ChangeFormatter.format(changes, dryRun));
    return wait && !dryRun
        ? waitOptions.awaitStacks(invocation(), daemon, upload.stacks(), changes)
        : ok();
  }
}
