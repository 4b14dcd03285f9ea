package dev.skep.cli.command.base;

import dev.skep.api.validation.engine.SpellingSuggester;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/** Suggests corrections for mistyped commands and options. */
public final class Suggestions {
  private Suggestions() {}

  /**
   * Checks that the leading arguments name existing commands. This runs before parsing, because
   * picocli ignores an unknown command if {@code --help} follows it.
   *
   * @throws ParameterException if a command does not exist; the message suggests similar commands
   */
  public static void checkCommands(CommandLine root, String... arguments) {
    CommandLine group = root;
    for (String word : arguments) {
      if (word.startsWith("-") || group.getSubcommands().isEmpty()) {
        return;
      }
      CommandLine next = group.getSubcommands().get(word);
      if (next == null) {
        throw new ParameterException(
            group,
            "unknown command '%s' for '%s'%s"
                .formatted(
                    word,
                    group.getCommandSpec().qualifiedName(),
                    didYouMean(similarCommands(group, word))));
      }
      group = next;
    }
  }

  /** Returns the error message for an argument that the command does not accept. */
  static String describeUnmatched(CommandLine command, String argument) {
    Set<String> options = command.getCommandSpec().optionsMap().keySet();
    if (!argument.startsWith("-")) {
      return "unexpected argument '%s'%s"
          .formatted(
              argument,
              didYouMean(options.contains("--file") ? List.of("-f " + argument) : List.of()));
    }
    String name = argument.split("=", 2)[0];
    List<String> longNames = options.stream().filter(option -> option.startsWith("--")).toList();
    // For "service update --publish", offer both --publish-add and --publish-rm.
    List<String> variants =
        longNames.stream().filter(option -> option.startsWith(name + "-")).toList();
    return "unknown option '%s'%s"
        .formatted(
            name,
            variants.isEmpty()
                ? SpellingSuggester.suggestion(name, longNames)
                : didYouMean(variants));
  }

  private static List<String> similarCommands(CommandLine group, String word) {
    // For example, "skep ps" exists as "skep service ps" and "skep stack ps".
    List<String> nested =
        group.getSubcommands().values().stream()
            .filter(sub -> sub.getSubcommands().containsKey(word))
            .map(sub -> sub.getCommandName() + " " + word)
            .toList();
    if (!nested.isEmpty()) {
      return nested;
    }
    Set<String> names = group.getSubcommands().keySet();
    List<String> similar =
        SpellingSuggester.findClosest(word, names)
            .map(List::of)
            .orElseGet(() ->
                names.stream().filter(name -> !word.isEmpty() && name.startsWith(word)).toList());
    // If there is only one subcommand, it was probably omitted, as in "skep rollback shop".
    return similar.isEmpty() && names.size() == 1
        ? List.of(names.iterator().next() + " " + word)
        : similar;
  }

  private static String didYouMean(List<String> commands) {
    return commands.isEmpty()
        ? ""
        : commands.stream().collect(Collectors.joining("' or '", "; did you mean '", "'?"));
  }
}
