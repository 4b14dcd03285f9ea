package dev.skep.cli.command.service;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.RegistryView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.base.AbandonVolumeOption;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.EnvironmentResolver;
import dev.skep.cli.command.base.ForceOption;
import dev.skep.cli.command.base.IgnoreBudgetOption;
import dev.skep.manifests.flags.ServiceFlag.Scope;
import java.util.List;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code skep service update}. */
@Command(
    name = "update",
    description = "Update a service (tasks are replaced only if the task template changes)")
final class ServiceUpdateCommand extends ServiceChangeCommand {
  /** Docker's flag for replacing the tasks. It confirms nothing. */
  private static final String FORCE = "force";

  @Option(
      names = "--rollback",
      arity = "0..1",
      fallbackValue = "true",
      paramLabel = "true|false",
      description = "Roll back to the previous configuration")
  private boolean rollback;

  @Option(
      names = "--accept-risk",
      description =
          "Update even if a running service is left without an eligible node or its pushed image, or a volume gets a second writer")
  private boolean acceptRisk;

  @Mixin private AbandonVolumeOption abandon = new AbandonVolumeOption();
  @Mixin private IgnoreBudgetOption ignoreBudget = new IgnoreBudgetOption();

  @Parameters(paramLabel = "SERVICE", description = "Name, ID or unique ID prefix")
  private String service = "";

  ServiceUpdateCommand() {
    super(Scope.UPDATE);
  }

  @Override
  public Integer call() {
    Map<String, List<String>> flagValues = flags.specifiedFlags();
    flagValues.computeIfPresent(
        "env-add", (name, added) -> new EnvironmentResolver(invocation()).resolve(added));
    DaemonClient daemon = daemon();
    String path = DaemonClient.servicePath(service);
    if (rollback && !Set.of(FORCE).containsAll(flagValues.keySet())) {
      throw CliException.usage("other flags may not be combined with --rollback");
    }
    List<RegistryView.Login> logins =
        logins(
            flagValues,
            () ->
                flagValues.containsKey("image")
                    ? flagValues.get("image").getLast()
                    : daemon.get(path).at("service").at("image").text());
    ChangeReport report =
        RecordMapper.read(
            rollback
                ? daemon.post(withOptions(path + "/rollback"))
                : daemon.patch(
                    withOptions(path), new ServiceView.UpdateRequest(flagValues, logins)),
            ChangeReport.class);
    return finish(daemon, service, report);
  }

  private String withOptions(String path) {
    return ignoreBudget.addTo(abandon.addTo(ForceOption.addTo(path, acceptRisk)));
  }
}
