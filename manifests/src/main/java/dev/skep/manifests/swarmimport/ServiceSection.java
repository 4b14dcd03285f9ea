package dev.skep.manifests.swarmimport;

import dev.skep.api.model.ServiceSpec;
import dev.skep.api.wire.compose.ComposeService;
import dev.skep.api.wire.compose.ComposeValues;
import dev.skep.api.wire.docker.InvalidFieldListener;
import dev.skep.api.wire.docker.ServiceCodec;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/**
 * Writes a service in idiomatic Compose form: default values are omitted, short syntax is used
 * where possible, and other resources are referenced by their keys in the file.
 *
 * @param name the service's name in the file
 * @param networks maps a network's name in the cluster to its key in the file; the remaining
 *     functions do the same for volumes, secrets and configs
 */
record ServiceSection(
    String name,
    UnaryOperator<String> networks,
    UnaryOperator<String> volumes,
    UnaryOperator<String> secrets,
    UnaryOperator<String> configs) {
  private static final Mapping SERVICE_DEFAULTS =
      (Mapping)
          ComposeService.of(
              ServiceCodec.read(Mapping.empty(Position.NONE), InvalidFieldListener.THROW));

  /** Default values of the fields in port, mount, secret and config entries. */
  private static final Map<String, String> ITEM_DEFAULTS =
      Map.of("protocol", "tcp", "read_only", "false", "uid", "0", "gid", "0");

  private static final String DEFAULT_MODE = "0444";

  /** Returns the Compose definition of a service. */
  Mapping of(ServiceSpec spec) {
    Mapping section =
        withoutDefaults((Mapping) ComposeService.of(spec), SERVICE_DEFAULTS)
            .with("image", Tree.of(spec.task().container().image()))
            .mapValue("ports", ports -> each(ports, ServiceSection::port))
            .mapValue("volumes", mounts -> each(mounts, this::mount))
            .mapValue("secrets", files -> each(files, file -> file(file, secrets)))
            .mapValue("configs", files -> each(files, file -> file(file, configs)))
            .mapValue("deploy", deploy -> deploy((Mapping) deploy));
    Tree attached = attachments(section.at("networks"));
    section =
        attached.isPresent() ? section.with("networks", attached) : section.without("networks");
    return reorder(section);
  }

  /** Returns a copy of the mapping without the entries that have their default value. */
  private static Mapping withoutDefaults(Mapping mapping, Mapping defaults) {
    return mapping
        .mapValues((key, value) ->
            value instanceof Mapping inner && defaults.at(key) instanceof Mapping other
                ? withoutDefaults(inner, other)
                : value)
        .withoutMatching((key, value) ->
            value.equals(defaults.at(key)) || value instanceof Mapping inner && !inner.isPresent());
  }

  private static Tree each(Tree list, UnaryOperator<Tree> transform) {
    return Tree.of(list.items().stream().map(transform).toList());
  }

  private static Mapping withoutItemDefaults(Tree item) {
    return ((Mapping) item)
        .withoutMatching(
            (key, value) -> value.text().equals(ITEM_DEFAULTS.getOrDefault(key, "\0")));
  }

  private static Tree port(Tree original) {
    Mapping port = withoutItemDefaults(original);
    if (!port.text("mode").equals("ingress")) {
      return port;
    }
    String published = port.text("published");
    String protocol = port.text("protocol");
    return Tree.of(
        (published.isEmpty() ? "" : published + ":")
            + port.text("target")
            + (protocol.isEmpty() ? "" : "/" + protocol));
  }

  /**
   * Converts a mount. Settings shared by all mounts of a volume are omitted, because they appear in
   * the volume's declaration.
   */
  private Tree mount(Tree original) {
    Mapping mount =
        withoutItemDefaults(original)
            .without("volume_driver")
            .without("volume_options")
            .mapValue("volume", options -> ((Mapping) options).without("labels"))
            .withoutMatching((_, value) -> !value.isPresent());
    if (mount.text("type").equals("volume") && !mount.text("source").isEmpty()) {
      mount = mount.with("source", Tree.of(volumes.apply(mount.text("source"))));
    }
    String source = mount.text("source");
    boolean fitsShortSyntax =
        Set.of("type", "source", "target", "read_only").containsAll(mount.entries().keySet())
            // A single letter would be parsed as a Windows drive.
            && source.length() > 1
            && !(source + mount.text("target")).contains(":");
    return fitsShortSyntax
        ? Tree.of(
            source + ":" + mount.text("target") + (mount.at("read_only").isTrue() ? ":ro" : ""))
        : mount;
  }

  private static Tree file(Tree original, UnaryOperator<String> keys) {
    String key = keys.apply(original.at("source").text());
    Mapping file =
        withoutItemDefaults(original)
            .with("source", Tree.of(key))
            .withoutMatching((part, value) ->
                part.equals("target") && value.text().equals(key)
                    || part.equals("mode") && value.text().equals(DEFAULT_MODE));
    return file.entries().size() == 1 ? Tree.of(key) : file;
  }

  private static Mapping deploy(Mapping deploy) {
    Mapping job =
        deploy
            .get("total_completions")
            .map(completions -> deploy.with("replicas", completions))
            .orElse(deploy)
            .without("total_completions")
            .without("max_concurrent");
    return job.mapValues(
        "resources",
        (_, amount) ->
            amount
                .mapValue(
                    "memory", bytes -> Tree.of(ComposeValues.of("memoryBytes", bytes.number())))
                .mapValue("generic_resources", ServiceSection::genericResources));
  }

  private static Tree genericResources(Tree amounts) {
    return Tree.of(
        amounts.fields().entrySet().stream()
            .map(amount ->
                new JsonObjectBuilder()
                    .put("discrete_resource_spec.kind", Tree.of(amount.getKey()))
                    .put("discrete_resource_spec.value", amount.getValue())
                    .build())
            .toList());
  }

  /**
   * Converts network attachments. Omits the implicit alias (the service's own name), and omits the
   * default network if it is the only one.
   */
  private Tree attachments(Tree original) {
    Map<String, Tree> attachments = new TreeMap<>();
    boolean aliased = false;
    for (Map.Entry<String, Tree> each : original.fields().entrySet()) {
      List<String> aliases = new ArrayList<>(each.getValue().at("aliases").strings());
      aliases.remove(name);
      aliased |= !aliases.isEmpty();
      attachments.put(
          networks.apply(each.getKey()),
          aliases.isEmpty()
              ? Scalar.NULL_VALUE
              : Tree.of(Map.of("aliases", Tree.ofStrings(aliases))));
    }
    if (aliased) {
      return Tree.of(attachments);
    }
    return attachments.keySet().equals(Set.of("default"))
        ? Scalar.NULL_VALUE
        : Tree.of(attachments.keySet().stream().map(Tree::of).toList());
  }

  /** Reorders the keys so that {@code image} comes first and {@code deploy} last. */
  private static Mapping reorder(Mapping section) {
    Map<String, Tree> ordered = new LinkedHashMap<>();
    ordered.put("image", section.at("image"));
    ordered.putAll(section.without("deploy").fields());
    section
        .get("deploy")
        .filter(Tree::isPresent)
        .ifPresent(deploy -> ordered.put("deploy", deploy));
    return Tree.of(ordered);
  }
}
