package dev.skep.agent.docker;

import dev.skep.api.value.MountCredentials;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Removes confidential values from the Docker Engine's error messages, and adds remedies. A task's
 * error reaches every role, and also events and notifications.
 */
final class EngineErrors {
  /** Matches an executable whose name is a whole command line, up to the end of its first word. */
  private static final Pattern COMMAND_LINE =
      Pattern.compile("(exec: \"[^\\s=\"\\\\]*+)([\\s=\\\\])");

  private static final List<String> REASONS =
      List.of(
          "executable file not found in $PATH",
          "no such file or directory",
          "permission denied",
          "not a directory",
          "file name too long");

  /** The remedies for errors that a setting of the engine causes. */
  private static final List<Map.Entry<Pattern, String>> REMEDIES =
      List.of(
          Map.entry(
              Pattern.compile("plugin \\S+ (?:found but disabled|not found)"),
              "install or enable the plugin on the node with 'docker plugin'"),
          Map.entry(
              Pattern.compile("when user namespaces are enabled|incompatible with user namespaces"),
              "the engine has 'userns-remap', so set 'userns_mode: host' on the service"),
          Map.entry(
              Pattern.compile("authorization denied by plugin"),
              "allow the requests of skepd in the engine's 'authorization-plugins'"));

  private EngineErrors() {}

  /** Returns the message for users, which has no confidential values and may have a remedy. */
  static String explain(String error) {
    return redact(error)
        + REMEDIES.stream()
            .filter(remedy -> remedy.getKey().matcher(error).find())
            .findFirst()
            .map(remedy -> "; " + remedy.getValue())
            .orElse("");
  }

  /** Masks mount credentials, and arguments that were mistaken for part of an executable's name. */
  private static String redact(String error) {
    return MountCredentials.redact(withoutArguments(error));
  }

  /** The rest of the message repeats the command without quotes, so only a known reason is kept. */
  private static String withoutArguments(String error) {
    Matcher command = COMMAND_LINE.matcher(error);
    if (!command.find()) {
      return error;
    }
    String rest = error.substring(command.end());
    return error.substring(0, command.end(1))
        + (command.group(2).equals("=") ? "=***\"" : " ***\"")
        + REASONS.stream().filter(rest::contains).findFirst().map(it -> ": " + it).orElse("");
  }
}
