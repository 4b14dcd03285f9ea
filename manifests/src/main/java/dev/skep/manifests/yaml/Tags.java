package dev.skep.manifests.yaml;

import dev.skep.api.validation.rules.NodeExpression;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Scalar.Type;
import dev.skep.manifests.yaml.YamlReader.YamlParseException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

/** Resolves scalars that have an explicit YAML type tag, such as {@code !!str 3}. */
final class Tags {
  private static final String CORE = "tag:yaml.org,2002:";

  private static final String QUOTE_HINT = "to negate a label, quote the expression with its '!'";

  private Tags() {}

  /** Rejects {@code ! node.labels.spot}, which YAML reads as the label without the negation. */
  static void checkNonSpecific(Position at, String text) {
    if (isLabel(text)) {
      throw new YamlParseException(at, "YAML ignores this '!'; " + QUOTE_HINT);
    }
  }

  private static boolean isLabel(String text) {
    return NodeExpression.parse(text).filter(it -> it.values().isEmpty()).isPresent()
        && NodeExpression.LABEL_PREFIXES.stream().anyMatch(text::startsWith);
  }

  /**
   * Resolves a tagged scalar.
   *
   * @param strict whether an unknown tag yields a string, as in the Docker CLI, instead of an error
   */
  static Scalar apply(Position at, String tag, String text, boolean strict) {
    return switch (tag) {
      case CORE + "timestamp" -> resolveAs(at, "!!timestamp", text, Type.TIME);
      case CORE + "binary" -> Scalar.text(at, decodeBase64(at, text));
      case CORE + "str" -> Scalar.text(at, text);
      case CORE + "int" -> resolveAs(at, "!!int", text, Type.INTEGER);
      case CORE + "float" -> floating(at, text);
      case CORE + "bool" -> resolveAs(at, "!!bool", text, Type.BOOLEAN);
      case CORE + "null" -> resolveAs(at, "!!null", text, Type.NULL);
      default -> {
        if (!strict) {
          throw unsupportedTag(at, tag);
        }
        yield Scalar.text(at, text);
      }
    };
  }

  /** Rejects any tag on a list or mapping other than the standard collection tags. */
  static void checkCollection(Position at, String tag) {
    if (!tag.equals("!") && !tag.equals(CORE + "seq") && !tag.equals(CORE + "map")) {
      throw unsupportedTag(at, tag);
    }
  }

  private static String decodeBase64(Position at, String text) {
    try {
      byte[] bytes = Base64.getDecoder().decode(text.replaceAll("[\\r\\n]", ""));
      return new String(bytes, StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      throw new YamlParseException(
          at, "'" + text + "' is not valid base64, which !!binary requires");
    }
  }

  private static YamlParseException unsupportedTag(Position at, String tag) {
    return new YamlParseException(
        at,
        "tag "
            + tag.replace(CORE, "!!")
            + " is not supported in a stack file; "
            + (isLabel(tag.substring(1)) ? QUOTE_HINT : "remove it"));
  }

  private static Scalar floating(Position at, String text) {
    Scalar scalar = PlainScalar.resolve(at, text);
    return scalar.type() == Type.INTEGER
        ? new Scalar(at, Type.FLOAT, scalar.text())
        : resolveAs(at, "!!float", text, Type.FLOAT);
  }

  private static Scalar resolveAs(Position at, String tag, String text, Type expected) {
    Scalar scalar = PlainScalar.resolve(at, text);
    if (scalar.type() != expected) {
      throw new YamlParseException(
          at, "'" + text + "' is not " + expected.description() + ", which " + tag + " requires");
    }
    return scalar;
  }
}
