package dev.skep.testbed.process;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The specification of a process to run on a host.
 *
 * @param name the name used to look the process up, consisting of letters, digits, {@code -} and
 *     {@code _}
 * @param command the executable and its arguments
 * @param environment variables to add to this JVM's environment, from which proxy and Docker
 *     settings are removed
 * @param log the file to which output is appended, relative to the host's log directory
 */
public record ProcessSpec(
    String name, List<String> command, Map<String, String> environment, Path log) {
  public ProcessSpec {
    command = List.copyOf(command);
    environment = Map.copyOf(environment);
    if (!name.matches("[A-Za-z0-9][A-Za-z0-9._-]*")) {
      throw new TestBedException(
          "invalid process name \"%s\": use letters, digits, - and _".formatted(name));
    }
    if (command.isEmpty()) {
      throw new TestBedException("process " + name + " has no command");
    }
  }

  /**
   * Returns a spec with no extra environment variables that logs to NAME.log in the host's log
   * directory.
   */
  public static ProcessSpec of(String name, String... command) {
    return of(name, List.of(command));
  }

  /**
   * Returns a spec with no extra environment variables that logs to NAME.log in the host's log
   * directory.
   */
  public static ProcessSpec of(String name, List<String> command) {
    return new ProcessSpec(name, command, Map.of(), Path.of(name + ".log"));
  }

  public ProcessSpec env(String variable, String value) {
    Map<String, String> copy = new HashMap<>(environment);
    copy.put(variable, value);
    return new ProcessSpec(name, command, copy, log);
  }
}
