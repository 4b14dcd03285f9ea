package dev.skep.cli.command.base;

import dev.skep.api.engine.SpellingSuggester;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;

/** Suggests corrections for mistyped commands and options. */
public final class Suggestions {
  private Suggestions() {}

  /**
   * Returns the error message for an unknown command.
   *
   * @param path the words that name the group
   * @param rest the unknown word, followed by the remaining words
   */
  static String describeUnknown(
      CommandGroup root, CommandGroup group, List<String> path, List<String> rest) {
    String name = String.join(" ", Stream.concat(Stream.of("skep"), path.stream()).toList());
    String word = rest.getFirst();
    // The most certain search is first. Only the nested search instantiates all subcommands.
    List<Supplier<List<String>>> searches =
        List.of(
            () -> path.isEmpty() && rest.size() > 1 ? inGroup(root, rest.get(1), word) : List.of(),
            () -> CommandHints.find(path.isEmpty() ? name : path.getLast(), word),
            () -> inCounterpart(root, path, word),
            () -> synonyms(word).filter(group.commands::containsKey).limit(1).toList(),
            () -> SpellingSuggester.findClosest(word, namesAndAliases(group)).stream().toList(),
            () -> nested(group, name, word),
            () ->
                group.commands.keySet().stream()
                    .filter(command -> !word.isEmpty() && command.startsWith(word))
                    .toList());
    List<String> found = List.of();
    for (int i = 0; i < searches.size() && found.isEmpty(); i++) {
      found = searches.get(i).get();
    }
    return "unknown command '"
        + word
        + "' for '"
        + name
        + "'"
        + didYouMean(found)
        + "\nSee '"
        + name
        + " --help'.";
  }

  /**
   * Returns the command for a verb and a noun in the wrong order, as in {@code skep scale service}.
   * The noun can be plural.
   */
  private static List<String> inGroup(CommandGroup root, String noun, String verb) {
    String name = noun.endsWith("s") ? noun.substring(0, noun.length() - 1) : noun;
    Supplier<Subcommand> factory = root.commands.get(name);
    if (factory == null || !(factory.get() instanceof CommandGroup group)) {
      return List.of();
    }
    return Stream.concat(
            Stream.of(CommandResolver.expandAlias(List.of(name), verb)), synonyms(verb))
        .filter(group.commands::containsKey)
        .findFirst()
        .map(command -> List.of("skep " + name + " " + command))
        .orElseGet(() -> CommandHints.find(name, verb));
  }

  /** Looks for a command of {@code cluster} in {@code swarm}, and vice versa. */
  private static List<String> inCounterpart(CommandGroup root, List<String> path, String word) {
    return switch (String.join(" ", path)) {
      case "cluster" -> inGroup(root, "swarm", word);
      case "swarm" -> inGroup(root, "cluster", word);
      default -> List.of();
    };
  }

  private static List<String> namesAndAliases(CommandGroup group) {
    Stream<String> aliases =
        Stream.of("list", "remove")
            .filter(
                alias -> group.commands.containsKey(CommandResolver.expandAlias(List.of(), alias)));
    return Stream.concat(group.commands.keySet().stream(), aliases).toList();
  }

  private static Stream<String> synonyms(String word) {
    return switch (word) {
      case "delete", "del", "destroy" -> Stream.of("rm");
      case "add", "new", "create" -> Stream.of("create", "add");
      case "get" -> Stream.of("ls");
      case "edit", "set", "rotate" -> Stream.of("update");
      case "tasks" -> Stream.of("ps");
      case "undo" -> Stream.of("rollback");
      case "pause" -> Stream.of("suspend");
      case "start", "trigger" -> Stream.of("run");
      default -> Stream.of();
    };
  }

  /** For example, {@code skep ps} exists as {@code skep service ps} and {@code skep stack ps}. */
  private static List<String> nested(CommandGroup group, String groupName, String word) {
    return group.commands.entrySet().stream()
        .filter(entry ->
            entry.getValue().get() instanceof CommandGroup sub && sub.commands.containsKey(word))
        .map(entry -> groupName + " " + entry.getKey() + " " + word)
        .toList();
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

  private static String didYouMean(List<String> commands) {
    return commands.isEmpty()
        ? ""
        : commands.stream().collect(Collectors.joining("' or '", "; did you mean '", "'?"));
  }

  /**
   * Returns a suffix for an error about an unknown service, or an empty string if no name is
   * similar.
   */
  public static String similarService(DaemonClient daemon, String name) {
    try {
      return SpellingSuggester.nameSuggestion(
          name,
          daemon.get("/services").items().stream()
              .map(service -> service.at("name").text())
              .toList());
    } catch (DaemonException _) {
      // This failure must not replace the caller's error.
      return "";
    }
  }
}
