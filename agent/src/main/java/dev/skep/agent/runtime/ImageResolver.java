package dev.skep.agent.runtime;

import dev.skep.api.Bytes;
import java.util.List;
import java.util.Optional;

/**
 * Resolves image names to digests and platforms. Implementations are thread-safe. Every call
 * blocks, subject to an implementation-defined timeout.
 */
public interface ImageResolver extends AutoCloseable {
  /**
   * An image as resolved by its registry.
   *
   * @param digest the digest of the manifest or image index, in the form {@code sha256:…}
   * @param platforms the sorted, distinct {@code os/architecture} values, or an empty list if the
   *     registry reports none
   */
  record RemoteImage(String digest, List<String> platforms) {
    public RemoteImage {
      platforms = List.copyOf(platforms);
    }
  }

  /**
   * An image found in this host's local image store.
   *
   * @param platform the image's {@code os/architecture}
   * @param localOnly whether the engine has no record of the image being pushed to or pulled from a
   *     registry
   */
  record LocalImage(String platform, boolean localOnly) {}

  /**
   * Resolves an image in its registry.
   *
   * @param credentials the registry credentials; see {@link ContainerRuntime#pullImage}
   * @throws RuntimeFailure.Rejected if the image does not exist or access is denied
   * @throws RuntimeFailure.Unavailable if the engine or the registry does not respond
   */
  RemoteImage resolveRemote(String image, Optional<Bytes> credentials) throws RuntimeFailure;

  /** Looks up an image on this host. Returns empty if it is not present. */
  Optional<LocalImage> findLocal(String image) throws RuntimeFailure;

  @Override
  void close();
}
