package dev.skep.agent.proxy;

import dev.skep.api.model.ProxyService;

/**
 * The environment of the HAProxy process.
 *
 * @param directory the path at which HAProxy sees its configuration directory
 * @param bindAddress the IPv4 address to listen on, or empty for all addresses
 */
record ProxyLayout(String directory, String bindAddress) {
  /** The environment in a container of the proxy service. */
  static final ProxyLayout CONTAINER = new ProxyLayout(ProxyService.CONFIG_DIRECTORY, "");

  /** Returns the path at which HAProxy sees a file. */
  String path(String file) {
    return directory + "/" + file;
  }
}
