package dev.skep.agent.docker.host;

import dev.skep.api.value.ImageName;
import dev.skep.api.value.RegistryName;
import dev.skep.api.wire.docker.DockerConfigFile;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The registry credentials that {@code docker login} stored on this host. The file is read on every
 * use, so a new login takes effect immediately. Credential helpers are not supported.
 *
 * @param file the Docker CLI's {@code config.json}, which may not exist
 */
public record HostRegistryCredentials(Path file) {
  private static final Logger LOG = LoggerFactory.getLogger(HostRegistryCredentials.class);

  /**
   * Returns the credentials in {@code DOCKER_CONFIG} if it is set, or else those of the user who
   * runs this process.
   */
  public static HostRegistryCredentials forCurrentUser() {
    return new HostRegistryCredentials(DockerConfigFile.locate(System.getenv()));
  }

  /**
   * Returns the credentials for an image as a header value, or an empty string if there are none or
   * the file is unreadable.
   */
  public String authHeaderFor(ImageName image) {
    RegistryName registry = image.registry();
    try {
      return DockerConfigFile.read(file)
          .credentials(registry)
          .map(auth -> auth.toHeader(registry))
          .orElse("");
    } catch (IOException e) {
      LOG.warn(
          "cannot read {}, so {} is accessed without credentials; fix the file or run docker login"
              + " again",
          file,
          registry);
      return "";
    }
  }
}
