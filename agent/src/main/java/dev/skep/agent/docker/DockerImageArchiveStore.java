package dev.skep.agent.docker;

import com.github.dockerjava.api.command.InspectImageResponse;
import dev.skep.agent.runtime.ImageArchiveStore;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.value.PushedImage;
import java.io.InputStream;

/** Saves and loads the images of a Docker Engine. */
public final class DockerImageArchiveStore implements ImageArchiveStore {
  private final DockerEngine engine;

  /** Creates a store that connects on first use to an address such as {@code unix:///a.sock}. */
  public DockerImageArchiveStore(String address) {
    this.engine = new DockerEngine(address, DockerEngine.Timeouts.defaults());
  }

  @Override
  public boolean contains(PushedImage image) throws RuntimeFailure {
    return engine
        .find(
            "/images/" + EnginePaths.image(image.toString()) + "/json", InspectImageResponse.class)
        .isPresent();
  }

  @Override
  public InputStream save(PushedImage image) throws RuntimeFailure {
    // The classic image store writes all layers to disk before it sends the response headers.
    return engine.open(
        "/images/" + EnginePaths.image(image.toString()) + "/get",
        DockerEngine.Timeouts.defaults().write());
  }

  @Override
  public void load(InputStream archive) throws RuntimeFailure {
    engine.loadImage(archive);
  }

  @Override
  public void close() {
    engine.close();
  }
}
