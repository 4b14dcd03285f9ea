package dev.skep.cli.command.top;

import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.InteractiveTerminal;
import dev.skep.cli.command.base.OutputFormat;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code skep top}, which shows the resource usage of nodes and services. */
@Command(
    name = "top",
    description = "Display a live view of the resource usage of nodes and services")
public final class TopCommand extends ClientCommand {
  @Mixin private OutputFormat outputFormat = new OutputFormat();

  @Option(
      names = "--once",
      description = "Print the usage once and exit (the default when output is not a terminal)")
  private boolean once;

  @Override
  public Integer call() {
    DaemonClient daemon = daemon();
    if (outputFormat.isMachineReadable()) {
      print(outputFormat.render(daemon.get("/usage"), () -> ""));
      return ok();
    }
    if (once || !invocation().terminal() || !InteractiveTerminal.isStdinTerminal()) {
      print(TopSession.renderPlain(daemon));
      return ok();
    }
    try {
      TopSession.run(invocation(), clusterClient());
    } catch (IOException e) {
      throw CliException.failed("cannot read from the terminal: " + e.getMessage());
    }
    return ok();
  }
}
