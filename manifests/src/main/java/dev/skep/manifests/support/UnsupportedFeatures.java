package dev.skep.manifests.support;

import dev.skep.api.wire.json.Mapping;
import dev.skep.manifests.tree.Problems;
import java.util.Set;
import java.util.stream.Stream;

/** Rejects features that the cluster does not support yet, and suggests a workaround for each. */
record UnsupportedFeatures(Problems problems) {
  /** Checks the services, secrets, networks and volumes of a file. */
  void check(Mapping file) {
    mappings(file.mappingOrEmpty("services")).forEach(this::checkService);
    mappings(file.mappingOrEmpty("secrets"))
        .filter(secret -> !secret.text("driver").isEmpty())
        .forEach(secret ->
            problems.error(
                secret.positionOf("driver"),
                "secret drivers are not supported yet; specify a 'file', or create the secret first and"
                    + " set 'external: true'"));
    mappings(file.mappingOrEmpty("networks"))
        .map(network -> network.mappingOrEmpty("ipam"))
        .filter(ipam -> !Set.of("", "default").contains(ipam.text("driver")))
        .forEach(ipam ->
            problems.error(
                ipam.positionOf("driver"), "IPAM drivers are not supported yet; remove 'driver'"));
    mappings(file.mappingOrEmpty("volumes"))
        .forEach(volume ->
            rejectKey(
                volume,
                "x-cluster-spec",
                "cluster volumes are not supported yet; use a volume driver"));
  }

  private void checkService(Mapping service) {
    mappings(service.mappingOrEmpty("networks"))
        .forEach(attachment ->
            rejectKey(
                attachment,
                "driver_opts",
                "driver options on a network attachment are not supported yet; remove them"));
    for (Mapping mount : service.mappings("volumes")) {
      switch (mount.text("type")) {
        case "cluster" ->
            problems.error(
                mount.positionOf("type"),
                "volumes of type cluster are not supported yet; use type volume with a driver");
        case "npipe" ->
            problems.error(
                mount.positionOf("type"),
                "named pipes require Windows, which is not supported; remove the mount");
        default -> {}
      }
    }
    Stream.of("credential_spec", "isolation")
        .filter(key -> !service.text(key).equals("default"))
        .forEach(key ->
            rejectKey(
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

  private void rejectKey(Mapping owner, String key, String message) {
    owner.entry(key).ifPresent(entry -> problems.error(entry.key(), message));
  }
}
