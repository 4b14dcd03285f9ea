package dev.skep.server.cluster.policy;

import com.networknt.schema.Error;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaException;
import com.networknt.schema.SchemaLocation;
import dev.skep.api.intent.DesiredPolicy;
import dev.skep.api.intent.Problem;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.PositionIndex;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Stream;

/** Validates the schemas of policies and reports errors with their positions in the manifest. */
public final class PolicyProblems {
  private static final String DRAFT = "https://json-schema.org/draft/2020-12/schema";

  /** A minimal service, which is enough to detect a schema that recurses infinitely. */
  private static final Tree SAMPLE_SERVICE = Tree.of(Map.of("image", Tree.of("app")));

  private PolicyProblems() {}

  /** Returns all errors that prevent the policies from being applied. */
  public static List<Problem> of(List<DesiredPolicy> policies) {
    return policies.stream().flatMap(policy -> of(policy).stream()).toList();
  }

  private static List<Problem> of(DesiredPolicy policy) {
    Tree schema = policy.schema();
    try {
      Schema draft =
          PolicySchemas.registry()
              .getSchema(
                  SchemaLocation.of(
                      schema.at("$schema").isPresent() ? schema.at("$schema").text() : DRAFT));
      Map<Position, Problem> problems = new LinkedHashMap<>();
      for (Error error : PolicySchemas.errors(draft, schema)) {
        Position position =
            PositionIndex.of(
                new Entry(schema.position(), schema),
                PolicySchemas.segments(error.getInstanceLocation()));
        problems.putIfAbsent(position, problem(position, PolicySchemas.mismatch(error).problem()));
      }
      if (!problems.isEmpty()) {
        return List.copyOf(problems.values());
      }
      return PolicySchemas.findLimitProblem(JsonWriter.compact(schema), SAMPLE_SERVICE).stream()
          .map(problem -> problem(schema.position(), problem))
          .toList();
    } catch (SchemaException e) {
      return List.of(problem(schema, e));
    }
  }

  private static Problem problem(Tree schema, SchemaException failure) {
    if (failure.getCause() instanceof PatternSyntaxException syntaxError) {
      return problem(
          findPosition(schema, syntaxError.getPattern()).orElse(schema.position()),
          "invalid regular expression: " + syntaxError.getDescription());
    }
    String message = String.valueOf(failure.getMessage()).lines().findFirst().orElse("");
    String hint =
        message.endsWith("is not allowed to be loaded.")
            ? " A policy can only reference locations in its own schema; inline the referenced"
                + " schema."
            : "";
    return problem(
        Stream.of(message.split("[\\s']+"))
            .sorted((a, b) -> b.length() - a.length())
            .flatMap(word ->
                findPosition(schema, word).or(() -> findPosition(schema, "#" + word)).stream())
            .findFirst()
            .orElse(schema.position()),
        message + hint);
  }

  /** Returns the position of the first key or scalar value that equals the given text. */
  private static Optional<Position> findPosition(Tree tree, String text) {
    return switch (tree) {
      case Scalar value ->
          value.text().equals(text) ? Optional.of(value.position()) : Optional.empty();
      case Sequence list ->
          list.items().stream().flatMap(item -> findPosition(item, text).stream()).findFirst();
      case Mapping mapping ->
          mapping.entries().entrySet().stream()
              .flatMap(entry ->
                  entry.getKey().equals(text)
                      ? Stream.of(entry.getValue().key())
                      : findPosition(entry.getValue().value(), text).stream())
              .findFirst();
    };
  }

  private static Problem problem(Position position, String message) {
    return new Problem(
        Problem.Severity.ERROR,
        position.file(),
        position.line(),
        position.column(),
        "invalid schema: " + message);
  }
}
