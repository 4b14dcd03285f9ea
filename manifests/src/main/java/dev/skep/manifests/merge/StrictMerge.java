package dev.skep.manifests.merge;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Scalar.Type;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Merges files in canonical form exactly as the Docker CLI does, including the cases in which it
 * discards input:
 *
 * <ul>
 *   <li>In a service, a later {@code false}, {@code 0s} or empty string does not override the
 *       earlier value.
 *   <li>Health check commands are concatenated.
 *   <li>If several ports have the same published port, only the last one is kept.
 *   <li>Logging options are dropped if the earlier file has none.
 * </ul>
 */
public final class StrictMerge {
  /** Sections in which a later declaration replaces the earlier one as a whole. */
  private static final Set<String> REPLACED_SECTIONS =
      Set.of("networks", "volumes", "secrets", "configs");

  /**
   * Keys of the mappings that hold user-defined values. In these mappings, even an empty value
   * overrides the earlier one.
   */
  private static final Set<String> USER_DEFINED_MAPS =
      Set.of("labels", "sysctls", "driver_opts", "options");

  private static final Set<String> DURATIONS =
      Set.of(
          "stop_grace_period",
          "interval",
          "timeout",
          "start_period",
          "start_interval",
          "delay",
          "window");

  private StrictMerge() {}

  /**
   * Merges two Compose files, giving precedence to the later one. The later file's top-level
   * extension fields are dropped.
   */
  public static Mapping merge(Mapping earlier, Mapping later) {
    Mapping result = earlier;
    for (Map.Entry<String, Entry> section : later.entries().entrySet()) {
      String name = section.getKey();
      boolean services = name.equals("services");
      if (services || REPLACED_SECTIONS.contains(name)) {
        Mapping before = earlier.findMapping(name).orElse(Mapping.empty(later.position()));
        Mapping after = (Mapping) section.getValue().value();
        result =
            result.with(
                name,
                Merge.mergeMappings(
                    before, after, services ? StrictMerge::service : Merge.LATER_WINS));
      }
    }
    return result;
  }

  private static Mapping service(String name, Tree earlier, Tree later) {
    Mapping before = (Mapping) earlier;
    Mapping after = (Mapping) later;
    Mapping result = Merge.mergeMappings(before, after, StrictMerge::value);
    result = byIdentity(result, "ports", before, after, port -> paddedNumber(port, "published"));
    result = byIdentity(result, "volumes", before, after, mount -> mount.text("target"));
    result = byIdentity(result, "secrets", before, after, file -> file.text("source"));
    return byIdentity(result, "configs", before, after, file -> file.text("source"));
  }

  private static Tree value(String key, Tree earlier, Tree later) {
    return switch (key) {
      case "command", "entrypoint" -> later;
      case "logging" -> logging((Mapping) earlier, (Mapping) later);
      case "ulimits" -> Merge.mergeMappings(earlier, later, Merge.LATER_WINS);
      case "networks" -> Merge.mergeMappings(earlier, later, StrictMerge::attachment);
      case "environment" -> Merge.mergeMappings(earlier, later, StrictMerge::variable);
      default -> key.startsWith("x-") ? extension(key, earlier, later) : field(key, earlier, later);
    };
  }

  private static Tree field(String key, Tree earlier, Tree later) {
    Merge.ConflictResolver resolver =
        USER_DEFINED_MAPS.contains(key)
            ? Merge.LATER_WINS
            : key.equals("args") ? StrictMerge::variable : StrictMerge::field;
    return isZeroValue(key, later) ? earlier : Merge.mergeValues(earlier, later, resolver);
  }

  private static boolean isZeroValue(String key, Tree tree) {
    return tree instanceof Scalar scalar
        && (scalar.type() == Type.BOOLEAN && scalar.text().equals("false")
            || scalar.text().equals("0s") && DURATIONS.contains(key));
  }

  private static Tree extension(String key, Tree earlier, Tree later) {
    return Merge.mergeValues(earlier, later, StrictMerge::extension);
  }

  /**
   * Merges a network attachment. The later aliases replace the earlier ones, even if the later
   * attachment has none.
   */
  private static Tree attachment(String network, Tree earlier, Tree later) {
    if (!(earlier instanceof Mapping before)) {
      return later;
    }
    if (!(later instanceof Mapping after)) {
      return earlier;
    }
    Mapping result = before.without("aliases");
    for (String key : List.of("aliases", "ipv4_address", "ipv6_address")) {
      Optional<Tree> value = after.get(key);
      result = value.isPresent() ? result.with(key, value.get()) : result;
    }
    return result;
  }

  private static Tree variable(String name, Tree earlier, Tree later) {
    boolean hasEarlier = !((Scalar) earlier).text().isEmpty();
    boolean hasLater = !((Scalar) later).text().isEmpty();
    return hasEarlier && !hasLater ? earlier : later;
  }

  private static Tree logging(Mapping earlier, Mapping later) {
    if (!Merge.haveSameDriver(earlier, later)) {
      return later;
    }
    Mapping result =
        earlier.text("driver").isEmpty() && !later.text("driver").isEmpty()
            ? earlier.with("driver", later.at("driver"))
            : earlier;
    Optional<Mapping> options = earlier.findMapping("options");
    Optional<Mapping> laterOptions = later.findMapping("options");
    return options.isPresent() && laterOptions.isPresent()
        ? result.with(
            "options", Merge.mergeMappings(options.get(), laterOptions.get(), Merge.LATER_WINS))
        : result;
  }

  /**
   * Merges two lists, matching and sorting their items by an identifying key. Does nothing if the
   * earlier file does not have the list.
   */
  private static Mapping byIdentity(
      Mapping merged,
      String key,
      Mapping earlier,
      Mapping later,
      Function<Mapping, String> identity) {
    if (!(earlier.at(key) instanceof Sequence before)) {
      return merged;
    }
    TreeMap<String, Tree> items = new TreeMap<>();
    for (Mapping list : List.of(earlier, later)) {
      list.mappings(key).forEach(item -> items.put(identity.apply(item), item));
    }
    return merged.with(key, new Sequence(before.position(), List.copyOf(items.values())));
  }

  /** Zero-pads a port number to ten digits so that string order matches numeric order. */
  private static String paddedNumber(Mapping mapping, String key) {
    String digits = mapping.text(key);
    return "0".repeat(Math.max(0, 10 - digits.length())) + digits;
  }
}
