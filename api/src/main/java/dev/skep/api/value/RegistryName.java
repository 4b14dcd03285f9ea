package dev.skep.api.value;

import java.util.Set;
import java.util.regex.Pattern;

/**
 * A normalized registry name. Different spellings of the same registry are equal.
 *
 * @param host the host with an optional port, for example {@code registry.example.com:5000}
 */
public record RegistryName(String host) {
  /** The default registry for image references that do not specify one. */
  public static final RegistryName DOCKER_HUB = new RegistryName("docker.io");

  private static final Set<String> DOCKER_HUB_HOSTS =
      Set.of("", "docker.io", "index.docker.io", "registry-1.docker.io");

  private static final Pattern SERVER = Pattern.compile("(?:\\w+://)?[^/]*(?:/v[12])?/?");

  /**
   * Normalizes the server address in a set of registry credentials. Docker clients may send it as a
   * URL, such as {@code https://index.docker.io/v1/}.
   */
  public static RegistryName of(String server) {
    int scheme = server.indexOf("://");
    String address = scheme < 0 ? server : server.substring(scheme + "://".length());
    int path = address.indexOf('/');
    String host = path < 0 ? address : address.substring(0, path);
    return DOCKER_HUB_HOSTS.contains(host) ? DOCKER_HUB : new RegistryName(host);
  }

  /**
   * Normalizes the registry of a login or logout, like {@link #of}.
   *
   * @throws IllegalArgumentException if the address has a repository path, which would wrongly
   *     suggest that the credentials are limited to it
   */
  public static RegistryName parse(String server) {
    RegistryName registry = of(server);
    if (!SERVER.matcher(server).matches()) {
      throw new IllegalArgumentException(
          "invalid registry '%s': credentials apply to a whole registry; use '%s'"
              .formatted(server, registry));
    }
    return registry;
  }

  /** Returns the address by which the Docker Engine and the Docker CLI identify the registry. */
  public String serverAddress() {
    return equals(DOCKER_HUB) ? "https://index.docker.io/v1/" : host;
  }

  @Override
  public String toString() {
    return host;
  }
}
