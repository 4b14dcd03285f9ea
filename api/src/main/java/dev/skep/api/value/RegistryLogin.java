package dev.skep.api.value;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Stored registry credentials for pulling private images.
 *
 * @param scope the scope of the credentials: a registry, or one repository in a registry
 * @param credentials a reference to the encrypted credentials, which are in the format of the
 *     {@code X-Registry-Auth} header
 * @param storedAt the commit time at which the credentials were stored, or {@link Instant#EPOCH}
 *     before the commit
 */
public record RegistryLogin(String scope, PayloadVersion credentials, Instant storedAt) {
  /**
   * Maximum number of registry logins stored per service. This covers the current image, the
   * previous image, and a few other rollback targets.
   */
  private static final int MAX_PER_SERVICE = 4;

  /** Creates a registry login that has not been committed yet. */
  public RegistryLogin(String scope, PayloadVersion credentials) {
    this(scope, credentials, Instant.EPOCH);
  }

  /** Returns the registry that this login applies to. */
  public RegistryName registry() {
    return RegistryName.of(scope);
  }

  /**
   * Returns the scope for registry credentials submitted with a service. The scope is the
   * repository of the service's image.
   */
  public static String scope(ImageName image) {
    return image.registry() + "/" + image.familiar().path();
  }

  /**
   * Selects the login to use for pulling a service's image. The service's login for the image's
   * repository is preferred. Otherwise, its login for another repository in the same registry is
   * used, which covers updates that supply no credentials. A newer cluster-wide login for the
   * registry overrides both, because credentials expire.
   *
   * @param serviceLogins the logins of the service, or of all candidate services, newest last
   * @param clusterLogins the logins that apply to all services
   */
  public static Optional<RegistryLogin> select(
      String image, List<RegistryLogin> serviceLogins, List<RegistryLogin> clusterLogins) {
    if (serviceLogins.isEmpty() && clusterLogins.isEmpty()) {
      return Optional.empty();
    }
    ImageName name = ImageName.of(image);
    String repository = scope(name);
    RegistryName registry = name.registry();
    Optional<RegistryLogin> exact =
        serviceLogins.stream()
            .filter(login -> login.scope().equals(repository))
            .reduce((older, newer) -> newer);
    Optional<RegistryLogin> serviceLogin =
        exact.or(() ->
            serviceLogins.stream()
                .filter(login -> login.registry().equals(registry))
                .reduce((older, newer) -> newer));
    Optional<RegistryLogin> clusterLogin =
        clusterLogins.stream().filter(login -> login.scope().equals(registry.host())).findFirst();
    return Stream.concat(clusterLogin.stream(), serviceLogin.stream())
        .max(Comparator.comparing(RegistryLogin::storedAt));
  }

  /**
   * Returns a service's logins with a new login added, replacing any older login with the same
   * scope.
   */
  public static List<RegistryLogin> with(List<RegistryLogin> existing, RegistryLogin added) {
    List<RegistryLogin> after = new ArrayList<>(without(existing, added.scope()));
    after.add(added);
    return after.subList(Math.max(0, after.size() - MAX_PER_SERVICE), after.size());
  }

  private static List<RegistryLogin> without(List<RegistryLogin> existing, String scope) {
    return existing.stream().filter(login -> !login.scope().equals(scope)).toList();
  }

  /** Returns the given registry logins with the commit time filled in for any that are new. */
  public static List<RegistryLogin> committed(List<RegistryLogin> logins, Instant commitTime) {
    return logins.stream()
        .map(login ->
            login.storedAt().equals(Instant.EPOCH)
                ? new RegistryLogin(login.scope(), login.credentials(), commitTime)
                : login)
        .toList();
  }
}
