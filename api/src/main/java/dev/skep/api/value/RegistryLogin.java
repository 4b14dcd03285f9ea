package dev.skep.api.value;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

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

  /** Maximum number of logins to try for one image. Registries block clients that fail often. */
  private static final int MAX_CANDIDATES = MAX_PER_SERVICE + 1;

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
   * Returns the logins to try for an image, in order and without repeated credentials. The
   * service's logins for the image's repository precede its other logins for the registry, which
   * cover updates that supply no credentials. The cluster-wide login is first if it is newer than
   * the best of those, because credentials expire, and second otherwise.
   *
   * @param serviceLogins the logins of the service, or of all candidate services, newest last
   * @param clusterLogins the logins that apply to all services
   */
  public static List<RegistryLogin> candidates(
      String image, List<RegistryLogin> serviceLogins, List<RegistryLogin> clusterLogins) {
    if (serviceLogins.isEmpty() && clusterLogins.isEmpty()) {
      return List.of();
    }
    ImageName name = ImageName.of(image);
    String repository = scope(name);
    RegistryName registry = name.registry();
    List<RegistryLogin> ordered = new ArrayList<>(serviceLogins.reversed());
    ordered.removeIf(login -> !login.registry().equals(registry));
    ordered.sort(Comparator.comparing(login -> !login.scope().equals(repository)));
    clusterLogins.stream()
        .filter(login -> login.scope().equals(registry.host()))
        .findFirst()
        .ifPresent(shared -> {
          boolean second =
              !ordered.isEmpty() && ordered.getFirst().storedAt().isAfter(shared.storedAt());
          ordered.add(second ? 1 : 0, shared);
        });
    Set<String> digests = new HashSet<>();
    ordered.removeIf(login -> !digests.add(login.credentials().digest()));
    return ordered.stream().limit(MAX_CANDIDATES).toList();
  }

  /** Returns the first of the {@link #candidates}, or empty if there is none. */
  public static Optional<RegistryLogin> select(
      String image, List<RegistryLogin> serviceLogins, List<RegistryLogin> clusterLogins) {
    return candidates(image, serviceLogins, clusterLogins).stream().findFirst();
  }

  /**
   * Names the login for an error message. The username is omitted, because every role can read such
   * messages and some registries use it for a token.
   */
  public String describe() {
    return "the %s login for %s, stored at %s"
        .formatted(
            scope.contains("/") ? "service" : "cluster-wide",
            scope,
            storedAt.truncatedTo(ChronoUnit.SECONDS));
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
