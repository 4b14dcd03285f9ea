package dev.skep.cli.command.base;

import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.yaml.YamlWriter;
import java.util.function.Supplier;
import picocli.CommandLine.Option;

/**
 * The {@code --output} option of commands that print either human-readable text or structured data.
 */
public final class OutputFormat {
  /** Output formats. */
  enum Format {
    text,
    json,
    yaml
  }

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "Output format: text, json or yaml")
  private Format format = Format.text;

  /** Returns whether the selected format is JSON or YAML. */
  public boolean isMachineReadable() {
    return format != Format.text;
  }

  /** Renders a response in the selected format. */
  public String render(Tree response, Supplier<String> textRenderer) {
    return switch (format) {
      case text -> textRenderer.get();
      case json -> JsonWriter.pretty(response) + "\n";
      case yaml -> YamlWriter.write(response);
    };
  }
}
