package dev.skep.agent.docker;

import dev.skep.api.tree.JsonReader;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.RegistryName;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What {@code docker login} left in its file on this host. It is read for each use, so a new login
 * counts at once. Credential helpers are not asked.
 *
 * @param file the docker CLI's {@code config.json}, which need not exist
 */
record HostLogins(Path file) {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogins.class);

  /** A thousand logins with long tokens. */
  private static final int MAX_BYTES = 4 * 1024 * 1024;

  /** The logins of the user who runs this process, or those in {@code DOCKER_CONFIG}. */
  static HostLogins ofUser() {
    String chosen = System.getenv().getOrDefault("DOCKER_CONFIG", "");
    Path folder =
        chosen.isBlank() ? Path.of(System.getProperty("user.home"), ".docker") : Path.of(chosen);
    return new HostLogins(folder.resolve("config.json"));
  }

  /** The login for an image, as a header; empty if there is none or it cannot be read. */
  String of(ImageName image) {
    if (!Files.isRegularFile(file)) {
      return "";
    }
    try (InputStream in = Files.newInputStream(file)) {
      String json = new String(in.readNBytes(MAX_BYTES), StandardCharsets.UTF_8);
      return RegistryCredentials.kept(JsonReader.read(json), image);
    } catch (IOException | IllegalArgumentException e) {
      // Without the cause, whose message may quote.
      LOG.warn(
          "{} cannot be read, so {} is asked without a login; mend it or run docker login again",
          file,
          RegistryName.of(image));
      return "";
    }
  }
}
