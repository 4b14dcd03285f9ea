package dev.skep.manifests.validate;

import static dev.skep.manifests.validate.SharedSchemas.COMMAND;
import static dev.skep.manifests.validate.SharedSchemas.NAME;
import static dev.skep.manifests.validate.SharedSchemas.OPTIONS;
import static dev.skep.manifests.validate.SharedSchemas.PAIRS;
import static dev.skep.manifests.validate.SharedSchemas.STRING_OR_LIST;
import static dev.skep.manifests.validate.ValueSchema.composeSpec;
import static dev.skep.manifests.validate.ValueSchema.flag;
import static dev.skep.manifests.validate.ValueSchema.integer;
import static dev.skep.manifests.validate.ValueSchema.listOf;
import static dev.skep.manifests.validate.ValueSchema.mapOf;
import static dev.skep.manifests.validate.ValueSchema.nullable;
import static dev.skep.manifests.validate.ValueSchema.number;
import static dev.skep.manifests.validate.ValueSchema.objectSchema;
import static dev.skep.manifests.validate.ValueSchema.oneOf;
import static dev.skep.manifests.validate.ValueSchema.openMapOf;
import static dev.skep.manifests.validate.ValueSchema.setOf;
import static dev.skep.manifests.validate.ValueSchema.text;
import static dev.skep.manifests.validate.ValueSchema.textNumberOrNull;
import static dev.skep.manifests.validate.ValueSchema.textOrNumber;

import dev.skep.api.wire.json.Scalar.Type;
import dev.skep.manifests.validate.ValueSchema.AnySchema;
import dev.skep.manifests.validate.ValueSchema.EnumSchema;
import dev.skep.manifests.validate.ValueSchema.ListSchema;
import dev.skep.manifests.validate.ValueSchema.MapSchema;
import dev.skep.manifests.validate.ValueSchema.ScalarSchema;
import dev.skep.manifests.validate.ValueSchema.Since;
import java.util.EnumSet;
import java.util.List;
import java.util.regex.Pattern;

/** The schema of a service. */
final class ServiceSchema {
  private static final ValueSchema HEALTH_CHECK =
      objectSchema()
          .with(COMMAND, "test")
          .with(text(Format.DURATION_SINCE_3_4), "interval", "timeout")
          .with(number(), "retries")
          .since(4, text(Format.DURATION), "start_period")
          .since(12, text(Format.DURATION), "start_interval")
          .with(flag(), "disable");

  private static final ValueSchema READINESS =
      objectSchema()
          .with(COMMAND, "test")
          .with(text(Format.DURATION), "interval", "timeout", "start_period", "start_interval")
          .with(integer(), "retries")
          .with(flag(), "disable");

  private static final ValueSchema PORT_NUMBER =
      new ScalarSchema(EnumSet.of(Type.INTEGER), Format.PORT_NUMBER);

  private static final ValueSchema MODE = oneOf(number(), composeSpec(text(Format.FILE_MODE)));

  private static final ValueSchema PORT =
      oneOf(
          textOrNumber(Format.PORT),
          new Since(
              2,
              objectSchema()
                  .with(PORT_NUMBER, "target", "published")
                  .with(text(), "protocol", "mode")
                  .composeSpec(text(), "name", "app_protocol", "host_ip")
                  .composeSpec(objectSchema().with(flag(), "preserve_client_ip"), "x-skep")));

  private static final ValueSchema BIND_OPTIONS =
      objectSchema()
          .with(text(), "propagation")
          .composeSpec(flag(), "create_host_path")
          .composeSpec(text(), "selinux", "recursive")
          .openSince(0);

  private static final ValueSchema VOLUME_OPTIONS =
      objectSchema()
          .with(flag(), "nocopy")
          .composeSpec(text(), "subpath")
          .composeSpec(PAIRS, "labels")
          .openSince(0);

  private static final ValueSchema TMPFS_SIZE =
      oneOf(
          new ScalarSchema(EnumSet.of(Type.INTEGER), Format.NOT_NEGATIVE),
          composeSpec(text(Format.BYTES)));

  private static final ValueSchema MOUNT =
      oneOf(
          text(),
          new Since(
              2,
              objectSchema()
                  .with(text(), "type", "source", "target")
                  .with(flag(), "read_only")
                  .with(text(), "consistency")
                  .with(BIND_OPTIONS, "bind")
                  .with(VOLUME_OPTIONS, "volume")
                  .since(
                      6,
                      objectSchema()
                          .with(TMPFS_SIZE, "size")
                          .composeSpec(MODE, "mode")
                          .openSince(0),
                      "tmpfs")
                  .composeSpec(objectSchema().composeSpec(text(), "subpath"), "image")
                  .requiring("type")));

  private static final ValueSchema FILE_REFERENCE =
      oneOf(
          text(),
          objectSchema()
              .with(text(), "source", "target", "uid", "gid")
              .with(MODE, "mode")
              .openSince(0));

  private static final ValueSchema ATTACHMENT =
      objectSchema()
          .with(setOf(text()), "aliases")
          .since(13, OPTIONS, "driver_opts")
          .with(text(), "ipv4_address", "ipv6_address")
          .composeSpec(setOf(text()), "link_local_ips")
          .composeSpec(text(), "mac_address", "interface_name")
          .composeSpec(number(), "priority", "gw_priority");

  private static final ValueSchema NETWORKS =
      oneOf(setOf(text()), new MapSchema(NAME, nullable(ATTACHMENT)));

  private static final ValueSchema ULIMITS =
      new MapSchema(
          Pattern.compile("[a-z]+"),
          oneOf(
              integer(), objectSchema().with(integer(), "soft", "hard").requiring("soft", "hard")),
          true);

  private static final ValueSchema DEPENDENCIES =
      oneOf(
          setOf(text()),
          composeSpec(
              new MapSchema(
                  NAME,
                  objectSchema()
                      .composeSpec(text(), "condition")
                      .composeSpec(flag(), "restart", "required"))));

  private static final ValueSchema DEVICES =
      setOf(
          oneOf(
              text(),
              composeSpec(
                  objectSchema()
                      .composeSpec(text(), "source", "target", "permissions")
                      .requiring("source"))));

  private static final ValueSchema ENV_FILES =
      oneOf(
          text(),
          setOf(
              oneOf(
                  text(),
                  composeSpec(
                      objectSchema()
                          .composeSpec(text(), "path", "format")
                          .composeSpec(flag(), "required")
                          .requiring("path")))));

  private static final ValueSchema HOOKS =
      listOf(
          objectSchema()
              .composeSpec(COMMAND, "command")
              .composeSpec(text(), "user", "working_dir")
              .composeSpec(flag(), "privileged")
              .composeSpec(PAIRS, "environment")
              .composeSpec(objectSchema().with(text(Format.DURATION), "timeout"), "x-skep")
              .requiring("command"));

  private static final ValueSchema PRE_START =
      listOf(
          objectSchema()
              .composeSpec(COMMAND, "command")
              .composeSpec(text(), "image", "user", "working_dir")
              .composeSpec(flag(), "privileged", "per_replica")
              .composeSpec(PAIRS, "environment"));

  private static final ValueSchema BLOCK_IO =
      objectSchema()
          .composeSpec(integer(), "weight")
          .composeSpec(
              listOf(new AnySchema()),
              "weight_device",
              "device_read_bps",
              "device_read_iops",
              "device_write_bps",
              "device_write_iops");

  private static final ValueSchema EXTENDS =
      objectSchema().composeSpec(text(), "service", "file").requiring("service");

  private static final ValueSchema AMOUNT = textOrNumber(Format.ANY);

  private static final ValueSchema BUILD =
      oneOf(
          text(),
          composeSpec(openMapOf(new AnySchema())),
          objectSchema()
              .with(text(), "context", "dockerfile")
              .with(PAIRS, "args")
              .since(3, PAIRS, "labels")
              .since(2, setOf(text()), "cache_from")
              .since(4, text(), "network", "target")
              .since(
                  5,
                  new ScalarSchema(EnumSet.of(Type.STRING, Type.INTEGER), Format.ANY),
                  "shm_size")
              .since(9, PAIRS, "extra_hosts")
              .openSince(11));

  private static final ValueSchema ROUTE_TLS =
      new EnumSchema(
          List.of("auto", "acme", "internal", "none"),
          "omit the key for HTTPS, or use 'tls: none' for plain HTTP");

  private static final ValueSchema ROUTE =
      oneOf(
          text(),
          objectSchema()
              .with(text(), "host", "path")
              .with(integer(), "port")
              .with(
                  new EnumSchema(List.of("http", "https", "grpc"), "http includes WebSockets"),
                  "protocol")
              .with(flag(), "strip_prefix")
              .with(text(), "redirect", "basic_auth", "maintenance_page")
              .with(listOf(text()), "allow")
              .with(text(Format.DURATION), "timeout", "websocket_timeout")
              .with(ROUTE_TLS, "tls")
              .with(text(), "tls_certificate", "tls_key")
              .with(flag(), "idempotent", "hsts", "compress")
              .with(
                  new EnumSchema(
                      List.of("cookie", "address"), "use address if clients keep no cookies"),
                  "sticky")
              .with(mapOf(textOrNumber(Format.ANY)), "response_headers")
              .with(
                  objectSchema()
                      .with(integer(), "requests")
                      .with(text(Format.DURATION), "period")
                      .requiring("requests"),
                  "rate_limit")
              .requiring("host"));

  private static final ValueSchema AUTOSCALE =
      objectSchema()
          .with(integer(), "min", "max", "requests_per_second")
          .with(textOrNumber(Format.ANY), "cpu", "memory")
          .with(text(Format.DURATION), "scale_up_window", "scale_down_window")
          .requiring("max");

  private static final ValueSchema ROLLOUT =
      objectSchema()
          .with(textOrNumber(Format.ANY), "max_error_rate")
          .with(
              objectSchema()
                  .with(integer(), "replicas")
                  .with(textOrNumber(Format.ANY), "traffic")
                  .with(text(Format.DURATION), "duration"),
              "canary");

  private static final ValueSchema BACKUP =
      objectSchema()
          .with(oneOf(text(), listOf(text())), "command")
          .with(flag(), "stop", "capture")
          .with(text(Format.DURATION), "timeout", "max_pause");

  private static final ValueSchema STANDBY =
      objectSchema()
          .with(text(Format.DURATION), "every", "max_pause", "max_age")
          .with(new EnumSchema(List.of("manual", "automatic")), "failover");

  static final ValueSchema IMAGE_UPDATE =
      objectSchema()
          .with(new EnumSchema(List.of("update", "notify")), "mode")
          .with(text(), "min_age")
          .with(
              objectSchema()
                  .with(text(), "cron", "duration", "timezone")
                  .requiring("cron", "duration"),
              "window");

  /** The skep-specific settings of a service, under {@code x-skep}. */
  static final ValueSchema.ObjectSchema SKEP =
      objectSchema()
          .with(DeploySchema.withPlacementRules(objectSchema()), "placement")
          .with(listOf(ROUTE), "routes")
          .with(READINESS, "readiness")
          .with(mapOf(new EnumSchema(List.of("kept", "shared", "disposable"))), "data")
          .with(AUTOSCALE, "autoscale")
          .with(ROLLOUT, "rollout")
          .with(BACKUP, "backup")
          .with(STANDBY, "standby")
          .with(IMAGE_UPDATE, "image_update")
          .with(
              objectSchema().with(integer(), "max_unavailable").with(text(), "group"), "disruption")
          .with(text(), "disconnect")
          .with(text(Format.DURATION), "disconnect_after")
          .with(flag(), "singleton")
          .with(text(Format.DURATION), "singleton_lease")
          .with(new EnumSchema(List.of("raw", "compose")), "env_file_format");

  /** The schema of a complete service. */
  static final ValueSchema.ObjectSchema SERVICE =
      objectSchema()
          .with(nullable(DeploySchema.DEPLOY), "deploy")
          .with(BUILD, "build")
          .with(text(), "image", "hostname", "user", "working_dir", "stop_signal", "restart")
          .with(COMMAND, "command", "entrypoint")
          .with(PAIRS, "environment", "labels", "sysctls", "extra_hosts")
          .with(ENV_FILES, "env_file")
          .with(STRING_OR_LIST, "dns", "dns_search", "tmpfs")
          .with(flag(), "tty", "stdin_open", "read_only", "privileged")
          .with(setOf(text()), "cap_add", "cap_drop", "links", "external_links", "security_opt")
          .with(DEPENDENCIES, "depends_on")
          .with(DEVICES, "devices")
          .with(setOf(textOrNumber(Format.ANY)), "expose")
          .with(text(), "cgroup_parent", "container_name", "domainname", "ipc", "mac_address")
          .with(text(), "network_mode", "userns_mode")
          .since(9, text(), "cgroupns_mode")
          .with(nullable(text()), "pid")
          .with(textOrNumber(Format.ANY), "shm_size")
          .with(text(Format.DURATION), "stop_grace_period")
          .with(HEALTH_CHECK, "healthcheck")
          .since(7, flag(), "init")
          .since(5, text(), "isolation")
          .since(13, integer(), "oom_score_adj")
          .since(
              3,
              objectSchema().since(8, text(), "config").with(text(), "file", "registry"),
              "credential_spec")
          .with(
              objectSchema().with(text(), "driver").with(openMapOf(textNumberOrNull()), "options"),
              "logging")
          .with(ULIMITS, "ulimits")
          .with(NETWORKS, "networks")
          .with(setOf(PORT), "ports")
          .with(new ListSchema(MOUNT, 2), "volumes")
          .since(1, listOf(FILE_REFERENCE), "secrets")
          .since(3, listOf(FILE_REFERENCE), "configs")
          .composeSpec(PAIRS, "annotations")
          .composeSpec(flag(), "attach", "oom_kill_disable", "use_api_socket")
          .composeSpec(BLOCK_IO, "blkio_config")
          .composeSpec(text(), "cgroup", "cpuset", "platform", "pull_policy", "runtime", "uts")
          .composeSpec(text(), "pull_refresh_after")
          .composeSpec(AMOUNT, "cpu_count", "cpu_percent", "cpu_shares", "cpu_period", "cpu_quota")
          .composeSpec(AMOUNT, "cpu_rt_period", "cpu_rt_runtime", "mem_swappiness", "pids_limit")
          .composeSpec(AMOUNT, "mem_limit", "mem_reservation", "memswap_limit")
          .composeSpec(textOrNumber(Format.CPUS), "cpus")
          .composeSpec(new AnySchema(), "develop", "models", "provider")
          .composeSpec(setOf(text()), "device_cgroup_rules", "dns_opt", "profiles", "volumes_from")
          .composeSpec(oneOf(text(), EXTENDS), "extends")
          .composeSpec(oneOf(text(), listOf(DeploySchema.DEVICE_REQUEST)), "gpus")
          .composeSpec(setOf(textOrNumber(Format.ANY)), "group_add")
          .composeSpec(STRING_OR_LIST, "label_file")
          .composeSpec(PRE_START, "pre_start")
          .composeSpec(HOOKS, "post_start", "pre_stop")
          .composeSpec(integer(), "scale")
          .composeSpec(mapOf(textNumberOrNull()), "storage_opt")
          .composeSpec(SKEP, "x-skep")
          .extensionsSince(7);

  private ServiceSchema() {}
}
