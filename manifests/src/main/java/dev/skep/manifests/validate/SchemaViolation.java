package dev.skep.manifests.validate;

import com.networknt.schema.Error;
import com.networknt.schema.path.NodePath;
import dev.skep.api.engine.SpellingSuggester;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Problems;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Converts an error of the JSON Schema library to a message with a source position. Two keywords in
 * a schema affect the message, and both also apply to subschemas: {@code errorMessage} replaces the
 * text that follows the name of the key, and {@code writeOnly} keeps the value out of the message.
 */
final class SchemaViolation {
  static final String MESSAGE_KEYWORD = "errorMessage";

  private final Error error;
  private final String keyword;
  private Tree value;
  private String subject = "the document";

  /** The schema that contains the violated keyword. */
  private Tree schema = Scalar.NULL_VALUE;

  private String customMessage = "";
  private boolean sensitive;

  /**
   * Finds the value and the schema that an error refers to.
   *
   * @param file the name of the schema file that the document was validated against
   * @param schemas returns the content of a schema file
   */
  SchemaViolation(Error error, Mapping document, String file, Function<String, Tree> schemas) {
    this.error = error;
    keyword = String.valueOf(error.getKeyword());
    value = document;
    NodePath path = error.getInstanceLocation();
    for (int i = 0; i < path.getNameCount(); i++) {
      Object segment = path.getElement(i);
      value = child(value, segment);
      subject = segment instanceof String key ? quote(key) : "an item of " + subject;
    }
    followEvaluationPath(file, schemas);
  }

  private void followEvaluationPath(String file, Function<String, Tree> schemas) {
    NodePath path = error.getEvaluationPath();
    Tree next = schemas.apply(file);
    for (int i = 0; i < path.getNameCount(); i++) {
      schema = next;
      next = child(schema, path.getElement(i));
      if (path.getElement(i).equals("$ref")) {
        String[] reference = next.text().split("#/");
        file = reference[0].isEmpty() ? file : reference[0];
        next = schemas.apply(file);
        for (String key : reference.length > 1 ? reference[1].split("/") : new String[0]) {
          next = next.at(key);
        }
      }
      sensitive |= next.at("writeOnly").isTrue();
      customMessage = customMessage.isEmpty() ? next.at(MESSAGE_KEYWORD).text() : customMessage;
    }
  }

  private static Tree child(Tree parent, Object segment) {
    return segment instanceof Integer index
        ? parent.items().get(index)
        : parent.at(segment.toString());
  }

  void report(Problems problems) {
    String key = String.valueOf(error.getProperty());
    switch (keyword) {
      case "additionalProperties" ->
          problems.error(
              keyPosition(key),
              "unknown key " + quote(key) + " in " + subject + unknownKeyHint(key));
      case "propertyNames" ->
          problems.error(
              keyPosition(key),
              "key %s in %s %s"
                  .formatted(
                      quote(key), subject, customMessage.isEmpty() ? "is invalid" : customMessage));
      default ->
          problems.error(
              position(), subject + " " + (customMessage.isEmpty() ? problem() : customMessage));
    }
  }

  /** Returns the position of the value, or of its first surplus key or duplicate item. */
  private Position position() {
    Set<String> seen = new HashSet<>();
    return switch (keyword) {
      case "maxProperties" ->
          keyPosition(List.copyOf(((Mapping) value).entries().keySet()).get((int) limit()));
      case "uniqueItems" ->
          value.items().stream()
              .filter(item -> !seen.add(Fingerprint.of(item)))
              .findFirst()
              .orElse(value)
              .position();
      default -> value.position();
    };
  }

  private Position keyPosition(String key) {
    return ((Mapping) value).entry(key).orElseThrow().key();
  }

  private long limit() {
    return schema.at(keyword).number();
  }

  private String unknownKeyHint(String key) {
    Set<String> known = schema.at("properties").fields().keySet();
    String hint =
        Suggestion.forLeadingSpace(key).orElseGet(() -> SpellingSuggester.suggestion(key, known));
    return hint.isEmpty() ? "; valid keys are " + String.join(", ", known) : hint;
  }

  private String problem() {
    return switch (keyword) {
      case "required" -> "is missing the required key '" + error.getProperty() + "'";
      case "type" -> typeMismatch();
      case "enum", "const" -> {
        List<String> choices = oneOrMany(schema.at(keyword));
        yield "must be "
            + (choices.size() > 3
                ? "one of " + String.join(", ", choices)
                : String.join(" or ", choices))
            + actual()
            + (sensitive ? "" : SpellingSuggester.suggestion(value.text(), choices));
      }
      case "minimum", "maximum" ->
          schema.at("minimum").isPresent() && schema.at("maximum").isPresent()
              ? "must be between %s and %s%s"
                  .formatted(schema.at("minimum").text(), schema.at("maximum").text(), actual())
              : "must be at %s %s%s"
                  .formatted(
                      keyword.equals("minimum") ? "least" : "most",
                      schema.at(keyword).text(),
                      actual());
      case "maxLength" -> "is longer than " + limit() + " characters";
      case "minItems" -> "must have at least " + limit() + (limit() == 1 ? " item" : " items");
      case "uniqueItems" -> "contains a duplicate item";
      // The library's messages describe the schema and do not include the value.
      default -> error.getMessage();
    };
  }

  private String typeMismatch() {
    List<String> types = oneOrMany(schema.at("type"));
    String hint = "";
    if (types.contains("string") && value instanceof Mapping) {
      hint = "; YAML treats the text before ': ' as a key, so quote the whole value";
    } else if (types.contains("string") && value instanceof Scalar scalar && !scalar.isNull()) {
      hint =
          "; if you meant a string, quote the value"
              + (sensitive ? "" : ": \"" + scalar.sourceText() + "\"");
    }
    return types.stream()
        .filter(type -> !type.equals("null"))
        .map(type ->
            switch (type) {
              case "object" -> "a mapping";
              case "array" -> "a list";
              case "boolean" -> "true or false";
              case "integer" -> "an integer";
              default -> "a " + type;
            })
        .collect(Collectors.joining(" or ", "must be ", actual() + hint));
  }

  /** Describes the value, or only its type if the value is sensitive. */
  private String actual() {
    if (sensitive || value.isNull() || !(value instanceof Scalar scalar)) {
      return ", not " + value.kindName();
    }
    return ", not "
        + (scalar.isText() ? "the string " + quote(scalar.text()) : scalar.sourceText());
  }

  private static List<String> oneOrMany(Tree tree) {
    return tree instanceof Scalar ? List.of(tree.text()) : tree.strings();
  }

  private static String quote(String text) {
    return "'" + Validator.abbreviate(text) + "'";
  }
}
