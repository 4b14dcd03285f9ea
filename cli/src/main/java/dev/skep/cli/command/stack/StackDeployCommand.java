package dev.skep.cli.command.stack;

import dev.skep.api.value.NameRules;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.ChangeReport.ObjectChange;
import dev.skep.api.wire.rest.RouteView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.base.AbandonVolumeOption;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.IgnoreBudgetOption;
import dev.skep.cli.command.base.ImageOptions;
import dev.skep.cli.command.manifest.AppliedRoutes;
import dev.skep.cli.command.manifest.ChangeFormatter;
import dev.skep.cli.command.manifest.ContextCheck;
import dev.skep.cli.command.manifest.ManifestFiles;
import dev.skep.cli.command.manifest.ManifestUpload;
import dev.skep.cli.command.manifest.ParseOptions;
import dev.skep.cli.command.manifest.WaitOptions;
import dev.skep.cli.text.RouteFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code skep stack deploy}, which applies a single stack with the options, defaults and
 * output of {@code docker stack deploy}.
 */
@Command(
    name = "deploy",
    aliases = "up",
    description = "Deploy or update a stack (like 'skep apply', but with Docker's flags)")
final class StackDeployCommand extends ClientCommand {
  @Option(
      names = {"-c", "--compose-file"},
      paramLabel = "FILE",
      required = true,
      split = ",",
      description =
          "Path to a Compose file, or - for standard input (can be repeated; later files override"
              + " earlier ones)")
  private List<String> files = new ArrayList<>();

  @Option(
      names = "--prune",
      arity = "0..1",
      fallbackValue = "true",
      paramLabel = "true|false",
      description = "Delete resources that were removed from the files (by default they are kept)")
  private boolean prune;

  @Mixin private ImageOptions images = new ImageOptions();

  @Option(
      names = {"-d", "--detach"},
      arity = "0..1",
      fallbackValue = "true",
      paramLabel = "true|false",
      description =
          "Exit immediately instead of waiting for the services to converge (default: true)")
  private boolean detach = true;

  @Option(
      names = {"-q", "--quiet"},
      arity = "0..1",
      fallbackValue = "true",
      paramLabel = "true|false",
      description = "Suppress progress output")
  private boolean quiet;

  @Mixin private WaitOptions waitOptions = new WaitOptions();

  @Option(
      names = "--force",
      description =
          "Deploy even if a running service is left without an eligible node, a private port is opened, or a backup loses its password")
  private boolean force;

  @Mixin private AbandonVolumeOption abandon = new AbandonVolumeOption();

  @Mixin private IgnoreBudgetOption ignoreBudget = new IgnoreBudgetOption();

  @Parameters(paramLabel = "STACK", description = "Stack name")
  private String stack = "";

  @Override
  public Integer call() {
    NameRules.validateObjectName(stack)
        .ifPresent(problem -> {
          throw CliException.usage("invalid stack: " + problem);
        });
    ManifestFiles manifest = ManifestFiles.ofStack(stack, files);
    manifest.requireSingleStack(invocation(), "-c");
    ContextCheck.check(this, manifest);
    ManifestUpload upload =
        new ManifestUpload(invocation(), manifest, ParseOptions.forStackDeploy(), images);
    DaemonClient daemon = daemon();
    ChangeReport changes =
        RecordMapper.read(
            upload.send(daemon, false, prune, force, abandon, ignoreBudget), ChangeReport.class);
    changes.changes().forEach(change -> describe(change).ifPresent(this::println));
    if (!detach) {
      waitOptions.withQuiet(quiet).awaitStacks(this, List.of(stack), changes);
    }
    List<RouteView> routes =
        detach
            ? AppliedRoutes.fetch(this, upload, changes)
            : AppliedRoutes.await(this, waitOptions.waiter(this), upload, changes);
    print(RouteFormatter.summary(routes));
    if (!detach) {
      AppliedRoutes.requireNoneFailed(routes);
    }
    return ok();
  }

  /**
   * Returns the line that Docker prints for a change. Docker reports an update for every existing
   * service, even an unchanged one, but does not report updates of other objects.
   */
  private static Optional<String> describe(ObjectChange change) {
    return switch (change.action()) {
      case "created", "removed" -> Optional.of(ChangeFormatter.format(change));
      case "updated", "unchanged" ->
          change.kind().equals("service")
              ? Optional.of("Updating service " + change.name() + " (id: " + change.id() + ")")
              : Optional.empty();
      default -> Optional.empty();
    };
  }
}
