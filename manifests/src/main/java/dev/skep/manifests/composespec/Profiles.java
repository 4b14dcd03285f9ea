package dev.skep.manifests.composespec;

import dev.skep.api.engine.SpellingSuggester;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Problems;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Removes the services whose profiles are not active, then checks that the dependencies of the
 * remaining services exist.
 */
public final class Profiles {
  private static final String ALL = "*";

  /** Maximum number of services to list in the error message for a dependency cycle. */
  private static final int MAX_LISTED_SERVICES = 10;

  private final Mapping services;
  private final Set<String> active;
  private final Problems problems;

  private Profiles(Mapping services, Set<String> active, Problems problems) {
    this.services = services;
    this.active = active;
    this.problems = problems;
  }

  /**
   * Returns the file without the disabled services, and without the networks and volumes that only
   * they use.
   *
   * @param file the merged file in long syntax
   * @param active the active profiles; {@code *} activates all profiles
   */
  public static Mapping apply(Mapping file, Set<String> active, Problems problems) {
    if (!(file.at("services") instanceof Mapping services)) {
      return file;
    }
    Mapping enabled = new Profiles(services, active, problems).apply();
    Mapping result = file.with("services", enabled);
    for (String section : List.of("networks", "volumes")) {
      Set<String> unused = usedBy(services, section);
      unused.removeAll(usedBy(enabled, section));
      if (!unused.isEmpty() && file.at(section) instanceof Mapping declared) {
        result = result.with(section, declared.withoutMatching((name, _) -> unused.contains(name)));
      }
    }
    return result;
  }

  /** Returns the networks or the volumes that the services list, except for the default network. */
  private static Set<String> usedBy(Mapping services, String section) {
    Set<String> used = new HashSet<>();
    for (Tree service : services.fields().values()) {
      used.addAll(service.at(section).fields().keySet());
      service.at(section).items().forEach(mount -> used.add(mount.at("source").text()));
    }
    used.remove("default");
    return used;
  }

  private Mapping apply() {
    Mapping enabled = services.withoutMatching((_, service) -> !isEnabled(service));
    Mapping resolved =
        enabled.mapValues((name, service) ->
            withDependencies(
                name, withoutInactiveRules((Mapping) service).without("profiles"), enabled));
    checkForCycles(resolved);
    return resolved;
  }

  /** Only a {@code with} rule needs the other service, so it remains and is rejected later. */
  private Mapping withoutInactiveRules(Mapping service) {
    return PlacementSection.withoutItems(
        service,
        (key, item) ->
            !isEnabled(services.at(PlacementSection.target(item)))
                && (key.equals("apart") || item.at("weight").isPresent()));
  }

  private boolean isEnabled(Tree service) {
    List<String> profiles = service.at("profiles").strings();
    return profiles.isEmpty()
        || active.contains(ALL)
        || profiles.stream().anyMatch(active::contains);
  }

  private Mapping withDependencies(String name, Mapping service, Mapping enabled) {
    if (!(service.at("depends_on") instanceof Mapping declared)) {
      return service;
    }
    LinkedHashMap<String, Entry> dependencies = new LinkedHashMap<>();
    for (Map.Entry<String, Entry> each : declared.entries().entrySet()) {
      if (each.getKey().equals(name)) {
        problems.warning(
            each.getValue().key(), "the dependency of '" + name + "' on itself is ignored");
      } else if (enabled.entries().containsKey(each.getKey())) {
        dependencies.put(each.getKey(), each.getValue());
      } else if (!each.getValue().value().at("required").text().equals("false")) {
        reportMissing(name, each.getKey(), each.getValue().key());
      }
    }
    return dependencies.isEmpty()
        ? service.without("depends_on")
        : service.with("depends_on", new Mapping(declared.position(), dependencies));
  }

  /**
   * Reports a dependency that is not enabled. An undefined one is only a warning, because stack
   * files often name services of other stacks, and {@code docker stack} accepts that.
   */
  private void reportMissing(String name, String dependency, Position at) {
    String subject = "'" + name + "' depends on '" + dependency + "', ";
    if (services.at(dependency) instanceof Mapping disabled) {
      problems.error(
          at,
          "%swhich belongs to an inactive profile; add --profile %s or set 'required: false'"
              .formatted(subject, disabled.at("profiles").strings().getFirst()));
    } else {
      problems.warning(
          at,
          subject
              + "which is not defined in this stack, so the dependency is ignored"
              + SpellingSuggester.suggestion(dependency, services.entries().keySet()));
    }
  }

  /**
   * Reports a dependency cycle, whose services would wait for each other forever. Services without
   * unresolved dependencies are removed repeatedly (Kahn's algorithm); any that remain are blocked
   * by a cycle.
   */
  private void checkForCycles(Mapping enabled) {
    Map<String, Integer> unresolvedCounts = new HashMap<>();
    Map<String, List<String>> dependents = new HashMap<>();
    Deque<String> ready = new ArrayDeque<>();
    for (Map.Entry<String, Entry> each : enabled.entries().entrySet()) {
      String name = each.getKey();
      Set<String> dependencies = each.getValue().value().at("depends_on").fields().keySet();
      unresolvedCounts.put(name, dependencies.size());
      dependencies.forEach(
          needed -> dependents.computeIfAbsent(needed, _ -> new ArrayList<>()).add(name));
      if (dependencies.isEmpty()) {
        ready.add(name);
      }
    }
    while (!ready.isEmpty()) {
      String done = ready.remove();
      unresolvedCounts.remove(done);
      for (String name : dependents.getOrDefault(done, List.of())) {
        if (unresolvedCounts.merge(name, -1, Integer::sum) == 0) {
          ready.add(name);
        }
      }
    }
    enabled.entries().entrySet().stream()
        .filter(entry -> unresolvedCounts.containsKey(entry.getKey()))
        .findFirst()
        .ifPresent(entry ->
            problems.error(
                entry.getValue().value().at("depends_on").position(),
                "circular 'depends_on' between services: "
                    + String.join(
                        ", ",
                        unresolvedCounts.keySet().stream()
                            .sorted()
                            .limit(MAX_LISTED_SERVICES)
                            .toList())
                    + "; remove one of the dependencies, or use --strict to ignore 'depends_on' as docker stack does"));
  }
}
