package dev.skep.cli.command.base;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.cli.command.HelpTest;
import dev.skep.cli.command.help.HelpPage;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.ITypeInfo;
import picocli.CommandLine.Model.ParserSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Range;

class CommandSpecReaderTest {
  /**
   * Getters that describe where a model came from, lead back to an enclosing model, or have an
   * unused default.
   */
  private static final Set<String> IGNORED =
      Set.of(
          "command",
          "descriptionKey",
          "getter",
          "hashCode",
          "mixinAnnotatedElements",
          "prompt",
          "root",
          "scope",
          "setter",
          "toBuilder",
          "toString");

  private static final Pattern IDENTITY = Pattern.compile("@\\p{XDigit}+$");

  @Command(name = "sample", aliases = "s", hidden = true)
  static final class Sample {
    @Option(names = "--color", negatable = true)
    boolean color = true;

    @Option(names = "--limit", paramLabel = "KEY=N", hidden = true)
    Map<String, Integer> limits = Map.of();

    @Parameters String first = "";

    @Parameters(hidden = true)
    List<Integer> rest = List.of();
  }

  static final class Unsupported {
    @Option(names = "--password", interactive = true)
    String password = "";
  }

  @Test
  void everyCommandHasTheModelThatPicocliReadsFromItsAnnotations() throws Exception {
    List<Object> commands = new ArrayList<>(List.of(new Sample()));
    HelpTest.tree(HelpTest.root().commandLine().getCommandSpec())
        .forEach(command -> commands.add(command.userObject()));
    assertThat(commands).hasSizeGreaterThan(100);

    for (Object command : commands) {
      CommandSpec expected = CommandSpec.forAnnotatedObject(command);
      CommandSpec actual = CommandSpecReader.read(command);

      Map<String, String> actualProperties = properties(actual);
      Map<String, String> expectedProperties = properties(expected);
      String name = command.getClass().getName();
      if (!actualProperties.equals(expectedProperties)) {
        // Name the first difference, because a command has thousands of properties.
        expectedProperties.forEach(
            (key, value) -> assertThat(actualProperties.get(key)).as(name + key).isEqualTo(value));
      }
      assertThat(actualProperties).as(name).hasSameSizeAs(expectedProperties);
      for (int i = 0; i < expected.args().size(); i++) {
        assertSameField(actual.args().get(i), expected.args().get(i));
      }
    }
  }

  @Test
  void summariesMatchTheCompleteModels() {
    HelpTest.tree(HelpTest.root().commandLine().getCommandSpec())
        .forEach(group ->
            assertThat(CommandGroup.summaries(group))
                .isEqualTo(
                    HelpPage.subcommands(group).stream()
                        .map(sub ->
                            new CommandSummary(
                                sub.name(), List.of(sub.aliases()), HelpPage.description(sub)))
                        .toList()));
  }

  @Test
  void parsedValuesReachTheFields() {
    Sample sample = new Sample();

    new CommandLine(CommandSpecReader.read(sample)).parseArgs("--limit", "a=1", "one", "2", "3");

    assertThat(sample.color).isTrue();
    assertThat(sample.limits).isEqualTo(Map.of("a", 1));
    assertThat(sample.first).isEqualTo("one");
    assertThat(sample.rest).containsExactly(2, 3);
  }

  @Test
  void unsupportedAttributeIsRejected() {
    assertThatThrownBy(() -> CommandSpecReader.read(new Unsupported()))
        .hasMessageContaining("Unsupported.password uses 'interactive', which is not supported");
  }

  @Test
  void onlyCommandsInTheArgumentsAreBuilt() {
    assertThat(built("node", "ls", "inspect")).containsExactly("skep", "skep node", "skep node ls");
    assertThat(built("node", "list")).containsExactly("skep", "skep node", "skep node ls");
    assertThat(built("--help", "node")).containsExactly("skep", "skep node");
    assertThat(built("--version")).containsExactly("skep");
    assertThat(built("nod", "status")).containsExactly("skep");
    assertThat(built()).containsExactly("skep");
  }

  private static List<String> built(String... arguments) {
    return HelpTest.tree(HelpTest.root().commandLineFor(arguments).getCommandSpec())
        .map(CommandSpec::qualifiedName)
        .toList();
  }

  private static void assertSameField(ArgSpec actual, ArgSpec expected) {
    Object other =
        switch (expected.<Object>getValue()) {
          case Boolean flag -> !flag;
          case Number _ -> 7;
          case null -> expected.type() == String.class ? "other" : null;
          default -> null;
        };
    actual.setValue(other);
    assertThat(String.valueOf(expected.<Object>getValue()))
        .as(expected.toString())
        .startsWith(String.valueOf(other));
  }

  /** Returns the values of all public getters, so that a property cannot be overlooked. */
  private static Map<String, String> properties(CommandSpec command) throws Exception {
    Map<String, String> properties = new TreeMap<>();
    collect("", command, properties);
    return properties;
  }

  private static void collect(String path, @Nullable Object value, Map<String, String> properties)
      throws Exception {
    switch (value) {
      case CommandSpec _, UsageMessageSpec _, ParserSpec _, ArgSpec _ ->
          collectGetters(path, Objects.requireNonNull(value), properties);
      case ITypeInfo type ->
          properties.put(path, type.getType() + Arrays.toString(type.getAuxiliaryTypes()));
      case Range range -> properties.put(path, range + " " + range.isUnspecified());
      case Object[] array -> collect(path, Arrays.asList(array), properties);
      case Map<?, ?> map -> collect(path, map.keySet(), properties);
      case Iterable<?> elements when !(value instanceof Path) -> {
        int index = 0;
        for (Object element : elements) {
          collect(path + "[" + index++ + "]", element, properties);
        }
      }
      // Each model has its own instances of converters and renderers.
      case null, default -> properties.put(path, withoutIdentity(value));
    }
  }

  private static String withoutIdentity(@Nullable Object value) {
    return IDENTITY.matcher(String.valueOf(value)).replaceFirst("");
  }

  private static void collectGetters(String path, Object model, Map<String, String> properties)
      throws Exception {
    for (Method getter : model.getClass().getMethods()) {
      if (getter.getParameterCount() == 0
          && getter.getReturnType() != void.class
          && !Modifier.isStatic(getter.getModifiers())
          && !IGNORED.contains(getter.getName())) {
        Object value = getter.invoke(model);
        collect(path + "." + getter.getName(), model.equals(value) ? "this" : value, properties);
      }
    }
  }
}
