package dev.skep.manifests.yaml;

import dev.skep.api.wire.json.Mapping;
import java.util.ArrayList;
import java.util.List;

/**
 * The keys that a file tags with {@code !reset} or {@code !override}. The values of these keys in
 * earlier files are discarded instead of merged.
 *
 * @param reset the paths of the keys to remove entirely
 * @param replaced the paths of the keys whose value in this file replaces the earlier value
 */
public record Overrides(List<List<String>> reset, List<List<String>> replaced) {
  static final String RESET = "!reset";
  static final String OVERRIDE = "!override";

  /** Creates an empty instance to which the parser adds paths. */
  Overrides() {
    this(new ArrayList<>(), new ArrayList<>());
  }

  /** Returns an instance with no overrides. */
  public static Overrides none() {
    return new Overrides();
  }

  /** Records a tag at the given key path. */
  void add(String tag, List<String> path) {
    (tag.equals(RESET) ? reset : replaced).add(List.copyOf(path));
  }

  /** Returns a copy of an earlier file without the keys that these overrides reset or replace. */
  public Mapping removeOverridden(Mapping earlier) {
    return withoutAll(removeResetKeys(earlier), replaced);
  }

  /** Returns a copy of the overriding file without the keys tagged {@code !reset}. */
  public Mapping removeResetKeys(Mapping file) {
    return withoutAll(file, reset);
  }

  /** Returns the overrides inside one service, with paths that are relative to the service. */
  public Overrides ofService(String name) {
    List<String> prefix = List.of("services", name);
    return new Overrides(below(prefix, reset), below(prefix, replaced));
  }

  private static List<List<String>> below(List<String> prefix, List<List<String>> paths) {
    int depth = prefix.size();
    return paths.stream()
        .filter(path -> path.size() > depth && path.subList(0, depth).equals(prefix))
        .map(path -> path.subList(depth, path.size()))
        .toList();
  }

  private static Mapping withoutAll(Mapping file, List<List<String>> paths) {
    Mapping result = file;
    for (List<String> path : paths) {
      result = without(result, path);
    }
    return result;
  }

  private static Mapping without(Mapping mapping, List<String> path) {
    String key = path.getFirst();
    if (path.size() == 1) {
      return mapping.without(key);
    }
    return mapping.mapValue(
        key,
        child ->
            child instanceof Mapping inner ? without(inner, path.subList(1, path.size())) : child);
  }
}
