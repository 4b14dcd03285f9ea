package dev.skep.manifests.support;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Problems;
import java.util.Map;
import java.util.TreeMap;

/**
 * Warns about Compose keys that {@code docker stack} ignores. Most of these warnings apply only in
 * strict mode.
 */
final class IgnoredKeys {
  private static final String NOT_FOR_STACKS = "it does not apply to cluster services";

  private static final Map<String, String> REASONS =
      new TreeMap<>(
          Map.ofEntries(
              Map.entry("build", "stacks run only prebuilt images; build and push the image first"),
              Map.entry("cgroup_parent", NOT_FOR_STACKS),
              Map.entry("cgroupns_mode", NOT_FOR_STACKS),
              Map.entry(
                  "container_name",
                  "each container gets a generated name, and this name does not resolve"),
              Map.entry(
                  "depends_on",
                  "stack services start in any order; make them wait for their dependencies, or"
                      + " rely on the restart policy"),
              Map.entry("devices", "services cannot access host devices; use generic_resources"),
              Map.entry("domainname", "include the domain in 'hostname'"),
              Map.entry("expose", "services can reach each other's ports without it"),
              Map.entry(
                  "external_links", "services on the same network can reach each other by name"),
              Map.entry("ipc", NOT_FOR_STACKS),
              Map.entry(
                  "links", "services reach each other by name, but not by the alias of a link"),
              Map.entry("mac_address", NOT_FOR_STACKS),
              Map.entry(
                  "network_mode",
                  "list the network under 'networks' and declare it with 'external: true' and"
                      + " 'name: host'"),
              Map.entry("pid", NOT_FOR_STACKS),
              Map.entry("privileged", "list the required capabilities under 'cap_add'"),
              Map.entry("security_opt", NOT_FOR_STACKS),
              Map.entry("shm_size", "mount a tmpfs of that size at /dev/shm"),
              Map.entry("userns_mode", NOT_FOR_STACKS)));

  private IgnoredKeys() {}

  /** Warns about each key of a service that has no effect. */
  static void warn(String name, Mapping service, Problems problems) {
    REASONS.keySet().forEach(key -> warn(name, service, key, problems));
    warnAboutRestart(service, Dialect.DOCKER_STACK, problems);
  }

  /** Warns about the keys that become aliases only if skep follows Docker Compose. */
  static void warnAboutAliases(String name, Mapping service, Problems problems) {
    warn(name, service, "container_name", problems);
    warn(name, service, "links", problems);
  }

  private static void warn(String name, Mapping service, String key, Problems problems) {
    service
        .entry(key)
        .ifPresent(entry ->
            problems.warning(
                entry.key(),
                "'%s' of service '%s' is ignored: %s".formatted(key, name, REASONS.get(key))));
  }

  /** Warns if the service's {@code restart} key has no effect. */
  static void warnAboutRestart(Mapping service, Dialect dialect, Problems problems) {
    service
        .entry("restart")
        .ifPresent(entry -> warnAboutRestart(service, entry.key(), dialect, problems));
  }

  private static void warnAboutRestart(
      Mapping service, Position at, Dialect dialect, Problems problems) {
    if (service.findMapping("deploy").flatMap(deploy -> deploy.get("restart_policy")).isPresent()) {
      problems.warning(at, "'restart' is ignored because deploy.restart_policy is set");
    } else if (service.text("restart").equals("no") && !dialect.followsDockerCompose()) {
      problems.warning(
          at,
          "restart: \"no\" has no effect in a stack, so tasks are still restarted; use"
              + " deploy.restart_policy.condition: none");
    }
  }
}
