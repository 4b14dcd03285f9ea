package dev.skep.agent.docker;

import dev.skep.api.value.ImageName;
import dev.skep.api.value.RegistryName;
import dev.skep.api.wire.json.JsonReader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The registry credentials that {@code docker login} stored on this host. The file is read on every
 * use, so a new login takes effect immediately. Credential helpers are not supported.
 *
 * @param file the Docker CLI's {@code config.json}, which may not exist
 */
record HostRegistryCredentials(Path file) {
  private static final Logger LOG = LoggerFactory.getLogger(HostRegistryCredentials.class);

  /** Maximum number of bytes read from the file, enough for a thousand entries with long tokens. */
  private static final int MAX_BYTES = 4 * 1024 * 1024;

  /**
   * Returns the credentials in {@code DOCKER_CONFIG} if it is set, or else those of the user who
   * runs this process.
   */
  static HostRegistryCredentials forCurrentUser() {
    String configured = System.getenv().getOrDefault("DOCKER_CONFIG", "");
    Path directory =
        configured.isBlank()
            ? Path.of(System.getProperty("user.home"), ".docker")
            : Path.of(configured);
    return new HostRegistryCredentials(directory.resolve("config.json"));
  }

  /**
   * Returns the credentials for an image as a header value, or an empty string if there are none or
   * the file is unreadable.
   */
  String authHeaderFor(ImageName image) {
    if (!Files.isRegularFile(file)) {
      return "";
    }
    try (InputStream in = Files.newInputStream(file)) {
      String json = new String(in.readNBytes(MAX_BYTES), StandardCharsets.UTF_8);
      return RegistryCredentials.fromDockerConfig(JsonReader.read(json), image);
    } catch (IOException | IllegalArgumentException e) {
      // Do not log the cause, because its message may quote credentials from the file.
      LOG.warn(
          "cannot read {}, so {} is accessed without credentials; fix the file or run docker login"
              + " again",
          file,
          RegistryName.of(image));
      return "";
    }
  }
}
