package dev.skep.server.daemon;

import java.util.Arrays;
import java.util.Optional;

/**
 * A daemon setting, available both as a command-line flag and as a key in the configuration file.
 */
enum Setting {
  DATA_DIR("data-dir", "DIR", "/var/lib/skep", "Directory for the node's identity and state"),
  SOCKET("socket", "PATH", "/run/skep/skep.sock", "Unix socket on which to serve the API"),
  SOCKET_GROUP(
      "socket-group",
      "GROUP",
      "",
      "Group whose members can open the socket, which makes them administrators of the cluster and"
          + " equivalent to root on all nodes"),
  ENGINE("engine", "URL", "unix:///var/run/docker.sock", "Address of this host's container engine"),
  RUNTIME(
      "runtime",
      "NAME",
      "docker",
      "Container runtime: 'docker', or 'simulated' to run without real containers"),
  LISTEN_ADDR(
      "listen-addr",
      "HOST:PORT",
      "0.0.0.0:2377",
      "Address on which a manager listens for other nodes and remote clients"),
  RAFT_ADDR(
      "raft-addr",
      "HOST:PORT",
      "0.0.0.0:7946",
      "Address on which a manager listens for Raft replication"),
  METRICS_ADDR(
      "metrics-addr",
      "HOST:PORT",
      "",
      "Address on which to serve /metrics and, on managers, /targets without authentication."
          + " Exposes the names, IDs, roles, states and internal addresses of all nodes. Disabled"
          + " if empty"),
  IMAGE_LIMIT(
      "image-limit",
      "PERCENT",
      "80",
      "Disk usage threshold, in percent, above which unused images are removed"),
  DISK_LIMIT(
      "disk-limit",
      "PERCENT",
      "90",
      "Usage of a disk's space or inodes, in percent, at which the node frees space and gets no"
          + " task that can run elsewhere. Disabled if 0"),
  HTTP_PROXY(
      "http-proxy",
      "URL",
      "",
      "Proxy for HTTP and HTTPS requests to servers outside the cluster. Defaults to the variables"
          + " HTTPS_PROXY and HTTP_PROXY"),
  NO_PROXY(
      "no-proxy",
      "LIST",
      "",
      "Comma-separated domains, IP addresses and CIDR blocks to reach without the proxy. Defaults"
          + " to the variable NO_PROXY"),
  LOG_LEVEL("log-level", "LEVEL", "info", "Log level: error, warn, info, debug or trace");

  private final String key;
  private final String placeholder;
  private final String defaultValue;
  private final String help;

  Setting(String key, String placeholder, String defaultValue, String help) {
    this.key = key;
    this.placeholder = placeholder;
    this.defaultValue = defaultValue;
    this.help = help;
  }

  /**
   * Returns the flag name without the leading dashes, which is also the key in the configuration
   * file.
   */
  String key() {
    return key;
  }

  /** Returns the name that {@code --help} shows for the flag's value, such as {@code DIR}. */
  String placeholder() {
    return placeholder;
  }

  /** Returns the default value. */
  String defaultValue() {
    return defaultValue;
  }

  /** Returns the description shown by {@code --help}. */
  String help() {
    return help;
  }

  static Optional<Setting> of(String key) {
    return Arrays.stream(values()).filter(setting -> setting.key.equals(key)).findFirst();
  }
}
