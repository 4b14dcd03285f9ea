package dev.skep.manifests.normalize;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Dialect;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/** Normalizes {@code extra_hosts} to a list of {@code name:address} entries. */
final class ExtraHosts {
  private ExtraHosts() {}

  /**
   * Converts a mapping or a list of hosts to the normalized list.
   *
   * @param dialect determines whether to drop entries without an address and format numeric
   *     addresses as the Docker CLI does
   */
  static Sequence normalize(Tree tree, Dialect dialect) {
    List<Tree> items = new ArrayList<>();
    switch (tree) {
      case Mapping mapping ->
          new TreeMap<>(mapping.fields())
              .forEach((name, address) -> {
                if (address instanceof Scalar scalar && !scalar.isNull()) {
                  String text = withoutBrackets(address(scalar, dialect));
                  items.add(Scalar.text(address.position(), name + ":" + text));
                }
              });
      case Sequence sequence ->
          sequence
              .items()
              .forEach(item -> {
                String host = withColon(item.text());
                if (!dialect.decodesLikeDockerCli() || host.contains(":")) {
                  items.add(Scalar.text(item.position(), host));
                }
              });
      case Scalar _ ->
          throw new IllegalStateException(
              "extra_hosts passed validation but is not a list or a mapping");
    }
    return new Sequence(tree.position(), items);
  }

  private static String address(Scalar scalar, Dialect dialect) {
    String text = KeyValuePairs.stringify(scalar);
    return switch (scalar.type()) {
      case INTEGER -> dialect.decodesLikeDockerCli() ? "%!s(int=" + text + ")" : text;
      case FLOAT -> dialect.decodesLikeDockerCli() ? "%!s(float64=" + text + ")" : text;
      case STRING, BOOLEAN, TIME, NULL -> text;
    };
  }

  private static String withColon(String host) {
    int equals = host.indexOf('=');
    int end = equals < 0 ? host.indexOf(':') : equals;
    return end < 0 ? host : host.substring(0, end) + ":" + withoutBrackets(host.substring(end + 1));
  }

  private static String withoutBrackets(String address) {
    return address.startsWith("[") && address.endsWith("]")
        ? address.substring(1, address.length() - 1)
        : address;
  }
}
