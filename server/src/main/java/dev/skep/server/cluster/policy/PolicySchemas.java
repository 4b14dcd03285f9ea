package dev.skep.server.cluster.policy;

import com.networknt.schema.Error;
import com.networknt.schema.InputFormat;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SchemaRegistryConfig;
import com.networknt.schema.ValidationLimitExceededException;
import com.networknt.schema.dialect.Dialect;
import com.networknt.schema.dialect.Dialects;
import com.networknt.schema.keyword.DisallowUnknownKeywordFactory;
import com.networknt.schema.path.NodePath;
import dev.skep.admission.policy.SchemaValidator;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Validates services against JSON Schemas, using draft 2020-12 unless a schema specifies another
 * draft. Thread-safe.
 */
public final class PolicySchemas implements SchemaValidator {
  /**
   * Maximum number of evaluation steps. A policy with 50 rules takes a few hundred, but references
   * can multiply the count without limit.
   */
  private static final long MAX_STEPS = 20_000;

  /**
   * Maximum evaluation depth. It exceeds the depth of any Compose file and stops infinitely
   * recursive schemas.
   */
  private static final int MAX_DEPTH = 100;

  /**
   * Size of the compiled schema cache, which exceeds the expected number of policies in a cluster.
   * Compiling a schema takes longer than applying it.
   */
  private static final int MAX_CACHED_SCHEMAS = 200;

  /** The URI prefix of the JSON Schema meta-schemas, which are bundled with the library. */
  private static final String META_SCHEMA_PREFIX = "//json-schema.org/";

  private final Map<String, Schema> cache =
      new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Schema> eldest) {
          return size() > MAX_CACHED_SCHEMAS;
        }
      };

  /**
   * Initializes the library lazily, because it is slow to load and most clusters have no policies.
   */
  private static final class Registry {
    static final SchemaRegistry STRICT =
        SchemaRegistry.withDefaultDialect(
            Dialect.builder(Dialects.getDraft202012())
                // Reject unknown keywords, because a misspelled rule would silently allow
                // everything.
                .unknownKeywordFactory(DisallowUnknownKeywordFactory.getInstance())
                .build(),
            registry ->
                registry
                    .schemaCacheEnabled(false)
                    .schemaLoader(loader ->
                        loader
                            .fetchRemoteResources(false)
                            .allow(name -> name.toString().contains(META_SCHEMA_PREFIX)))
                    .schemaRegistryConfig(
                        SchemaRegistryConfig.builder()
                            .locale(Locale.ROOT)
                            .regularExpressionFactory(BoundedPattern::of)
                            .build()));
  }

  /**
   * Compiles a schema and resolves its references.
   *
   * @throws com.networknt.schema.SchemaException if the schema is invalid
   */
  static Schema compile(String schema) {
    Schema compiled = Registry.STRICT.getSchema(schema, InputFormat.JSON);
    compiled.initializeValidators();
    return compiled;
  }

  static SchemaRegistry registry() {
    return Registry.STRICT;
  }

  @Override
  public List<Mismatch> validate(String schema, Tree value) {
    Schema compiled;
    synchronized (cache) {
      compiled = cache.computeIfAbsent(schema, PolicySchemas::compile);
    }
    try {
      return mismatches(errors(compiled, value));
    } catch (BoundedPattern.MatchLimitExceededException | ValidationLimitExceededException e) {
      return List.of(new Mismatch(List.of(), limitProblem(e)));
    }
  }

  /** Returns a problem if validating the value against the schema exceeds an evaluation limit. */
  static Optional<String> findLimitProblem(String schema, Tree value) {
    try {
      errors(compile(schema), value);
      return Optional.empty();
    } catch (BoundedPattern.MatchLimitExceededException | ValidationLimitExceededException e) {
      return Optional.of(limitProblem(e));
    }
  }

  private static String limitProblem(RuntimeException exceeded) {
    return "cannot be checked: "
        + (exceeded instanceof ValidationLimitExceededException
            ? "evaluating the schema takes too many steps"
            : exceeded.getMessage());
  }

  static List<Error> errors(Schema schema, Tree value) {
    return BoundedPattern.withSharedBudget(() ->
        schema.validate(
            JsonWriter.compact(value),
            InputFormat.JSON,
            context ->
                context.executionConfig(
                    config -> config.maxEvaluationSteps(MAX_STEPS).maxEvaluationDepth(MAX_DEPTH))));
  }

  private static List<Mismatch> mismatches(List<Error> errors) {
    Map<SchemaAlternative, List<Mismatch>> groups = new LinkedHashMap<>();
    for (Error error : errors) {
      SchemaAlternative choice =
          SchemaAlternative.enclosing(
              segments(error.getEvaluationPath()), segments(error.getInstanceLocation()));
      groups.computeIfAbsent(choice, _ -> new ArrayList<>()).add(mismatch(error));
    }
    return groups.entrySet().stream()
        .flatMap(group -> group.getKey().combine(group.getValue()).stream())
        .distinct()
        .toList();
  }

  static Mismatch mismatch(Error error) {
    List<String> path = segments(error.getInstanceLocation());
    Object[] arguments = error.getArguments();
    return switch (error.getKeyword()) {
      case "required" -> {
        path.add(error.getProperty());
        yield new Mismatch(path, "is missing");
      }
      // These errors are reported for the whole object, so add the offending key to the path.
      case "additionalProperties", "unevaluatedProperties", "propertyNames" -> {
        if (error.getProperty() != null) {
          path.add(error.getProperty());
        }
        yield new Mismatch(path, error.getMessage());
      }
      case "const" -> new Mismatch(path, "must be " + arguments[0]);
      case "enum" -> new Mismatch(path, "must be one of " + arguments[0]);
      case "pattern" -> new Mismatch(path, "does not match the pattern " + arguments[0]);
      case "minimum" -> new Mismatch(path, "must be at least " + arguments[0]);
      case "maximum" -> new Mismatch(path, "must be at most " + arguments[0]);
      case "false" -> new Mismatch(path, "is not allowed");
      case "not" -> new Mismatch(path, "matches a schema that the policy forbids: " + arguments[0]);
      default -> new Mismatch(path, error.getMessage());
    };
  }

  static List<String> segments(NodePath path) {
    List<String> segments = new ArrayList<>();
    for (int i = 0; i < path.getNameCount(); i++) {
      segments.add(String.valueOf(path.getElement(i)));
    }
    return segments;
  }
}
