package dev.skep.manifests.support;

import dev.skep.api.validation.rules.ComposePaths;
import dev.skep.api.validation.rules.Violation;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.docker.Capabilities;
import dev.skep.manifests.tree.Problems;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Maps the fields of a model object to their positions in the manifest. */
public final class SourceLocator {
  /** Matches one segment of a model path: a field name and an optional index or key in brackets. */
  private static final Pattern SEGMENT = Pattern.compile("([a-zA-Z]+)(?:\\[(.*?)])?(?:\\.|$)");

  /**
   * Keys of the lists whose items are looked up by name instead of by index, because the API
   * request reorders or omits items.
   */
  private static final Set<String> FOUND_BY_NAME =
      Set.of("secrets", "configs", "cap_add", "cap_drop");

  private final Position key;
  private final Mapping object;

  /**
   * Creates a locator for an object.
   *
   * @param key the position of the object's own key or name
   * @param object the object's definition, using the keys that {@link ComposePaths} returns
   */
  public SourceLocator(Position key, Mapping object) {
    this.key = key;
    this.object = object;
  }

  /**
   * Creates a locator for a service.
   *
   * @param file the file in long syntax
   * @param entry the service's entry under {@code services}
   */
  static SourceLocator ofService(Mapping file, Entry entry) {
    Mapping service = (Mapping) entry.value();
    Mapping extension = service.mappingOrEmpty("x-skep");
    return new SourceLocator(
        entry.key(),
        service
            .with("volumes", mounts(service, file.mappingOrEmpty("volumes")))
            .with("ports", sortedByPublishedPort(service.at("ports")))
            .with(
                "x-skep",
                withFallback(
                    withFallback(extension, "singleton_lease", extension.at("singleton")),
                    "disconnect_after",
                    extension.at("disconnect"))));
  }

  /** Creates a locator for a network from its entry under {@code networks}. */
  static SourceLocator ofNetwork(Entry entry) {
    Mapping network = (Mapping) entry.value();
    Tree pools = network.mappingOrEmpty("ipam").at("config");
    return new SourceLocator(
        entry.key(),
        network
            .with("options", network.at("driver_opts"))
            .with(
                "subnets",
                new Sequence(
                    pools.position(),
                    pools.items().stream()
                        .map(pool -> pool.at("subnet"))
                        .filter(Tree::isPresent)
                        .toList())));
  }

  /** Reports each rule violation as an error at its source position. */
  public void report(List<Violation> violations, Problems problems) {
    for (Violation violation : violations) {
      String earlier = violation.conflictingPath();
      problems.error(
          positionOf(violation.path()),
          violation.manifestMessage()
              + (earlier.isEmpty() ? "" : ", on line " + positionOf(earlier).line()));
    }
  }

  /**
   * Fills in a missing key with a fallback, so that errors in a derived value point to the key it
   * was derived from.
   */
  private static Mapping withFallback(Mapping object, String key, Tree fallback) {
    return object.get(key).isPresent() ? object : object.with(key, fallback);
  }

  /**
   * Returns the service's mounts structured as in the model, where each mount includes the settings
   * of its volume.
   */
  private static Tree mounts(Mapping service, Mapping volumes) {
    List<Tree> mounts = new ArrayList<>();
    for (Mapping mount : service.mappings("volumes")) {
      Mapping volume = volumes.mappingOrEmpty(mount.text("source"));
      mounts.add(
          withFallback(mount, "propagation", mount.at("bind").at("propagation"))
              .with("source", volume.get("name").orElse(mount.at("source")))
              .with("volume_labels", volume.at("labels"))
              .with("volume_options", volume.at("driver_opts")));
    }
    mounts.addAll(service.at("tmpfs").items());
    String key = service.get("volumes").isPresent() ? "volumes" : "tmpfs";
    return new Sequence(service.at(key).position(), mounts);
  }

  private static Tree sortedByPublishedPort(Tree ports) {
    List<Tree> sorted = new ArrayList<>(ports.items());
    sorted.sort(Comparator.comparing(port -> published(port.at("published").text())));
    return new Sequence(ports.position(), sorted);
  }

  /**
   * Parses a published port, which may be quoted. Returns zero for an invalid value, which an
   * earlier stage has already reported.
   */
  private static BigDecimal published(String text) {
    try {
      return text.isEmpty() ? BigDecimal.ZERO : new BigDecimal(text);
    } catch (NumberFormatException e) {
      return BigDecimal.ZERO;
    }
  }

  /**
   * Returns the position of a field, or of its closest ancestor if the file does not contain the
   * field.
   *
   * @param path the field path, as in {@link Violation#path}
   */
  Position positionOf(String path) {
    Entry parent = new Entry(path.equals("name") ? key : object.position(), object);
    String modelPath = "";
    String composePath = "";
    Matcher segment = SEGMENT.matcher(path);
    while (segment.lookingAt()) {
      modelPath = ComposePaths.join(modelPath, segment.group(1));
      composePath = ComposePaths.of(composePath, modelPath);
      if (segment.group(2) != null) {
        Entry collection = descend(parent, composePath);
        Optional<Entry> selected = select(composePath, collection.value(), segment.group(2));
        if (selected.isEmpty()) {
          return collection.key();
        }
        parent = selected.get();
        composePath = "";
      }
      segment.region(segment.end(), path.length());
    }
    return descend(parent, composePath).key();
  }

  /** Returns the entry at a dotted path, or its closest ancestor that exists. */
  private static Entry descend(Entry parent, String path) {
    Entry found = parent;
    for (String key : path.split("\\.")) {
      Tree next = found.value().at(key);
      if (next.position().equals(Position.NONE)) {
        return found;
      }
      found = new Entry(next.position(), next);
    }
    return found;
  }

  /** Selects an item of a mapping or list by name or index. */
  private static Optional<Entry> select(String path, Tree collection, String selector) {
    if (collection instanceof Mapping mapping) {
      Optional<Entry> entry = mapping.entry(selector);
      return path.equals("environment") ? entry.map(Entry::value).map(SourceLocator::entry) : entry;
    }
    return FOUND_BY_NAME.contains(path)
        ? collection.items().reversed().stream()
            .map(SourceLocator::withTarget)
            .filter(item -> name(item).equals(selector))
            .findFirst()
            .map(SourceLocator::entry)
        : collection.items().stream()
            .skip(Integer.parseInt(selector))
            .findFirst()
            .map(SourceLocator::entry);
  }

  private static Tree withTarget(Tree item) {
    return item instanceof Mapping file ? withFallback(file, "target", file.at("source")) : item;
  }

  private static Entry entry(Tree item) {
    return new Entry(item.position(), item);
  }

  private static String name(Tree item) {
    return item instanceof Mapping file
        ? file.text("target")
        : Capabilities.of(List.of(item.text()), List.of()).add().getFirst();
  }
}
