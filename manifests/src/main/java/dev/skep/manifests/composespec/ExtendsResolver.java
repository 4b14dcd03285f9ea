package dev.skep.manifests.composespec;

import dev.skep.api.engine.SpellingSuggester;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.merge.Merge;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.yaml.Overrides;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;

/**
 * Resolves {@code extends} by merging each service over its base service, using the same rules as
 * for merging files.
 */
final class ExtendsResolver {
  /** Maximum length of a chain of services that extend each other. */
  private static final int MAX_CHAIN_LENGTH = 50;

  private final Mapping services;
  private final Overrides overrides;
  private final BiFunction<Scalar, String, Optional<Mapping>> otherFile;
  private final Problems problems;
  private final Map<String, Mapping> resolved = new HashMap<>();
  private final Set<String> inProgress = new LinkedHashSet<>();

  private ExtendsResolver(
      Mapping services,
      Overrides overrides,
      BiFunction<Scalar, String, Optional<Mapping>> otherFile,
      Problems problems) {
    this.services = services;
    this.overrides = overrides;
    this.otherFile = otherFile;
    this.problems = problems;
  }

  /**
   * Returns the file with {@code extends} resolved in all services.
   *
   * @param file the file in long syntax
   * @param overrides the keys that the file resets or replaces, which are not inherited
   * @param otherFile returns a resolved service from another file; reports an error and returns
   *     empty if the service does not exist
   */
  static Mapping apply(
      Mapping file,
      Overrides overrides,
      BiFunction<Scalar, String, Optional<Mapping>> otherFile,
      Problems problems) {
    ExtendsResolver resolver =
        new ExtendsResolver(file.mappingOrEmpty("services"), overrides, otherFile, problems);
    return file.mapValues("services", (name, _) -> resolver.resolve(name));
  }

  private Mapping resolve(String name) {
    Mapping cached = resolved.get(name);
    if (cached != null) {
      return cached;
    }
    Mapping service = (Mapping) services.get(name).orElseThrow();
    Mapping definition = service.without("extends");
    Mapping result =
        service
            .get("extends")
            .flatMap(extended -> base(name, extended))
            .map(base -> overrides.ofService(name).removeOverridden(base))
            .map(base -> new Merge(Dialect.COMPOSE_SPEC).services(base, definition))
            .orElse(definition);
    resolved.put(name, result);
    return result;
  }

  private Optional<Mapping> base(String name, Tree extended) {
    Position at = extended.position();
    if (inProgress.size() >= MAX_CHAIN_LENGTH) {
      problems.error(at, "'extends' is nested more than " + MAX_CHAIN_LENGTH + " levels deep");
      return Optional.empty();
    }
    if (!inProgress.add(name)) {
      problems.error(at, "circular 'extends': " + String.join(", ", inProgress));
      return Optional.empty();
    }
    try {
      Tree service = extended instanceof Mapping ? extended.at("service") : extended;
      if (extended.at("file") instanceof Scalar file && !file.isNull()) {
        return otherFile.apply(file, service.text());
      }
      if (services.get(service.text()).isEmpty()) {
        problems.error(
            service.position(),
            "cannot extend service '"
                + service.text()
                + "': it is not defined in this file"
                + SpellingSuggester.suggestion(service.text(), services.entries().keySet()));
        return Optional.empty();
      }
      return Optional.of(resolve(service.text()));
    } finally {
      inProgress.remove(name);
    }
  }
}
