package dev.skep.testbed;

import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.TestBedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The latest Docker CLI from Debian sid, with the {@code compose} and {@code buildx} plugins. It
 * must run on a host that has the latest engine, because it needs the C library installed with that
 * engine.
 */
public final class LatestDockerCli {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private final Host host;
  private final Path directory;

  private LatestDockerCli(Host host, Path directory) {
    this.host = host;
    this.directory = directory;
  }

  /**
   * Returns the CLI for a host, downloading it if it is not cached on this machine.
   *
   * @throws TestBedException if the download fails
   */
  public static LatestDockerCli forHost(Host host, TestBed bed) {
    Path directory = SidPackages.CLIENT.get(Path.of(bed.script("sid.sh")));
    Path plugins = host.directory().resolve("newest-cli/cli-plugins");
    try {
      if (!Files.exists(plugins)) {
        Files.createDirectories(plugins.getParent());
        Files.createSymbolicLink(plugins, directory.resolve("libexec/docker/cli-plugins"));
      }
    } catch (IOException e) {
      throw new TestBedException("cannot link %s: %s".formatted(plugins, e), e);
    }
    return new LatestDockerCli(host, directory);
  }

  /**
   * Runs the CLI and waits for it to exit.
   *
   * @param socket the socket of a Docker-compatible API
   * @param environment environment variables that Compose files may reference
   */
  public ExecResult run(Path socket, Map<String, String> environment, String... arguments) {
    return runProgram(directory.resolve("bin/docker"), socket, environment, arguments);
  }

  /** Runs another program like {@link #run}. It finds this CLI as the {@code docker} command. */
  public ExecResult runProgram(
      Path program, Path socket, Map<String, String> environment, String... arguments) {
    List<String> command = new ArrayList<>(List.of("env"));
    environment(socket, environment).forEach((name, value) -> command.add(name + "=" + value));
    command.add(program.toString());
    command.addAll(List.of(arguments));
    return host.exec(command, TIMEOUT);
  }

  /** Adds the variables with which a program finds this CLI, its plugins, and the given API. */
  public Map<String, String> environment(Path socket, Map<String, String> others) {
    Map<String, String> variables = new HashMap<>(others);
    variables.putIfAbsent(
        "PATH",
        Stream.concat(Stream.of(directory.resolve("bin")), Command.searchPath().stream())
            .map(Path::toString)
            .collect(Collectors.joining(":")));
    variables.put("DOCKER_HOST", "unix://" + socket);
    variables.put("DOCKER_CONFIG", host.directory().resolve("newest-cli").toString());
    return variables;
  }
}
