package dev.skep.manifests.validate;

import static org.assertj.core.api.Assertions.assertThat;

import com.networknt.schema.ExecutionContext;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaContext;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.dialect.Dialects;
import com.networknt.schema.format.Format;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Scalar.Type;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.ComposeOracle;
import dev.skep.manifests.Mutator;
import dev.skep.manifests.interpolate.Interpolation;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.values.GoDuration;
import dev.skep.manifests.values.InvalidValueException;
import dev.skep.manifests.values.PortSpec;
import dev.skep.manifests.yaml.YamlReader;
import dev.skep.schemas.Schemas;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Checks that skep's published JSON Schemas and skep's validator agree on recorded stack files and
 * on thousands of random mutations. With the optional corpus, both must also agree with Docker's
 * schemas.
 */
class OfficialSchemaConformanceTest {
  private static final long SEED = 20_251;
  private static final int MUTATIONS_PER_FILE = 12;
  private static final JsonNodeFactory JSON = JsonNodeFactory.instance;

  private interface Parser {
    void parse(String text) throws InvalidValueException;
  }

  /** A custom JSON Schema format that is backed by a parser. */
  private record NamedFormat(String getName, Parser parser) implements Format {
    @Override
    public boolean matches(ExecutionContext context, SchemaContext schema, JsonNode value) {
      try {
        if (value.isString() || value.isIntegralNumber()) {
          parser.parse(value.asString());
        }
        return true;
      } catch (InvalidValueException e) {
        return false;
      }
    }
  }

  private static SchemaRegistry registry(
      com.networknt.schema.dialect.Dialect dialect, String ports, String duration) {
    return SchemaRegistry.withDialect(
        com.networknt.schema.dialect.Dialect.builder(dialect)
            .format(new NamedFormat(ports, PortSpec::parse))
            .format(new NamedFormat(duration, GoDuration::parse))
            .build(),
        builder ->
            builder.schemaRegistryConfig(
                com.networknt.schema.SchemaRegistryConfig.builder()
                    .formatAssertionsEnabled(true)
                    .build()));
  }

  /** Compares skep's validator with the schemas of one Compose version. */
  private record VersionComparison(int version, Map<String, Schema> schemas) {
    static VersionComparison of(Optional<Path> officialSchemas, int version) throws IOException {
      Map<String, Schema> schemas = new java.util.TreeMap<>();
      schemas.put(
          "published schema",
          registry(Dialects.getDraft202012(), "compose-ports", "go-duration")
              .getSchema(JsonMapper.shared().readTree(Schemas.compose(version))));
      if (officialSchemas.isPresent()) {
        Path file = officialSchemas.get().resolve("config_schema_v3." + version + ".json");
        ObjectNode official = (ObjectNode) JsonMapper.shared().readTree(Files.readString(file));
        schemas.put(
            "official schema",
            registry(Dialects.getDraft7(), "ports", "duration").getSchema(withoutIds(official)));
      }
      return new VersionComparison(version, schemas);
    }

    /** Returns a description of each schema whose result differs from that of the validator. */
    List<String> differences(String name, Mapping file) {
      JsonNode json = json(file);
      Problems problems = new Problems();
      Validator.validate(file, version, problems);
      List<String> differences = new ArrayList<>();
      schemas.forEach((source, schema) -> {
        List<?> errors = schema.validate(json);
        if (errors.isEmpty() == problems.hasErrors()) {
          differences.add(
              "%s, 3.%d: %s reports %s, validator reports %s"
                  .formatted(name, version, source, errors, problems.inSourceOrder(List.of())));
        }
      });
      return differences;
    }
  }

  /**
   * Removes the {@code id} properties from an official schema, which uses them to label locations
   * rather than to identify schemas.
   */
  private static ObjectNode withoutIds(ObjectNode schema) {
    schema.remove(List.of("id", "$schema"));
    schema.forEach(child -> {
      if (child instanceof ObjectNode object) {
        withoutIds(object);
      }
    });
    return schema;
  }

  private static JsonNode json(Tree tree) {
    return switch (tree) {
      case Mapping mapping -> {
        ObjectNode object = JSON.objectNode();
        mapping.fields().forEach((key, value) -> object.set(key, json(value)));
        yield object;
      }
      case Sequence sequence -> {
        var array = JSON.arrayNode();
        sequence.items().forEach(item -> array.add(json(item)));
        yield array;
      }
      case Scalar scalar ->
          switch (scalar.type()) {
            case STRING, TIME -> JSON.stringNode(scalar.text());
            case INTEGER -> JSON.numberNode(new BigDecimal(scalar.text()).toBigInteger());
            case FLOAT -> JSON.numberNode(new BigDecimal(scalar.text()));
            case BOOLEAN -> JSON.booleanNode(scalar.text().equals("true"));
            case NULL -> JSON.nullNode();
          };
    };
  }

  @Test
  void publishedSchemasAgreeWithValidator() throws IOException {
    assertThat(compare(Optional.empty(), List.of(ComposeOracle.PROBES))).isEqualTo(3_224);
  }

  @Test
  @Tag("corpus")
  void schemasAndValidatorAgreeWithOfficialSchemas() throws IOException {
    Optional<Path> official = Optional.of(ComposeOracle.corpus("official-schemas"));
    assertThat(compare(official, List.of(ComposeOracle.thirdParty(), ComposeOracle.PROBES)))
        .isEqualTo(6_721);
  }

  /** Asserts that all results agree, and returns the number of files and mutations compared. */
  private static int compare(Optional<Path> officialSchemas, List<ComposeOracle> collections)
      throws IOException {
    List<VersionComparison> comparisons = new ArrayList<>();
    for (int version = 0; version <= ComposeVersion.LATEST_MINOR; version++) {
      comparisons.add(VersionComparison.of(officialSchemas, version));
    }
    Mutator mutator = new Mutator(SEED);
    List<String> differences = new ArrayList<>();
    int compared = 0;
    for (ComposeOracle oracle : collections) {
      for (Map.Entry<String, Mapping> file : files(oracle).entrySet()) {
        Mapping tree = file.getValue();
        int version =
            ComposeVersion.of(tree, Dialect.DOCKER_STACK, new Problems())
                .orElse(ComposeVersion.LATEST_MINOR);
        differences.addAll(comparisons.get(version).differences(file.getKey(), tree));
        compared++;
        for (int i = 0; i < MUTATIONS_PER_FILE; i++) {
          VersionComparison comparison = comparisons.get((version + i) % comparisons.size());
          Mapping mutated =
              mutator
                  .mutate(tree)
                  .with("version", Scalar.text(tree.position(), "3." + comparison.version()));
          differences.addAll(comparison.differences(file.getKey(), mutated));
          compared++;
        }
      }
    }
    assertThat(differences).isEmpty();
    return compared;
  }

  /** Returns the files that can be parsed, after variable interpolation. */
  private static Map<String, Mapping> files(ComposeOracle oracle) {
    Map<String, Mapping> files = new java.util.TreeMap<>();
    for (ComposeOracle.Case testCase : oracle.cases()) {
      Problems problems = new Problems();
      new YamlReader(problems)
          .read(testCase.name(), testCase.source().text())
          .map(file ->
              new Interpolation(Dialect.DOCKER_STACK, problems).apply(file, testCase.inputs()))
          .filter(file -> file.get("version").isEmpty() || isString(file.get("version").get()))
          .filter(_ -> !problems.hasErrors())
          .ifPresent(file -> files.put(testCase.name(), file));
    }
    return files;
  }

  private static boolean isString(Tree tree) {
    return tree instanceof Scalar scalar && scalar.type() == Type.STRING;
  }
}
