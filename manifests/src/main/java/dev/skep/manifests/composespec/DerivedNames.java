package dev.skep.manifests.composespec;

import dev.skep.api.value.NameRules;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.docker.Namespace;
import dev.skep.manifests.tree.Problems;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * Derives valid names for the objects whose names Docker Compose allows and a cluster does not,
 * such as {@code search.indexer}. The keys in the file stay the same, and so do the references to
 * them.
 */
public record DerivedNames(Namespace namespace, Problems problems) {
  private static final String NAME = "name";

  /**
   * Returns the file with an explicit {@code name} for each such network, secret, and config.
   * Services use {@link Namespace#serviceName}. Reports an error if two names become equal.
   *
   * @param file the merged file in long syntax, whose jobs are services
   */
  public Mapping apply(Mapping file) {
    checkDistinct(file, "services", NameRules::toObjectName);
    Mapping renamed = rename(file, "networks", NameRules::toObjectName);
    renamed = rename(renamed, "secrets", NameRules::toFileName);
    return rename(renamed, "configs", NameRules::toFileName);
  }

  private Mapping rename(Mapping file, String section, UnaryOperator<String> rule) {
    checkDistinct(file, section, rule);
    return file.mapValues(
        section,
        (key, declared) -> {
          String name = nameOf(key, declared);
          String derived = rule.apply(name);
          return derived.equals(name)
              ? declared
              : declared.with(NAME, Scalar.text(declared.positionOf(NAME), derived));
        });
  }

  private void checkDistinct(Mapping file, String section, UnaryOperator<String> rule) {
    Mapping declared = file.mappingOrEmpty(section);
    Map<String, String> keys = new HashMap<>();
    if (section.equals("networks") && declared.get(Namespace.DEFAULT_NETWORK).isEmpty()) {
      keys.put(
          namespace.scope(Namespace.DEFAULT_NETWORK).toLowerCase(Locale.ROOT),
          Namespace.DEFAULT_NETWORK);
    }
    declared
        .entries()
        .forEach((key, entry) -> {
          String name = nameOf(key, entry.value());
          String derived = rule.apply(name);
          String first = keys.computeIfAbsent(derived.toLowerCase(Locale.ROOT), _ -> key);
          if (name.equals(namespace.scope(key)) && derived.equals(namespace.stack())) {
            problems.error(entry.key(), "name '" + key + "' must contain a letter or digit");
          } else if (!nameOf(first, declared.at(first)).equalsIgnoreCase(name)) {
            // Two keys with the same explicit name refer to one object on purpose.
            problems.error(
                entry.key(),
                "the %s '%s' and '%s' would both be named %s in the cluster; rename one of them"
                    .formatted(section, first, key, derived));
          }
        });
  }

  private String nameOf(String key, Tree declared) {
    String name = declared.at(NAME).text();
    return name.isEmpty() ? namespace.scope(key) : name;
  }
}
