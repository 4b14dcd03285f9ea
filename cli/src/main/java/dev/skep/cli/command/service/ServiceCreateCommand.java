package dev.skep.cli.command.service;

import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.RegistryView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.EnvironmentResolver;
import dev.skep.manifests.flags.InvalidFlagException;
import dev.skep.manifests.flags.ServiceChange;
import dev.skep.manifests.flags.ServiceFlag.Scope;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code skep service create}. */
@Command(name = "create", description = "Create a service")
final class ServiceCreateCommand extends ServiceChangeCommand {
  @Option(
      names = "--env-file",
      paramLabel = "FILE",
      description = "Read environment variables from a file")
  private List<String> envFiles = new ArrayList<>();

  @Parameters(
      arity = "1..*",
      paramLabel = "IMAGE [COMMAND] [ARG...]",
      hideParamSyntax = true,
      description = "Image to run, optionally followed by a command and its arguments")
  private List<String> arguments = new ArrayList<>();

  ServiceCreateCommand() {
    super(Scope.CREATE);
  }

  @Override
  public CommandLine commandLine() {
    return super.commandLine().setStopAtPositional(true);
  }

  @Override
  public Integer call() {
    Map<String, List<String>> flagValues = flags.specifiedFlags();
    List<String> variables =
        new EnvironmentResolver(invocation())
            .resolve(envFiles, flagValues.getOrDefault("env", List.of()));
    if (!variables.isEmpty()) {
      flagValues.put("env", variables);
    }
    List<RegistryView.Login> logins = logins(flagValues, arguments::getFirst);
    List<String> args = arguments.subList(1, arguments.size());
    validateFlags(args, flagValues);
    DaemonClient daemon = daemon();
    ChangeReport report =
        daemon.post(
            "/services",
            new ServiceView.CreateRequest(arguments.getFirst(), args, flagValues, logins),
            ChangeReport.class);
    return finish(daemon, report.changes().getFirst().id(), report);
  }

  /**
   * Reports invalid flags as a usage error. Unsupported features are left for the cluster to
   * report.
   */
  private void validateFlags(List<String> args, Map<String, List<String>> flagValues) {
    try {
      ServiceChange.create(arguments.getFirst(), args, flagValues);
    } catch (InvalidFlagException e) {
      if (!e.isUnsupported()) {
        throw CliException.usage(e.problem());
      }
    }
  }
}
