package dev.skep.manifests.support;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.manifests.tree.Problems;
import java.util.Set;
import java.util.stream.Stream;

/** Rejects features that the cluster does not support yet, and suggests a workaround for each. */
record UnsupportedFeatures(Set<Feature> available, Problems problems) {
  /** The only template driver that Swarm supports. */
  private static final String TEMPLATE_DRIVER = "golang";

  /** Checks the top-level secrets, configs, networks and volumes of a file. */
  void checkDeclarations(Mapping file) {
    Stream.of("secrets", "configs")
        .flatMap(section -> mappings(file.mappingOrEmpty(section)))
        .forEach(this::payload);
    mappings(file.mappingOrEmpty("networks"))
        .map(network -> network.mappingOrEmpty("ipam"))
        .filter(ipam -> !Set.of("", "default").contains(ipam.text("driver")))
        .forEach(ipam ->
            reject(
                Feature.IPAM_DRIVERS,
                ipam.positionOf("driver"),
                "IPAM drivers are not supported yet; remove 'driver'"));
    mappings(file.mappingOrEmpty("volumes"))
        .forEach(volume ->
            rejectKey(
                Feature.CLUSTER_VOLUMES,
                volume,
                "x-cluster-spec",
                "cluster volumes are not supported yet; use a volume driver"));
  }

  private void payload(Mapping payload) {
    if (!Set.of("", TEMPLATE_DRIVER).contains(payload.text("template_driver"))) {
      problems.error(
          payload.positionOf("template_driver"),
          "unknown template driver '"
              + payload.text("template_driver")
              + "'; use "
              + TEMPLATE_DRIVER);
    }
    if (!payload.text("driver").isEmpty()) {
      reject(
          Feature.SECRET_DRIVERS,
          payload.positionOf("driver"),
          "secret drivers are not supported yet; specify a 'file', or create the secret first and"
              + " set 'external: true'");
    }
  }

  /** Checks the features that a service uses. */
  void checkService(Mapping service) {
    mappings(service.mappingOrEmpty("networks"))
        .forEach(attachment ->
            rejectKey(
                Feature.ATTACHMENT_OPTIONS,
                attachment,
                "driver_opts",
                "driver options on a network attachment are not supported yet; remove them"));
    for (Mapping mount : service.mappings("volumes")) {
      switch (mount.text("type")) {
        case "cluster" ->
            reject(
                Feature.CLUSTER_VOLUMES,
                mount.positionOf("type"),
                "volumes of type cluster are not supported yet; use type volume with a driver");
        case "npipe" ->
            reject(
                Feature.WINDOWS,
                mount.positionOf("type"),
                "named pipes require Windows, which is not supported; remove the mount");
        default -> {}
      }
    }
    Stream.of("credential_spec", "isolation")
        .filter(key -> !service.text(key).equals("default"))
        .forEach(key ->
            rejectKey(
                Feature.WINDOWS,
                service,
                key,
                "'"
                    + key
                    + "' applies only to Windows containers, which are not supported; remove it"));
  }

  private static Stream<Mapping> mappings(Mapping section) {
    return section.fields().values().stream()
        .filter(Mapping.class::isInstance)
        .map(Mapping.class::cast);
  }

  private void rejectKey(Feature feature, Mapping owner, String key, String message) {
    owner.entry(key).ifPresent(entry -> reject(feature, entry.key(), message));
  }

  private void reject(Feature feature, Position at, String message) {
    if (!available.contains(feature)) {
      problems.error(at, message);
    }
  }
}
