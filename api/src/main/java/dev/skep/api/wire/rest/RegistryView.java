package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.time.Instant;

/**
 * A registry login stored in the cluster. The password is never included.
 *
 * @param registry the registry address, for example {@code registry.example.com:5000}
 * @param service the service that the login is scoped to, or empty if it applies to all services
 * @param repository the repository of that service's image, or empty if the login applies to all
 *     services
 * @param storedAt the commit time at which the login was stored
 */
public record RegistryView(String registry, String service, String repository, Instant storedAt) {
  /**
   * Registry credentials that a client submits to the cluster.
   *
   * @param registry (required) the registry in the format that Docker clients use: a host with its
   *     port, or a URL
   * @param credentials (required) the credentials in the format of the {@code X-Registry-Auth}
   *     header: base64url-encoded JSON with either {@code username} and {@code password}, or {@code
   *     identitytoken}
   */
  public record Login(String registry, String credentials) {
    public Login {
      registry = Immutable.string(registry);
      credentials = Immutable.string(credentials);
    }

    /** Returns a string representation that omits the credentials. */
    @Override
    public String toString() {
      return "Login[" + registry + "]";
    }
  }
}
