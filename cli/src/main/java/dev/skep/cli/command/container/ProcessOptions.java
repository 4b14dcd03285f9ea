package dev.skep.cli.command.container;

import dev.skep.api.wire.rest.ExecRequest;
import dev.skep.cli.command.base.EnvironmentResolver;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/** The options that {@code skep exec} and {@code skep run} share. */
final class ProcessOptions {
  @Option(
      names = {"-u", "--user"},
      paramLabel = "USER[:GROUP]",
      description = "User to run the command as (default: the container's user)")
  private String user = "";

  @Option(
      names = {"-w", "--workdir"},
      paramLabel = "DIR",
      description = "Working directory inside the container")
  private String directory = "";

  @Option(
      names = {"-e", "--env"},
      paramLabel = "NAME[=VALUE]",
      description = "Set an environment variable (without a value, the local value is used)")
  private List<String> variables = new ArrayList<>();

  ExecRequest toRequest(List<String> command, ProcessStreams streams) {
    return new ExecRequest(
        List.copyOf(command),
        streams.interactive(),
        streams.terminal(),
        user,
        directory,
        new EnvironmentResolver(streams.invocation()).resolve(variables));
  }
}
