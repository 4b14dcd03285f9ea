package dev.skep.manifests.merge;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Merges files in long syntax according to the Docker CLI's rules. Services are merged key by key,
 * and other resources are replaced as a whole. Within a service, mappings are merged, lists are
 * concatenated, and list items that have an identity (ports, mounts, secrets and configs) are
 * merged by that identity.
 *
 * <p>This class deviates from the CLI where the CLI would discard user input. A later {@code
 * false}, zero or empty string overrides an earlier value, a later health check test replaces the
 * earlier one instead of being appended to it, and ports without a published port are kept
 * distinct.
 */
public final class Merge {
  private static final Set<String> REPLACED_LISTS =
      Set.of("command", "entrypoint", "test", "aliases");

  /** A conflict resolver that keeps the value from the later file. */
  static final ConflictResolver LATER_WINS = (_, _, later) -> later;

  private Merge() {}

  /** Resolves the value of a key that is present in both files. */
  interface ConflictResolver {
    Tree resolve(String key, Tree earlier, Tree later);
  }

  /** Merges two Compose files. Values in the later file take precedence. */
  public static Mapping merge(Mapping earlier, Mapping later) {
    return mergeMappings(earlier, later, Merge::section);
  }

  /** Merges two definitions of a service. Values in the later definition take precedence. */
  public static Mapping mergeServices(Mapping earlier, Mapping later) {
    return mergeMappings(earlier, later, Merge::value);
  }

  private static Tree section(String name, Tree earlier, Tree later) {
    boolean extension = name.startsWith("x-");
    if (extension || !(earlier instanceof Mapping before) || !(later instanceof Mapping after)) {
      return later;
    }
    return mergeMappings(
        before,
        after,
        name.equals("services")
            ? (_, base, override) -> mergeMappings(base, override, Merge::value)
            : LATER_WINS);
  }

  private static Tree value(String key, Tree earlier, Tree later) {
    return switch (key) {
      case "ports" -> byIdentity(earlier, later, Merge::portIdentity);
      case "volumes" -> byIdentity(earlier, later, mount -> mount.text("target"));
      case "secrets", "configs" -> byIdentity(earlier, later, file -> file.text("source"));
      case "devices" -> byIdentity(earlier, later, Merge::deviceIdentity);
      case "ulimits" -> mergeMappings(earlier, later, LATER_WINS);
      case "logging" -> logging((Mapping) earlier, (Mapping) later);
      default -> deepMerge(key, earlier, later);
    };
  }

  private static Tree deepMerge(String key, Tree earlier, Tree later) {
    if (REPLACED_LISTS.contains(key) && earlier instanceof Sequence && later instanceof Sequence) {
      return later.items().isEmpty() ? earlier : later;
    }
    // Listing a network without settings does not clear the aliases from an earlier file.
    return later.isNull() && earlier instanceof Mapping
        ? earlier
        : mergeValues(earlier, later, Merge::deepMerge);
  }

  /** Merges two mappings or concatenates two lists. For any other values, the later one wins. */
  static Tree mergeValues(Tree earlier, Tree later, ConflictResolver resolver) {
    if (earlier instanceof Mapping && later instanceof Mapping) {
      return mergeMappings(earlier, later, resolver);
    }
    return earlier instanceof Sequence && later instanceof Sequence
        ? new Sequence(
            earlier.position(),
            Stream.concat(earlier.items().stream(), later.items().stream()).toList())
        : later;
  }

  /** Merges two mappings, using the resolver for keys that are present in both. */
  static Mapping mergeMappings(Tree earlier, Tree later, ConflictResolver resolver) {
    LinkedHashMap<String, Entry> entries = new LinkedHashMap<>(((Mapping) earlier).entries());
    ((Mapping) later)
        .entries()
        .forEach((key, added) -> {
          Entry before = entries.get(key);
          entries.put(
              key,
              before == null
                  ? added
                  : new Entry(added.key(), resolver.resolve(key, before.value(), added.value())));
        });
    return new Mapping(earlier.position(), entries);
  }

  /**
   * Merges logging settings. Options are specific to a driver, so changing the driver discards the
   * earlier options.
   */
  private static Tree logging(Mapping earlier, Mapping later) {
    return haveSameDriver(earlier, later) ? deepMerge("logging", earlier, later) : later;
  }

  static boolean haveSameDriver(Mapping earlier, Mapping later) {
    String before = earlier.text("driver");
    String after = later.text("driver");
    return before.isEmpty() || after.isEmpty() || before.equals(after);
  }

  private static Sequence byIdentity(Tree earlier, Tree later, Function<Mapping, String> identity) {
    LinkedHashMap<String, Tree> items = new LinkedHashMap<>();
    for (Tree sequence : List.of(earlier, later)) {
      for (Tree item : ((Sequence) sequence).items()) {
        String key = item instanceof Mapping mapping ? identity.apply(mapping) : item.text();
        items.put(key, item);
      }
    }
    return new Sequence(earlier.position(), List.copyOf(items.values()));
  }

  private static String deviceIdentity(Mapping device) {
    String target = device.text("target");
    return target.isEmpty() ? device.text("source") : target;
  }

  private static String portIdentity(Mapping port) {
    String published = port.text("published");
    String protocol = port.text("protocol");
    return (published.isEmpty() ? "target " + port.text("target") : published)
        + "/"
        + (protocol.isEmpty() ? "tcp" : protocol);
  }
}
