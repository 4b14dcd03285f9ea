package dev.skep.api.validation.rules;

import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Maps the components of a service spec to their paths in a Compose file. A component that is not
 * listed maps to its own name in snake case, so a new component needs an entry only if Compose
 * names it differently.
 */
public final class ComposePaths {
  private static final String CONTAINER = "task.container.";
  private static final String ENGINE = CONTAINER + "engine.";

  /**
   * Maps model paths to Compose paths. An empty value means that Compose does not have this nesting
   * level.
   */
  private static final Map<String, String> RENAMED =
      Map.ofEntries(
          Map.entry("labels", "deploy.labels"),
          Map.entry("mode", "deploy"),
          Map.entry("update", "deploy.update_config"),
          Map.entry("update.onFailure", "deploy.update_config.failure_action"),
          Map.entry("rollback", "deploy.rollback_config"),
          Map.entry("rollback.onFailure", "deploy.rollback_config.failure_action"),
          Map.entry("endpoint", ""),
          Map.entry("endpoint.mode", "deploy.endpoint_mode"),
          Map.entry("endpoint.ports.preserveClientIp", "x-skep.preserve_client_ip"),
          Map.entry("task", ""),
          Map.entry("task.resources", "deploy.resources"),
          Map.entry("task.resources.limits.nanoCpus", "deploy.resources.limits.cpus"),
          Map.entry("task.resources.limits.memoryBytes", "deploy.resources.limits.memory"),
          Map.entry("task.resources.reservations.nanoCpus", "deploy.resources.reservations.cpus"),
          Map.entry(
              "task.resources.reservations.memoryBytes", "deploy.resources.reservations.memory"),
          Map.entry(
              "task.resources.reservations.generic",
              "deploy.resources.reservations.generic_resources"),
          Map.entry("task.restart", "deploy.restart_policy"),
          Map.entry("task.placement", "deploy.placement"),
          Map.entry("task.placement.spread", "deploy.placement.preferences"),
          Map.entry("task.placement.platforms", "platform"),
          Map.entry("task.placement.require", "x-skep.placement.require"),
          Map.entry("task.placement.prefer", "x-skep.placement.prefer"),
          Map.entry("task.placement.affinity", "x-skep.placement.with"),
          Map.entry("task.placement.antiAffinity", "x-skep.placement.apart"),
          Map.entry("task.placement.dedicated", "x-skep.placement.dedicated"),
          Map.entry("task.isolation", "x-skep"),
          Map.entry("task.isolation.stopAfter", "x-skep.disconnect_after"),
          Map.entry("task.isolation.lease", "x-skep.singleton_lease"),
          Map.entry("task.container", ""),
          Map.entry(CONTAINER + "command", "entrypoint"),
          Map.entry(CONTAINER + "args", "command"),
          Map.entry(CONTAINER + "env", "environment"),
          Map.entry(CONTAINER + "groups", "group_add"),
          Map.entry(CONTAINER + "openStdin", "stdin_open"),
          Map.entry(CONTAINER + "mounts", "volumes"),
          Map.entry(CONTAINER + "healthCheck", "healthcheck"),
          Map.entry(CONTAINER + "data", "x-skep.data"),
          Map.entry(CONTAINER + "readiness", "x-skep.readiness"),
          Map.entry(CONTAINER + "postStart.timeout", "x-skep.timeout"),
          Map.entry(CONTAINER + "preStop.timeout", "x-skep.timeout"),
          Map.entry(CONTAINER + "capabilitiesAdd", "cap_add"),
          Map.entry(CONTAINER + "capabilitiesDrop", "cap_drop"),
          Map.entry(CONTAINER + "dns.nameservers", "dns"),
          Map.entry(CONTAINER + "dns.search", "dns_search"),
          Map.entry(CONTAINER + "dns.options", "dns_opt"),
          Map.entry(CONTAINER + "log", "logging"),
          Map.entry(CONTAINER + "log.name", "logging.driver"),
          Map.entry("dependencies", "depends_on"),
          Map.entry("stackDependencies", "x-skep.depends_on"),
          Map.entry("imageUpdate", "x-skep.image_update"),
          Map.entry("imageUpdate.overData", "x-skep.image_update.mode"),
          Map.entry("routes", "x-skep.routes"),
          Map.entry("job", "triggers.schedule"),
          Map.entry("job.manual", "triggers.manual"),
          Map.entry("job.timeout", "x-skep.timeout"),
          Map.entry("job.history", "x-skep.history"),
          Map.entry("backup", "x-skep.backup"),
          Map.entry("standby", "x-skep.standby"),
          Map.entry("disruption", "x-skep.disruption"),
          Map.entry("rollout", "x-skep.rollout"),
          Map.entry("rollout.canary.trafficPercent", "x-skep.rollout.canary.traffic"),
          Map.entry("autoscale", "x-skep.autoscale"),
          Map.entry("autoscale.cpuPercent", "x-skep.autoscale.cpu"),
          Map.entry("autoscale.memoryPercent", "x-skep.autoscale.memory"),
          Map.entry(CONTAINER + "engine", ""),
          Map.entry(ENGINE + "deviceRequests", "deploy.resources.reservations.devices"),
          Map.entry(ENGINE + "deviceRules", "device_cgroup_rules"),
          Map.entry(ENGINE + "securityOptions", "security_opt"),
          Map.entry(ENGINE + "storageOptions", "storage_opt"),
          Map.entry(ENGINE + "shmBytes", "shm_size"),
          Map.entry(ENGINE + "domainName", "domainname"),
          Map.entry(ENGINE + "pull", "pull_policy"),
          Map.entry(ENGINE + "namespaces", ""),
          Map.entry(ENGINE + "namespaces.user", "userns_mode"),
          Map.entry(ENGINE + "tuning", ""),
          Map.entry(ENGINE + "tuning.cpuRealtimePeriod", "cpu_rt_period"),
          Map.entry(ENGINE + "tuning.cpuRealtimeRuntime", "cpu_rt_runtime"),
          Map.entry(ENGINE + "tuning.memorySwapBytes", "memswap_limit"),
          Map.entry(ENGINE + "tuning.memorySwappiness", "mem_swappiness"),
          Map.entry(ENGINE + "tuning.blockIoWeight", "blkio_config.weight"));

  /**
   * Service spec fields that are maps with user-defined keys. These keys must not be converted to
   * snake case.
   */
  private static final Set<String> USER_KEYED_MAPS =
      Set.of(
          "labels",
          "sysctls",
          "data",
          "environment",
          "options",
          "volumeLabels",
          "volumeOptions",
          "generic",
          "annotations",
          "storageOptions",
          "responseHeaders");

  /** Prefixes of the model paths at which zero and false are the defaults. */
  private static final List<String> OPTIONAL_PATHS =
      List.of(
          "autoscale.",
          "backup.stop",
          "sharesVolumes",
          ENGINE,
          CONTAINER + "mounts.",
          CONTAINER + "healthCheck.",
          CONTAINER + "postStart.",
          CONTAINER + "preStop.",
          "dependencies.restart");

  private ComposePaths() {}

  /**
   * Returns the Compose file path of a service spec field.
   *
   * @param parent the Compose path of the enclosing field
   * @param modelPath the field's path in the model
   */
  public static String of(String parent, String modelPath) {
    String renamed = RENAMED.get(modelPath);
    if (renamed != null) {
      return renamed;
    }
    int dot = modelPath.lastIndexOf('.');
    String name = modelPath.substring(dot + 1);
    return join(parent, snakeCase(name));
  }

  /** Returns whether the service spec field is a map with user-defined keys. */
  public static boolean hasUserDefinedKeys(String modelPath) {
    return USER_KEYED_MAPS.contains(modelPath.substring(modelPath.lastIndexOf('.') + 1));
  }

  /**
   * Returns whether a value only means that the user did not set an option of the engine, a mount,
   * the health check, a dependency, the backup hook, or the autoscaler.
   */
  public static boolean isUnset(String modelPath, Object value) {
    boolean empty = value instanceof Number number ? number.longValue() == 0 : value.equals(false);
    return (empty || modelPath.equals(ENGINE + "pull") && value.equals("DEFAULT"))
        && OPTIONAL_PATHS.stream().anyMatch(modelPath::startsWith)
        && !modelPath.equals(ENGINE + "tuning.memorySwappiness");
  }

  public static String join(String parent, String name) {
    return parent.isEmpty() ? name : parent + "." + name;
  }

  private static String snakeCase(String name) {
    StringBuilder snake = new StringBuilder(name.length() + 4);
    for (int i = 0; i < name.length(); i++) {
      char c = name.charAt(i);
      if (Character.isUpperCase(c) && i > 0) {
        snake.append('_');
      }
      snake.append(Character.toLowerCase(c));
    }
    return snake.toString();
  }
}
