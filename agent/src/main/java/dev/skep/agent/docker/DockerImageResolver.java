package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;
import static java.net.HttpURLConnection.HTTP_INTERNAL_ERROR;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.github.dockerjava.api.command.InspectImageResponse;
import dev.skep.agent.docker.host.HostRegistryCredentials;
import dev.skep.agent.runtime.ImageResolver;
import dev.skep.agent.runtime.RegistryCredentials;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Bytes;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.RegistryName;
import dev.skep.api.wire.docker.RegistryAuth;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Resolves images through a Docker Engine, which queries the registries. */
public final class DockerImageResolver implements ImageResolver {
  /** The placeholder platform value used by attestation manifests. */
  private static final String NO_PLATFORM = "unknown";

  private static final int HTTP_TOO_MANY_REQUESTS = 429;

  /** Timeout for a login. It exceeds the 15 s after which the engine reports a silent registry. */
  private static final Duration LOGIN_TIMEOUT = Duration.ofSeconds(20);

  /** Maximum size of the response to a login, which contains at most one token. */
  private static final int MAX_LOGIN_RESPONSE_BYTES = 1024 * 1024;

  private final DockerEngine engine;

  /**
   * Creates a resolver that connects on first use.
   *
   * @param engine the engine's address, for example {@code unix:///var/run/docker.sock}
   * @param timeout the timeout for each request
   */
  public DockerImageResolver(String engine, Duration timeout) {
    this(new DockerEngine(engine, new DockerEngine.Timeouts(timeout, timeout)));
  }

  DockerImageResolver(DockerEngine engine) {
    this.engine = engine;
  }

  @Override
  public RemoteImage resolveRemote(String image, Optional<Bytes> credentials)
      throws RuntimeFailure {
    String header =
        credentials
            .map(bytes -> new String(bytes.toArray(), StandardCharsets.US_ASCII))
            .orElseGet(
                () -> HostRegistryCredentials.forCurrentUser().authHeaderFor(ImageName.of(image)));
    try {
      return parseRemote(
          engine.get(
              "/distribution/" + EnginePaths.image(image) + "/json", header, Distribution.class));
    } catch (RuntimeFailure.Unavailable e) {
      throw e.getCause() instanceof TimeoutException
          ? new RuntimeFailure.Unavailable("request timed out", e)
          : e;
    } catch (RuntimeFailure.Rejected e) {
      // The engine forwards a registry's rejection with its original status. Any other error means
      // that the registry could not be reached or is rate limiting this host.
      int status = EngineApiException.statusOf(e);
      if (status < HTTP_INTERNAL_ERROR && status != HTTP_TOO_MANY_REQUESTS) {
        throw e;
      }
      throw new RuntimeFailure.Unavailable(e.message(), e);
    }
  }

  @Override
  public void verifyLogin(RegistryName registry, RegistryAuth credentials) throws RuntimeFailure {
    byte[] json = Base64.getUrlDecoder().decode(credentials.toHeader(registry));
    engine.send(
        "POST", "/auth", new ByteArrayInputStream(json), LOGIN_TIMEOUT, MAX_LOGIN_RESPONSE_BYTES);
  }

  @Override
  public RegistrySettings registrySettings(ImageName image) throws RuntimeFailure {
    Registries config =
        Objects.requireNonNullElse(
            engine.get("/info", "", Info.class).registries(), new Registries(null, null, null));
    Registries.Index index =
        config.indexes() == null ? null : config.indexes().get(image.registry().host());
    return new RegistrySettings(
        index != null && Boolean.FALSE.equals(index.secure()),
        orEmpty(config.insecureRanges()),
        image.registry().equals(RegistryName.DOCKER_HUB) ? orEmpty(config.mirrors()) : List.of(),
        Optional.of(HostRegistryCredentials.forCurrentUser().authHeaderFor(image))
            .filter(header -> !header.isEmpty())
            .map(Bytes::utf8));
  }

  private record Info(@JsonProperty("RegistryConfig") @Nullable Registries registries) {}

  private record Registries(
      @JsonProperty("InsecureRegistryCIDRs") @Nullable List<String> insecureRanges,
      @JsonProperty("IndexConfigs") @Nullable Map<String, Index> indexes,
      @JsonProperty("Mirrors") @Nullable List<String> mirrors) {
    record Index(@JsonProperty("Secure") @Nullable Boolean secure) {}
  }

  /** The distribution inspect response, for which docker-java has no command. */
  private record Distribution(
      @JsonProperty("Descriptor") @Nullable Descriptor descriptor,
      @JsonProperty("Platforms") @Nullable List<Platform> platforms) {
    record Descriptor(@Nullable String digest) {}

    record Platform(@Nullable String os, @Nullable String architecture) {}
  }

  private static RemoteImage parseRemote(Distribution response) {
    return new RemoteImage(
        response.descriptor() == null ? "" : orEmpty(response.descriptor().digest()),
        orEmpty(response.platforms()).stream()
            .filter(entry -> !NO_PLATFORM.equals(entry.os()))
            .map(entry -> platform(entry.os(), entry.architecture()))
            .distinct()
            .sorted()
            .toList());
  }

  /**
   * Formats a platform. For 32-bit ARM only the operating system is compared, as in the Docker
   * client, because images and kernels name the variants differently.
   */
  private static String platform(@Nullable String os, @Nullable String architecture) {
    return orEmpty(os) + "/" + ("arm".equals(architecture) ? "" : orEmpty(architecture));
  }

  @Override
  public Optional<LocalImage> findLocal(String image) throws RuntimeFailure {
    return engine
        .find("/images/" + EnginePaths.image(image) + "/json", InspectImageResponse.class)
        .map(found -> parseLocal(image, found));
  }

  private static LocalImage parseLocal(String image, InspectImageResponse found) {
    // An image can have several names and may have been pulled under a different one.
    String repositoryPrefix = ImageName.of(image).familiar().repository() + "@";
    List<String> digests =
        orEmpty(found.getRepoDigests()).stream()
            .filter(digest -> digest.startsWith(repositoryPrefix))
            .toList();
    String id = orEmpty(found.getId());
    // The containerd image store lists the image ID as a digest, even if it was never pushed.
    Origin origin =
        digests.isEmpty()
            ? Origin.BUILT
            : digests.contains(repositoryPrefix + id) ? Origin.UNKNOWN : Origin.REGISTRY;
    return new LocalImage(id, platform(found.getOs(), found.getArch()), origin);
  }

  /**
   * Returns whether pulling a tag could replace a locally built image with an unrelated one from
   * Docker Hub.
   */
  boolean mayBeLocalBuild(ImageName name, List<RegistryCredentials> credentials)
      throws RuntimeFailure {
    return name.registry().equals(RegistryName.DOCKER_HUB)
        && findLocal(name.withDefaultTag())
            .filter(local -> verifyOrigin(name, local, credentials) != Origin.REGISTRY)
            .isPresent();
  }

  @Override
  public void close() {
    engine.close();
  }
}
