package dev.skep.manifests.validate;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.validate.ValueSchema.AnySchema;
import dev.skep.manifests.validate.ValueSchema.ListSchema;
import dev.skep.manifests.validate.ValueSchema.MapSchema;
import dev.skep.manifests.validate.ValueSchema.ObjectSchema;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Warns about policy rules that refer to unknown service keys. Such rules are valid JSON Schema but
 * never reject anything.
 */
public final class PolicyKeys {
  /** Maps each Compose key that is rewritten during apply to its replacement. */
  private static final Map<String, String> REWRITTEN_KEYS =
      Map.ofEntries(
          Map.entry("cpus", "deploy.resources.limits.cpus"),
          Map.entry("env_file", "environment"),
          Map.entry("gpus", "deploy.resources.reservations.devices"),
          Map.entry("label_file", "labels"),
          Map.entry("mem_limit", "deploy.resources.limits.memory"),
          Map.entry("mem_reservation", "deploy.resources.reservations.memory"),
          Map.entry("pids_limit", "deploy.resources.limits.pids"),
          Map.entry("restart", "deploy.restart_policy"),
          Map.entry("scale", "deploy.replicas"),
          Map.entry("tmpfs", "volumes with type tmpfs"));

  /** JSON Schema keywords whose subschemas apply to the same value as their parent. */
  private static final Set<String> IN_PLACE_APPLICATORS =
      Set.of("allOf", "anyOf", "oneOf", "not", "if", "then", "else");

  private final Problems problems;

  private PolicyKeys(Problems problems) {
    this.problems = problems;
  }

  /** Adds a warning for each unknown key in a policy's schema. */
  public static void check(Tree schema, Problems problems) {
    new PolicyKeys(problems).check(schema, ServiceSchema.SERVICE.alternatives().toList());
  }

  private void check(Tree schema, List<ValueSchema> candidates) {
    for (String keyword : IN_PLACE_APPLICATORS) {
      Tree subschemas = schema.at(keyword);
      (subschemas instanceof Mapping ? List.of(subschemas) : subschemas.items())
          .forEach(each -> check(each, candidates));
    }
    if (schema.at("items") instanceof Mapping items) {
      check(items, childSchemas(candidates, "").toList());
    }
    if (schema.at("properties") instanceof Mapping properties) {
      properties
          .entries()
          .forEach((key, rule) -> {
            List<ValueSchema> value = childSchemas(candidates, key).toList();
            boolean rewritten =
                candidates.contains(ServiceSchema.SERVICE) && REWRITTEN_KEYS.containsKey(key);
            List<String> known =
                candidates.stream()
                    .filter(ObjectSchema.class::isInstance)
                    .flatMap(candidate -> ((ObjectSchema) candidate).keys().keySet().stream())
                    .toList();
            if (rewritten || value.isEmpty() && !known.isEmpty() && !key.startsWith("x-")) {
              problems.warning(
                  rule.key(),
                  "services have no key '%s' at this level, so this rule has no effect%s"
                      .formatted(
                          key,
                          rewritten
                              ? "; use " + REWRITTEN_KEYS.get(key)
                              : Suggestion.forKey(key, known)));
            }
            check(rule.value(), value);
          });
    }
  }

  /** Returns the schemas that apply to the value of a key, or to list items if the key is empty. */
  private static Stream<ValueSchema> childSchemas(List<ValueSchema> candidates, String key) {
    return candidates.stream()
        .flatMap(candidate ->
            switch (candidate) {
              case ObjectSchema keyed ->
                  Stream.ofNullable(keyed.keys().get(key))
                      .flatMap(known -> known.value().alternatives());
              case MapSchema named -> named.value().alternatives();
              case ListSchema list when key.isEmpty() -> list.item().alternatives();
              case AnySchema any -> Stream.of(any);
              default -> Stream.empty();
            });
  }
}
