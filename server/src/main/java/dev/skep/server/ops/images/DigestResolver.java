package dev.skep.server.ops.images;

import dev.skep.admission.images.ImagePinning;
import dev.skep.admission.images.ResolveImageMode;
import dev.skep.admission.images.ResolvedImage;
import dev.skep.agent.runtime.ImageResolver;
import dev.skep.agent.runtime.ImageResolver.LocalImage;
import dev.skep.agent.runtime.ImageResolver.Origin;
import dev.skep.agent.runtime.RegistryCredentials;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.util.FairSemaphore;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.PushedImage;
import dev.skep.api.value.RegistryName;
import dev.skep.api.wire.docker.RegistryAuth;
import dev.skep.server.leader.tag.TagRegistry;
import java.time.Duration;
import java.time.InstantSource;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Resolves images by querying their registries through this host's Docker Engine. All images in a
 * request are resolved concurrently.
 */
public final class DigestResolver implements ImageLookup {
  /**
   * Timeout for a single registry query. A geographically distant registry takes about one second.
   */
  public static final Duration QUERY_TIMEOUT = Duration.ofMillis(2_500);

  /**
   * Timeout for resolving all images in a request. It exceeds the timeout for a single query so
   * that an unreachable registry is cached as such before the next request arrives.
   */
  private static final Duration TOTAL_TIMEOUT = Duration.ofSeconds(3);

  /** Maximum number of concurrent queries, equal to the engine client's connection pool size. */
  private static final int MAX_CONCURRENT_QUERIES = 32;

  private static final String DOCKER_HUB = "Docker Hub";

  private final ImageResolver source;
  private final TagRegistry tags;
  private final Duration timeout;
  private final UnreachableRegistryCache unreachableRegistries;
  private final FairSemaphore permits = new FairSemaphore(MAX_CONCURRENT_QUERIES / 2);
  private final ExecutorService executor =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("skep-images-", 0).factory());

  /**
   * Creates a resolver. Closing it also closes the image source.
   *
   * @param source the image source, which must time out after {@link #QUERY_TIMEOUT}
   */
  public DigestResolver(ImageResolver source, TagRegistry tags, InstantSource clock) {
    this(source, tags, clock, TOTAL_TIMEOUT);
  }

  DigestResolver(ImageResolver source, TagRegistry tags, InstantSource clock, Duration timeout) {
    this.source = source;
    this.tags = tags;
    this.timeout = timeout;
    this.unreachableRegistries = new UnreachableRegistryCache(clock);
  }

  @Override
  public CompletionStage<ImagePinning> find(
      String client,
      Set<String> images,
      ResolveImageMode mode,
      Function<ImageName, List<RegistryCredentials>> logins) {
    Map<String, CompletableFuture<ResolvedImage>> results = new TreeMap<>();
    for (String image : images) {
      if (PushedImage.matches(image)) {
        continue;
      }
      results.put(
          image,
          CompletableFuture.supplyAsync(
                  () -> findWithPermit(client, ImageName.of(image), logins), executor)
              .completeOnTimeout(
                  timedOut(ImageName.of(image)), timeout.toMillis(), TimeUnit.MILLISECONDS));
    }
    return CompletableFuture.allOf(results.values().toArray(CompletableFuture<?>[]::new))
        // Switch to the executor so that the subsequent work does not block the timeout thread.
        .thenApplyAsync(
            ignored -> {
              Map<String, ResolvedImage> found = new TreeMap<>();
              results.forEach((image, result) -> found.put(image, result.join()));
              return new ImagePinning(mode, found);
            },
            executor);
  }

  @Override
  public TagRegistry tags() {
    return tags;
  }

  @Override
  public CompletionStage<Optional<String>> findLoginProblem(
      RegistryName registry, RegistryAuth credentials) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            source.verifyLogin(registry, credentials);
            return Optional.empty();
          } catch (RuntimeFailure e) {
            return Optional.of(e.message());
          }
        },
        executor);
  }

  private ResolvedImage findWithPermit(
      String client, ImageName image, Function<ImageName, List<RegistryCredentials>> logins) {
    try {
      if (permits.tryAcquire(client, timeout)) {
        try {
          return find(image, logins);
        } finally {
          permits.release(client);
        }
      }
    } catch (InterruptedException e) {
      // The resolver was closed, so the result is no longer needed.
    }
    return timedOut(image);
  }

  private static ResolvedImage timedOut(ImageName image) {
    return ResolvedImage.unknown(problem(image, "request timed out"));
  }

  /**
   * Resolves one image. A locally built image with a Docker Hub name takes precedence, so that an
   * unrelated public image with the same name cannot replace it.
   */
  private ResolvedImage find(
      ImageName image, Function<ImageName, List<RegistryCredentials>> logins) {
    @Nullable LocalImage local = image.isPinned() ? null : local(image).orElse(null);
    boolean onHub = image.registry().equals(RegistryName.DOCKER_HUB);
    if (local != null && onHub && local.origin() == Origin.BUILT) {
      return ResolvedImage.builtLocally(local.id(), local.platform());
    }
    ResolvedImage found = findInRegistry(image, logins);
    if (local == null) {
      return found;
    }
    if (found.digest().isEmpty()) {
      return withoutDigest(image, local, found, logins);
    }
    Origin origin =
        !onHub || found.digest().equals(local.id())
            ? Origin.REGISTRY
            : source.verifyOrigin(image, local, logins.apply(image));
    return switch (origin) {
      case REGISTRY -> found.withLocalId(local.id());
      case BUILT -> ResolvedImage.builtLocally(local.id(), local.platform());
      case UNKNOWN ->
          ResolvedImage.unknown(
                  problem(image, "cannot check whether the local image was pulled from it"))
              .withLocalId(local.id());
    };
  }

  /** Returns the result for an image that this host has, but that the registry did not resolve. */
  private ResolvedImage withoutDigest(
      ImageName image,
      LocalImage local,
      ResolvedImage failure,
      Function<ImageName, List<RegistryCredentials>> logins) {
    return switch (local.origin()) {
      case REGISTRY -> failure;
      case BUILT -> failure.withLocalId(local.id()).withPlatforms(List.of(local.platform()));
      // With credentials, a rejection can also mean that they have expired.
      case UNKNOWN ->
          image.registry().equals(RegistryName.DOCKER_HUB)
                  && unreachableRegistries.problem(image.registry().host()).isEmpty()
                  && logins.apply(image).isEmpty()
              ? ResolvedImage.builtLocally(local.id(), local.platform()).withExclusive(false)
              : failure.withLocalId(local.id());
    };
  }

  private Optional<LocalImage> local(ImageName image) {
    try {
      return source.findLocal(image.toString());
    } catch (RuntimeFailure e) {
      // The registry query that follows will hit the same failure and report it.
      return Optional.empty();
    }
  }

  private ResolvedImage findInRegistry(
      ImageName image, Function<ImageName, List<RegistryCredentials>> logins) {
    Optional<String> cachedProblem = unreachableRegistries.problem(image.registry().host());
    if (cachedProblem.isPresent()) {
      return ResolvedImage.unknown(cachedProblem.get());
    }
    try {
      ImageResolver.RemoteImage remote =
          source.resolveWithAny(image.toString(), logins.apply(image));
      return ResolvedImage.inRegistry(remote.digest(), remote.platforms());
    } catch (RuntimeFailure e) {
      String problem = problem(image, e.message());
      if (e instanceof RuntimeFailure.Unavailable) {
        // The cache serves all requesters, so it must not name this requester's logins.
        RuntimeFailure plain =
            !logins.apply(image).isEmpty() && e.getCause() instanceof RuntimeFailure first
                ? first
                : e;
        unreachableRegistries.put(image.registry().host(), problem(image, plain.message()));
      }
      return ResolvedImage.unknown(problem);
    }
  }

  private static String problem(ImageName image, String message) {
    // Registry errors often repeat a phrase, as in "manifest unknown: manifest unknown".
    String reason = String.join(": ", new LinkedHashSet<>(List.of(message.split(": "))));
    return (image.registry().equals(RegistryName.DOCKER_HUB) ? DOCKER_HUB : image.registry())
        + ": "
        + reason;
  }

  @Override
  public void close() {
    executor.shutdownNow();
    source.close();
  }
}
