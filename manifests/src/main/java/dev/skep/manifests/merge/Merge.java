package dev.skep.manifests.merge;

import dev.skep.api.value.HostIp;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.RouteKeys;
import dev.skep.manifests.validate.Fingerprint;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Merges files in long syntax according to the Docker CLI's rules. Services are merged key by key,
 * and other resources are replaced as a whole. Within a service, mappings are merged, lists are
 * concatenated, and list items that have an identity (ports, mounts, routes, secrets and configs)
 * are merged by that identity.
 *
 * <p>If {@link Dialect#mergesLikeDockerCli} is true, the files must be in canonical form, and the
 * merge discards input in the same cases as the CLI:
 *
 * <ul>
 *   <li>In a service, a later {@code false}, {@code 0s} or empty string has no effect.
 *   <li>Health check commands are concatenated.
 *   <li>If several ports have the same published port, only the last one is kept.
 *   <li>Logging options are dropped if the earlier file has none.
 *   <li>The later file's top-level extension fields are dropped.
 * </ul>
 */
public record Merge(Dialect dialect) {
  private static final Set<String> REPLACED_LISTS =
      Set.of("command", "entrypoint", "test", "aliases");

  private static final Set<String> DURATIONS =
      Set.of(
          "stop_grace_period",
          "interval",
          "timeout",
          "start_period",
          "start_interval",
          "delay",
          "window");

  private static final ConflictResolver LATER_WINS = (_, _, later) -> later;

  /** Resolves the value of a key that is present in both files. */
  private interface ConflictResolver {
    Tree resolve(String key, Tree earlier, Tree later);
  }

  /** Merges two Compose files. Values in the later file take precedence. */
  public Mapping files(Mapping earlier, Mapping later) {
    Mapping added =
        later.withoutMatching((key, _) -> dialect.mergesLikeDockerCli() && key.startsWith("x-"));
    return mergeMappings(earlier, added, this::section);
  }

  /** Merges two definitions of a service. Values in the later definition take precedence. */
  public Mapping services(Mapping earlier, Mapping later) {
    return mergeMappings(
            withoutOverriddenRoutes(earlier, later), withRestrictions(earlier, later), this::value)
        .mapValues((key, merged) ->
            earlier.get(key).isEmpty()
                ? merged
                : deduplicate(key, merged, later.get(key).isPresent()));
  }

  /** Removes the routes for which the later service has a route with the same host and path. */
  private static Mapping withoutOverriddenRoutes(Mapping earlier, Mapping later) {
    if (!(earlier.at("x-skep") instanceof Mapping extension)
        || !(extension.at("routes") instanceof Sequence routes)) {
      return earlier;
    }
    Set<String> overridden =
        RouteKeys.routes(later).stream().map(Merge::routeIdentity).collect(Collectors.toSet());
    List<Tree> kept =
        routes.items().stream().filter(it -> !overridden.contains(routeIdentity(it))).toList();
    return earlier.with("x-skep", extension.with("routes", new Sequence(routes.position(), kept)));
  }

  /** Copies the restrictions of each replaced route, so that an omission never makes it public. */
  private static Mapping withRestrictions(Mapping earlier, Mapping later) {
    if (!(later.at("x-skep") instanceof Mapping extension)
        || !(extension.at("routes") instanceof Sequence routes)) {
      return later;
    }
    Sequence restricted =
        routes.mapItems(route ->
            RouteKeys.routes(earlier).stream()
                .filter(replaced -> routeIdentity(replaced).equals(routeIdentity(route)))
                .reduce(route, Merge::inheritRestrictions));
    return later.with("x-skep", extension.with("routes", restricted));
  }

  private static Tree inheritRestrictions(Tree route, Tree replaced) {
    Tree result = route;
    for (String key : List.of("basic_auth", "allow")) {
      if (result instanceof Mapping keys
          && keys.get(key).isEmpty()
          && replaced.at(key).isPresent()) {
        result = keys.with(key, replaced.at(key));
      }
    }
    return result;
  }

  private static String routeIdentity(Tree route) {
    String path = route.at("path").text();
    return route.at("host").text() + (path.isEmpty() ? "/" : path);
  }

  private Tree section(String name, Tree earlier, Tree later) {
    if (name.startsWith("x-") || !(earlier instanceof Mapping) || !(later instanceof Mapping)) {
      return later;
    }
    return mergeMappings(
        earlier,
        later,
        name.equals("services")
            ? (_, base, override) -> services((Mapping) base, (Mapping) override)
            : LATER_WINS);
  }

  private Tree value(String key, Tree earlier, Tree later) {
    return switch (key) {
      case "ulimits" -> mergeMappings(earlier, later, LATER_WINS);
      case "post_start", "pre_stop" -> hooks(earlier, later);
      case "logging" -> logging((Mapping) earlier, (Mapping) later);
      default ->
          dialect.mergesLikeDockerCli()
              ? cliValue(key, earlier, later)
              : deepMerge(key, earlier, later);
    };
  }

  /** As in Docker Compose, appends the hooks that the earlier file does not have. */
  private static Tree hooks(Tree earlier, Tree later) {
    Set<String> known = earlier.items().stream().map(Fingerprint::of).collect(Collectors.toSet());
    Stream<Tree> added = later.items().stream().filter(it -> !known.contains(Fingerprint.of(it)));
    return new Sequence(
        earlier.position(), Stream.concat(earlier.items().stream(), added).toList());
  }

  private Tree deepMerge(String key, Tree earlier, Tree later) {
    if (REPLACED_LISTS.contains(key) && earlier instanceof Sequence && later instanceof Sequence) {
      if (dialect.followsDockerCompose() && key.equals("aliases")) {
        Map<String, Tree> aliases = new LinkedHashMap<>();
        Stream.concat(earlier.items().stream(), later.items().stream())
            .forEach(alias -> aliases.putIfAbsent(alias.text(), alias));
        return new Sequence(earlier.position(), List.copyOf(aliases.values()));
      }
      // In Docker Compose, an empty command selects the image's default.
      boolean canBeEmpty = dialect.followsDockerCompose() && key.equals("command");
      return later.items().isEmpty() && !canBeEmpty ? earlier : later;
    }
    // Listing a network without settings does not clear the aliases from an earlier file.
    return later.isNull() && earlier instanceof Mapping
        ? earlier
        : mergeValues(earlier, later, this::deepMerge);
  }

  private static Tree cliValue(String key, Tree earlier, Tree later) {
    if (key.startsWith("x-")) {
      return extension(key, earlier, later);
    }
    return switch (key) {
      case "command", "entrypoint" -> later;
      case "networks" -> mergeMappings(earlier, later, Merge::attachment);
      case "environment", "args" ->
          mergeValues(
              earlier, later, (_, a, b) -> b.text().isEmpty() && !a.text().isEmpty() ? a : b);
      // In mappings of user-defined values, even an empty value overrides the earlier one.
      case "labels", "sysctls", "driver_opts", "options" -> mergeValues(earlier, later, LATER_WINS);
      default -> isZeroValue(key, later) ? earlier : mergeValues(earlier, later, Merge::cliValue);
    };
  }

  private static boolean isZeroValue(String key, Tree tree) {
    return tree instanceof Scalar scalar
        && (scalar.type() == Scalar.Type.BOOLEAN && scalar.text().equals("false")
            || scalar.text().equals("0s") && DURATIONS.contains(key));
  }

  private static Tree extension(String key, Tree earlier, Tree later) {
    return mergeValues(earlier, later, Merge::extension);
  }

  /** Merges a network attachment. The later aliases replace the earlier ones, even if empty. */
  private static Tree attachment(String network, Tree earlier, Tree later) {
    if (earlier instanceof Mapping before && later instanceof Mapping after) {
      Mapping added =
          after.withoutMatching((key, _) -> !key.equals("aliases") && !key.endsWith("_address"));
      return mergeMappings(before.without("aliases"), added, LATER_WINS);
    }
    return earlier instanceof Mapping ? earlier : later;
  }

  /** Merges two mappings or concatenates two lists. For any other values, the later one wins. */
  private static Tree mergeValues(Tree earlier, Tree later, ConflictResolver resolver) {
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
  private static Mapping mergeMappings(Tree earlier, Tree later, ConflictResolver resolver) {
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
  private Tree logging(Mapping earlier, Mapping later) {
    String before = earlier.text("driver");
    String after = later.text("driver");
    if (!before.isEmpty() && !after.isEmpty() && !before.equals(after)) {
      return later;
    }
    boolean dropsOptions = dialect.mergesLikeDockerCli() && earlier.get("options").isEmpty();
    return deepMerge("logging", earlier, dropsOptions ? later.without("options") : later);
  }

  /**
   * Keeps the last item for each identity in a concatenated list. The Docker CLI also sorts the
   * items, even if only the earlier file has the list.
   */
  private Tree deduplicate(String key, Tree merged, boolean inBothFiles) {
    boolean cli = dialect.mergesLikeDockerCli();
    if (key.equals("ports") && !cli) {
      return inBothFiles ? deduplicatePorts(merged) : merged;
    }
    Function<Mapping, String> identity =
        switch (key) {
          case "ports" -> port -> "%10s".formatted(port.text("published"));
          case "volumes" -> mount -> mount.text("target");
          case "secrets", "configs" -> file -> file.text("source");
          case "devices" -> cli ? null : Merge::deviceIdentity;
          default -> null;
        };
    if (identity == null || !cli && !inBothFiles) {
      return merged;
    }
    Map<String, Tree> items = cli ? new TreeMap<>() : new LinkedHashMap<>();
    for (Tree item : merged.items()) {
      items.put(item instanceof Mapping mapping ? identity.apply(mapping) : item.text(), item);
    }
    return new Sequence(merged.position(), List.copyOf(items.values()));
  }

  /**
   * Keeps the last entry for each port and host address. An entry with an address and an entry
   * without one replace each other, so a later file can limit a port to a loopback address.
   */
  private static Tree deduplicatePorts(Tree merged) {
    Map<String, Map<String, Tree>> ports = new LinkedHashMap<>();
    for (Tree item : merged.items()) {
      Map<String, Tree> byAddress =
          ports.computeIfAbsent(
              item instanceof Mapping port ? portIdentity(port) : item.text(),
              _ -> new LinkedHashMap<>());
      String address = item.at("host_ip").text();
      // An address that validation rejects is replaced too, so that a later file can correct it.
      byAddress.keySet().removeIf(earlier -> address.isEmpty() || !HostIp.isLoopback(earlier));
      byAddress.put(address, item);
    }
    return new Sequence(
        merged.position(),
        ports.values().stream().flatMap(byAddress -> byAddress.values().stream()).toList());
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
