package dev.skep.api.wire.json;

import java.io.StringWriter;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.PrettyPrinter;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonWriteFeature;
import tools.jackson.core.util.DefaultIndenter;
import tools.jackson.core.util.DefaultPrettyPrinter;
import tools.jackson.core.util.Separators;

/** Serializes a {@link Tree} as JSON with Jackson's streaming generator. */
public final class JsonWriter {
  /** Writes lowercase hexadecimal digits in escape sequences, as Docker does. */
  private static final JsonFactory FACTORY =
      JsonFactory.builder().disable(JsonWriteFeature.WRITE_HEX_UPPER_CASE).build();

  private JsonWriter() {}

  /** Returns the value as JSON on a single line. */
  public static String compact(Tree value) {
    return toJson(value, ObjectWriteContext.empty());
  }

  /** Returns the value as JSON indented with four spaces, like {@code docker inspect} prints it. */
  public static String pretty(Tree value) {
    return toJson(value, new IndentingContext());
  }

  private static String toJson(Tree value, ObjectWriteContext context) {
    StringWriter json = new StringWriter();
    try (JsonGenerator out = FACTORY.createGenerator(context, json)) {
      write(value, out);
    }
    return json.toString();
  }

  /** Writes the value to a generator. Infinity and NaN, which JSON lacks, become strings. */
  public static void write(Tree value, JsonGenerator out) {
    switch (value) {
      case Scalar scalar when scalar.isNull() -> out.writeNull();
      case Scalar scalar when scalar.isText() || isNonFinite(scalar) ->
          out.writeString(scalar.text());
      case Scalar scalar when scalar.isNumber() -> out.writeNumber(scalar.text());
      case Scalar scalar -> out.writeBoolean(scalar.isTrue());
      case Sequence list -> {
        out.writeStartArray();
        list.items().forEach(item -> write(item, out));
        out.writeEndArray();
      }
      case Mapping mapping -> {
        out.writeStartObject();
        mapping.entries().forEach((key, entry) -> write(entry.value(), out.writeName(key)));
        out.writeEndObject();
      }
    }
  }

  private static boolean isNonFinite(Scalar scalar) {
    return scalar.isNumber()
        && Character.isLetter(scalar.text().charAt(scalar.text().length() - 1));
  }

  private static final class IndentingContext extends ObjectWriteContext.Base {
    @Override
    public PrettyPrinter getPrettyPrinter() {
      DefaultIndenter indenter = new DefaultIndenter("    ", "\n");
      return new DefaultPrettyPrinter(
              Separators.createDefaultInstance()
                  .withObjectNameValueSpacing(Separators.Spacing.AFTER)
                  .withObjectEmptySeparator("")
                  .withArrayEmptySeparator(""))
          .withObjectIndenter(indenter)
          .withArrayIndenter(indenter);
    }
  }
}
