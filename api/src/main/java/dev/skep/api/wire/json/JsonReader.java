package dev.skep.api.wire.json;

import dev.skep.api.value.Strings;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.json.JsonFactory;

/** Builds a {@link Tree} from JSON (RFC 8259) with Jackson's streaming parser. */
public final class JsonReader {
  /** Maximum nesting depth, which prevents a stack overflow. */
  private static final int MAX_DEPTH = 200;

  private static final int MAX_NUMBER_LENGTH = 1000;

  /** Keys and strings have no length limit, because callers bound the size of the input. */
  private static final JsonFactory FACTORY =
      JsonFactory.builder()
          .disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(MAX_DEPTH)
                  .maxNumberLength(MAX_NUMBER_LENGTH)
                  .maxNameLength(Integer.MAX_VALUE)
                  .maxStringLength(Integer.MAX_VALUE)
                  .build())
          .build();

  private JsonReader() {}

  /**
   * Parses a JSON document. If an object repeats a key, the last value is used.
   *
   * @throws IllegalArgumentException if the input is not valid JSON. The exception never quotes the
   *     input, which can contain secrets, so it does not have Jackson's exception as its cause.
   */
  public static Tree read(String text) {
    try (JsonParser parser = FACTORY.createParser(ObjectReadContext.empty(), text)) {
      Tree value = value(parser, parser.nextToken());
      if (parser.nextToken() != null) {
        throw syntaxError(parser.currentTokenLocation());
      }
      return value;
    } catch (StreamConstraintsException e) {
      throw new IllegalArgumentException(
          "invalid JSON: the nesting depth exceeds %d, or a number has more than %d digits"
              .formatted(MAX_DEPTH, MAX_NUMBER_LENGTH));
    } catch (JacksonException e) {
      throw syntaxError(e.getLocation());
    }
  }

  private static Tree value(JsonParser parser, @Nullable JsonToken token) {
    // With "case null", the JVM would generate classes for the switch at every start of the CLI.
    if (token == null) {
      throw syntaxError(parser.currentLocation());
    }
    return switch (token) {
      case START_OBJECT -> {
        Map<String, Tree> fields = new LinkedHashMap<>();
        while (parser.nextToken() != JsonToken.END_OBJECT) {
          fields.put(Strings.wellFormed(parser.currentName()), value(parser, parser.nextToken()));
        }
        yield Tree.of(fields);
      }
      case START_ARRAY -> {
        List<Tree> items = new ArrayList<>();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
          items.add(value(parser, parser.currentToken()));
        }
        yield Tree.of(items);
      }
      case VALUE_STRING -> Tree.of(Strings.wellFormed(parser.getString()));
      case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> Tree.number(parser.getString());
      case VALUE_TRUE, VALUE_FALSE -> Tree.of(token == JsonToken.VALUE_TRUE);
      case VALUE_NULL -> Scalar.NULL_VALUE;
      default -> throw syntaxError(parser.currentLocation());
    };
  }

  private static IllegalArgumentException syntaxError(TokenStreamLocation location) {
    return new IllegalArgumentException(
        "invalid JSON: syntax error at line %d, column %d"
            .formatted(location.getLineNr(), location.getColumnNr()));
  }
}
