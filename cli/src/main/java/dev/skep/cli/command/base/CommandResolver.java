package dev.skep.cli.command.base;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Translates the command names on a command line to their preferred spelling, and rejects unknown
 * ones. It runs before picocli, which ignores an unknown command if {@code --help} follows it, and
 * it needs only the names of the commands, so a typo is reported quickly.
 */
public final class CommandResolver {
  private CommandResolver() {}

  /**
   * Returns the words with the preferred name of each command. Options and arguments are unchanged.
   *
   * @param arguments the words after {@code skep}, without leading connection options
   * @throws CliException if a command does not exist; the message suggests other commands
   */
  public static List<String> resolve(CommandGroup root, List<String> arguments) {
    List<String> words = new ArrayList<>(arguments);
    replaceFormerName(words);
    Subcommand command = root;
    for (int i = 0; i < words.size() && command instanceof CommandGroup group; i++) {
      if (words.get(i).startsWith("-")) {
        break;
      }
      List<String> path = words.subList(0, i);
      String name = expandAlias(path, words.get(i));
      Supplier<Subcommand> next = group.commands.get(name);
      if (next == null) {
        throw CliException.usage(
            Suggestions.describeUnknown(root, group, path, words.subList(i, words.size())));
      }
      words.set(i, name);
      command = next.get();
    }
    return words;
  }

  /** Returns the name for which a word is Docker's alias, or else the word. */
  static String expandAlias(List<String> path, String word) {
    boolean stack = path.equals(List.of("stack"));
    return switch (word) {
      case "list" -> "ls";
      case "remove" -> "rm";
      case "up" -> stack ? "deploy" : word;
      case "down" -> stack ? "rm" : word;
      default -> word;
    };
  }

  /** Replaces the spellings that still work but that the help does not list. */
  private static void replaceFormerName(List<String> words) {
    if (words.size() < 2) {
      return;
    }
    String second = words.get(1);
    switch (words.getFirst()) {
      case "rollback" -> {
        if (second.equals("stack")) {
          words.set(0, "stack");
          words.set(1, "rollback");
        }
      }
      case "backup" -> {
        if (second.equals("create") || second.equals("restore")) {
          words.set(0, "cluster");
          words.set(1, second.equals("create") ? "backup" : second);
        }
      }
      case "config" -> {
        if (second.startsWith("-") && !second.equals("-h") && !second.equals("--help")) {
          words.set(0, "render");
        }
      }
      default -> {
        // The other commands have always had their current names.
      }
    }
  }
}
