package dev.skep.cli.command.service;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.IgnoreBudgetOption;
import dev.skep.cli.command.manifest.ProblemFormatter;
import dev.skep.cli.command.manifest.WaitOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Implements {@code skep service restart}, which is an update that changes nothing else. */
@Command(
    name = "restart",
    description = "Replace the tasks of one or more services, in the same way as an update")
final class ServiceRestartCommand extends ClientCommand {
  @Mixin private IgnoreBudgetOption ignoreBudget = new IgnoreBudgetOption();
  @Mixin private ConvergeOptions convergeOptions = new ConvergeOptions();

  @Parameters(paramLabel = "SERVICE", arity = "1..*", description = "Service name or ID")
  private List<String> services = new ArrayList<>();

  @Override
  public Integer call() {
    List<WaitOptions.CommittedChange> changes = new ArrayList<>();
    int code = forEachArgument(services, service -> changes.add(restart(service)));
    return Math.max(code, convergeOptions.awaitConvergence(this, changes));
  }

  private WaitOptions.CommittedChange restart(String service) {
    ChangeReport report =
        RecordMapper.read(
            daemon()
                .patch(
                    ignoreBudget.addTo(DaemonClient.servicePath(service)),
                    new ServiceView.UpdateRequest(Map.of("force", List.of("true")), List.of())),
            ChangeReport.class);
    ProblemFormatter.printWarnings(report, invocation().err());
    println(service);
    return WaitOptions.CommittedChange.of(service, report);
  }
}
