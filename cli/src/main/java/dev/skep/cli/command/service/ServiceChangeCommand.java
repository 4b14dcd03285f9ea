package dev.skep.cli.command.service;

import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.RegistryView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.FlagOptions;
import dev.skep.cli.command.manifest.ProblemFormatter;
import dev.skep.cli.command.manifest.WaitOptions;
import dev.skep.cli.command.registry.DockerCredentialStore;
import dev.skep.manifests.flags.ServiceFlag.Scope;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

/** Base class for {@code service create} and {@code service update}. */
abstract class ServiceChangeCommand extends ClientCommand {
  private static final String WITH_REGISTRY_AUTH = "with-registry-auth";

  protected final FlagOptions flags;

  @Mixin private ConvergeOptions convergeOptions = new ConvergeOptions();

  protected ServiceChangeCommand(Scope verb) {
    flags = new FlagOptions(verb);
  }

  @Override
  public CommandLine commandLine() {
    CommandLine line = super.commandLine();
    flags.addTo(line.getCommandSpec());
    // As in Docker, the last value of a repeated boolean flag wins.
    return line.setOverwrittenOptionsAllowed(true);
  }

  /**
   * Returns the credentials for the image if {@code --with-registry-auth} is set, and removes that
   * flag so that it is not sent to the daemon.
   *
   * @param image supplies the service's image
   */
  protected List<RegistryView.Login> logins(
      Map<String, List<String>> flagValues, Supplier<String> image) {
    List<String> values = flagValues.getOrDefault(WITH_REGISTRY_AUTH, List.of());
    flagValues.remove(WITH_REGISTRY_AUTH);
    return !values.isEmpty() && values.getLast().equals("true")
        ? new DockerCredentialStore(invocation().environment())
            .forImages(Stream.of(image.get()), invocation().err())
        : List.of();
  }

  /** Prints the warnings for a change and waits for the service to converge. */
  protected int finish(DaemonClient daemon, String service, ChangeReport report) {
    ProblemFormatter.printWarnings(report, invocation().err());
    println(service);
    return convergeOptions.awaitConvergence(
        this, List.of(WaitOptions.CommittedChange.of(service, report)));
  }
}
