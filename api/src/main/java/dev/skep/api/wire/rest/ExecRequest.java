package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;

/**
 * A request to run an additional command in a task's container.
 *
 * @param command the executable and its arguments
 * @param input whether to attach the client's input to the command's standard input
 * @param terminal whether to allocate a pseudo-terminal
 * @param user the user name or ID, optionally with a group; empty to use the container's user
 * @param directory the working directory; empty to use the container's working directory
 * @param environment additional environment variables, as {@code NAME=value}
 */
public record ExecRequest(
    List<String> command,
    boolean input,
    boolean terminal,
    String user,
    String directory,
    List<String> environment) {
  public ExecRequest {
    command = Immutable.list(command);
    user = Immutable.string(user);
    directory = Immutable.string(directory);
    environment = Immutable.list(environment);
  }
}
