package dev.skep.manifests.normalize;

import dev.skep.api.Bytes;
import dev.skep.api.intent.UnsetValue;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.manifests.input.FileContext;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Problems;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Rewrites syntax that exists only in the Compose Specification to its Compose file version 3
 * equivalent, where there is one. {@link ComposeSpecServiceNormalizer} does the same for services.
 */
final class ComposeSpecNormalizer {
  /**
   * The engine's predefined networks. {@code network_mode} refers to them by name, but a stack must
   * declare them.
   */
  private static final Set<String> NETWORK_MODES = Set.of("host", "none", "bridge");

  private final FileContext context;
  private final InlineFiles inline;
  private final Problems problems;
  private final ComposeSpecServiceNormalizer services;

  ComposeSpecNormalizer(
      FileContext context, InlineFiles inline, Dialect dialect, Problems problems) {
    this.context = context;
    this.inline = inline;
    this.problems = problems;
    services = new ComposeSpecServiceNormalizer(context, dialect, problems);
  }

  /** Rewrites a validated file to version 3 syntax. */
  Mapping apply(Mapping file) {
    Mapping result =
        file.mapValues("secrets", (name, secret) -> payload("secret", name, secret))
            .mapValues("configs", (name, config) -> payload("config", name, config));
    return withNetworkModes(result).mapValues("services", (_, service) -> services.apply(service));
  }

  private Mapping payload(String kind, String name, Mapping payload) {
    Mapping result = payload;
    for (String source : new String[] {"content", "environment"}) {
      if (result.get(source).orElse(null) instanceof Scalar value) {
        Position at = value.position();
        if (result.get("file").isPresent()) {
          problems.error(
              at, kind + " '" + name + "' has more than one content source; keep only one");
          return result.without(source);
        }
        String path = context.absolute("(" + source + " of the " + kind + " " + name + ")");
        inline.put(path, new InlineFiles.InlineContent(source, value, content(source, value)));
        result = result.without(source).with("file", Scalar.text(at, path));
      }
    }
    return result;
  }

  private Optional<Bytes> content(String source, Scalar value) {
    if (source.equals("content")) {
      return Optional.of(Bytes.utf8(value.text()));
    }
    return context
        .variables()
        .reportingIncomplete(
            name -> problems.incomplete().add(value.position(), name, UnsetValue.Origin.ENV_FILE))
        .lookup(value.text())
        .map(Bytes::utf8);
  }

  /**
   * Replaces a setting such as {@code network_mode: host} with an attachment to the corresponding
   * engine network.
   */
  private Mapping withNetworkModes(Mapping file) {
    Mapping declared = file.mappingOrEmpty("networks");
    LinkedHashMap<String, Entry> networks = new LinkedHashMap<>(declared.entries());
    Mapping result = file.mapValues("services", (_, service) -> withNetworkMode(service, networks));
    return networks.equals(declared.entries())
        ? result
        : result.with("networks", new Mapping(declared.position(), networks));
  }

  private Mapping withNetworkMode(Mapping service, Map<String, Entry> networks) {
    if (!(service.at("network_mode") instanceof Scalar mode)
        || !NETWORK_MODES.contains(mode.text())) {
      return service;
    }
    Position at = mode.position();
    if (service.get("networks").isPresent()) {
      problems.error(
          at, "'network_mode' and 'networks' are mutually exclusive; remove one of them");
    }
    String key = "network-mode-" + mode.text();
    Mapping network =
        Mapping.empty(at)
            .with("external", Scalar.bool(at, true))
            .with("name", Scalar.text(at, mode.text()));
    networks.merge(
        key, new Entry(at, network), (existing, added) -> new Entry(existing.key(), added.value()));
    return service
        .without("network_mode")
        .with("networks", Mapping.empty(at).with(key, Scalar.ofNull(at)));
  }
}
