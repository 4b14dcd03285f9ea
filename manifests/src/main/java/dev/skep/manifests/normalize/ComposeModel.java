package dev.skep.manifests.normalize;

import static dev.skep.manifests.normalize.ValueKind.group;

import dev.skep.manifests.normalize.ValueKind.ListKind;
import dev.skep.manifests.normalize.ValueKind.MapKind;
import dev.skep.manifests.normalize.ValueKind.ObjectKind;
import dev.skep.manifests.normalize.ValueKind.Plain;

/** The data model of a stack file in Docker CLI 28.2, derived from the CLI's observed behavior. */
final class ComposeModel {
  private static final ObjectKind BUILD =
      group()
          .with(Plain.TEXT, "context", "dockerfile")
          .with("args", Plain.PAIRS_OR_NULLS)
          .with("labels", Plain.PAIRS)
          .with(Plain.STRINGS, "cache_from", "extra_hosts")
          .with(Plain.TEXT, "network", "target");

  private static final ObjectKind FILE_REFERENCE =
      group().with(Plain.TEXT, "source", "target", "uid", "gid").with("mode", Plain.SET_COUNT_32);

  private static final ObjectKind UPDATE_POLICY =
      group()
          .with("parallelism", Plain.SET_COUNT)
          .with("delay", Plain.DURATION)
          .with("failure_action", Plain.TEXT)
          .with("monitor", Plain.DURATION)
          .with("max_failure_ratio", Plain.RATIO)
          .with("order", Plain.TEXT)
          .keepEmpty();

  private static final ObjectKind LIMITS =
      group().with("cpus", Plain.TEXT).with("memory", Plain.BYTES).with("pids", Plain.INTEGER);

  private static final ObjectKind DISCRETE_RESOURCE =
      group().with("kind", Plain.SET_TEXT).with("value", Plain.SET_INTEGER).keepEmpty();

  private static final ObjectKind RESERVATIONS =
      group()
          .with("cpus", Plain.TEXT)
          .with("memory", Plain.BYTES)
          .with(
              "generic_resources",
              new ListKind(group().with("discrete_resource_spec", DISCRETE_RESOURCE)));

  private static final ObjectKind RESTART_POLICY =
      group()
          .with("condition", Plain.TEXT)
          .with("delay", Plain.SET_DURATION)
          .with("max_attempts", Plain.SET_COUNT)
          .with("window", Plain.SET_DURATION)
          .keepEmpty();

  private static final ObjectKind PLACEMENT =
      group()
          .with("constraints", Plain.STRINGS)
          .with("preferences", new ListKind(group().with("spread", Plain.TEXT)))
          .with("max_replicas_per_node", Plain.COUNT);

  private static final ObjectKind DEPLOY =
      group()
          .with("mode", Plain.TEXT)
          .with("replicas", Plain.SET_COUNT)
          .with("labels", Plain.PAIRS)
          .with(UPDATE_POLICY, "update_config", "rollback_config")
          .with(
              "resources",
              group()
                  .with("limits", LIMITS.keepEmpty())
                  .with("reservations", RESERVATIONS.keepEmpty()))
          .with("restart_policy", RESTART_POLICY)
          .with("placement", PLACEMENT)
          .with("endpoint_mode", Plain.TEXT);

  private static final ObjectKind HEALTH_CHECK =
      group()
          .with("test", Plain.STRINGS)
          .with(Plain.SET_DURATION, "timeout", "interval")
          .with("retries", Plain.SET_COUNT)
          .with(Plain.SET_DURATION, "start_period", "start_interval")
          .with("disable", Plain.FLAG)
          .keepEmpty();

  private static final ObjectKind PORT =
      group()
          .with("mode", Plain.TEXT)
          .with(Plain.COUNT_32, "target", "published")
          .with("protocol", Plain.TEXT);

  private static final ObjectKind MOUNT =
      group()
          .with(Plain.TEXT, "type", "source", "target")
          .with("read_only", Plain.FLAG)
          .with("consistency", Plain.TEXT)
          .with("bind", group().with("propagation", Plain.TEXT).keepEmpty())
          .with("volume", group().with("nocopy", Plain.FLAG).keepEmpty())
          .with("tmpfs", group().with("size", Plain.INTEGER).keepEmpty())
          .with("cluster", group().keepEmpty());

  private static final ObjectKind ATTACHMENT =
      group()
          .with("aliases", Plain.STRINGS)
          .with("driver_opts", Plain.PAIRS)
          .with(Plain.TEXT, "ipv4_address", "ipv6_address");

  private static final ObjectKind LOGGING =
      group().with("driver", Plain.TEXT).with("options", Plain.PAIRS).keepEmpty();

  private static final ObjectKind SERVICE =
      group()
          .with("build", BUILD)
          .with(Plain.STRINGS, "cap_add", "cap_drop")
          .with(Plain.TEXT, "cgroupns_mode", "cgroup_parent")
          .with("command", Plain.STRINGS)
          .with("configs", new ListKind(FILE_REFERENCE))
          .with("container_name", Plain.TEXT)
          .with("credential_spec", group().with(Plain.TEXT, "config", "file", "registry"))
          .with("depends_on", Plain.STRINGS)
          .with("deploy", DEPLOY)
          .with(Plain.STRINGS, "devices", "dns", "dns_search")
          .with("domainname", Plain.TEXT)
          .with("entrypoint", Plain.STRINGS)
          .with("environment", Plain.PAIRS_OR_NULLS)
          .with("env_file", Plain.STRINGS)
          .with("expose", Plain.MIXED)
          .with(Plain.STRINGS, "external_links", "extra_hosts")
          .with("hostname", Plain.TEXT)
          .with("healthcheck", HEALTH_CHECK)
          .with("image", Plain.TEXT)
          .with("init", Plain.SET_FLAG)
          .with(Plain.TEXT, "ipc", "isolation")
          .with("labels", Plain.PAIRS)
          .with("links", Plain.STRINGS)
          .with("logging", LOGGING)
          .with(Plain.TEXT, "mac_address", "network_mode")
          .with("networks", new MapKind(ATTACHMENT.keepEmpty(), true))
          .with("pid", Plain.TEXT)
          .with("ports", new ListKind(PORT))
          .with(Plain.FLAG, "privileged", "read_only")
          .with("restart", Plain.TEXT)
          .with("secrets", new ListKind(FILE_REFERENCE))
          .with("security_opt", Plain.STRINGS)
          .with("shm_size", Plain.TEXT)
          .with("stdin_open", Plain.FLAG)
          .with("stop_grace_period", Plain.SET_DURATION)
          .with("stop_signal", Plain.TEXT)
          .with("sysctls", Plain.PAIRS)
          .with("tmpfs", Plain.STRINGS)
          .with("tty", Plain.FLAG)
          .with("ulimits", new MapKind(Plain.LIMIT, false))
          .with(Plain.TEXT, "user", "userns_mode")
          .with("volumes", new ListKind(MOUNT))
          .with("working_dir", Plain.TEXT)
          .withExtensions();

  private static final ObjectKind IPAM =
      group()
          .with("driver", Plain.TEXT)
          .with("config", new ListKind(group().with("subnet", Plain.TEXT).keepEmpty()));

  private static final ObjectKind NETWORK =
      group()
          .with(Plain.TEXT, "name", "driver")
          .with("driver_opts", Plain.PAIRS)
          .with("ipam", IPAM)
          .with(Plain.FLAG, "external", "internal", "attachable")
          .with("labels", Plain.PAIRS)
          .withExtensions();

  private static final ObjectKind ACCESS_MODE =
      group()
          .with(Plain.TEXT, "scope", "sharing")
          .with(
              "mount_volume",
              group().with("fs_type", Plain.TEXT).with("mount_flags", Plain.STRINGS).keepEmpty())
          .with("block_volume", group().keepEmpty());

  private static final ListKind TOPOLOGIES = new ListKind(group().with("segments", Plain.PAIRS));

  private static final ObjectKind CLUSTER_VOLUME =
      group()
          .with("group", Plain.TEXT)
          .with("access_mode", ACCESS_MODE.keepEmpty())
          .with(
              "accessibility_requirements",
              group().with(TOPOLOGIES, "requisite", "preferred").keepEmpty())
          .with(
              "capacity_range",
              group().with(Plain.BYTES, "required_bytes", "limit_bytes").keepEmpty())
          .with("secrets", new ListKind(group().with(Plain.TEXT, "key", "secret")))
          .with("availability", Plain.TEXT)
          .keepEmpty();

  private static final ObjectKind VOLUME =
      group()
          .with(Plain.TEXT, "name", "driver")
          .with("driver_opts", Plain.PAIRS)
          .with("external", Plain.FLAG)
          .with("labels", Plain.PAIRS)
          .with("x-cluster-spec", CLUSTER_VOLUME)
          .withExtensions();

  private static final ObjectKind PAYLOAD =
      group()
          .with(Plain.TEXT, "name", "file")
          .with("external", Plain.FLAG)
          .with("labels", Plain.PAIRS)
          .with("driver", Plain.TEXT)
          .with("driver_opts", Plain.PAIRS)
          .with("template_driver", Plain.TEXT)
          .withExtensions();

  /** The data model of an entire Compose file. */
  static final ObjectKind FILE =
      group()
          .with(Plain.TEXT, "version", "name")
          .with("services", new MapKind(SERVICE, false))
          .with("networks", new MapKind(NETWORK, false))
          .with("volumes", new MapKind(VOLUME, false))
          .with("secrets", new MapKind(PAYLOAD, false))
          .with("configs", new MapKind(PAYLOAD, false))
          .withExtensions();

  private ComposeModel() {}
}
