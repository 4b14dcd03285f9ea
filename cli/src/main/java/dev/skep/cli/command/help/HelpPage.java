package dev.skep.cli.command.help;

import dev.skep.cli.command.base.CommandGroup;
import dev.skep.cli.command.base.CommandSummary;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** Renders {@code --help} in the layout of the Docker CLI, followed by examples. */
public final class HelpPage {
  /** Maximum line length, in characters. */
  private static final int WIDTH = 100;

  /** Maximum width of the column with the long option names, in characters. */
  private static final int OPTION_WIDTH = 30;

  private static final String SECTION = "page";

  private HelpPage() {}

  /**
   * Installs this help layout on a command and all of its subcommands.
   *
   * @param headings returns the heading under which a group lists the named subcommand
   */
  public static void install(CommandLine root, BiFunction<CommandSpec, String, String> headings) {
    root.setUsageHelpWidth(WIDTH)
        .setUsageHelpLongOptionsMaxWidth(OPTION_WIDTH)
        .setHelpSectionKeys(List.of(SECTION))
        .setHelpSectionMap(Map.of(SECTION, help -> render(help, headings)));
  }

  /** Returns the usage line of a command, for example {@code skep node rm [OPTIONS] NODE...}. */
  public static String synopsis(CommandSpec command) {
    StringBuilder line = new StringBuilder(command.qualifiedName());
    if (command.options().stream().anyMatch(option -> !option.usageHelp())) {
      line.append(" [OPTIONS]");
    }
    for (PositionalParamSpec parameter : command.positionalParameters()) {
      boolean repeats = parameter.isMultiValue() && !parameter.hideParamSyntax();
      String label = parameter.paramLabel() + (repeats ? "..." : "");
      line.append(' ').append(parameter.required() ? label : "[" + label + "]");
    }
    if (command.userObject() instanceof CommandGroup) {
      line.append(' ').append(command.usageMessage().synopsisSubcommandLabel());
    }
    return line.toString();
  }

  /** Returns the description of a command as one line. */
  public static String description(CommandSpec command) {
    return String.join(" ", command.usageMessage().description());
  }

  /**
   * Returns a command's description without its trailing parenthetical remark, for use in command
   * lists.
   */
  public static String summary(String description) {
    int remark = description.endsWith(")") ? description.indexOf(" (") : -1;
    return remark < 0 ? description : description.substring(0, remark);
  }

  /** Returns the examples for a command as commented shell commands. */
  public static String examples(CommandSpec command) {
    return HelpResources.examples(command.qualifiedName());
  }

  /** Returns the subcommands of a command in declaration order, without aliases. */
  public static List<CommandSpec> subcommands(CommandSpec command) {
    return command.subcommands().values().stream()
        .distinct()
        .map(CommandLine::getCommandSpec)
        .toList();
  }

  private static String render(Help help, BiFunction<CommandSpec, String, String> headings) {
    CommandSpec command = help.commandSpec();
    StringBuilder page = new StringBuilder("Usage: " + synopsis(command) + "\n\n");
    page.append(help.description());
    appendSection(page, "Aliases", String.join(", ", command.aliases()).indent(2));
    Map<String, StringBuilder> groups = new LinkedHashMap<>();
    List<CommandSummary> subcommands = CommandGroup.summaries(command);
    int nameWidth = subcommands.stream().mapToInt(sub -> sub.name().length()).max().orElse(1);
    for (CommandSummary sub : subcommands) {
      String padding = " ".repeat(nameWidth - sub.name().length());
      groups
          .computeIfAbsent(headings.apply(command, sub.name()), _ -> new StringBuilder())
          .append("  " + sub.name() + padding + "  " + summary(sub.description()) + "\n");
    }
    groups.forEach((heading, lines) -> appendSection(page, heading, lines.toString()));
    appendSection(page, "Arguments", help.parameterList());
    appendSection(page, "Options", help.optionList());
    appendSection(
        page,
        "Examples",
        examples(command)
            .lines()
            .map(line -> line.isEmpty() ? "\n" : "  " + line + "\n")
            .collect(Collectors.joining()));
    if (!subcommands.isEmpty()) {
      page.append("\nRun '")
          .append(command.qualifiedName())
          .append(" COMMAND --help' for more information on a command.\n");
    }
    return page.toString();
  }

  private static void appendSection(StringBuilder page, String heading, String body) {
    if (!body.isBlank()) {
      page.append('\n').append(heading).append(":\n").append(body);
    }
  }
}
