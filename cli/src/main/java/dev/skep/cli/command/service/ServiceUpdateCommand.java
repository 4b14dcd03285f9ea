package dev.skep.cli.command.service;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.RegistryView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.EnvironmentResolver;
import dev.skep.manifests.flags.ServiceFlag.Scope;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code skep service update}. */
@Command(
    name = "update",
    description = "Update a service (tasks are replaced only if the task template changes)")
final class ServiceUpdateCommand extends ServiceChangeCommand {
  @Option(
      names = "--rollback",
      arity = "0..1",
      fallbackValue = "true",
      paramLabel = "true|false",
      description = "Roll back to the previous configuration")
  private boolean rollback;

  @Parameters(paramLabel = "SERVICE", description = "Name, ID or unique ID prefix")
  private String service = "";

  ServiceUpdateCommand() {
    super(Scope.UPDATE);
  }

  @Override
  public Integer call() throws InterruptedException {
    Map<String, List<String>> flagValues = flags.specifiedFlags();
    flagValues.computeIfPresent(
        "env-add", (name, added) -> new EnvironmentResolver(invocation()).resolve(added));
    DaemonClient daemon = daemon();
    String path = DaemonClient.servicePath(service);
    if (rollback && !flagValues.isEmpty()) {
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
                ? daemon.post(path + "/rollback")
                : daemon.patch(path, new ServiceView.UpdateRequest(flagValues, logins)),
            ChangeReport.class);
    return finish(daemon, service, report);
  }
}
