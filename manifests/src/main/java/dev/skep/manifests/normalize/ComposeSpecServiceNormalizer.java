package dev.skep.manifests.normalize;

import dev.skep.api.engine.SpellingSuggester;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Scalar.Type;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.input.FileContext;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.values.ByteSize;
import dev.skep.manifests.values.FileMode;
import dev.skep.manifests.values.InvalidValueException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * Rewrites service syntax that exists only in the Compose Specification to its Compose file version
 * 3 equivalent.
 */
final class ComposeSpecServiceNormalizer {
  private static final List<String> MOUNT_OPTIONS =
      List.of("ro", "rw", "nocopy", "private", "rprivate", "shared", "rshared", "slave", "rslave");

  private static final Pattern QUOTED_VALUE =
      Pattern.compile("[^=]+=(?:\"[^\"]*\"|'[^']*')", Pattern.DOTALL);

  private final ServiceFiles files;
  private final Dialect dialect;
  private final Problems problems;

  ComposeSpecServiceNormalizer(FileContext context, Dialect dialect, Problems problems) {
    this.dialect = dialect;
    files = new ServiceFiles(context, problems);
    this.problems = problems;
  }

  Mapping apply(Mapping original) {
    Mapping service = original;
    service = move(service, "scale", "deploy", "replicas");
    service = move(service, "cpus", "deploy", "resources", "limits", "cpus");
    service = move(service, "mem_limit", "deploy", "resources", "limits", "memory");
    service = move(service, "pids_limit", "deploy", "resources", "limits", "pids");
    service = move(service, "mem_reservation", "deploy", "resources", "reservations", "memory");
    service = files.labels(service);
    service = new RouteNormalizer(problems).normalize(service);
    warnAboutQuotes(service, "environment");
    warnAboutQuotes(service, "labels");
    warnAboutQuotes(service.at("deploy"), "labels");
    if (dialect.followsDockerCompose()) {
      new ShortSyntaxWarnings(problems).check(service);
      service = service.mapValue("entrypoint", ComposeSpecServiceNormalizer::entrypoint);
    }
    service = service.mapValue("depends_on", ComposeSpecServiceNormalizer::dependencies);
    service = service.mapValue("annotations", KeyValuePairs::withEmptyValues);
    service = service.mapValue("storage_opt", KeyValuePairs::withEmptyValues);
    service = service.mapValue("gpus", ComposeSpecServiceNormalizer::gpus);
    service = items(service, "devices", this::device);
    service = items(service, "group_add", id -> Scalar.text(id.position(), id.text()));
    service = items(service, "secrets", this::withOctalMode);
    service = items(service, "configs", this::withOctalMode);
    service = items(service, "volumes", this::mount);
    service = items(service, "security_opt", files::securityOption);
    return service.mapValue("env_file", list -> files.envFiles(DuplicateItems.distinct(list)));
  }

  /**
   * Warns about quotes after the '=' in a list item. They are not YAML quotes, so they become part
   * of the value.
   */
  private void warnAboutQuotes(Tree owner, String key) {
    for (Tree pair : owner.at(key).items()) {
      if (QUOTED_VALUE.matcher(pair.text()).matches()) {
        problems.warning(
            pair.position(),
            "quotes after '=' are part of the value; remove them or quote the whole item");
      }
    }
  }

  private static Mapping items(Mapping service, String key, UnaryOperator<Tree> transform) {
    return service.mapValue(
        key, value -> value instanceof Sequence list ? list.mapItems(transform) : value);
  }

  /** Moves a service setting to the path that Compose file version 3 uses for it. */
  private Mapping move(Mapping service, String key, String... path) {
    if (!(service.get(key).orElse(null) instanceof Scalar value)) {
      return service;
    }
    // -1 means unlimited, which is already the default when the key is omitted.
    boolean unlimited = value.text().equals("-1") || value.isNull();
    Mapping rest = service.without(key);
    return unlimited ? rest : put(rest, key, value, List.of(path));
  }

  private Mapping put(Mapping into, String from, Scalar value, List<String> path) {
    String key = path.getFirst();
    if (path.size() > 1) {
      Mapping inner = into.findMapping(key).orElse(Mapping.empty(value.position()));
      return into.with(key, put(inner, from, value, path.subList(1, path.size())));
    }
    if (into.at(key).isNull()) {
      return into.with(key, value);
    }
    if (!into.text(key).equals(value.text())) {
      problems.error(
          value.position(),
          "'" + from + "' conflicts with '" + key + "' under 'deploy'; remove one of them");
    }
    return into;
  }

  /**
   * Converts an empty entrypoint, which removes the image's entrypoint, to the form that survives
   * in the Docker API: a list with one empty string.
   */
  private static Tree entrypoint(Tree tree) {
    boolean empty =
        tree instanceof Sequence list
            ? list.items().isEmpty()
            : !tree.isNull() && tree.text().isBlank();
    return empty ? Sequence.ofStrings(tree.position(), List.of("")) : tree;
  }

  private static Tree dependencies(Tree tree) {
    if (!(tree instanceof Sequence names)) {
      return tree;
    }
    LinkedHashMap<String, Entry> dependencies = new LinkedHashMap<>();
    for (Tree name : names.items()) {
      Position at = name.position();
      Mapping settings = Mapping.empty(at).with("condition", Scalar.text(at, "service_started"));
      dependencies.put(name.text(), new Entry(at, settings));
    }
    return new Mapping(tree.position(), dependencies);
  }

  private static Tree gpus(Tree tree) {
    return tree instanceof Scalar count
        ? new Sequence(
            count.position(), List.of(Mapping.empty(count.position()).with("count", count)))
        : tree;
  }

  /**
   * Parses the short syntax {@code host[:container[:permissions]]}. A CDI device has a name instead
   * of a path.
   */
  private Tree device(Tree tree) {
    if (!(tree instanceof Scalar text)) {
      return tree;
    }
    Position at = text.position();
    boolean isCdi = !text.text().startsWith("/") && text.text().contains("=");
    String[] parts = isCdi ? new String[] {text.text()} : text.text().split(":", -1);
    if (parts.length > 3 || !isCdi && !parts[0].startsWith("/")) {
      problems.error(
          at,
          ("invalid device '%s'; use a value such as /dev/sda, /dev/sda:/dev/xvda:rwm or"
                  + " vendor.example/gpu=0")
              .formatted(text.text()));
    }
    Mapping device = Mapping.empty(at).with("source", Scalar.text(at, parts[0]));
    if (parts.length > 1 && parts[1].startsWith("/")) {
      device = device.with("target", Scalar.text(at, parts[1]));
    } else if (parts.length == 2) {
      device = device.with("permissions", Scalar.text(at, parts[1]));
    }
    return parts.length > 2 ? device.with("permissions", Scalar.text(at, parts[2])) : device;
  }

  /**
   * Parses a string mode as octal, whether it was written literally or interpolated. A numeric mode
   * keeps the value that YAML parsed.
   */
  private Tree withOctalMode(Tree tree) {
    if (!(tree instanceof Mapping file)
        || !(file.at("mode") instanceof Scalar mode)
        || mode.isNull()) {
      return tree;
    }
    if (mode.type() != Type.STRING) {
      FileMode.warnIfDecimal(mode.text())
          .ifPresent(warning -> problems.warning(mode.position(), warning));
      return tree;
    }
    try {
      return file.with("mode", Scalar.integer(mode.position(), FileMode.parse(mode.text())));
    } catch (InvalidValueException e) {
      problems.error(mode.position(), e.problem());
      return tree;
    }
  }

  private Tree mount(Tree tree) {
    if (tree instanceof Scalar text) {
      warnAboutMountOptions(text);
      return tree;
    }
    Mapping mount = (Mapping) tree;
    if (!(mount.at("tmpfs") instanceof Mapping tmpfs)) {
      return tree;
    }
    if (tmpfs.at("size") instanceof Scalar size && size.type() == Type.STRING) {
      try {
        tmpfs = tmpfs.with("size", Scalar.integer(size.position(), ByteSize.parse(size.text())));
      } catch (InvalidValueException e) {
        problems.error(size.position(), e.problem());
      }
    }
    return mount.with("tmpfs", withOctalMode(tmpfs));
  }

  private void warnAboutMountOptions(Scalar text) {
    int last = text.text().lastIndexOf(':');
    boolean hasOptions = last > 0 && text.text().lastIndexOf(':', last - 1) > 0;
    String options = text.text().substring(last + 1);
    if (!hasOptions || options.startsWith("/")) {
      return;
    }
    for (String option : options.split(",")) {
      if (!MOUNT_OPTIONS.contains(option)) {
        problems.warning(
            text.position(),
            "mount option '%s' is ignored%s"
                .formatted(
                    option,
                    option.equalsIgnoreCase("z")
                        ? ", so a node that enforces SELinux might deny access to the mount"
                        : SpellingSuggester.suggestion(option, MOUNT_OPTIONS)));
      }
    }
  }
}
