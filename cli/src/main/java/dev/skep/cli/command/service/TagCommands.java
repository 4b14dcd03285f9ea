package dev.skep.cli.command.service;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.IgnoreBudgetOption;
import dev.skep.cli.command.base.Subcommand;
import dev.skep.cli.command.list.ListCommand;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.command.manifest.ChangeFormatter;
import dev.skep.cli.command.manifest.ProblemFormatter;
import dev.skep.cli.command.manifest.WaitOptions;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Implements the {@code skep image} commands that compare services with their image tags. */
public final class TagCommands {
  private TagCommands() {}

  /** Adds the commands to those of {@code skep image}. */
  public static void addTo(Map<String, Supplier<Subcommand>> commands) {
    commands.put("outdated", Outdated::new);
    commands.put("update", Update::new);
  }

  @Command(name = "outdated", description = "List the services whose image tag has a new digest")
  static final class Outdated extends ListCommand {
    @Override
    public Integer call() {
      Map<Boolean, List<Tree>> byFailure =
          read(Listing.OUTDATED_IMAGES.path()).items().stream()
              .collect(Collectors.partitioningBy(row -> row.at("latest").text().isEmpty()));
      print(Listing.OUTDATED_IMAGES, Tree.of(byFailure.getOrDefault(false, List.of())));
      List<String> failures =
          byFailure.getOrDefault(true, List.of()).stream()
              .map(row -> row.at("status").text())
              .distinct()
              .toList();
      if (!failures.isEmpty()) {
        throw CliException.failed("the list is incomplete:\n" + String.join("\n", failures));
      }
      return ok();
    }
  }

  @Command(
      name = "update",
      description =
          "Update a service, and those of its stack with the same image, to the tag's digest")
  static final class Update extends ClientCommand {
    @Mixin private IgnoreBudgetOption ignoreBudget = new IgnoreBudgetOption();
    @Mixin private ConvergeOptions convergeOptions = new ConvergeOptions();

    @Parameters(paramLabel = "SERVICE", description = "Service name or ID")
    private String service = "";

    @Override
    public Integer call() {
      ChangeReport report =
          RecordMapper.read(
              daemon()
                  .post(ignoreBudget.addTo(DaemonClient.servicePath(service) + "/update-image")),
              ChangeReport.class);
      ProblemFormatter.printWarnings(report, invocation().err());
      List<WaitOptions.CommittedChange> changes =
          WaitOptions.CommittedChange.updatesOutside(List.of(), report);
      print(
          changes.isEmpty()
              ? "Service " + service + " has the latest image.\n"
              : ChangeFormatter.format(report, false));
      return convergeOptions.awaitConvergence(this, changes);
    }
  }
}
