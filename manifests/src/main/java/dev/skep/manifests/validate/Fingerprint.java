package dev.skep.manifests.validate;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import java.util.TreeMap;

/**
 * Computes a string that is the same for two values if and only if they have the same content,
 * regardless of their source positions.
 */
public final class Fingerprint {
  private Fingerprint() {}

  /** Returns the fingerprint of a value. */
  public static String of(Tree tree) {
    StringBuilder out = new StringBuilder();
    write(tree, out);
    return out.toString();
  }

  private static void write(Tree tree, StringBuilder out) {
    switch (tree) {
      case Scalar scalar ->
          out.append(scalar.type().name().charAt(0))
              .append(scalar.text().length())
              .append(':')
              .append(scalar.text());
      case Sequence sequence -> {
        out.append('[');
        sequence.items().forEach(item -> write(item, out));
        out.append(']');
      }
      case Mapping mapping -> {
        out.append('{');
        new TreeMap<>(mapping.fields())
            .forEach((key, value) -> {
              out.append(key.length()).append(':').append(key);
              write(value, out);
            });
        out.append('}');
      }
    }
  }
}
