package dev.skep.agent.docker;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.InspectImageResponse;
import com.github.dockerjava.api.model.Image;
import dev.skep.agent.runtime.ImageArchiveStore;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.rest.ImageSpaceView;
import java.io.InputStream;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** Saves and loads the images of a Docker Engine. */
public final class DockerImageArchiveStore implements ImageArchiveStore {
  private final DockerEngine engine;
  private final Supplier<Optional<ImageSpaceView>> space;

  /**
   * Creates a store that connects on first use.
   *
   * @param address the engine's address, such as {@code unix:///a.sock}
   * @param space supplies the result of {@link #space}, which the engine cannot measure
   */
  public DockerImageArchiveStore(String address, Supplier<Optional<ImageSpaceView>> space) {
    this.space = space;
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
  public Map<PushedImage, Long> sizes() throws RuntimeFailure {
    Map<PushedImage, Long> sizes = new HashMap<>();
    for (Image image : engine.query(DockerClient::listImagesCmd)) {
      for (String name : EngineModel.orEmpty(image.getRepoTags())) {
        PushedImage.parse(name)
            .ifPresent(pushed -> sizes.put(pushed, EngineModel.orZero(image.getSize())));
      }
    }
    return sizes;
  }

  @Override
  public Optional<ImageSpaceView> space() {
    return space.get();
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
