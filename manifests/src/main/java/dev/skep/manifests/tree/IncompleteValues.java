package dev.skep.manifests.tree;

import dev.skep.api.intent.UnsetValue;
import dev.skep.api.intent.UnsetValue.Origin;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Tree;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * Records where a stack's files lack the content of a variable. Normalization and merging keep the
 * position of each value, so the positions identify those values in the final file.
 */
public final class IncompleteValues {
  private static final String ENVIRONMENT = "environment";

  private final Map<Position, Cause> values = new HashMap<>();

  /**
   * The entries of services' env and label files, which all have the position of the file's name.
   */
  private final Map<Position, Map<String, Origin>> envFileEntries = new HashMap<>();

  private record Cause(String variable, Origin origin) {}

  /** Records that the value at a position lacks a variable. */
  public void add(Position at, String variable, Origin origin) {
    values.putIfAbsent(at, new Cause(variable, origin));
  }

  /** Records that an entry of the env file that is named at a position lacks a variable. */
  public void addEnvFileEntry(Position file, String name, Origin origin) {
    envFileEntries.computeIfAbsent(file, _ -> new TreeMap<>()).put(name, origin);
  }

  /**
   * Returns the incomplete values that remain in a merged file in long syntax.
   *
   * @param objectName returns the name in the cluster for a section and a key in it
   */
  public List<UnsetValue> in(Tree file, BiFunction<String, String, String> objectName) {
    List<UnsetValue> found = new ArrayList<>();
    for (String section :
        List.of("services", "jobs", "networks", "volumes", "secrets", "configs")) {
      file.at(section)
          .fields()
          .forEach((key, definition) -> {
            String object = objectName.apply(section, key);
            collect(definition, List.of(section, key), object, found);
            if (section.equals("services") || section.equals("jobs")) {
              absentVariables(definition.at(ENVIRONMENT))
                  .forEach(name ->
                      found.add(
                          new UnsetValue(
                              List.of(section, key, ENVIRONMENT, name),
                              UnsetValue.NO_ITEM,
                              object,
                              name,
                              Origin.PASS_THROUGH)));
            }
          });
    }
    return found;
  }

  private void collect(Tree tree, List<String> path, String object, List<UnsetValue> found) {
    Origin entry = envFileEntries.getOrDefault(tree.position(), Map.of()).get(path.getLast());
    Cause cause = entry == null ? values.get(tree.position()) : new Cause(path.getLast(), entry);
    if (cause != null && tree.fields().isEmpty()) {
      found.add(new UnsetValue(path, UnsetValue.NO_ITEM, object, cause.variable(), cause.origin()));
      return;
    }
    tree.fields()
        .forEach((key, value) ->
            collect(value, Stream.concat(path.stream(), Stream.of(key)).toList(), object, found));
    for (int i = 0; i < tree.items().size(); i++) {
      int item = i;
      causeWithin(tree.items().get(i))
          .ifPresent(
              it -> found.add(new UnsetValue(path, item, object, it.variable(), it.origin())));
    }
  }

  private Optional<Cause> causeWithin(Tree tree) {
    return Optional.ofNullable(values.get(tree.position()))
        .or(() ->
            Stream.concat(tree.fields().values().stream(), tree.items().stream())
                .flatMap(child -> causeWithin(child).stream())
                .findFirst());
  }

  /** An env file omits an entry that only names an unset variable, and a Compose file has null. */
  private Stream<String> absentVariables(Tree environment) {
    Stream<String> omitted =
        envFileEntries.values().stream()
            .flatMap(entries -> entries.entrySet().stream())
            .filter(entry -> entry.getValue() == Origin.PASS_THROUGH)
            .map(Map.Entry::getKey)
            .filter(name -> !environment.fields().containsKey(name));
    Stream<String> empty =
        environment.fields().keySet().stream().filter(name -> environment.at(name).isNull());
    return Stream.concat(omitted, empty).distinct().sorted();
  }
}
