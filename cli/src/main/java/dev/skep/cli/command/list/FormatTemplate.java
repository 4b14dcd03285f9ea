package dev.skep.cli.command.list;

import dev.skep.api.wire.json.Tree;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.template.GoTemplate;
import dev.skep.cli.template.TemplateException;
import dev.skep.cli.text.TextTable;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** A Docker-style {@code --format} value, which renders objects with a Go template. */
public final class FormatTemplate {
  private static final String TABLE = "table";
  private static final String JSON = "json";

  /**
   * The value used when {@code --format} is not specified, which selects the command's default
   * output.
   */
  public static final FormatTemplate NONE = new FormatTemplate("");

  private final String text;

  private FormatTemplate(String text) {
    this.text = text;
  }

  /** Validates the template while the arguments are parsed, before any request is sent. */
  public static final class Converter implements ITypeConverter<FormatTemplate> {
    @Override
    public FormatTemplate convert(String text) {
      try {
        GoTemplate.parse(text);
        return new FormatTemplate(text);
      } catch (TemplateException e) {
        throw new TypeConversionException(e.getMessage());
      }
    }
  }

  /** Returns whether the user specified a format other than the default table. */
  public boolean isSpecified() {
    return !text.isEmpty() && !text.equals(TABLE);
  }

  /**
   * Renders a list of objects, one per line or table row.
   *
   * @param titles maps a field name to its column heading
   */
  String renderList(List<Tree> objects, UnaryOperator<String> titles) {
    return renderOrFail(() -> {
      boolean table = text.startsWith(TABLE + " ");
      // As in Docker, list templates expand \t and \n, while 'inspect' templates do not.
      String source =
          (table ? text.substring(TABLE.length() + 1) : text)
              .strip()
              .replace("\\t", "\t")
              .replace("\\n", "\n");
      // JSON has its own escape sequences.
      List<Tree> values =
          source.contains(JSON) ? objects : objects.stream().map(Tree::escaped).toList();
      return table ? table(GoTemplate.parse(source), values, titles) : lines(source, values);
    });
  }

  /** Renders inspected objects, one per line. */
  public String renderInspect(List<Tree> objects) {
    return renderOrFail(() -> lines(text, objects));
  }

  private static String lines(String template, List<Tree> objects) {
    GoTemplate parsed = GoTemplate.parse(template.equals(JSON) ? "{{json .}}" : template);
    StringBuilder out = new StringBuilder();
    objects.forEach(object -> out.append(parsed.render(object)).append('\n'));
    return out.toString();
  }

  private static String table(
      GoTemplate template, List<Tree> objects, UnaryOperator<String> titles) {
    TextTable table = TextTable.of(cells(template.renderHeader(titles)));
    objects.stream()
        .flatMap(object -> Arrays.stream(template.render(object).split("\n", -1)))
        .forEach(line -> table.addRow(cells(line)));
    return table.toString();
  }

  private static List<String> cells(String line) {
    return Arrays.asList(line.split("\t", -1));
  }

  private static String renderOrFail(Supplier<String> renderer) {
    try {
      return renderer.get();
    } catch (TemplateException e) {
      throw CliException.usage("--format: " + e.getMessage());
    }
  }
}
