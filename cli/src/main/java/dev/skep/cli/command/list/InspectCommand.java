package dev.skep.cli.command.list;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.value.ControlCharacters;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Base class for {@code inspect} commands, which print the details of objects as a JSON array or in
 * a human-readable format.
 */
public abstract class InspectCommand extends ClientCommand {
  @Option(names = "--pretty", description = "Print the information in a human-readable format")
  private boolean pretty;

  @Option(
      names = {"-f", "--format"},
      paramLabel = "TEMPLATE",
      converter = FormatTemplate.Converter.class,
      description =
          "Format output using a Go template, such as '{{.ID}}' or '{{json .Spec}}', or 'json' for"
              + " one JSON object per line")
  private FormatTemplate template = FormatTemplate.NONE;

  @Parameters(paramLabel = "NAME", arity = "1..*", description = "Name, ID or unique ID prefix")
  private List<String> names = new ArrayList<>();

  protected abstract Tree fetch(String name);

  /** Converts an object to its Docker Swarm JSON representation. */
  protected abstract Tree toSwarmJson(Tree detail);

  /**
   * Returns the data for a format template, which may include fields that the JSON output omits.
   */
  protected Tree toTemplateData(Tree detail) {
    return toSwarmJson(detail);
  }

  protected abstract String pretty(Tree detail);

  @Override
  public Integer call() {
    List<Tree> found = new ArrayList<>();
    if (pretty && template.isSpecified()) {
      throw CliException.usage("--format is incompatible with human friendly format");
    }
    int code = forEachArgument(names, name -> found.add(fetch(name)));
    if (template.isSpecified()) {
      String text = template.renderInspect(found.stream().map(this::toTemplateData).toList());
      // A script can extract a value, such as the content of a config, without changes.
      String output = invocation().terminal() ? ControlCharacters.escapeText(text) : text;
      invocation().out().writeBytes(output.getBytes(UTF_8));
    } else if (pretty) {
      found.forEach(detail -> print(pretty(detail.escaped())));
    } else {
      println(JsonWriter.pretty(Tree.of(found.stream().map(this::toSwarmJson).toList())));
    }
    return code;
  }
}
