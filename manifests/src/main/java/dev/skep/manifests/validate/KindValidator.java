package dev.skep.manifests.validate;

import com.networknt.schema.Error;
import com.networknt.schema.InputFormat;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.dialect.Dialect;
import com.networknt.schema.dialect.Dialects;
import com.networknt.schema.keyword.DisallowUnknownKeywordFactory;
import com.networknt.schema.keyword.NonValidationKeyword;
import com.networknt.schema.serialization.NodeReader;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Problems;
import dev.skep.schemas.Schemas;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Validates {@code skep.dev/v1} documents against the JSON Schemas of their kinds. Thread-safe.
 *
 * <p>The first use of this class loads the JSON Schema library, so do not use it on code paths that
 * read only Compose files.
 */
public final class KindValidator {
  /** Validates against the files of the {@code schemas} module. */
  public static final KindValidator BUNDLED =
      new KindValidator(
          // Only editors use the Compose schema. skep validates Compose content with Validator.
          file -> file.equals("stack-file.schema.json") ? "{}" : Schemas.read(file));

  /** Maximum number of values in a document, which bounds the errors that the library collects. */
  private static final int MAX_VALUES = 100_000;

  /** The base URI of the schema files. References to other locations are not loaded. */
  private static final String BASE = "skep://schemas/";

  private final UnaryOperator<String> files;
  private final Map<String, Tree> parsedFiles = new ConcurrentHashMap<>();
  private final SchemaRegistry registry;

  /** Creates a validator that uses the given function to read a schema file by name. */
  KindValidator(UnaryOperator<String> files) {
    this.files = files;
    registry =
        SchemaRegistry.withDialect(
            Dialect.builder(Dialects.getDraft202012())
                .keyword(new NonValidationKeyword(SchemaViolation.MESSAGE_KEYWORD))
                .unknownKeywordFactory(DisallowUnknownKeywordFactory.getInstance())
                .build(),
            builder ->
                builder
                    .nodeReader(new SchemaReader())
                    .schemas(uri -> files.apply(uri.substring(BASE.length())))
                    .schemaLoader(loader -> loader.allow(uri -> uri.toString().startsWith(BASE))));
  }

  /**
   * Reports each violation of the kind's schema as an error at its source position.
   *
   * @param kind a kind that has a schema file, for example {@code Node}
   */
  public void validate(String kind, Mapping document, Problems problems) {
    if (countValues(document) > MAX_VALUES) {
      problems.error(
          document.position(), "the document has more than " + MAX_VALUES + " values; remove some");
      return;
    }
    String file = Schemas.fileNameOf(kind);
    registry.getSchema(SchemaLocation.of(BASE + file)).validate(toJson(document)).stream()
        // Only the first error at a position is kept, and a misspelled key often causes the others.
        .sorted(Comparator.comparing((Error e) -> !"additionalProperties".equals(e.getKeyword())))
        .takeWhile(_ -> !problems.hasOverflowed())
        .forEach(error -> new SchemaViolation(error, document, file, this::parse).report(problems));
  }

  private Tree parse(String file) {
    return parsedFiles.computeIfAbsent(file, _ -> JsonReader.read(files.apply(file)));
  }

  private static int countValues(Tree tree) {
    return 1
        + (tree instanceof Mapping ? tree.fields().values() : tree.items())
            .stream().mapToInt(KindValidator::countValues).sum();
  }

  private static JsonNode toJson(Tree tree) {
    JsonNodeFactory nodes = JsonNodeFactory.instance;
    return switch (tree) {
      case Mapping mapping -> {
        ObjectNode object = nodes.objectNode();
        mapping.entries().forEach((key, entry) -> object.set(key, toJson(entry.value())));
        yield object;
      }
      case Sequence list ->
          nodes.arrayNode().addAll(list.items().stream().map(KindValidator::toJson).toList());
      case Scalar scalar ->
          switch (scalar.type()) {
            case STRING, TIME -> nodes.stringNode(scalar.text());
            case INTEGER -> nodes.numberNode(new BigInteger(scalar.text()));
            case FLOAT -> nodes.numberNode(Double.parseDouble(scalar.text()));
            case BOOLEAN -> nodes.booleanNode(scalar.isTrue());
            case NULL -> nodes.nullNode();
          };
    };
  }

  /** Parses schemas without Jackson's {@code ObjectMapper}, which is slow to load in the CLI. */
  private static final class SchemaReader implements NodeReader {
    @Override
    public JsonNode readTree(String content, InputFormat format) {
      return toJson(JsonReader.read(content));
    }

    @Override
    public JsonNode readTree(InputStream content, InputFormat format) {
      try {
        return readTree(new String(content.readAllBytes(), StandardCharsets.UTF_8), format);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
