package dev.skep.server.cluster.store;

import dev.skep.admission.decision.Rejection;
import dev.skep.admission.registry.StagedLogins;
import dev.skep.agent.runtime.RegistryCredentials;
import dev.skep.api.Bytes;
import dev.skep.api.model.Access;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Service;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.RegistryLogin;
import dev.skep.api.value.RegistryName;
import dev.skep.api.wire.docker.RegistryAuth;
import dev.skep.api.wire.rest.RegistryView;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the registry credentials sent with a request and stages them for storage in the cluster.
 */
public final class RequestLogins {
  private static final Logger LOG = LoggerFactory.getLogger(RequestLogins.class);

  private final Map<RegistryName, Bytes> credentials = new HashMap<>();

  /** Returns an empty set of credentials. */
  public static RequestLogins empty() {
    return new RequestLogins();
  }

  /** Returns the credentials sent with a native API request. */
  public static RequestLogins of(List<RegistryView.Login> sent) {
    RequestLogins logins = empty();
    sent.forEach(login -> logins.add(RegistryName.of(login.registry()), login.credentials()));
    return logins;
  }

  /**
   * Adds the credentials for a registry.
   *
   * @param login the credentials, encoded as in the Docker Engine's {@code X-Registry-Auth} header
   * @throws dev.skep.admission.decision.RejectedException if the credentials are malformed; the
   *     message does not include them
   */
  public RequestLogins add(RegistryName registry, String login) {
    // Some clients use standard instead of URL-safe base64. Older Docker Engines accepted both.
    String urlSafe = login.strip().replace('+', '-').replace('/', '_');
    try {
      if (!urlSafe.isEmpty() && RegistryAuth.fromHeader(urlSafe).hasSecret()) {
        credentials.put(registry, Bytes.utf8(urlSafe));
      }
      return this;
    } catch (IllegalArgumentException e) {
      throw Rejection.invalid(
          "invalid X-Registry-Auth header: the credentials for " + registry + " are malformed");
    }
  }

  /** Returns the credentials for a registry, or empty if the request has no password for it. */
  public Optional<RegistryAuth> find(RegistryName registry) {
    return Optional.ofNullable(credentials.get(registry))
        .map(header ->
            RegistryAuth.fromHeader(new String(header.toArray(), StandardCharsets.US_ASCII)));
  }

  /**
   * Encrypts and stores the credentials so that they can be attached to an admission operation
   * using {@link StagedLogins#applyTo}.
   */
  public CompletionStage<StagedLogins> stage(ClusterAccess cluster, String actor, Access access) {
    CompletionStage<Map<RegistryName, PayloadVersion>> stage =
        CompletableFuture.completedStage(new HashMap<>());
    for (Map.Entry<RegistryName, Bytes> login : credentials.entrySet()) {
      stage =
          stage.thenCompose(versions ->
              cluster
                  .stage(actor, access, login.getValue())
                  .thenApply(version -> {
                    versions.put(login.getKey(), version);
                    return versions;
                  }));
    }
    return stage.thenApply(StagedLogins::new);
  }

  /**
   * Returns a function that selects the credentials for an image lookup. Credentials from the
   * request are tried before those stored in the cluster.
   *
   * @param access the rights of the requester, who can use only the credentials of its own services
   */
  public Function<ImageName, List<RegistryCredentials>> withClusterFallback(
      ClusterAccess cluster, Access access) {
    ClusterState state = cluster.store().state();
    List<RegistryLogin> serviceLogins =
        state
            .services()
            .filter(service -> !service.logins().isEmpty())
            .filter(service -> access.manages(Stack.nameIn(service.meta().labels())))
            .map(Service::logins)
            .flatMap(List::stream)
            .sorted(Comparator.comparing(RegistryLogin::storedAt))
            .toList();
    return image ->
        Stream.concat(
                Stream.ofNullable(credentials.get(image.registry()))
                    .map(header -> new RegistryCredentials(header, "the login of this request")),
                stored(cluster, image, serviceLogins).stream()
                    .filter(it -> !Objects.equals(it.header(), credentials.get(image.registry()))))
            .toList();
  }

  /**
   * Returns the stored credentials to try for an image, including the cluster-wide ones.
   *
   * @param serviceLogins the logins of the services that may use the image, newest last
   */
  public static List<RegistryCredentials> stored(
      ClusterAccess cluster, ImageName image, List<RegistryLogin> serviceLogins) {
    List<RegistryLogin> shared =
        cluster.store().state().cluster().map(Cluster::logins).orElse(List.of());
    return RegistryLogin.candidates(image.toString(), serviceLogins, shared).stream()
        .flatMap(login ->
            tryDecrypt(cluster, login).stream()
                .map(header -> new RegistryCredentials(header, login.describe())))
        .toList();
  }

  /**
   * Decrypts stored credentials, or returns empty on failure. Many images can be resolved
   * anonymously, so unreadable credentials must not fail the lookup.
   */
  private static Optional<Bytes> tryDecrypt(ClusterAccess cluster, RegistryLogin login) {
    try {
      return Optional.of(cluster.decrypt(login.credentials()));
    } catch (IllegalStateException e) {
      LOG.warn(
          "cannot decrypt the registry credentials for {} (digest {}); skipping them: {}",
          login.scope(),
          login.credentials().digest(),
          e.getMessage());
      return Optional.empty();
    }
  }
}
