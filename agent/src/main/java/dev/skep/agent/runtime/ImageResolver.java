package dev.skep.agent.runtime;

import dev.skep.api.Bytes;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.RegistryName;
import dev.skep.api.wire.docker.RegistryAuth;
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

  /** Where a local image came from. */
  enum Origin {
    /** The image was built or loaded on this host, and its registry does not have it. */
    BUILT,
    /** The image was pulled from or pushed to its registry. */
    REGISTRY,
    /** The engine does not record the origin, as with the containerd image store. */
    UNKNOWN
  }

  /**
   * An image found in this host's local image store.
   *
   * @param id the image ID; if the origin is unknown, this is also the digest that the image has or
   *     would have in a registry
   * @param platform the image's {@code os/architecture}
   * @param origin the origin according to the engine; see {@link #verifyOrigin}
   */
  record LocalImage(String id, String platform, Origin origin) {}

  /**
   * Resolves an image in its registry.
   *
   * @param credentials an {@code X-Registry-Auth} header value, or empty to use the host's
   *     credentials
   * @throws RuntimeFailure.Rejected if the image does not exist or access is denied
   * @throws RuntimeFailure.Unavailable if the engine or the registry does not respond
   */
  RemoteImage resolveRemote(String image, Optional<Bytes> credentials) throws RuntimeFailure;

  /** Like {@link #resolveRemote}, but {@linkplain RegistryCredentials#tryEach tries each login}. */
  default RemoteImage resolveWithAny(String image, List<RegistryCredentials> credentials)
      throws RuntimeFailure {
    return RegistryCredentials.<RemoteImage, RuntimeException>tryEach(
        credentials, header -> resolveRemote(image, header));
  }

  /**
   * Logs in to a registry, without storing the credentials.
   *
   * @throws RuntimeFailure if the registry rejects the credentials or does not respond
   */
  void verifyLogin(RegistryName registry, RegistryAuth credentials) throws RuntimeFailure;

  /**
   * How this host reaches a registry.
   *
   * @param insecure whether the registry may use plain HTTP or any certificate
   * @param insecureRanges the CIDR ranges in which every registry is insecure
   * @param mirrors the URLs to try before the registry
   * @param login the host's own {@code X-Registry-Auth} header value, or empty if it has none
   */
  record RegistrySettings(
      boolean insecure, List<String> insecureRanges, List<String> mirrors, Optional<Bytes> login) {
    /** The settings of a registry that the host does not configure. */
    public static final RegistrySettings DEFAULTS =
        new RegistrySettings(false, List.of(), List.of(), Optional.empty());
  }

  /** Returns the settings with which the engine would pull an image. */
  default RegistrySettings registrySettings(ImageName image) throws RuntimeFailure {
    return RegistrySettings.DEFAULTS;
  }

  /** Looks up an image on this host. Returns empty if it is not present. */
  Optional<LocalImage> findLocal(String image) throws RuntimeFailure;

  /**
   * Returns the origin of a local image. If the engine does not record it, this method checks
   * whether the registry has the image's digest. The origin stays unknown if the registry does not
   * respond.
   */
  default Origin verifyOrigin(
      ImageName name, LocalImage local, List<RegistryCredentials> credentials) {
    if (local.origin() != Origin.UNKNOWN) {
      return local.origin();
    }
    try {
      resolveWithAny(name.repository() + "@" + local.id(), credentials);
      return Origin.REGISTRY;
    } catch (RuntimeFailure e) {
      return e instanceof RuntimeFailure.Rejected ? Origin.BUILT : Origin.UNKNOWN;
    }
  }

  @Override
  void close();
}
