package dev.skep.agent.docker;

import static java.net.HttpURLConnection.HTTP_INTERNAL_ERROR;

import dev.skep.agent.runtime.ImageSource;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Bytes;
import dev.skep.api.tree.Tree;
import dev.skep.api.value.ImageName;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;

/** Asks a Docker Engine about images; it asks the registries. */
public final class DockerImages implements ImageSource {
  /** What the manifests of attestations have instead of a platform. */
  private static final String NO_PLATFORM = "unknown";

  private final DockerEngine engine;

  /**
   * A source that connects when it is first asked.
   *
   * @param engine the engine's address, for example {@code unix:///var/run/docker.sock}
   * @param patience how long one answer may take
   */
  public DockerImages(String engine, Duration patience) {
    this.engine = new DockerEngine(engine, new DockerEngine.Limits(patience, patience));
  }

  @Override
  public Remote remote(String image, Optional<Bytes> login) throws RuntimeFailure {
    String header =
        login
            .map(bytes -> new String(bytes.toArray(), StandardCharsets.US_ASCII))
            .orElseGet(() -> HostLogins.ofUser().of(ImageName.of(image)));
    try {
      return remoteOf(
          engine.ask(EngineRequest.get("/distribution/" + image + "/json").withLogin(header)));
    } catch (RuntimeFailure.Unavailable e) {
      throw e.getCause() instanceof TimeoutException
          ? new RuntimeFailure.Unavailable("no answer in time", e)
          : e;
    } catch (RuntimeFailure.Refused e) {
      // The engine passes a registry's refusal on as it is; anything else went wrong on the way.
      if (EngineRefusal.statusOf(e) < HTTP_INTERNAL_ERROR) {
        throw e;
      }
      throw new RuntimeFailure.Unavailable(e.text(), e);
    }
  }

  private static Remote remoteOf(Tree answer) {
    return new Remote(
        answer.at("Descriptor").at("digest").text(),
        answer.at("Platforms").items().stream()
            .filter(one -> !one.at("os").text().equals(NO_PLATFORM))
            .map(one -> platform(one.at("os").text(), one.at("architecture").text()))
            .distinct()
            .sorted()
            .toList());
  }

  /**
   * Of ARM with 32 bits there are several kinds, which images and kernels call differently, so only
   * the system is compared; as in Docker's client.
   */
  private static String platform(String os, String architecture) {
    return os + "/" + (architecture.equals("arm") ? "" : architecture);
  }

  @Override
  public Optional<Local> local(String image) throws RuntimeFailure {
    return engine
        .find(EngineRequest.get("/images/" + image + "/json"))
        .map(found -> localOf(image, found));
  }

  private static Local localOf(String image, Tree found) {
    // One image may have several names, and come from a registry under another one.
    String pulled = ImageName.of(image).repository() + "@";
    List<String> digests = found.at("RepoDigests").texts();
    return new Local(
        platform(found.at("Os").text(), found.at("Architecture").text()),
        digests.stream().noneMatch(digest -> digest.startsWith(pulled)));
  }

  @Override
  public void close() {
    engine.close();
  }
}
