package dev.skep.cli.text;

import dev.skep.api.value.ControlCharacters;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.PayloadView;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

/** Formats a secret or config for {@code inspect --pretty}, from the daemon's JSON response. */
public final class PayloadFormatter {
  private PayloadFormatter() {}

  /**
   * Returns the human-readable description. For a config, the response wraps the metadata and also
   * contains the content.
   */
  public static String pretty(Tree detail, boolean secret) {
    return format(detail, secret, "");
  }

  /**
   * Describes a config. Its content is indented, so that it cannot imitate the sections after it.
   */
  static String describeConfig(Tree detail) {
    return format(detail, false, " ");
  }

  private static String format(Tree detail, boolean secret, String indent) {
    Tree metadata = detail.at("config").isPresent() ? detail.at("config") : detail;
    PayloadView object = RecordMapper.read(metadata, PayloadView.class);
    LineBuilder out = new LineBuilder();
    String gap = secret ? "              " : "\t\t\t";
    out.add("ID:" + gap + object.id());
    out.add("Name:" + gap + object.name());
    out.addLabels("Labels:", object.labels());
    out.addIf(secret, "Driver:            ");
    out.addIf(!object.templateDriver().isEmpty(), "Template driver:\t" + object.templateDriver());
    String space = secret ? "        " : "            \t";
    out.add("Created at:" + space + NodePrettyPrinter.TIME.format(object.createdAt()));
    out.add("Updated at:" + space + NodePrettyPrinter.TIME.format(object.updatedAt()));
    out.addIf(
        !object.outdatedServices().isEmpty(),
        "Outdated services:"
            + (secret ? " " : "\t")
            + String.join(", ", object.outdatedServices()));
    if (detail.at("content").isPresent()) {
      out.add("Data:");
      byte[] content = Base64.getDecoder().decode(detail.at("content").text());
      String text = ControlCharacters.escapeText(new String(content, StandardCharsets.UTF_8));
      out.add(indent + text.replace("\n", "\n" + indent));
    }
    return out.text();
  }
}
