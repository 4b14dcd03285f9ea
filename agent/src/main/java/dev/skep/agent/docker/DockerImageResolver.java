package dev.skep.agent.docker;

import static java.net.HttpURLConnection.HTTP_INTERNAL_ERROR;

import dev.skep.agent.runtime.ImageResolver;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Bytes;
import dev.skep.api.value.ImageName;
import dev.skep.api.wire.json.Tree;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;

/** Resolves images through a Docker Engine, which queries the registries. */
public final class DockerImageResolver implements ImageResolver {
  /** The placeholder platform value used by attestation manifests. */
  private static final String NO_PLATFORM = "unknown";

  private final DockerEngine engine;

  /**
   * Creates a resolver that connects on first use.
   *
   * @param engine the engine's address, for example {@code unix:///var/run/docker.sock}
   * @param timeout the timeout for each request
   */
  public DockerImageResolver(String engine, Duration timeout) {
    this.engine = new DockerEngine(engine, new DockerEngine.Timeouts(timeout, timeout));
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
          engine.query(
              EngineRequest.get("/distribution/" + image + "/json").withRegistryAuth(header)));
    } catch (RuntimeFailure.Unavailable e) {
      throw e.getCause() instanceof TimeoutException
          ? new RuntimeFailure.Unavailable("request timed out", e)
          : e;
    } catch (RuntimeFailure.Rejected e) {
      // The engine forwards a registry's rejection with its original status. Any other error means
      // that the registry could not be reached.
      if (EngineApiException.statusOf(e) < HTTP_INTERNAL_ERROR) {
        throw e;
      }
      throw new RuntimeFailure.Unavailable(e.message(), e);
    }
  }

  private static RemoteImage parseRemote(Tree response) {
    return new RemoteImage(
        response.at("Descriptor").at("digest").text(),
        response.at("Platforms").items().stream()
            .filter(entry -> !entry.at("os").text().equals(NO_PLATFORM))
            .map(entry -> platform(entry.at("os").text(), entry.at("architecture").text()))
            .distinct()
            .sorted()
            .toList());
  }

  /**
   * Formats a platform. For 32-bit ARM only the operating system is compared, as in the Docker
   * client, because images and kernels name the variants differently.
   */
  private static String platform(String os, String architecture) {
    return os + "/" + (architecture.equals("arm") ? "" : architecture);
  }

  @Override
  public Optional<LocalImage> findLocal(String image) throws RuntimeFailure {
    return engine
        .find(EngineRequest.get("/images/" + image + "/json"))
        .map(found -> parseLocal(image, found));
  }

  private static LocalImage parseLocal(String image, Tree found) {
    // An image can have several names and may have been pulled under a different one.
    String repositoryPrefix = ImageName.of(image).familiar().repository() + "@";
    List<String> digests = found.at("RepoDigests").strings();
    return new LocalImage(
        platform(found.at("Os").text(), found.at("Architecture").text()),
        digests.stream().noneMatch(digest -> digest.startsWith(repositoryPrefix)));
  }

  @Override
  public void close() {
    engine.close();
  }
}
