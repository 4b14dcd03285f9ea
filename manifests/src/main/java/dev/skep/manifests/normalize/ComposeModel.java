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
          .with(Plain.PAIRS_OR_NULLS, "args")
          .with(Plain.PAIRS, "labels")
          .with(Plain.STRINGS, "cache_from", "extra_hosts")
          .with(Plain.TEXT, "network", "target");

  private static final ObjectKind FILE_REFERENCE =
      group().with(Plain.TEXT, "source", "target", "uid", "gid").with(Plain.SET_COUNT_32, "mode");

  private static final ObjectKind UPDATE_POLICY =
      group()
          .with(Plain.SET_COUNT, "parallelism")
          .with(Plain.DURATION, "delay")
          .with(Plain.TEXT, "failure_action")
          .with(Plain.DURATION, "monitor")
          .with(Plain.RATIO, "max_failure_ratio")
          .with(Plain.TEXT, "order")
          .keepEmpty();

  private static final ObjectKind LIMITS =
      group().with(Plain.TEXT, "cpus").with(Plain.BYTES, "memory").with(Plain.INTEGER, "pids");

  private static final ObjectKind DISCRETE_RESOURCE =
      group().with(Plain.SET_TEXT, "kind").with(Plain.SET_INTEGER, "value").keepEmpty();

  private static final ObjectKind RESERVATIONS =
      group()
          .with(Plain.TEXT, "cpus")
          .with(Plain.BYTES, "memory")
          .with(
              new ListKind(group().with(DISCRETE_RESOURCE, "discrete_resource_spec")),
              "generic_resources");

  private static final ObjectKind RESTART_POLICY =
      group()
          .with(Plain.TEXT, "condition")
          .with(Plain.SET_DURATION, "delay")
          .with(Plain.SET_COUNT, "max_attempts")
          .with(Plain.SET_DURATION, "window")
          .keepEmpty();

  private static final ObjectKind PLACEMENT =
      group()
          .with(Plain.STRINGS, "constraints")
          .with(new ListKind(group().with(Plain.TEXT, "spread")), "preferences")
          .with(Plain.COUNT, "max_replicas_per_node");

  private static final ObjectKind DEPLOY =
      group()
          .with(Plain.TEXT, "mode")
          .with(Plain.SET_COUNT, "replicas")
          .with(Plain.PAIRS, "labels")
          .with(UPDATE_POLICY, "update_config", "rollback_config")
          .with(
              group()
                  .with(LIMITS.keepEmpty(), "limits")
                  .with(RESERVATIONS.keepEmpty(), "reservations"),
              "resources")
          .with(RESTART_POLICY, "restart_policy")
          .with(PLACEMENT, "placement")
          .with(Plain.TEXT, "endpoint_mode");

  private static final ObjectKind HEALTH_CHECK =
      group()
          .with(Plain.STRINGS, "test")
          .with(Plain.SET_DURATION, "timeout", "interval")
          .with(Plain.SET_COUNT, "retries")
          .with(Plain.SET_DURATION, "start_period", "start_interval")
          .with(Plain.FLAG, "disable")
          .keepEmpty();

  private static final ObjectKind PORT =
      group()
          .with(Plain.TEXT, "mode")
          .with(Plain.COUNT_32, "target", "published")
          .with(Plain.TEXT, "protocol");

  private static final ObjectKind MOUNT =
      group()
          .with(Plain.TEXT, "type", "source", "target")
          .with(Plain.FLAG, "read_only")
          .with(Plain.TEXT, "consistency")
          .with(group().with(Plain.TEXT, "propagation").keepEmpty(), "bind")
          .with(group().with(Plain.FLAG, "nocopy").keepEmpty(), "volume")
          .with(group().with(Plain.INTEGER, "size").keepEmpty(), "tmpfs")
          .with(group().keepEmpty(), "cluster");

  private static final ObjectKind ATTACHMENT =
      group()
          .with(Plain.STRINGS, "aliases")
          .with(Plain.PAIRS, "driver_opts")
          .with(Plain.TEXT, "ipv4_address", "ipv6_address");

  private static final ObjectKind LOGGING =
      group().with(Plain.TEXT, "driver").with(Plain.PAIRS, "options").keepEmpty();

  private static final ObjectKind SERVICE =
      group()
          .with(BUILD, "build")
          .with(Plain.STRINGS, "cap_add", "cap_drop")
          .with(Plain.TEXT, "cgroupns_mode", "cgroup_parent")
          .with(Plain.STRINGS, "command")
          .with(new ListKind(FILE_REFERENCE), "configs")
          .with(Plain.TEXT, "container_name")
          .with(group().with(Plain.TEXT, "config", "file", "registry"), "credential_spec")
          .with(Plain.STRINGS, "depends_on")
          .with(DEPLOY, "deploy")
          .with(Plain.STRINGS, "devices", "dns", "dns_search")
          .with(Plain.TEXT, "domainname")
          .with(Plain.STRINGS, "entrypoint")
          .with(Plain.PAIRS_OR_NULLS, "environment")
          .with(Plain.STRINGS, "env_file")
          .with(Plain.MIXED, "expose")
          .with(Plain.STRINGS, "external_links", "extra_hosts")
          .with(Plain.TEXT, "hostname")
          .with(HEALTH_CHECK, "healthcheck")
          .with(Plain.TEXT, "image")
          .with(Plain.SET_FLAG, "init")
          .with(Plain.TEXT, "ipc", "isolation")
          .with(Plain.PAIRS, "labels")
          .with(Plain.STRINGS, "links")
          .with(LOGGING, "logging")
          .with(Plain.TEXT, "mac_address", "network_mode")
          .with(new MapKind(ATTACHMENT.keepEmpty(), true), "networks")
          .with(Plain.TEXT, "pid")
          .with(new ListKind(PORT), "ports")
          .with(Plain.FLAG, "privileged", "read_only")
          .with(Plain.TEXT, "restart")
          .with(new ListKind(FILE_REFERENCE), "secrets")
          .with(Plain.STRINGS, "security_opt")
          .with(Plain.TEXT, "shm_size")
          .with(Plain.FLAG, "stdin_open")
          .with(Plain.SET_DURATION, "stop_grace_period")
          .with(Plain.TEXT, "stop_signal")
          .with(Plain.PAIRS, "sysctls")
          .with(Plain.STRINGS, "tmpfs")
          .with(Plain.FLAG, "tty")
          .with(new MapKind(Plain.LIMIT, false), "ulimits")
          .with(Plain.TEXT, "user", "userns_mode")
          .with(new ListKind(MOUNT), "volumes")
          .with(Plain.TEXT, "working_dir")
          .withExtensions();

  private static final ObjectKind IPAM =
      group()
          .with(Plain.TEXT, "driver")
          .with(new ListKind(group().with(Plain.TEXT, "subnet").keepEmpty()), "config");

  private static final ObjectKind NETWORK =
      group()
          .with(Plain.TEXT, "name", "driver")
          .with(Plain.PAIRS, "driver_opts")
          .with(IPAM, "ipam")
          .with(Plain.FLAG, "external", "internal", "attachable")
          .with(Plain.PAIRS, "labels")
          .withExtensions();

  private static final ObjectKind ACCESS_MODE =
      group()
          .with(Plain.TEXT, "scope", "sharing")
          .with(
              group().with(Plain.TEXT, "fs_type").with(Plain.STRINGS, "mount_flags").keepEmpty(),
              "mount_volume")
          .with(group().keepEmpty(), "block_volume");

  private static final ListKind TOPOLOGIES = new ListKind(group().with(Plain.PAIRS, "segments"));

  private static final ObjectKind CLUSTER_VOLUME =
      group()
          .with(Plain.TEXT, "group")
          .with(ACCESS_MODE.keepEmpty(), "access_mode")
          .with(
              group().with(TOPOLOGIES, "requisite", "preferred").keepEmpty(),
              "accessibility_requirements")
          .with(
              group().with(Plain.BYTES, "required_bytes", "limit_bytes").keepEmpty(),
              "capacity_range")
          .with(new ListKind(group().with(Plain.TEXT, "key", "secret")), "secrets")
          .with(Plain.TEXT, "availability")
          .keepEmpty();

  private static final ObjectKind VOLUME =
      group()
          .with(Plain.TEXT, "name", "driver")
          .with(Plain.PAIRS, "driver_opts")
          .with(Plain.FLAG, "external")
          .with(Plain.PAIRS, "labels")
          .with(CLUSTER_VOLUME, "x-cluster-spec")
          .withExtensions();

  private static final ObjectKind PAYLOAD =
      group()
          .with(Plain.TEXT, "name", "file")
          .with(Plain.FLAG, "external")
          .with(Plain.PAIRS, "labels")
          .with(Plain.TEXT, "driver")
          .with(Plain.PAIRS, "driver_opts")
          .with(Plain.TEXT, "template_driver")
          .withExtensions();

  /** The data model of an entire Compose file. */
  static final ObjectKind FILE =
      group()
          .with(Plain.TEXT, "version", "name")
          .with(new MapKind(SERVICE, false), "services")
          .with(new MapKind(NETWORK, false), "networks")
          .with(new MapKind(VOLUME, false), "volumes")
          .with(new MapKind(PAYLOAD, false), "secrets")
          .with(new MapKind(PAYLOAD, false), "configs")
          .withExtensions();

  private ComposeModel() {}
}
