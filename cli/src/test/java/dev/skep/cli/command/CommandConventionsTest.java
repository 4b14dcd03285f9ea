package dev.skep.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.cli.command.base.CommandHints;
import dev.skep.cli.command.base.CommandResolver;
import dev.skep.cli.command.list.KindArgument;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Checks the command tree against "Command names" in docs/reference/cli-conventions.md. */
class CommandConventionsTest {
  private static final Pattern FORMER_SPELLING =
      Pattern.compile("skep (rollback stack|backup create|backup restore|config -)");
  private static final RootCommand ROOT = HelpTest.root();
  private static final List<CommandSpec> COMMANDS =
      HelpTest.tree(ROOT.commandLine().getCommandSpec()).skip(1).toList();

  private static boolean isGroup(CommandSpec command) {
    return !command.subcommands().isEmpty();
  }

  private static Stream<CommandSpec> named(String name) {
    return COMMANDS.stream().filter(command -> command.name().equals(name));
  }

  private static List<String> words(String line) {
    List<String> words = List.of(line.split(" ", -1));
    return words.subList(1, words.size());
  }

  private static String conventions() throws IOException {
    return Files.readString(Path.of("../docs/reference/cli-conventions.md"));
  }

  @Test
  void topLevelCommandsThatAreNotGroupsAreListedInTheRule() throws IOException {
    String page = conventions();
    String rule = page.substring(page.indexOf("## Command names"), page.indexOf("### Other spell"));
    assertThat(COMMANDS)
        .filteredOn(command -> command.parent().parent() == null && !isGroup(command))
        .allSatisfy(command -> assertThat(rule).contains("`" + command.name() + "`"));
  }

  @Test
  void groupsAreNounsAndDoNothingThemselves() {
    List<String> verbs =
        COMMANDS.stream()
            .filter(command -> !isGroup(command))
            .filter(command -> !command.qualifiedName().matches("skep (import|cluster backup).*"))
            .map(CommandSpec::name)
            .toList();
    assertThat(COMMANDS)
        .filteredOn(CommandConventionsTest::isGroup)
        .allSatisfy(group -> {
          assertThat(group.name()).isNotIn(verbs).doesNotEndWith("s");
          assertThat(group.options()).allMatch(OptionSpec::usageHelp);
          assertThat(group.positionalParameters()).isEmpty();
        });
  }

  @Test
  void noCommandIsNamedAfterAKindThatItActsOn() {
    assertThat(COMMANDS)
        .filteredOn(command -> !isGroup(command) && KindArgument.isKind(command.name()))
        .extracting(CommandSpec::qualifiedName)
        .containsExactlyInAnyOrder("skep stack services", "skep cluster backup");
  }

  @Test
  void groupsUseDockersVerbsAndAliases() {
    assertThat(named("ls")).allSatisfy(ls -> assertThat(ls.aliases()).contains("list"));
    assertThat(named("rm")).allSatisfy(rm -> assertThat(rm.aliases()).contains("remove"));
    assertThat(COMMANDS)
        .filteredOn(command -> command.parent().parent() != null)
        .extracting(CommandSpec::name)
        .doesNotContain("list", "remove", "delete", "get", "show", "describe", "edit", "new");
  }

  @Test
  void everyNameAndAliasResolvesToItsCommand() {
    for (CommandSpec command : COMMANDS) {
      for (String name : command.names()) {
        List<String> line = words(command.parent().qualifiedName() + " " + name);
        assertThat(CommandResolver.resolve(ROOT, line)).isEqualTo(words(command.qualifiedName()));
      }
    }
  }

  @Test
  void getAcceptsEveryKindThatAGroupLists() {
    Map<String, String> kinds = Map.of("git", "gitsource", "key", "decryption-key");
    assertThat(named("ls").map(ls -> ls.parent().name()))
        .filteredOn(group -> !group.equals("context"))
        .allMatch(group -> KindArgument.isKind(kinds.getOrDefault(group, group)));
  }

  @Test
  void listsAndReportsHaveOutputForScripts() {
    assertThat(
            Stream.of("ls", "ps", "services", "history", "snapshots", "get")
                .flatMap(it -> named(it)))
        .allSatisfy(list -> assertThat(list.optionsMap()).containsKeys("-o", "-q", "--format"));
    assertThat(Stream.of("info", "version").flatMap(it -> named(it)))
        .allSatisfy(report -> assertThat(report.optionsMap()).containsKeys("-o", "--format"));
    assertThat(named("inspect"))
        .allSatisfy(it -> assertThat(it.optionsMap()).containsKeys("--format", "--pretty"));
  }

  @Test
  void commonOptionsHaveTheSameShortNameEverywhere() {
    Map<String, String> shortNames =
        Map.of(
            "--output", "-o", "--quiet", "-q", "--wait", "-w", "--detach", "-d", "--filter", "-f");
    for (CommandSpec command : COMMANDS) {
      shortNames.forEach((name, shortName) -> {
        if (command.optionsMap().containsKey(name)) {
          assertThat(command.findOption(name).names())
              .as(command.qualifiedName())
              .contains(shortName);
        }
      });
    }
  }

  @Test
  void everyHintIsReachableAndSuggestsAValidCommand() {
    for (CommandHints.Hint hint : CommandHints.all()) {
      for (String group : hint.groups()) {
        List<String> commands = hint.commandsFor(group);
        for (String word : hint.words()) {
          List<String> guess = group.equals("skep") ? List.of(word) : List.of(group, word);
          assertThatThrownBy(() -> CommandResolver.resolve(ROOT, guess), "%s", guess)
              .hasMessageContainingAll(commands.toArray(String[]::new));
        }
        commands.stream().filter(it -> it.startsWith("skep ")).forEach(it -> assertExists(it));
      }
    }
  }

  private static void assertExists(String line) {
    CommandSpec command =
        COMMANDS.stream()
            .filter(it -> (line + " ").startsWith(it.qualifiedName() + " "))
            .reduce((parent, child) -> child)
            .orElseThrow(() -> new AssertionError("no command matches " + line));
    assertThat(isGroup(command) && !line.equals(command.qualifiedName())).as(line).isFalse();
    assertThat(command.optionsMap().keySet())
        .as(line)
        .containsAll(words(line).stream().filter(word -> word.matches("-.|--.*")).toList());
  }

  @Test
  void documentationUsesThePreferredSpellings() throws IOException {
    try (Stream<Path> files = Files.walk(Path.of("../docs"))) {
      for (Path page : files.filter(file -> file.toString().endsWith(".md")).toList()) {
        if (!page.endsWith("cli-conventions.md")) {
          assertThat(Files.readAllLines(page))
              .as(page.toString())
              .noneMatch(line -> FORMER_SPELLING.matcher(line).find());
        }
      }
    }
  }
}
