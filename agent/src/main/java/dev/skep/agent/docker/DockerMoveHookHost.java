package dev.skep.agent.docker;

import static java.net.HttpURLConnection.HTTP_CONFLICT;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;

import dev.skep.agent.files.TaskFiles;
import dev.skep.agent.runtime.ContainerRunner;
import dev.skep.agent.runtime.MoveHookHost;
import dev.skep.agent.runtime.RegistryCredentials;
import dev.skep.agent.runtime.RuntimeFailure;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/** Runs hooks in one-off containers, and gives them a file on the tasks' tmpfs. */
record DockerMoveHookHost(DockerEngine engine, TaskFiles files) implements MoveHookHost {
  @Override
  public Path file() {
    return files.moveHookFile();
  }

  @Override
  public void prepareTmpfs() throws IOException {
    files.prepareRoot();
  }

  @Override
  public boolean hasImage(String image) throws RuntimeFailure {
    return DockerImageStore.find(engine, image).filter(DockerImageStore::isRunnable).isPresent();
  }

  @Override
  public void pull(String image, List<RegistryCredentials> credentials, BooleanSupplier diskFull)
      throws RuntimeFailure {
    new DockerContainerRunner(engine, diskFull, Map::of).pullIfMissing(image, credentials);
  }

  @Override
  public ContainerRunner.Exit run(
      ContainerRunner.Request request, ContainerRunner.NodeEnvironmentSource defaults)
      throws RuntimeFailure {
    return new DockerContainerRunner(engine, () -> false, defaults).run(request);
  }

  @Override
  public void kill(String container) throws RuntimeFailure {
    engine.run(
        docker -> docker.removeContainerCmd(container).withForce(true).withRemoveVolumes(true),
        HTTP_NOT_FOUND,
        HTTP_CONFLICT);
  }
}
