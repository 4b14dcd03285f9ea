package dev.skep.api.validation.rules;

import dev.skep.api.engine.SpellingSuggester;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.TaskSpec.Affinity;
import dev.skep.api.model.TaskSpec.Placement;
import dev.skep.api.model.TaskSpec.Preference;
import dev.skep.api.value.NameRules;
import dev.skep.api.value.Strings;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * Validates the {@code x-skep.placement} of one service. {@link AffinityRules} compares services.
 */
record PlacementRules(ServiceSpec spec, Violations violations) {
  /** Maximum length of each list, which bounds the scheduler's work for each node. */
  static final int MAX_ITEMS = 32;

  static final String WITH = "task.placement.affinity";
  static final String APART = "task.placement.antiAffinity";
  private static final String REQUIRE = "task.placement.require";
  private static final String PREFER = "task.placement.prefer";

  static void check(ServiceSpec spec, Violations violations) {
    Placement placement = spec.task().placement();
    if (placement.hasExtensions()) {
      new PlacementRules(spec, violations).check(placement);
    }
  }

  private void check(Placement placement) {
    Map<String, AllowedValues> allowed = AllowedValues.of(placement.withRequire(List.of()));
    checkList(
        REQUIRE,
        "require",
        placement.require(),
        (path, text) ->
            checkExpression(path, text)
                .ifPresent(it ->
                    violations.require(
                        allowed
                                .merge(it.key(), AllowedValues.of(it), AllowedValues::intersect)
                                .count()
                            > 0,
                        path,
                        Rule.PLACEMENT_CONTRADICTION,
                        text,
                        it.key())));
    checkList(
        PREFER,
        "prefer",
        placement.prefer(),
        (path, preference) -> {
          checkExpression(path + ".expression", preference.expression());
          checkWeight(path, preference.weight());
        });
    checkList(
        WITH,
        "with",
        placement.affinity(),
        (path, rule) -> {
          violations.require(!rule.service().equals(spec.name()), path, Rule.AFFINITY_SELF);
          checkAffinity(path, rule);
        });
    checkList(APART, "apart", placement.antiAffinity(), this::checkAffinity);
    if (!List.of("", Placement.ANY_DEDICATION).contains(placement.dedicated())) {
      NameRules.validateDedication(placement.dedicated())
          .ifPresent(
              problem -> violations.add("task.placement.dedicated", Rule.DEDICATION, problem));
    }
  }

  private <T> void checkList(String path, String key, List<T> items, BiConsumer<String, T> check) {
    boolean global = spec.mode() instanceof Mode.Global || spec.mode() instanceof Mode.GlobalJob;
    violations.require(
        items.isEmpty() || !global || path.equals(REQUIRE), path, Rule.PLACEMENT_GLOBAL, key);
    violations.require(items.size() <= MAX_ITEMS, path, Rule.PLACEMENT_ITEMS, key);
    forEach(path, items, check);
  }

  /** Passes the path and value of each item within the limit to an action. */
  static <T> void forEach(String path, List<T> items, BiConsumer<String, T> action) {
    for (int i = 0; i < Math.min(items.size(), MAX_ITEMS); i++) {
      action.accept(path + "[" + i + "]", items.get(i));
    }
  }

  private void checkAffinity(String path, Affinity affinity) {
    violations.require(
        affinity.per().isEmpty() || NodeExpression.isLabel(affinity.per()),
        path + ".per",
        Rule.AFFINITY_PER);
    if (!affinity.isRule()) {
      checkWeight(path, affinity.weight());
    }
  }

  private void checkWeight(String path, int weight) {
    violations.require(
        weight >= 1 && weight <= Preference.MAX_WEIGHT,
        path + ".weight",
        Rule.PLACEMENT_WEIGHT,
        Preference.MAX_WEIGHT);
  }

  /** Returns the normalized expression, or reports a violation and returns empty. */
  private Optional<NodeExpression> checkExpression(String path, String text) {
    Optional<NodeExpression> parsed = NodeExpression.parse(text).map(NodeExpression::normalize);
    if (parsed.isEmpty()) {
      violations.add(
          path,
          text.length() > NodeExpression.MAX_LENGTH ? Rule.EXPRESSION_LENGTH : Rule.EXPRESSION,
          Strings.oneLine(text));
    }
    return parsed.filter(
        it -> NodeExpression.isLabel(it.key()) || checkAttribute(path, it.key(), it.values()));
  }

  private boolean checkAttribute(String path, String key, List<String> values) {
    List<String> known = NodeExpression.ATTRIBUTES;
    if (!known.contains(key)) {
      violations.add(
          path,
          Rule.EXPRESSION_KEY,
          key,
          String.join(", ", known),
          SpellingSuggester.suggestion(key, known));
      return false;
    }
    for (String value : values) {
      if (key.equals("node.role") && !NodeExpression.ROLES.contains(value)) {
        violations.add(path, Rule.EXPRESSION_VALUE, key, "manager or worker", value);
        return false;
      } else if (key.equals("node.ip") && AddressRange.parse(value).isEmpty()) {
        violations.add(path, Rule.EXPRESSION_VALUE, key, "an IP address or a CIDR range", value);
        return false;
      }
    }
    violations.require(!values.isEmpty(), path, Rule.EXPRESSION_WITHOUT_VALUE, key);
    return !values.isEmpty();
  }
}
