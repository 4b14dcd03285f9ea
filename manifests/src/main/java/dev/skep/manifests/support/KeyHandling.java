package dev.skep.manifests.support;

import java.util.List;

/**
 * Describes how skep handles a Compose Specification key that it does not fully support. The table
 * in {@code docs/reference/compose.md} lists the same information for every key, and a test keeps
 * the two in sync.
 *
 * @param path the dotted path of the key; {@code *} matches any name, and list items do not add a
 *     segment
 * @param kind how the key is handled
 * @param noOpValue the value that has no effect and is therefore accepted silently, or an empty
 *     string if there is none
 * @param reason the reason and a workaround
 */
public record KeyHandling(String path, Kind kind, String noOpValue, String reason) {
  /** The level of support for a Compose key. */
  public enum Kind {
    /**
     * The key is kept and will take effect in a later version. Until then it produces a warning.
     */
    PLANNED,
    /** The key cannot have an effect in a stack and produces a warning. */
    IGNORED,
    /** The key is rejected, because the stack would not behave as its author intends. */
    REJECTED
  }

  private static final String SERVICE = "services.*.";

  private static final List<KeyHandling> ALL =
      List.of(
          ignored(SERVICE + "attach", "it applies only to the terminal output of docker compose"),
          ignored(SERVICE + "develop", "it applies only to docker compose watch"),
          ignored(
              SERVICE + "external_links",
              "connections to the alias of a link fail; use the container's own name, and attach"
                  + " it to one of the service's networks"),
          ignored(SERVICE + "mac_address", "the tasks of a service cannot share a MAC address"),
          ignored(SERVICE + "ports.name", "port names are informational only"),
          ignored(
              SERVICE + "ports.app_protocol",
              "load balancing works per connection, regardless of the application protocol"),
          ignored(SERVICE + "volumes.consistency", "mounts are always consistent on Linux"),
          new KeyHandling(
              SERVICE + "volumes.bind.create_host_path",
              Kind.IGNORED,
              "false",
              "a task cannot start on a node that lacks the directory; use a volume to have it created"
                  + " automatically"),
          ignored(
              SERVICE + "volumes.bind.selinux",
              "a node that enforces SELinux might deny access; label the directory on each node"),
          ignored(
              SERVICE + "volumes.volume.labels",
              "set the labels in the top-level 'volumes' section"),
          ignored(
              SERVICE + "networks.*.ipv6_address",
              "cluster networks support only IPv4, so connections to this address fail"),
          ignored(
              SERVICE + "networks.*.link_local_ips",
              "tasks cannot share an address, so connections to it fail"),
          ignored(SERVICE + "networks.*.mac_address", "multiple tasks cannot share an address"),
          ignored(
              SERVICE + "networks.*.interface_name", "the Docker Engine assigns interface names"),
          ignored(SERVICE + "networks.*.priority", "networks are attached in alphabetical order"),
          ignored(
              SERVICE + "networks.*.gw_priority",
              "outbound traffic always uses the Docker Engine's bridge as its gateway"),
          planned("networks.*.ipam.config.gateway", "the cluster chooses the gateway"),
          planned(
              "networks.*.ipam.config.ip_range", "addresses are allocated from the whole subnet"),
          planned(
              "networks.*.ipam.config.aux_addresses", "reserving addresses is not supported yet"),
          planned("networks.*.ipam.options", "IPAM drivers are not supported yet"),
          new KeyHandling(
              "networks.*.enable_ipv6",
              Kind.REJECTED,
              "false",
              "cluster networks support only IPv4; remove this key"),
          new KeyHandling(
              "networks.*.enable_ipv4",
              Kind.REJECTED,
              "true",
              "cluster networks always use IPv4; remove this key"),
          rejected("models", "run the model as a service and pass its address in 'environment'"),
          rejected(SERVICE + "models", "run the model as a service and connect to its address"),
          rejected(
              SERVICE + "provider", "providers run only on the machine that runs docker compose"),
          rejected(
              SERVICE + "use_api_socket",
              "bind-mount the Docker socket instead, and restrict the service to"
                  + " specific nodes"),
          rejected(
              SERVICE + "network_mode",
              "tasks are scheduled independently and cannot share another container's network; use"
                  + " host, bridge or none, or remove this key and use 'networks'"),
          new KeyHandling(
              SERVICE + "pre_start.per_replica",
              Kind.REJECTED,
              "false",
              "as in docker compose, steps run once for the whole service; run the command from the image's entrypoint instead"),
          rejected(SERVICE + "volumes_from", "list the volumes under 'volumes' in both services"),
          rejected(SERVICE + "cpu_count", "it applies only to Windows; use 'cpus'"),
          rejected(SERVICE + "cpu_percent", "it applies only to Windows; use 'cpus'"),
          rejected(
              SERVICE + "volumes.bind.recursive",
              "bind mounts are always recursive; remove this key"),
          rejected(
              SERVICE + "volumes.image",
              "images cannot be mounted yet; copy the files from the image instead"),
          rejected(SERVICE + "blkio_config.weight_device", "only 'weight' can be set in a cluster"),
          rejected(
              SERVICE + "blkio_config.device_read_bps", "only 'weight' can be set in a cluster"),
          rejected(
              SERVICE + "blkio_config.device_read_iops", "only 'weight' can be set in a cluster"),
          rejected(
              SERVICE + "blkio_config.device_write_bps", "only 'weight' can be set in a cluster"),
          rejected(
              SERVICE + "blkio_config.device_write_iops", "only 'weight' can be set in a cluster"));

  /** Returns the handling of every key that is not fully supported. */
  public static List<KeyHandling> all() {
    return ALL;
  }

  private static KeyHandling ignored(String path, String reason) {
    return new KeyHandling(path, Kind.IGNORED, "", reason);
  }

  private static KeyHandling planned(String path, String reason) {
    return new KeyHandling(path, Kind.PLANNED, "", reason);
  }

  private static KeyHandling rejected(String path, String reason) {
    return new KeyHandling(path, Kind.REJECTED, "", reason);
  }
}
