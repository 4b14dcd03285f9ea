package dev.skep.cli.command.stack;

import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.StackView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.base.AbandonVolumeOption;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.DetachOption;
import dev.skep.cli.command.base.ForceOption;
import dev.skep.cli.command.base.IgnoreBudgetOption;
import dev.skep.cli.command.manifest.ChangeFormatter;
import dev.skep.cli.command.manifest.ProblemFormatter;
import dev.skep.cli.command.manifest.WaitOptions;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code skep stack rollback}. */
@Command(
    name = "rollback",
    description =
        "Roll back a stack's services, networks, secrets and configs together, or restore a removed stack")
final class StackRollbackCommand extends ClientCommand {
  @Parameters(paramLabel = "STACK", description = "Stack name")
  private String stack = "";

  @Option(
      names = "--to",
      paramLabel = "REVISION",
      description =
          "Revision to roll back to, as listed by 'skep stack history' (default: the latest"
              + " earlier revision that converged)")
  private long to;

  @Option(names = "--dry-run", description = "Show what would change without applying it")
  private boolean dryRun;

  @Mixin private DetachOption detach = new DetachOption();

  @Mixin private WaitOptions waitOptions = new WaitOptions();

  @Option(
      names = "--force",
      description =
          "Roll back even if a service is left without an eligible node or its pushed image, a private port is opened, a backup loses its password, or a Git source reverts the change")
  private boolean force;

  @Mixin private AbandonVolumeOption abandon = new AbandonVolumeOption();

  @Mixin private IgnoreBudgetOption ignoreBudget = new IgnoreBudgetOption();

  @Override
  public Integer call() {
    DaemonClient daemon = daemon();
    ChangeReport changes =
        daemon.post(
            ignoreBudget.addTo(
                abandon.addTo(
                    ForceOption.addTo(DaemonClient.stackPath(stack) + "/rollback", force))),
            new StackView.RollbackRequest(to, dryRun),
            ChangeReport.class);
    ProblemFormatter.printWarnings(changes, invocation().err());
    print(ChangeFormatter.format(changes, dryRun));
    if (detach.waits() && !dryRun) {
      waitOptions.awaitStacks(this, List.of(stack), changes);
    }
    return ok();
  }
}
