package dev.skep.server.ops.images;

import dev.skep.admission.images.ImagePinning;
import dev.skep.admission.images.ResolveImageMode;
import dev.skep.agent.runtime.RegistryCredentials;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.RegistryName;
import dev.skep.api.wire.docker.RegistryAuth;
import dev.skep.server.leader.tag.TagRegistry;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Resolves image references. Implementations are thread-safe. */
@FunctionalInterface
public interface ImageLookup extends AutoCloseable {
  /**
   * Resolves a set of images. The returned stage never fails and completes within a bounded time.
   * Pushed images are omitted from the result, because no registry has them.
   *
   * @param client the name of the principal, which can use only a share of the concurrent queries
   * @param images the image references as they appear in service specs; see {@link
   *     ImagePinning#imagesToResolve}
   * @param mode the resolution mode that the user requested, which is passed through to the result
   * @param logins provides the registry credentials for private images
   */
  CompletionStage<ImagePinning> find(
      String client,
      Set<String> images,
      ResolveImageMode mode,
      Function<ImageName, List<RegistryCredentials>> logins);

  /**
   * Logs in to a registry, and returns the error if that fails. The stage completes within a
   * bounded time. A lookup without an engine accepts all credentials.
   */
  default CompletionStage<Optional<String>> findLoginProblem(
      RegistryName registry, RegistryAuth credentials) {
    return CompletableFuture.completedStage(Optional.empty());
  }

  /** Returns the client for periodic checks of tags, which is cheaper for a registry. */
  default TagRegistry tags() {
    return TagRegistry.NONE;
  }

  @Override
  default void close() {}

  /**
   * Returns a lookup that leaves all image references unchanged. It is used with the simulated
   * runtime, which has no engine to query.
   */
  static ImageLookup none() {
    return (_, _, _, _) -> CompletableFuture.completedStage(ImagePinning.none());
  }
}
