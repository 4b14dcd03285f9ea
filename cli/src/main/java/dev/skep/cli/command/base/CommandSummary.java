package dev.skep.cli.command.base;

import java.util.List;

/**
 * The part of a command's definition that a list of commands needs. It is much faster to read than
 * picocli's model.
 *
 * @param description the description as one line
 */
public record CommandSummary(String name, List<String> aliases, String description) {
  /** The variable in a description that picocli replaces with the name of the enclosing group. */
  private static final String GROUP_NAME = "${PARENT-COMMAND-NAME}";

  CommandSummary inGroup(String group) {
    return new CommandSummary(name, aliases, description.replace(GROUP_NAME, group));
  }
}
