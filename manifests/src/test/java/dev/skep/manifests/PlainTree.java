package dev.skep.manifests;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.yaml.YamlReader;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A tree without source positions, used for comparisons. It consists of maps, lists, strings,
 * booleans, normalized numbers and null.
 */
record PlainTree(Object value) {
  private static final Object NULL = "~null~";

  static PlainTree of(Tree tree) {
    return new PlainTree(plain(tree));
  }

  static PlainTree ofYaml(String text) {
    Problems problems = new Problems();
    return of(
        new YamlReader(problems)
            .read("expected", text)
            .orElseThrow(() -> new AssertionError(problems.inSourceOrder(List.of()))));
  }

  /** Creates a tree from parsed JSON: maps, lists, strings, numbers, booleans and nulls. */
  static PlainTree ofJson(@Nullable Object json) {
    return new PlainTree(fromJson(json));
  }

  private static Object fromJson(@Nullable Object json) {
    return switch (json) {
      case null -> NULL;
      case Map<?, ?> map -> {
        Map<String, Object> result = new HashMap<>();
        map.forEach((key, value) -> result.put((String) key, fromJson(value)));
        yield result;
      }
      case List<?> list -> list.stream().map(PlainTree::fromJson).toList();
      case Number number -> new BigDecimal(number.toString()).stripTrailingZeros();
      default -> json;
    };
  }

  private static Object plain(Tree tree) {
    return switch (tree) {
      case Mapping mapping -> {
        Map<String, Object> result = new HashMap<>();
        mapping.fields().forEach((key, value) -> result.put(key, plain(value)));
        yield result;
      }
      case Sequence sequence -> sequence.items().stream().map(PlainTree::plain).toList();
      case Scalar scalar ->
          switch (scalar.type()) {
            case INTEGER, FLOAT -> new BigDecimal(scalar.text()).stripTrailingZeros();
            case BOOLEAN -> Boolean.parseBoolean(scalar.text());
            case NULL -> NULL;
            case STRING -> scalar.text();
            case TIME -> List.of("time", scalar.text());
          };
    };
  }

  /**
   * Returns a description of every path at which {@code actual} differs from this tree, or an empty
   * string if they are equal.
   */
  String difference(PlainTree actual) {
    List<String> differences = new ArrayList<>();
    compare("", value, actual.value, differences);
    return String.join("\n    ", differences);
  }

  private static void compare(String path, Object a, Object b, List<String> differences) {
    if (a instanceof Map<?, ?> before && b instanceof Map<?, ?> after) {
      TreeSet<String> keys = new TreeSet<>();
      before.keySet().forEach(key -> keys.add((String) key));
      after.keySet().forEach(key -> keys.add((String) key));
      for (String key : keys) {
        Object left = before.get(key);
        Object right = after.get(key);
        compare(
            path + "." + key,
            left == null ? "(missing)" : left,
            right == null ? "(missing)" : right,
            differences);
      }
    } else if (!a.equals(b)) {
      differences.add(path + ": docker " + a + ", skep " + b);
    }
  }
}
