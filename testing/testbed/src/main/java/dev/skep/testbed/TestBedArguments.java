package dev.skep.testbed;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The parsed command-line arguments of {@link TestBedMain}.
 *
 * @param command the subcommand
 * @param host the host name, or an empty string for subcommands that take none
 * @param operands the command line to run with {@code exec}
 */
record TestBedArguments(
    String command,
    Optional<Path> directory,
    int hosts,
    boolean registry,
    Engines engines,
    int diskMebibytes,
    String host,
    List<String> operands) {
  private static final List<String> HOST_COMMANDS = List.of("exec", "kill", "boot", "cut", "heal");

  TestBedArguments {
    operands = List.copyOf(operands);
    if (command.isEmpty()) {
      throw new UsageException("no command specified");
    }
    if (HOST_COMMANDS.contains(command) && host.isEmpty()) {
      throw new UsageException(command + " requires a host name, such as node-1");
    }
    if (command.equals("exec") == operands.isEmpty()) {
      throw new UsageException(
          operands.isEmpty()
              ? "exec requires a command to run"
              : "unexpected arguments: " + String.join(" ", operands));
    }
  }

  /** Thrown when the command line is invalid. */
  static final class UsageException extends RuntimeException {
    UsageException(String message) {
      super(message);
    }
  }

  /**
   * Parses a command line. Options may appear anywhere before the command that {@code exec} runs.
   *
   * @throws UsageException if an argument is missing, unknown or unexpected
   */
  static TestBedArguments parse(List<String> arguments) {
    Optional<Path> directory = Optional.empty();
    int hosts = 3;
    boolean registry = true;
    Engines engines = Engines.configuredOr(Engines.INSTALLED);
    int disk = 0;
    List<String> operands = new ArrayList<>();
    for (int i = 0; i < arguments.size(); i++) {
      String argument = arguments.get(i);
      boolean inExecCommand = operands.size() >= 2 && operands.getFirst().equals("exec");
      switch (inExecCommand || !argument.startsWith("--") ? "" : argument) {
        case "" -> operands.add(argument);
        case "--dir" -> directory = Optional.of(Path.of(value(arguments, ++i)));
        case "--hosts" -> hosts = number(value(arguments, ++i), argument);
        case "--disks" -> disk = number(value(arguments, ++i), argument);
        case "--no-registry" -> registry = false;
        case "--engines" -> engines = Engines.parse(value(arguments, ++i));
        default -> throw new UsageException("unknown option " + argument);
      }
    }
    String command = operands.isEmpty() ? "" : operands.removeFirst();
    String host =
        HOST_COMMANDS.contains(command) && !operands.isEmpty() ? operands.removeFirst() : "";
    return new TestBedArguments(command, directory, hosts, registry, engines, disk, host, operands);
  }

  private static String value(List<String> arguments, int index) {
    if (index >= arguments.size()) {
      throw new UsageException(arguments.getLast() + " requires a value");
    }
    return arguments.get(index);
  }

  private static int number(String text, String option) {
    try {
      return Integer.parseInt(text);
    } catch (NumberFormatException e) {
      throw new UsageException("%s requires a number, not \"%s\"".formatted(option, text));
    }
  }
}
