package dev.skep.manifests.docker;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Fields;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Builds the create requests for networks and the network attachments of services. */
final class NetworkBodies {
  private static final String DEFAULT_DRIVER = "overlay";

  /** Networks that are predefined on every engine. Services have no aliases on these networks. */
  private static final Set<String> PREDEFINED = Set.of("default", "bridge", "host", "none");

  private final Namespace namespace;
  private final Fields networks;
  private final Dialect dialect;
  private final Map<String, DeclaredResource> used = new TreeMap<>();

  /**
   * Creates the builder for the networks of a Compose file. See {@link StackRequests#of} for the
   * meaning of {@code dialect}.
   */
  NetworkBodies(Namespace namespace, Fields networks, Dialect dialect) {
    this.namespace = namespace;
    this.networks = networks;
    this.dialect = dialect;
  }

  /**
   * Returns the networks that services attach to, sorted by their key in the file. Unused networks
   * are not created.
   */
  List<DeclaredResource> used() {
    return List.copyOf(used.values());
  }

  /** Returns the network attachments of a service, sorted by network name. */
  List<Mapping> attachments(String serviceName, Fields service) {
    Map<String, Tree> entries = new TreeMap<>(service.within("networks").mapping().fields());
    if (entries.isEmpty()) {
      entries.put(Namespace.DEFAULT_NETWORK, Scalar.ofNull(service.position()));
    }
    Map<String, Mapping> attachments = new TreeMap<>();
    entries.forEach((key, settings) -> {
      if (networks.inner(key).isEmpty() && !key.equals(Namespace.DEFAULT_NETWORK)) {
        service
            .problems()
            .error(
                service.within("networks").mapping().entry(key).orElseThrow().key(),
                UndeclaredNameErrors.network(key, networks.mapping().entries().keySet()));
      }
      Fields network = networks.within(key);
      String name = namespace.nameOf(key, network);
      used.computeIfAbsent(key, _ -> declared(name, network));
      // Two keys can refer to the same network, so include the key to keep their attachments
      // distinct.
      attachments.put(name + "\n" + key, attachment(serviceName, name, settings, service));
    });
    return List.copyOf(attachments.values());
  }

  private Mapping attachment(String serviceName, String network, Tree settings, Fields service) {
    Fields fields =
        new Fields(
            settings instanceof Mapping mapping ? mapping : Mapping.empty(settings.position()),
            service.problems());
    List<String> aliases = new ArrayList<>(fields.texts("aliases"));
    if (isUserDefined(network)) {
      aliases.add(serviceName);
    }
    BodyBuilder attachment =
        BodyBuilder.at(settings.position())
            .text("Target", network)
            .strings("Aliases", aliases)
            .stringMap("DriverOpts", fields.pairs("driver_opts"));
    // Swarm managers use this field name internally, but the Docker API does not expose it.
    return (dialect.appliesAllKeys()
            ? attachment.text("Address", fields, "ipv4_address")
            : attachment)
        .build();
  }

  private static boolean isUserDefined(String network) {
    return !PREDEFINED.contains(network)
        && !network.equals("container")
        && !network.startsWith("container:");
  }

  private DeclaredResource declared(String name, Fields network) {
    return new DeclaredResource(
        name,
        network,
        network.isSet("external") ? Optional.empty() : Optional.of(body(name, network)));
  }

  private Mapping body(String name, Fields network) {
    String driver = network.text("driver");
    // In Docker Compose, a bridge network connects the services that list it, as an overlay does.
    boolean isDefault =
        driver.isEmpty() || dialect.followsDockerCompose() && driver.equals("bridge");
    Position at = network.position();
    Map<String, String> options = network.pairs("driver_opts");
    return BodyBuilder.at(at)
        .setText("Name", name)
        .setStringMap("Labels", namespace.withNamespaceLabel(network.pairs("labels")))
        .setText("Driver", isDefault ? DEFAULT_DRIVER : driver)
        .set("Options", options.isEmpty() ? Scalar.ofNull(at) : Tree.ofSortedStringMap(options))
        .set("IPAM", ipamConfig(network.within("ipam")))
        .setFlag("Internal", network.isSet("internal"))
        .setFlag("Attachable", network.isSet("attachable"))
        .setFlag("Ingress", false)
        .setFlag("ConfigOnly", false)
        .setNull("ConfigFrom")
        .setText("Scope", "")
        .build();
  }

  private static Tree ipamConfig(Fields ipam) {
    Position at = ipam.position();
    List<Mapping> pools =
        ipam.mappings("config").stream()
            .map(
                pool -> BodyBuilder.at(pool.position()).text("Subnet", pool.text("subnet")).build())
            .toList();
    if (ipam.text("driver").isEmpty() && pools.isEmpty()) {
      return Scalar.ofNull(at);
    }
    return BodyBuilder.at(at)
        .setText("Driver", ipam.text("driver"))
        .setNull("Options")
        .set("Config", pools.isEmpty() ? Scalar.ofNull(at) : new Sequence(at, List.copyOf(pools)))
        .build();
  }
}
